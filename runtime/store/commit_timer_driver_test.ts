import assert from "node:assert/strict";
import { PIPELINE_STEP_MS } from "../limits.ts";
import { VirtualClock } from "../testing/virtual_clock.ts";
import { CommitTimer } from "./commit_timer_driver.ts";
import { faultyStore } from "./faulty_store.ts";
import { MemoryStore } from "./memory.ts";
import { insert, SHARDS } from "./testing/fixtures.ts";
import { groupCommitOn } from "../testing/wiring.ts";

function setup() {
  const clock = new VirtualClock();
  const plan = { delayMs: 0 };
  const store = faultyStore(new MemoryStore(clock, { shards: SHARDS }), {
    clock,
    decide: () => plan,
  });
  const timer = new CommitTimer(store, clock);
  const call = async (op: "apply" | "sessions", delayMs: number, times = 1) => {
    plan.delayMs = delayMs;
    while (times-- > 0) await Promise.all([timer.store[op]([]), clock.pass(delayMs)]);
  };
  return { clock, timer, call };
}

Deno.test("the round trip is known from the first call, and leaves out a commit's wait for the disk", async () => {
  const { timer, call } = setup();
  await call("apply", 30, 3);
  assert.equal(timer.roundTripMs, 30);
  await call("sessions", 20);
  assert.deepEqual([timer.roundTripMs, timer.commitMs], [20, 30]);
});

Deno.test("a store that is busy for a while stays near, and one that is very slow becomes distant", async () => {
  const { timer, call } = setup();
  await call("apply", 1);
  await call("apply", 50, 200);
  assert.ok(timer.roundTripMs < 2 * PIPELINE_STEP_MS);
  await call("apply", 1);
  await call("apply", 600, 3);
  assert.ok(timer.roundTripMs > 2 * PIPELINE_STEP_MS);
});

Deno.test("each of 200 writes a second takes one round trip to a store 20 ms away (store.G3)", async () => {
  const { clock, timer, call } = setup();
  await call("sessions", 20);
  const commit = groupCommitOn(timer.store, { roundTripMs: () => timer.roundTripMs });
  const tookMs: number[] = [];
  for (let at = 0; at < 50; at++) {
    const beganMs = clock.monotonicMs();
    commit.submit(insert(`job-${at}`), () => tookMs.push(clock.monotonicMs() - beganMs));
    await clock.pass(5);
  }
  await clock.pass(20);
  assert.deepEqual(tookMs, Array(50).fill(20));
});
