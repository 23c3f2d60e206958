import assert from "node:assert/strict";
import { VirtualClock } from "../runtime/testing/virtual_clock.ts";
import { defaultQueueSettings, QueueSettingsCache } from "../services/jobs/queue_settings_cache.ts";
import { type NodeVersion, VersionGate } from "../services/versions/version_gate.ts";
import { warnOfWeightsAtRisk } from "./weights_at_risk.ts";

Deno.test("an older node that joins while weights are stored is logged, once for each stay", async () => {
  const [clock, logged] = [new VirtualClock(), [] as string[]];
  let others: NodeVersion[] = [];
  const configured = {
    ...defaultQueueSettings("free"),
    weight: 2,
    followsConfiguration: true as const,
  };
  const queues = new QueueSettingsCache([configured], [], false);
  const versions = new VersionGate(() => others);
  warnOfWeightsAtRisk({ clock, queues, versions, log: (_level, text) => logged.push(text) });
  const linesBeside = async (version: string | null) => {
    others = [{ node: "b", version }];
    await clock.pass(30_000);
    return logged.length;
  };
  assert.equal(await linesBeside("0.9.0"), 0);
  queues.stored.apply({ settings: { ...defaultQueueSettings("paid"), weight: 4 }, version: 1 });
  const lines = [];
  for (const version of ["0.10.0", null, "0.9.0", "0.10.0", "0.9.0"]) {
    lines.push(await linesBeside(version));
  }
  assert.deepEqual(lines, [0, 0, 1, 1, 2]);
  assert.match(logged[0]!, /first: b \(0\.9\.0\)\. .*erase it.*afterwards: paid \(4\)$/);
});
