import assert from "node:assert/strict";
import { CLOCK_SKEW_MS_MAX } from "../limits.ts";
import { VirtualClock } from "../testing/virtual_clock.ts";
import { CheckedClock } from "./checked_clock.ts";

Deno.test("a clock is wrong after four renewals in a row far from the store's, and shorter spells don't add up", () => {
  const machine = new VirtualClock();
  const clock = new CheckedClock(machine);
  const isWrongAfter = (skewMs: number) => {
    machine.advance(1_000);
    clock.compare(machine.wallMs() - skewMs, machine.monotonicMs());
    return clock.isWrong;
  };
  const far = 2 * CLOCK_SKEW_MS_MAX;
  for (const skewMs of [0, far, far, far, 0, far, far, far]) {
    assert.equal(isWrongAfter(skewMs), false);
  }
  assert.equal(isWrongAfter(far), true);
  assert.equal(isWrongAfter(0), false);
});
