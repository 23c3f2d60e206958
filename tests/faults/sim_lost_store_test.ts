import assert from "node:assert/strict";
import { UNLIMITED } from "../../actors/limiter/limits.ts";
import { actorId } from "../../runtime/ids.ts";
import { WorkerCluster } from "../../sim/workers/worker_cluster.ts";

const LIMITS = [{ queue: "narrow", concurrency: 1, rate: null, perKey: UNLIMITED }];

// The limiter is on one of the two nodes, and the other still reaches it.
for (const at of [0, 1]) {
  Deno.test(`node ${at + 1} of 2 keeps no permit for a start that it can't store (limiter.PD5)`, async () => {
    const cluster = new WorkerCluster(1, { nodes: 2, loss: 0, limits: LIMITS, slots: 8 });
    const { time, machines, ledger } = cluster;
    const sick = machines[at]!;
    const { system, slots } = sick.process!;
    await time.runUntil(() => time.nowMs >= 10_000);
    const id = Array.from({ length: 50 }, (_, n) => actorId(`job-${n}`)).find((one) =>
      system.ownsShardOf(one)
    )!;
    void cluster.submit(id, { name: "quick", queue: "narrow" });
    await time.runUntil(() => slots.takenIn("job/narrow") > 0);
    sick.storeLink = { replyDelayMs: 2_000, fault: "timeout-before" };
    cluster.backends = [machines[1 - at]!];
    void cluster.submit("next", { name: "quick", queue: "narrow" });
    await time.runUntil(() => time.nowMs >= 25_000);
    assert.deepEqual([id, "next"].map((one) => ledger.committed(one)?.job.state), [
      "completed",
      "completed",
    ]);
  });
}
