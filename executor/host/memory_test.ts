import assert from "node:assert/strict";
import { hostWorld } from "./testing/host_world.ts";

Deno.test("HostScheduler replaces a sandbox whose heap is large, and reports its attempts as suspects", () => {
  const world = hostWorld();
  world.order(1);
  world.claim(1);
  for (const heapMiB of [30, 48, 62]) {
    world.sandbox(1).table.sampleHeap(heapMiB);
    world.pass(10, { turning: [world.sandbox(1)] });
  }
  assert.deepEqual(world.told.at(-1), { kind: "suspects", tickets: [1], why: "memory" });
  world.order(2);
  assert.equal(world.place(2).sandbox.id, 2);
  world.end(1);
  assert.deepEqual(world.terminated, [1]);
});

Deno.test("HostScheduler evicts the attempts of a sandbox whose memory is about to exceed its bound (executor.A4)", () => {
  const world = hostWorld();
  world.order(1);
  world.claim(1);
  for (const heapMiB of [10, 55]) {
    world.sandbox(1).table.sampleHeap(heapMiB);
    world.pass(10, { turning: [world.sandbox(1)] });
  }
  assert.deepEqual(world.told.at(-1), { kind: "suspects", tickets: [1], why: "eviction" });
  assert.deepEqual([...world.ended], [[1, "interrupted"]]);
  assert.deepEqual(world.terminated, [1]);
});

Deno.test("HostScheduler evicts an attempt that holds its thread while the host grows, and no other (executor.A4)", () => {
  const world = hostWorld();
  world.order(1);
  world.claim(1);
  world.sandbox(1).table.leave();
  world.pass(100, { turning: [world.sandbox(1)], rssMiB: 300 });
  assert.equal(world.ended.size, 0, "memory that grew before is not laid at its door");
  world.sandbox(1).table.enter(world.place(1).slot);
  world.order(2);
  world.pass(30, { rssMiB: 320 });
  assert.equal(world.ended.size, 0);
  world.pass(10, { rssMiB: 380 });
  assert.deepEqual(world.told.slice(-2), [{ kind: "suspects", tickets: [1], why: "eviction" }, {
    kind: "stuck",
  }]);
  assert.deepEqual([...world.ended], [[1, "interrupted"]]);
  assert.equal(world.place(2).sandbox.id, 2);
});

Deno.test("HostScheduler evicts no attempt from a solo host: the process ends (executor.A4)", () => {
  const world = hostWorld({ solo: true });
  world.order(1);
  world.claim(1, { busy: true });
  world.pass(30, { rssMiB: 320 });
  assert.deepEqual(world.told.at(-1), { kind: "suspects", tickets: [1], why: "memory" });
  world.pass(10, { rssMiB: 460 });
  assert.equal(world.told.at(-1), "die");
});
