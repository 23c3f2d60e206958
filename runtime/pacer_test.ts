import assert from "node:assert/strict";
import { Pacer, SLICE_MS } from "./pacer.ts";
import { SlowClock } from "./testing/slow_clock.ts";
import { VirtualClock } from "./testing/virtual_clock.ts";

Deno.test("Pacer.map() does short work at once, and long work in slices", async () => {
  const clock = new SlowClock();
  assert.deepEqual(new Pacer(clock).map([1, 2], (one) => 2 * one), [2, 4]);
  const turns = await new Pacer(clock).map(Array(3 * SLICE_MS), () => clock.turns);
  assert.deepEqual(turns, [0, 1, 2].flatMap((turn) => Array(SLICE_MS).fill(turn)));
});

Deno.test("pacers take turns, one in each turn of the event loop", async () => {
  const clock = new SlowClock();
  const work = () => new Pacer(clock).map(Array(3 * SLICE_MS), () => clock.turns);
  const turns = await Promise.all([work(), work(), work()]);
  assert.deepEqual(turns.map((own) => [...new Set(own)]), [[0, 1, 4], [0, 2, 5], [0, 3, 6]]);
});

Deno.test("work doesn't wait for a clock that only a test moves", () => {
  const clock = new VirtualClock();
  const pacer = new Pacer(clock);
  clock.advance(10 * SLICE_MS);
  assert.equal(pacer.pause(), undefined);
});
