import assert from "node:assert/strict";
import { deadline, delay, retry } from "./async.ts";
import { VirtualClock } from "./testing/virtual_clock.ts";

Deno.test("delay() resolves on time, and rejects at once when its signal aborts", async () => {
  const clock = new VirtualClock();
  const stop = new AbortController();
  let isOver = false;
  delay(100, { clock, signal: stop.signal }).then(() => isOver = true);
  const aborted = assert.rejects(delay(500, { clock, signal: stop.signal }), /stopped/);
  await clock.pass(99);
  assert.equal(isOver, false);
  await clock.pass(1);
  assert.equal(isOver, true);
  stop.abort(new Error("stopped"));
  await aborted;
  await assert.rejects(delay(1, { clock, signal: stop.signal }), /stopped/);
  assert.equal(clock.timers, 0);
});

Deno.test("deadline() settles as its work does, or rejects when the time is over", async () => {
  const clock = new VirtualClock();
  assert.equal(await deadline(Promise.resolve(7), 100, { clock }), 7);
  await assert.rejects(deadline(Promise.reject(new Error("broken")), 100, { clock }), /broken/);
  assert.equal(clock.timers, 0);
  const late = assert.rejects(deadline(new Promise(() => {}), 100, { clock }), /within 100 ms/);
  await clock.pass(100);
  await late;
});

Deno.test("retry() doubles its pauses up to the longest, until the work succeeds", async () => {
  const clock = new VirtualClock();
  const startMs = clock.monotonicMs();
  const times: number[] = [];
  const result = retry(() => {
    if (times.push(clock.monotonicMs() - startMs) < 5) throw new Error("not yet");
    return "done";
  }, { clock, minTimeout: 10, maxTimeout: 30 });
  await clock.pass(100);
  assert.equal(await result, "done");
  assert.deepEqual(times, [0, 10, 30, 60, 90]);
});

Deno.test("retry() stops at an error that is not retriable, and when its signal aborts", async () => {
  const options = { clock: new VirtualClock(), minTimeout: 10, maxTimeout: 10 };
  const fail = () => Promise.reject(new Error("broken"));
  await assert.rejects(retry(fail, { ...options, isRetriable: () => false }), /broken/);
  const stop = new AbortController();
  const aborted = assert.rejects(retry(fail, { ...options, signal: stop.signal }), /stopped/);
  await options.clock.pass(25);
  stop.abort(new Error("stopped"));
  await aborted;
});
