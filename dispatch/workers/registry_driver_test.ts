import assert from "node:assert/strict";
import type { InstanceId } from "../../runtime/ids.ts";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { Random } from "../../sim/world/random.ts";
import { POLLS_MAX, WORKERS_MAX } from "./limits.ts";
import { type Members, Nodes } from "../../runtime/cluster/nodes_driver.ts";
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
  const registry = new WorkerRegistry(clock, new Nodes(self));
  const admits = (worker: WorkerInfo) => {
    if (registry.requestBegan(worker) !== "ok") return false;
    registry.requestEnded(worker.id);
    return true;
  };
  return { clock, admits };
}

/** Two nodes, of which `here` is new. `sent` has their messages as JSON. */
function twoNodes() {
  const clock = new VirtualClock();
  const boots = ["a", "b"];
  const served = new Map<string, (body: unknown, from: object) => unknown>();
  const sent: string[] = [];
  const start = (at: number) => {
    const boot = boots[at] as InstanceId;
    const calls = {
      serve: (name: string, handle: () => unknown) => served.set(boot + name, handle),
      ask(to: string, name: string, body: unknown) {
        sent.push(JSON.stringify(body));
        return served.get(to + name)!(structuredClone(body), { boot });
      },
    };
    const peers = () => [{ boot: boots[1 - at] }];
    return new WorkerRegistry(clock, new Nodes(boot, { calls, peers } as unknown as Members));
  };
  const [here, there] = [start(0), start(1)];
  /** Sends requests for several leases, each with a new copy of the declaration. */
  const work = async (worker: WorkerInfo) => {
    for (let n = 0; n < 10; n++) {
      here.requestBegan({ ...worker });
      here.requestEnded(worker.id);
      await clock.advance(500);
    }
  };
  return { clock, here, there, sent, work, emptyThere: () => start(1) };
}

Deno.test("a node gets a declaration once, and again if it lacks it or it has changed", async () => {
  const { here, there, sent, work, emptyThere } = twoNodes();
  const worker = workerOf("a", 0);
  const digest = here.digestOf(worker)!;
  await work(worker);
  assert.deepEqual(there.declaration(worker.id, digest), worker);
  assert.equal(sent.filter((text) => text.includes("handlers")).length, 1);

  const emptied = emptyThere();
  await work(worker);
  assert.deepEqual(emptied.declaration(worker.id, digest), worker);
  await work({ ...worker, name: "changed" });
  assert.equal(emptied.get(worker.id)?.worker.name, "changed");
  assert.equal(emptied.declaration(worker.id, digest), undefined);
});

Deno.test("nodes that both get a worker's requests seldom tell each other", async () => {
  const { clock, here, there, sent } = twoNodes();
  const worker = { ...workerOf("a", 0), leaseMs: 15_000 };
  for (let n = 0; n < 600; n++) {
    const node = n % 2 === 0 ? here : there;
    node.requestBegan(worker);
    node.requestEnded(worker.id);
    await clock.advance(100);
  }
  assert.ok(sent.length <= 2 * 20, `${sent.length} messages in a minute`);
});

Deno.test("the node that a worker with a long lease has left knows when it was last seen", async () => {
  const { clock, here, there } = twoNodes();
  const worker = { ...workerOf("a", 0), leaseMs: 3_600_000 };
  for (let n = 0; n < 60; n++) {
    const node = n < 5 ? there : here;
    node.requestBegan(worker);
    node.requestEnded(worker.id);
    await clock.advance(2_000);
  }
  const ageMs = clock.wallMs() - there.get(worker.id)!.lastSeenAtMs;
  assert.ok(ageMs < 10_000, `${ageMs} ms ago`);
});

Deno.test("a worker that moves between nodes is known to all while it lives, and not much longer", async () => {
  for (let seed = 1; seed <= 60; seed++) {
    const random = new Random(seed);
    const { clock, here, there } = twoNodes();
    const worker = { ...workerOf("a", 0), leaseMs: random.pick([3_000, 7_000, 15_000, 60_000]) };
    let forgotten = 0;
    for (const node of [here, there]) {
      node.onChange(({ state }) => state === "stopped" && forgotten++);
    }
    for (let n = 0; n < 40; n++) {
      const node = random.pick([here, there]);
      node.requestBegan(worker);
      await clock.advance(random.pick([0, 0, 1_300, 20_000]));
      node.requestEnded(worker.id);
      await clock.advance(random.pick([0.01, 0.1, 0.3, 1]) * (worker.leaseMs - 1_500));
    }
    assert.equal(forgotten, 0, `seed ${seed}`);
    await clock.advance(worker.leaseMs + 2_000);
    assert.equal(forgotten, 2, `seed ${seed}`);
  }
});

Deno.test("an unchanged declaration stays the same object (worker.WR1)", async () => {
  const { here, there, work } = twoNodes();
  const worker = workerOf("a", 0);
  const known = () => [here, there].map((registry) => registry.get(worker.id)!.worker);
  await work(worker);
  const before = known();
  await work(worker);
  here.requestBegan({ ...worker }, "stopping");
  known().forEach((one, at) => assert.equal(one, before[at]));
});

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
    isPeer: () => true,
    fleetOf: () => undefined,
    match: () => false,
    clock: new VirtualClock(),
    self,
    take,
    abandon: () => {},
    lost: () => {},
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
