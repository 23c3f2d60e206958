import assert from "node:assert/strict";
import { hostWorld, PROFILE } from "./testing/host_world.ts";

const OTHER = { ...PROFILE, id: "q" };

Deno.test("HostScheduler runs attempts that waited for room as soon as another profile's worker is idle (executor.G3)", () => {
  const world = hostWorld({ workersMax: 2, profiles: [PROFILE] });
  for (const ticket of [1, 2]) {
    world.order(ticket, { exclusive: true });
    world.claim(ticket);
  }
  world.step({ kind: "load", profiles: [OTHER] });
  world.order(3, { profile: "q" });
  assert.equal(world.workers.size, 2);
  world.end(1);
  world.pass(20);
  assert.equal(world.workers.size, 3);
  world.step({ kind: "seat-up", worker: 3 });
  world.claim(3);
});

Deno.test("HostScheduler reports that it is warm although there is no room for a worker of each profile", () => {
  const world = hostWorld({ workersMax: 2, profiles: [PROFILE] });
  for (const ticket of [1, 2]) {
    world.order(ticket, { exclusive: true });
    world.claim(ticket);
  }
  world.told.length = 0;
  world.step({ kind: "load", profiles: [OTHER] });
  assert.deepEqual(world.told, [{ kind: "warm" }]);
});

Deno.test("HostScheduler ends no starting worker that an attempt waits for", () => {
  const world = hostWorld({ workersMax: 1, profiles: [PROFILE, OTHER], up: false });
  world.order(1);
  world.order(2, { profile: "q" });
  const starting = [...world.scheduler.workers.keys()];
  const terminated = world.terminated.length;
  world.pass(100);
  assert.deepEqual([...world.scheduler.workers.keys()], starting);
  assert.equal(world.terminated.length, terminated);
  for (let run = 1; run <= 2; run++) {
    for (const id of world.scheduler.workers.keys()) world.step({ kind: "seat-up", worker: id });
    const next = [...world.scheduler.attempts()].find(({ place }) => place !== null);
    assert.ok(next);
    world.claim(next.order.ticket);
    world.end(next.order.ticket);
    world.pass(20);
  }
  assert.deepEqual([...world.ended], [[1, "ok"], [2, "ok"]]);
});
