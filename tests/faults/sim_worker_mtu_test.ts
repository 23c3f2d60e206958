/** A wrong MTU between one node and the workers' load balancer, and what must not be taken for one. */
import assert from "node:assert/strict";
import type { Machine } from "../../sim/node/machine.ts";
import { LibraryWorker } from "../../sim/sick/library_worker.ts";
import { WorkerConnection } from "../../sim/sick/worker_connection.ts";
import { WorkerNetwork } from "../../sim/sick/worker_network.ts";
import { HANDLER, WorkerCluster } from "../../sim/workers/worker_cluster.ts";
import { LONG } from "../support/test_length.ts";

const SEEDS = Array.from({ length: LONG ? 30 : 3 }, (_, at) => at + 1);
const FAULT_AT_MS = 10_000;
const LARGE = JSON.stringify("x".repeat(5_000));

interface Message {
  readonly node: string;
  readonly worker: string;
  readonly isLarge: boolean;
  /** Since the fault began. */
  readonly atMs: number;
}

interface Scene {
  readonly isLost: (message: Message) => boolean;
  readonly forMs?: number;
  readonly hasLargeJobs?: boolean;
  readonly hasProtections?: boolean;
}

/** Three workers get four small jobs a second, and a large one with a large result every 4 s. */
async function run(seed: number, scene: Scene) {
  const { isLost, forMs = 60_000, hasLargeJobs = true, hasProtections } = scene;
  const cluster = new WorkerCluster(seed, { nodes: 3, loss: 0, limits: [], hasProtections });
  const { time, machines } = cluster;
  let padded = 0;
  const network = new class extends WorkerNetwork {
    override send(...[machine, request, caller]: Parameters<WorkerNetwork["send"]>) {
      const passes = (content: unknown) =>
        time.nowMs < FAULT_AT_MS || !isLost({
          node: machine!.name,
          worker: request.worker.id,
          isLarge: JSON.stringify(content).length > LARGE.length,
          atMs: time.nowMs - FAULT_AT_MS,
        });
      if (request.reports.length > 0 && !passes(request.reports)) return () => {};
      return super.send(machine, request, {
        ...caller,
        answered(answer, heldMs) {
          padded += answer.attempts.filter(({ padding }) => padding).length;
          if (answer.attempts.length === 0 || passes(answer)) caller.answered(answer, heldMs);
        },
      });
    }
  }(cluster);
  await time.runUntil(() => time.nowMs >= 4_000);
  for (const id of ["u", "v", "w"]) {
    new LibraryWorker({
      id,
      name: HANDLER,
      concurrency: 2,
      time,
      connection: new WorkerConnection("requests", cluster, network),
      handler: ({ payload }) => Promise.resolve({ kind: "ok", result: payload }),
    });
  }
  const isExcluded = ({ process }: Machine) => process?.system.participation.exclusion;
  for (let tick = 0; time.nowMs < FAULT_AT_MS + forMs && !machines.some(isExcluded); tick++) {
    void cluster.submit(`job-${tick}`, hasLargeJobs && tick % 16 === 0 ? { payload: LARGE } : {});
    const nextMs = time.nowMs + 250;
    await time.runUntil(() => time.nowMs >= nextMs);
  }
  assert.deepEqual(cluster.failures, []);
  const excluded = machines.filter(isExcluded).map(({ name }) => name);
  return { excluded, afterMs: time.nowMs - FAULT_AT_MS, padded };
}

const atNodeA = ({ node, isLarge }: Message) => isLarge && node === "a";

Deno.test("a node whose large answers don't reach the workers is excluded within 30 s", async () => {
  for (const seed of SEEDS) {
    const { excluded, afterMs } = await run(seed, { isLost: atNodeA });
    assert.deepEqual(excluded, ["a"], `seed ${seed}`);
    assert.ok(afterMs <= 30_000, `seed ${seed}: ${afterMs} ms`);
  }
});

const HARMLESS: Record<string, Scene["isLost"]> = {
  "one worker's own link has a wrong MTU": ({ worker, isLarge }) => isLarge && worker === "w",
  "all links have a wrong MTU": ({ isLarge }) => isLarge,
  "one worker is blocked for half of the time": ({ worker, atMs }) =>
    worker === "w" && atMs % 14_000 < 7_000,
  "all workers are blocked together now and then": ({ atMs }) => atMs % 15_000 < 4_000,
};

for (const [name, isLost] of Object.entries(HARMLESS)) {
  Deno.test(`no node is excluded when ${name}`, async () => {
    for (const seed of LONG ? SEEDS : [1]) {
      assert.deepEqual((await run(seed, { isLost })).excluded, [], `seed ${seed}`);
    }
  });
}

Deno.test("no answer is padded without large jobs, or if slow nodes stay", async () => {
  for (const scene of [{ hasLargeJobs: false }, { hasProtections: false }]) {
    const { excluded, padded } = await run(1, { isLost: atNodeA, forMs: 10_000, ...scene });
    assert.deepEqual({ excluded, padded }, { excluded: [], padded: 0 });
  }
});
