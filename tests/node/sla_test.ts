import assert from "node:assert/strict";
import { hasRedis } from "../../tools/redis.ts";
import type { JobView } from "../support/client.ts";
import { ClusterRig, type RigNode } from "../support/cluster_rig.ts";
import { eventually } from "../support/eventually.ts";

import { Receiver } from "../support/receiver.ts";
import { Workspace } from "../support/workspace.ts";

/** A job with the fields that this file tests. */
type SlaView = JobView & {
  readonly sla: { readonly startBy: string; readonly breached: readonly string[] };
};

Deno.test("a deadline that passes while the node is killed is recorded at its next start", async () => {
  await using workspace = await Workspace.create();
  const { client, node } = await workspace.serve();
  await client.queue("quiet", { paused: true });
  const job = { name: "noop", queue: "quiet", sla: { succeedWithin: 400 } };
  const { id } = await client.submit(job);
  await node.end("SIGKILL");
  const next = await workspace.serve();
  await eventually(async () => {
    const { version, sla } = await next.client.job(id) as SlaView;
    // Committed, not only computed for the reader.
    return version > 1 && sla.breached.includes("success") ? true : undefined;
  }, { what: "a breach in the store" });
});

Deno.test(
  "with every worker dead, the remaining node reports a missed start after the deadline",
  { ignore: !await hasRedis() },
  async () => {
    await using receiver = Receiver.start();
    await using rig = await ClusterRig.start(["gate", "one", "two"], {
      config: {
        alerts: {
          channels: { ops: { type: "webhook", url: `${receiver.url}/ops`, allowPrivate: true } },
          rules: [{ on: ["sla.start"], channels: ["ops"] }],
        },
      },
      args: {
        gate: ["--roles", "gateway"],
        one: ["--roles", "worker"],
        two: ["--roles", "worker"],
      },
    });
    await rig.untilAgreed();
    const [gate, ...workers] = rig.nodes as [RigNode, RigNode, RigNode];
    for (const worker of workers) worker.process.signal("SIGKILL");
    // Longer than it takes to find them dead and to take over: the deadline is then due on the remaining node.
    const { id, runAt } = await gate.client.submit({
      name: "noop",
      sla: { startWithin: "10s" },
    });
    const [notice] = await receiver.took(1);
    const lateMs = notice!.atMs - (Date.parse(runAt) + 10_000);
    assert.ok(lateMs >= 0, `told ${-lateMs} ms before the deadline`);
    const { kind, subjects } = notice!.body["data"] as Record<string, unknown>;
    assert.deepEqual([kind, subjects], ["sla.start", [id]]);
    const { state, sla } = await gate.client.job(id) as SlaView;
    assert.deepEqual([state, sla.breached], ["pending", ["start"]]);
    // The first new worker runs it, and the incident ends.
    await rig.add("late", { args: ["--roles", "worker"] });
    await gate.client.finish(id);
    const [, over] = await receiver.took(2);
    assert.equal((over!.body["data"] as Record<string, unknown>)["status"], "resolved");
  },
);

Deno.test("with every slot taken, a missed start is reported, because deliveries need no slot", async () => {
  await using receiver = Receiver.start();
  await using workspace = await Workspace.create({
    config: {
      alerts: {
        channels: { ops: { type: "webhook", url: `${receiver.url}/ops`, allowPrivate: true } },
        rules: [{ on: ["sla.start"], channels: ["ops"] }],
      },
    },
  });
  const { client } = await workspace.serve({ args: ["--slots", "1"] });
  const sleeper = await client.submit({ name: "sleep", payload: { ms: 600_000 } });
  await client.reach(sleeper.id, "running");
  const { runAt } = await client.submit({ name: "noop", sla: { startWithin: "1s" } });
  const [notice] = await receiver.took(1);
  const lateMs = notice!.atMs - (Date.parse(runAt) + 1_000);
  assert.ok(lateMs >= 0, `told ${-lateMs} ms before the deadline`);
});
