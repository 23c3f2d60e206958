import assert from "node:assert/strict";
import { SLOTS_PER_SANDBOX } from "../pool/claims.ts";
import { BEGIN_MS_MAX } from "./scheduler.ts";
import { hostWorld, ORDER, PROFILE } from "./testing/host_world.ts";
import { SandboxCensus } from "./sandbox_census.ts";

const OTHER = { ...PROFILE, id: "q" };

Deno.test("HostScheduler runs exclusive attempts that waited for room as soon as another profile's sandbox is idle (executor.G3)", () => {
  const world = hostWorld({ sandboxesMax: 2, profiles: [PROFILE] });
  for (const ticket of [1, 2]) {
    world.order(ticket, { exclusive: true });
    world.claim(ticket);
  }
  world.step({ kind: "load", profiles: [OTHER] });
  world.order(3, { profile: "q", exclusive: true });
  assert.equal(world.sandboxes.size, 2);
  world.end(1);
  world.pass(20);
  assert.equal(world.sandboxes.size, 3);
  world.step({ kind: "seat-up", sandbox: 3 });
  world.claim(3);
});

Deno.test("HostScheduler reports that it is warm although there is no room for a sandbox of each profile", () => {
  const world = hostWorld({ sandboxesMax: 2, profiles: [PROFILE] });
  for (const ticket of [1, 2]) {
    world.order(ticket, { exclusive: true });
    world.claim(ticket);
  }
  world.told.length = 0;
  world.step({ kind: "load", profiles: [OTHER] });
  assert.deepEqual(world.told, [{ kind: "warm" }]);
});

Deno.test("HostScheduler ends no starting sandbox that an attempt waits for", () => {
  const world = hostWorld({ sandboxesMax: 1, profiles: [PROFILE, OTHER], up: false });
  world.order(1);
  world.order(2, { profile: "q" });
  const starting = [...world.scheduler.sandboxes.keys()];
  const terminated = world.terminated.length;
  world.pass(100);
  assert.deepEqual([...world.scheduler.sandboxes.keys()], starting);
  assert.equal(world.terminated.length, terminated);
  for (let run = 1; run <= 2; run++) {
    for (const id of world.scheduler.sandboxes.keys()) world.step({ kind: "seat-up", sandbox: id });
    const next = [...world.scheduler.attempts()].find(({ place }) => place !== null);
    assert.ok(next);
    world.claim(next.order.ticket);
    world.end(next.order.ticket);
    world.pass(20);
  }
  assert.deepEqual([...world.ended], [[1, "ok"], [2, "ok"]]);
});

Deno.test("HostScheduler starts a sandbox for new code however many are busy with old code (executor.G3)", () => {
  const world = hostWorld({ sandboxesMax: 2, profiles: [] });
  for (let reload = 1; reload <= 20; reload++) {
    world.step({ kind: "load", profiles: [{ ...PROFILE, id: `${reload}` }] });
    world.step({ kind: "unload", profiles: [`${reload - 1}`] });
    world.order(reload, { profile: `${reload}` });
    for (const id of world.scheduler.sandboxes.keys()) world.step({ kind: "seat-up", sandbox: id });
    world.claim(reload);
  }
  assert.equal(world.scheduler.sandboxes.size, 20);
});

Deno.test("HostScheduler starts another sandbox when all are full (executor.G3)", () => {
  const world = hostWorld({ sandboxesMax: 2 });
  const last = 2 * SLOTS_PER_SANDBOX + 1;
  for (let ticket = 1; ticket <= last; ticket++) world.order(ticket);
  world.step({ kind: "seat-up", sandbox: 3 });
  assert.equal(world.place(last).sandbox.id, 3);
});

Deno.test("HostScheduler starts the sandboxes that the node asks for, counts them, and ends unused ones", () => {
  const part = { ...PROFILE, id: "part", partOf: "p", exclusive: true };
  const world = hostWorld({ sandboxesMax: 2, profiles: [part] });
  const census = new SandboxCensus();
  const counts = () => census.changes(world.scheduler.groups.values()).map(({ ready }) => ready);
  assert.equal(world.sandboxes.size, 0);
  world.step({ kind: "want", profile: "part", count: 10 });
  assert.deepEqual([world.sandboxes.size, counts()], [8, []]);
  world.pass(20_000, { stepMs: 500 });
  for (const id of world.sandboxes.keys()) world.step({ kind: "seat-up", sandbox: id });
  world.pass(1_000, { stepMs: 500 });
  assert.deepEqual([world.sandboxes.size, counts(), counts()], [10, [10], []]);
  world.pass(10_000, { stepMs: 500 });
  assert.deepEqual(counts(), [0]);
});

Deno.test("HostScheduler sends an attempt back that has not begun by its deadline, or soon (executor.G5)", () => {
  const world = hostWorld({ up: false });
  const orders = [500, 600, 60_000].map((beginByMs, at) => ({
    ...ORDER,
    ticket: at + 1,
    beginByMs,
  }));
  world.step({ kind: "run", orders, wallMs: 500 });
  assert.deepEqual([...world.ended.keys()], [1]);
  world.pass(100);
  assert.deepEqual([...world.ended.keys()], [1, 2]);
  world.pass(BEGIN_MS_MAX);
  world.step({ kind: "seat-up", sandbox: 1 });
  assert.deepEqual([[...world.ended.keys()], world.posted], [[1, 2, 3], []]);
});

Deno.test("HostScheduler starts sandboxes for expected jobs, and ends them if none come", () => {
  const part = { ...PROFILE, id: "part", partOf: PROFILE.id };
  const world = hostWorld({ profiles: [part] });
  assert.equal(world.sandboxes.size, 0);
  world.step({ kind: "expect", profile: "part", several: true });
  for (const sandbox of [1, 2]) world.step({ kind: "seat-up", sandbox });
  const turning = [world.sandbox(1), world.sandbox(2)];
  world.pass(9_000, { turning });
  world.step({ kind: "expect", profile: "part", several: false });
  world.pass(4_000, { turning });
  assert.deepEqual(world.terminated, []);
  world.pass(2_000, { turning });
  assert.deepEqual(world.terminated, [1, 2]);
});
