import assert from "node:assert/strict";
import { laneOf } from "../../actors/job/codec.ts";
import { subLane } from "../../runtime/snapshot.ts";
import type { WorkerInfo } from "./protocol.ts";
import { WorkerPools } from "./worker_pools.ts";

function mailWorker(
  id: string,
  { queues = null, namespaces = null }: Partial<Record<"queues" | "namespaces", string[] | null>>,
): WorkerInfo {
  return { id, handlers: [{ name: "mail" }], queues, key: { namespaces } } as unknown as WorkerInfo;
}

/** Returns a function that names the workers which get a queue's mail jobs. */
function connect(...workers: WorkerInfo[]): (queue: string) => string[] {
  const pools = new WorkerPools();
  for (const worker of workers) pools.update(worker, { takesJobs: true });
  return (queue) => {
    const pool = pools.ofLane(subLane(laneOf(queue), "mail"), "mail");
    return workers.map(({ id }) => id).filter((id) => pool && pools.partOf(id, pool) > 0);
  };
}

Deno.test("workers with the same handlers get only the jobs of their own queues", () => {
  const takersOf = connect(
    mailWorker("a", { queues: ["red", "shared"] }),
    mailWorker("b", { queues: ["blue", "shared"] }),
  );
  assert.deepEqual(["red", "blue", "shared", "other"].map(takersOf), [
    ["a"],
    ["b"],
    ["a", "b"],
    [],
  ]);
});

Deno.test("workers with the same handlers get only the jobs of their keys' namespaces", () => {
  const takersOf = connect(
    mailWorker("a", { namespaces: ["red"] }),
    mailWorker("b", { namespaces: ["blue"] }),
  );
  assert.deepEqual(["red.eu", "blue", "other"].map(takersOf), [["a"], ["b"], []]);
});

Deno.test("a lane that is known follows the fleets that come, change and go", () => {
  const pools = new WorkerPools();
  const takersAfter = (id: string, queues: string[], takesJobs = true) => {
    pools.update(mailWorker(id, { queues }), { takesJobs });
    const pool = pools.ofLane(subLane(laneOf("red"), "mail"), "mail");
    return Array.from(pool?.fleets ?? [], ({ worker }) => worker.id);
  };
  assert.deepEqual(takersAfter("a", ["blue"]), []);
  assert.deepEqual(takersAfter("b", ["red"]), ["b"]);
  assert.deepEqual(takersAfter("a", ["red", "blue"]), ["b", "a"]);
  assert.deepEqual(takersAfter("b", ["red"], false), ["a"]);
});
