import assert from "node:assert/strict";
import { fc } from "../../runtime/testing/fast_check.ts";
import { RATE_AHEAD_MS, RATE_QUANTA_MAX } from "../../runtime/limits.ts";
import type { Rate } from "./limits.ts";
import {
  burstOf,
  EMPTY_WINDOW,
  giveBackStarts,
  grantStarts,
  type Starts,
  startsWithin,
} from "./rate_window.ts";

const NOW_MS = 1_800_000_000_000;
const SECOND = 1_000;
const MINUTE = 60_000;

/** Claims more than there is, every `everyMs` for `forMs`; returns the granted times. */
function saturate(rate: Rate, { forMs, everyMs }: { forMs: number; everyMs: number }): Starts[] {
  let window = EMPTY_WINDOW;
  const all: Starts[] = [];
  for (let nowMs = NOW_MS; nowMs < NOW_MS + forMs; nowMs += everyMs) {
    const untilMs = nowMs + RATE_AHEAD_MS;
    const grant = grantStarts(window, rate, { nowMs, untilMs, count: 100_000 });
    window = grant.window;
    all.push(...grant.starts);
  }
  return all;
}

function most(starts: readonly Starts[], spanMs: number): number {
  let [worst, sum, first] = [0, 0, 0];
  for (const [atMs, count] of starts) {
    sum += count;
    while (starts[first]![0] <= atMs - spanMs) sum -= starts[first++]![1];
    worst = Math.max(worst, sum);
  }
  return worst;
}

const total = (starts: readonly Starts[]) => starts.reduce((sum, [, count]) => sum + count, 0);

for (
  const rate of [
    { limit: 100, perMs: SECOND },
    { limit: 7, perMs: SECOND },
    { limit: 3_000, perMs: SECOND },
    { limit: 600, perMs: MINUTE },
    { limit: 50, perMs: MINUTE },
    { limit: 7, perMs: SECOND, burst: 1 },
    { limit: 600, perMs: SECOND, burst: 1 },
    { limit: 3_000, perMs: SECOND, burst: 2 },
    { limit: 600, perMs: MINUTE, burst: 1 },
    { limit: 600, perMs: MINUTE, burst: 600 },
  ]
) {
  const burst = rate.burst === undefined ? "" : ` with a burst of ${rate.burst}`;
  Deno.test(`a rate of ${rate.limit} in ${rate.perMs} ms${burst} is respected, and used up (limiter.RW1, limiter.RW2, limiter.RW3)`, () => {
    const starts = saturate(rate, { forMs: 3 * MINUTE, everyMs: 100 });
    assert.ok(most(starts, rate.perMs) <= rate.limit, `${most(starts, rate.perMs)} in a span`);
    const minute = starts.filter(([atMs]) => atMs >= NOW_MS + MINUTE && atMs < NOW_MS + 2 * MINUTE);
    const wanted = rate.limit * MINUTE / rate.perMs;
    assert.ok(Math.abs(total(minute) - wanted) <= Math.max(1, wanted * 0.01), `${total(minute)}`);
    const share = Math.ceil(rate.limit * 2 * SECOND / rate.perMs);
    assert.ok(most(starts, 2 * SECOND) <= share + burstOf(rate), `${most(starts, 2 * SECOND)}`);
  });
}

Deno.test("after a pause a few starts come at once, however slow the rate", () => {
  const rate = { limit: 5, perMs: 3_600_000 };
  const grant = grantStarts(EMPTY_WINDOW, rate, { nowMs: NOW_MS, untilMs: NOW_MS, count: 9 });
  assert.deepEqual(grant.starts, [[NOW_MS, 5]]);
  assert.equal(grant.nextMs, NOW_MS + 3_600_000);
});

Deno.test("giveBackStarts() makes unused starts available", () => {
  const rate = { limit: 4, perMs: MINUTE };
  const now = { nowMs: NOW_MS, untilMs: NOW_MS, count: 9 };
  const first = grantStarts(EMPTY_WINDOW, rate, now);
  assert.equal(total(first.starts), 4);
  assert.deepEqual(grantStarts(first.window, rate, now).starts, []);
  const window = giveBackStarts(first.window, rate, [[NOW_MS, 3]]);
  assert.equal(startsWithin(window, rate, NOW_MS), 1);
  assert.deepEqual(grantStarts(window, rate, now).starts, [[NOW_MS, 3]]);
});

Deno.test("whatever is claimed and returned, no span has too many starts (limiter.RW1, limiter.RW4)", async () => {
  const step = fc.record({
    passMs: fc.constantFrom(0, 1, 7, 50, 333, 999, 20_000),
    aheadMs: fc.constantFrom(0, 100, 250),
    count: fc.constantFrom(0, 1, 3, 1_000),
    back: fc.nat(3),
  });
  const rates = fc.record({
    limit: fc.constantFrom(1, 2, 10, 77, 1_000, 5_000),
    perMs: fc.constantFrom(SECOND, 10 * SECOND, MINUTE),
  });
  await fc.assert(
    fc.property(rates, fc.array(step, { maxLength: 60, size: "max" }), (rate, steps) => {
      let window = EMPTY_WINDOW;
      let nowMs = NOW_MS;
      const used: [number, number][] = [];
      for (const { passMs, aheadMs, count, back } of steps) {
        nowMs += passMs;
        const grant = grantStarts(window, rate, { nowMs, untilMs: nowMs + aheadMs, count });
        window = grant.window;
        assert.ok(grant.starts.every(([atMs]) => atMs >= nowMs && atMs <= nowMs + aheadMs));
        assert.ok(total(grant.starts) <= count);
        const kept = grant.starts.map(([atMs, many]): [number, number] => [atMs, many]);
        const last = kept.at(-1);
        if (last !== undefined && back > 0) {
          const returned = Math.min(back, last[1]);
          window = giveBackStarts(window, rate, [[last[0], returned]]);
          last[1] -= returned;
        }
        used.push(...kept.filter(([, many]) => many > 0));
        assert.ok(window.starts.length <= RATE_QUANTA_MAX + 2 + RATE_AHEAD_MS);
      }
      used.sort((one, other) => one[0] - other[0]);
      assert.ok(most(used, rate.perMs) <= rate.limit, `${most(used, rate.perMs)}`);
    }),
  );
});

Deno.test("grantStarts() drops the pace of a slower rate from a stored window (limiter.RW5)", () => {
  const stored = { starts: [[1_000, 2]], evenMs: 3_601_000 } as const;
  const asked = { nowMs: 5_000, untilMs: 5_000, count: 3 };
  assert.deepEqual(grantStarts(stored, { limit: 2, perMs: 3_600_000 }, asked).starts, []);
  const raised = grantStarts(stored, { limit: 36_000, perMs: 3_600_000 }, asked);
  assert.deepEqual(raised.starts, [[5_000, 3]]);
});

Deno.test("grantStarts() grants the rate's own burst at once, and then keeps the pace", () => {
  for (const burst of [1, 3, 50]) {
    const asked = { nowMs: NOW_MS, untilMs: NOW_MS + 200, count: 99 };
    const { starts } = grantStarts(EMPTY_WINDOW, { limit: 600, perMs: MINUTE, burst }, asked);
    assert.deepEqual(starts, [[NOW_MS, burst], [NOW_MS + 100, 1], [NOW_MS + 200, 1]]);
  }
});

Deno.test("giveBackStarts() under a burst of 1 frees only the times after those that are still held", () => {
  const rate = { limit: 10, perMs: SECOND, burst: 1 };
  const asked = { nowMs: NOW_MS, untilMs: NOW_MS + SECOND, count: 4 };
  const { window, starts } = grantStarts(EMPTY_WINDOW, rate, asked);
  const nextWithout = (unused: readonly Starts[]) =>
    grantStarts(giveBackStarts(window, rate, unused), rate, asked).starts[0];
  assert.deepEqual(nextWithout(starts.slice(2)), [NOW_MS + 200, 1]);
  assert.deepEqual(nextWithout(starts.slice(0, 2)), [NOW_MS + 400, 1]);
});

Deno.test("whichever starts are returned, no span has more than its share and the rate's own burst (limiter.RW3)", async () => {
  const step = fc.record({
    passMs: fc.constantFrom(0, 1, 50, 333, 999),
    count: fc.constantFrom(1, 3, 20),
    back: fc.nat(6),
  });
  const rates = fc.record({
    limit: fc.constantFrom(7, 10, 77, 600),
    perMs: fc.constantFrom(SECOND, 10 * SECOND, MINUTE),
    burst: fc.constantFrom(1, 2, 7),
  });
  await fc.assert(
    fc.property(rates, fc.array(step, { maxLength: 40, size: "max" }), (rate, steps) => {
      let [window, nowMs] = [EMPTY_WINDOW, NOW_MS];
      const held: Starts[] = [];
      for (const { passMs, count, back } of steps) {
        nowMs += passMs;
        const grant = grantStarts(window, rate, { nowMs, untilMs: nowMs + RATE_AHEAD_MS, count });
        held.push(...grant.starts);
        const isUnused = back > 0 && (held.at(-back)?.[0] ?? 0) >= nowMs;
        window = giveBackStarts(grant.window, rate, isUnused ? held.splice(-back, 1) : []);
      }
      held.sort((one, other) => one[0] - other[0]);
      for (const spanMs of [1, 90, 450]) {
        const share = Math.floor((spanMs + 1) * rate.limit / rate.perMs);
        assert.ok(
          most(held, spanMs) <= share + rate.burst,
          `${most(held, spanMs)} in ${spanMs} ms`,
        );
      }
    }),
  );
});
