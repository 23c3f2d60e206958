import assert from "node:assert/strict";
import { VirtualClock } from "../testing/virtual_clock.ts";
import { collectWhenIdle, IDLE_GROWTH_BYTES_MIN, IDLE_WORK_MAX } from "./idle_heap.ts";

const MINUTE_S = 60;

function setup() {
  const clock = new VirtualClock();
  const state = { worked: 0, bytes: 0, shrinks: 0, isBusy: false };
  const heap = {
    sizeBytes: () => state.bytes,
    shrink: () => void Object.assign(state, { bytes: 0, shrinks: state.shrinks + 1 }),
  };
  const end = collectWhenIdle(clock, {
    heap,
    worked: () => state.worked,
    isBusy: () => state.isBusy,
  });
  /** Does `work` at once, which grows the heap, and rests. Returns the collections so far. */
  const burst = (work: number, restS: number, bytes = IDLE_GROWTH_BYTES_MIN) => {
    state.worked += work;
    state.bytes += bytes;
    clock.advance(restS * 1_000);
    return state.shrinks;
  };
  return { clock, state, burst, end };
}

Deno.test("bursts that are seconds or a minute apart cause no collection (runtime.I1)", () => {
  for (const restS of [2, 5, 30, MINUTE_S, 2 * MINUTE_S - 1]) {
    const { burst } = setup();
    for (let round = 0; round < 500; round++) assert.equal(burst(60_000, restS), 0, `${restS} s`);
  }
});

Deno.test("steady load causes no collection, however light (runtime.I1)", () => {
  for (const perS of [1, 100, 30_000]) {
    const { burst } = setup();
    for (let s = 0; s < 30 * MINUTE_S; s++) assert.equal(burst(perS, 1), 0, `${perS} a second`);
  }
});

Deno.test("memory returns within five minutes of a burst, and once (runtime.I1)", () => {
  for (const beginS of [0, 1, 119, 120]) {
    const { burst } = setup();
    burst(0, beginS, 0);
    assert.equal(burst(60_000, 5 * MINUTE_S), 1);
    assert.equal(burst(0, 60 * MINUTE_S, 0), 1);
    assert.equal(burst(60_000, 5 * MINUTE_S), 2);
  }
});

Deno.test("it returns when light load goes on after the burst, and once (runtime.I1)", () => {
  const { burst, state } = setup();
  burst(60_000, 0);
  for (let s = 0; s < 5 * MINUTE_S; s++) burst(10, 1);
  assert.equal(state.shrinks, 1);
  for (let s = 0; s < 30 * MINUTE_S; s++) burst(10, 1);
  assert.equal(state.shrinks, 1);
});

Deno.test("it returns after reads or a few large jobs, if the heap has grown (runtime.I2)", () => {
  const { burst } = setup();
  assert.equal(burst(IDLE_WORK_MAX, 5 * MINUTE_S, IDLE_GROWTH_BYTES_MIN - 1), 0);
  assert.equal(burst(0, 5 * MINUTE_S, 1), 1);
});

Deno.test("collectWhenIdle() waits for work that is under way", () => {
  const { burst, state } = setup();
  state.isBusy = true;
  assert.equal(burst(60_000, 30 * MINUTE_S), 0);
  state.isBusy = false;
  assert.equal(burst(0, 5 * MINUTE_S), 1);
});

Deno.test("collectWhenIdle() ends, and does nothing without a collector (runtime.I3)", () => {
  const { clock, end } = setup();
  end();
  collectWhenIdle(clock, { worked: () => 1, heap: undefined });
  assert.equal(clock.timers, 0);
});
