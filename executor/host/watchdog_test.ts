import assert from "node:assert/strict";
import { CHECK_CALM_MS, CHECK_IDLE_MS, CHECK_MS } from "./watchdog.ts";
import { hostWorld } from "./testing/host_world.ts";

Deno.test("checkInterval() is short until an attempt has begun, and again before its time-out", () => {
  const world = hostWorld();
  const turning = [world.sandbox(1)];
  assert.equal(world.interval(), CHECK_IDLE_MS);
  world.order(1, { timeoutMs: 500 });
  assert.equal(world.interval(), CHECK_MS);
  world.claim(1);
  world.pass(400, { turning });
  assert.equal(world.interval(), CHECK_CALM_MS);
  world.pass(80, { turning });
  assert.equal(world.interval(), CHECK_MS);
});

Deno.test("checkInterval() is short while a handler holds the thread, or a beat is missing", () => {
  for (const [busy, afterMs] of [[true, 10], [false, 80]] as const) {
    const world = hostWorld();
    world.order(1);
    world.claim(1, { busy });
    world.pass(afterMs);
    assert.equal(world.interval(), CHECK_MS);
  }
});

Deno.test("an offer is taken back only when its sandbox has had time to unpack its history", () => {
  const world = hostWorld();
  world.order(1, { historyChars: 60_000_000 });
  const first = world.place(1);
  const isInPlace = () => world.scheduler.attempts()[0]?.place === first;
  world.pass(5_000);
  assert.ok(isInPlace());
  world.pass(30_000);
  assert.ok(!isInPlace());
});
