import assert from "node:assert/strict";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { defaultQueueSettings, QueueSettingsCache } from "./queue_settings_cache.ts";
import type { QueueSettings } from "./service.ts";
import { warnOfWeights, type WeightWarningsOptions } from "./weight_warnings_driver.ts";

Deno.test("a weight that several nodes can't keep is logged once, whatever comes last", async () => {
  const queueOf = (name: string, more: Partial<QueueSettings>) => ({
    ...defaultQueueSettings(name),
    ...more,
  });
  const perKey = { concurrency: null, rate: null, ordered: true } as const;
  const queues = new QueueSettingsCache(
    [
      queueOf("limited", { weight: 4, concurrency: 9 }),
      queueOf("ordered", { weight: 4, perKey }),
      queueOf("team.paid", { weight: 4 }),
      queueOf("later", { weight: 4 }),
      queueOf("team.free", { concurrency: 9, perKey }),
    ],
    [{ name: "team", slots: 50 }],
  );
  const [clock, named, others] = [new VirtualClock(), [] as unknown[], [] as unknown[]];
  const log: WeightWarningsOptions["log"] = (_level, _text, fields) =>
    named.push(fields?.["queue"]);
  const idle = { nodes: { working: () => others }, slots: { isIdle: true } };
  warnOfWeights({ ...idle, clock, log, queues } as unknown as WeightWarningsOptions);
  await clock.pass(60_000);
  assert.deepEqual([...named], ["ordered"]);
  others.push("b");
  await clock.pass(60_000);
  assert.deepEqual(named, ["ordered", "limited", "team.paid"]);
  queues.stored.apply({ settings: queueOf("later", { weight: 4, perKey }), version: 1 });
  await clock.pass(60_000);
  assert.deepEqual(named.slice(3), ["later"]);
});
