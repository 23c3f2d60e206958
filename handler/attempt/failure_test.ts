import assert from "node:assert/strict";
import { failureOf, readRetryAfter } from "./failure.ts";

Deno.test("failureOf() reports the error, and is retryable by default", () => {
  const failure = failureOf(new RangeError("too far"));
  assert.equal(failure.error.message, "too far");
  assert.equal(failure.retryable, true);
  assert.equal("retryAfterMs" in failure, false);
  const told = (retryable: unknown) => failureOf(Object.assign(new Error("x"), { retryable }));
  assert.equal(told(false).retryable, false);
  assert.equal(told(0).retryable, true);
});

Deno.test("failureOf() honours retryAfter, and logs how it took an ambiguous value", () => {
  const told = (retryAfter: unknown) => {
    const lines: string[] = [];
    const log = (line: string) => void lines.push(line);
    const { retryAfterMs } = failureOf({ retryAfter }, { log, nowMs: 0 });
    return [retryAfterMs, ...lines];
  };
  assert.deepEqual(told("2m"), [120_000]);
  assert.deepEqual(told(4), [4, '`retryAfter: 4` is read as 4 ms; for seconds write "4s"']);
  assert.match(String(told("soon")), /"soon", which is not a valid time/);
});

const NOW_MS = Date.UTC(2026, 9, 21, 7, 28);

Deno.test("readRetryAfter() understands durations, headers and dates", () => {
  const cases: [unknown, number][] = [
    [0, 0],
    [90_000, 90_000],
    [5_000 * 1.2345678, 6_173],
    ["30s", 30_000],
    ["PT2M", 120_000],
    ["4", 4_000],
    [" 120 ", 120_000],
    ["0.5", 500],
    [-500, 0],
    ["Wed, 21 Oct 2026 07:29:00 GMT", 60_000],
    ["2026-10-21T07:28:30Z", 30_000],
    ["2026-10-21T09:28:30+02:00", 30_000],
    [new Date(NOW_MS + 7), 7],
    ["Wed, 21 Oct 2015 07:28:00 GMT", 0],
  ];
  for (const [value, ms] of cases) {
    assert.deepEqual(readRetryAfter(value, NOW_MS), { ms }, String(value));
  }
  for (const nothing of [undefined, null]) assert.deepEqual(readRetryAfter(nothing, 0), {});
});

Deno.test("readRetryAfter() takes small numbers as ms, and logs it", () => {
  for (const value of [4, 60, 1_500, 3_600]) {
    const { ms, note } = readRetryAfter(value, NOW_MS);
    assert.equal(ms, value);
    assert.ok(note?.includes(`${value} ms; for seconds write "${value}s"`), note);
  }
});

Deno.test("readRetryAfter() reports an invalid time", () => {
  const odd = [NaN, Infinity, "soon", "", "5 apples", {}, new Date(NaN), true, "May be later"];
  for (const value of odd) {
    const { ms, note } = readRetryAfter(value, NOW_MS);
    assert.equal(ms, undefined, String(value));
    assert.match(note ?? "", /is not a valid time: the job's normal backoff applies/);
  }
});
