import assert from "node:assert/strict";
import { VirtualClock } from "./testing/virtual_clock.ts";
import { TimeoutQueue } from "./timeout_queue.ts";

Deno.test("timeouts share one timer, and each that isn't cancelled fires at its own time", () => {
  const clock = new VirtualClock();
  const queue = new TimeoutQueue(clock, 100);
  const beganMs = clock.monotonicMs();
  const fired: number[] = [];
  const timers = Array.from({ length: 5 }, () => {
    clock.advance(10);
    return queue.set(() => fired.push(clock.monotonicMs() - beganMs));
  });
  assert.equal(clock.timers, 1);
  for (const at of [0, 2, 4]) timers[at]!.cancel();
  clock.advance(1_000);
  assert.deepEqual(fired, [120, 140]);
  assert.equal(clock.timers, 0);
});

Deno.test("a timeout may set another, and one that throws doesn't stop the rest", () => {
  const clock = new VirtualClock();
  const queue = new TimeoutQueue(clock, 100);
  let fired = 0;
  queue.set(() => assert.fail("thrown"));
  queue.set(() => queue.set(() => fired++));
  assert.throws(() => clock.advance(100), /thrown/);
  clock.advance(99);
  assert.equal(fired, 0);
  clock.advance(1);
  assert.equal(fired, 1);
});
