import assert from "node:assert/strict";
import { FAULTS, FIRST_HALF_SEED, HALF_FAULTS } from "../../sim/partial/plan.ts";
import { runPartial } from "../../sim/partial/run.ts";
import { textOfFailure } from "../../sim/verdict.ts";
import { SimWorker } from "../../sim/workers/sim_worker.ts";
import { WorkerCluster } from "../../sim/workers/worker_cluster.ts";

FAULTS.forEach((fault, first) => {
  Deno.test(`the work goes on while a partial fault lasts: ${fault}`, async () => {
    for (let round = 0; round < 3; round++) {
      const verdict = await runPartial(first + round * FAULTS.length, 20);
      assert.ok(verdict.failure === null, textOfFailure(verdict));
    }
  });
});

HALF_FAULTS.forEach((fault, first) => {
  Deno.test(`the work goes on while a link half works: ${fault}`, async () => {
    for (let round = 0; round < 3; round++) {
      const seed = FIRST_HALF_SEED + first + round * (HALF_FAULTS.length + FAULTS.length);
      const verdict = await runPartial(seed, 20);
      assert.ok(verdict.failure === null, textOfFailure(verdict));
    }
  });
});

Deno.test("attempts don't wait out their leases for a verdict that a broken link holds up", async () => {
  for (const seed of [82, 122, 161]) {
    const verdict = await runPartial(seed, 20);
    assert.ok(verdict.failure === null, textOfFailure(verdict));
  }
});

Deno.test("an idle worker's attempt that a broken link swallows is given back (dispatch.SB3)", async () => {
  for (const at of [0, 1]) {
    const cluster = new WorkerCluster(1, { nodes: 2, loss: 0, limits: [] });
    const { time, machines, ledger } = cluster;
    const pass = (ms: number, endMs = time.nowMs + ms) => time.runUntil(() => time.nowMs >= endMs);
    const began: string[] = [];
    const handlers = { began: (id: string) => began.push(id), ended() {}, settled() {} };
    const polled = machines[at]!;
    const worker = { leaseMs: 15_000, concurrency: 1 };
    await pass(5_000);
    new SimWorker({ id: "idle", machine: polled, ...worker }, { cluster, handlers });
    await pass(1_000);
    const id = [..."abcdefgh"].find((one) => !polled.process!.system.ownsShardOf(one as never))!;
    cluster.drop(() =>
      ledger.jobs.get(id as never)?.commits.some(({ job }) => job.running) === true
    );
    void cluster.submit(id, { delivery: "at-most-once" });
    await pass(2_000);
    assert.deepEqual([began, (await cluster.stored([id]))[0]?.state], [[], "running"]);
    new SimWorker({ id: "other", ...worker }, { cluster, handlers });
    await pass(8_000);
    assert.deepEqual(began, [id], `polled at ${polled.name}`);
  }
});

Deno.test("a handler that ignores its signal on an excluded node keeps its permit (dispatch.SB1)", async () => {
  const seen: string[] = [];
  const cluster = new WorkerCluster(1, {
    nodes: 3,
    loss: 0,
    slots: 2,
    limits: [{
      queue: "one",
      concurrency: 1,
      rate: null,
      perKey: { concurrency: null, rate: null },
    }],
    observe: ({ kind }) => void (["begun", "ended"].includes(kind) && seen.push(kind)),
  });
  const { time, machines } = cluster;
  time.after(5_000, () => void cluster.submit("job", { name: "lasting", queue: "one" }));
  await time.runUntil(() => seen.length > 0);
  const { name, process } = machines.find(({ process }) => process!.slots.running > 0)!;
  process!.executor.abort = () => {};
  cluster.drop(({ from, to }) => from.startsWith(name) || to.startsWith(name));
  await time.runUntil(() => time.nowMs > 45_000);
  assert.deepEqual(seen, ["begun", "ended", "begun"]);
});
