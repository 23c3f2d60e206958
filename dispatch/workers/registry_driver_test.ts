import assert from "node:assert/strict";
import type { InstanceId } from "../../runtime/ids.ts";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { POLLS_MAX, WORKERS_MAX } from "./limits.ts";
import type { Nodes } from "../../runtime/cluster/nodes_driver.ts";
import { Polls } from "./polls_driver.ts";
import type { WorkerInfo } from "./protocol.ts";
import { WorkerRegistry } from "./registry_driver.ts";

const self = "a" as InstanceId;
const LARGE = "x".repeat(250_000);

function workerOf(key: string, n: number, name = ""): WorkerInfo {
  const declared = { id: `${key}-${n}`, key: { name: key }, handlers: [], leaseMs: 1_000, name };
  return declared as unknown as WorkerInfo;
}

/** How often `admits` holds, before it first doesn't. */
function countOf(admits: (n: number) => boolean): number {
  let n = 0;
  while (n < 3 * WORKERS_MAX && admits(n)) n++;
  return n;
}

function setup() {
  const clock = new VirtualClock();
  const nodes = { self, channel: () => ({}), others: () => [] } as unknown as Nodes;
  const registry = new WorkerRegistry(clock, nodes);
  const admits = (worker: WorkerInfo) => {
    if (registry.requestBegan(worker) !== "ok") return false;
    registry.requestEnded(worker.id);
    return true;
  };
  return { clock, admits };
}

Deno.test("a key can have 10,000 workers, and leaves room for other keys", async () => {
  const { clock, admits } = setup();
  const counts = ["a", "b", "c"].map((key) => countOf((n) => admits(workerOf(key, n))));
  assert.deepEqual(counts, [10_000, 5_000, 2_500]);
  assert.equal(admits(workerOf("a", 0)), true);
  await clock.advance(2_000);
  assert.equal(admits(workerOf("a", 10_000)), true);
});

Deno.test("large declarations, also of known workers, leave room for other keys", () => {
  const { admits } = setup();
  for (let n = 0; n < 400; n++) admits(workerOf("a", n));
  assert.equal(countOf((n) => n < 400 && admits(workerOf("a", n, LARGE))), 269);
  assert.equal(admits(workerOf("a", 0, LARGE)), true);
  assert.equal(admits(workerOf("a", 400)), false);
  assert.equal(admits(workerOf("b", 0, LARGE)), true);
});

Deno.test("the waiting polls of one key leave room for other keys", async () => {
  const take = () => Promise.resolve([]);
  const polls = new Polls({
    clock: new VirtualClock(),
    self,
    take,
    abandon: () => {},
    reservations: { holderOf: () => undefined, withholds: () => false },
  });
  const worker = workerOf("a", 0);
  const open = Array.from({ length: POLLS_MAX }, (_, number) => {
    assert.ok(polls.hasRoom(worker));
    return polls.open({ worker, number, free: 1, waits: true });
  });
  assert.deepEqual([polls.hasRoom(worker), polls.hasRoom(workerOf("b", 0))], [false, true]);
  open[0]!.stopWaiting();
  await open[0]!.attempts;
  assert.equal(polls.hasRoom(worker), true);
});
