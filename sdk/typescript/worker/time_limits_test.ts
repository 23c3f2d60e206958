import assert from "node:assert/strict";
import { TimeLimits } from "./time_limits.ts";

const timesOf = (limits: TimeLimits, nowMs = 0) => [
  limits.waitMs("alone"),
  limits.waitMs("withReports"),
  ...[0, 200, 1_000_000].map((bytes) => limits.limitMs(bytes, nowMs)),
];

Deno.test("time limits are short only for small requests to nodes that advise a wait", () => {
  const limits = new TimeLimits();
  assert.deepEqual(timesOf(limits), [10_000, 5_000, 20_000, 10_000, 10_000]);
  limits.advisedWaitMs = 3_000;
  assert.deepEqual(timesOf(limits), [3_000, 3_000, 6_000, 6_000, 10_000]);
});

Deno.test("time limits are long while three silences lie within the last 30 s", () => {
  const limits = new TimeLimits();
  limits.advisedWaitMs = 3_000;
  for (const atMs of [0, 6_000]) limits.noteSilence(atMs);
  assert.equal(limits.limitMs(0, 6_000), 6_000);
  limits.noteSilence(12_000);
  assert.deepEqual(timesOf(limits, 29_999), [3_000, 3_000, 13_000, 10_000, 10_000]);
  limits.noteSmallAnswer(5_000, 20_000);
  assert.equal(limits.limitMs(0, 30_000), 6_000);
  limits.noteSmallAnswer(7_000, 25_000);
  assert.deepEqual([54_999, 55_000].map((nowMs) => limits.limitMs(0, nowMs)), [13_000, 6_000]);
});
