import assert from "node:assert/strict";
import { CHECKPOINT_CHARS_MAX } from "../../actors/job/attempt/attempt.ts";
import { VALUE_BYTES_MAX } from "../../actors/job/value_limit.ts";
import { isAttemptReport } from "./protocol.ts";

const error = { name: "E", message: "m" };
const POSTPONED = {
  kind: "interrupted",
  error: { name: "Postponed", message: "m" },
  postponedToMs: 1_000,
};

Deno.test("isAttemptReport() accepts every report of a sandbox", () => {
  const reports: unknown[] = [
    { kind: "ended", outcome: { kind: "ok", result: "1" } },
    { kind: "ended", outcome: { kind: "error", error, retryable: true } },
    {
      kind: "ended",
      outcome: {
        kind: "error",
        error: { ...error, stack: "s" },
        retryable: false,
        retryAfterMs: 1,
      },
    },
    { kind: "progress", percent: 50 },
    { kind: "news", news: { status: "[1]", begun: [{ name: "s", turn: 1, runMs: 5, error }] } },
    { kind: "log", lines: ["a"] },
    { kind: "step", request: 1, name: "s", result: "1" },
    { kind: "checkpoint", request: 1, value: "1" },
    { kind: "submit", request: 1, call: { kind: "submit", request: "{}", payload: "null" } },
    { kind: "submit", request: 1, call: { kind: "unfit", problem: "a cycle" } },
    { kind: "ended", outcome: POSTPONED },
  ];
  for (const report of reports) assert.ok(isAttemptReport(report), JSON.stringify(report));
});

Deno.test("isAttemptReport() refuses reports that a sandbox cannot send, and unbounded ones (executor.E4)", () => {
  const long = "x".repeat(VALUE_BYTES_MAX + 1);
  const wrong: unknown[] = [
    null,
    "ended",
    () => {},
    {},
    { kind: "other" },
    { kind: "ended" },
    { kind: "ended", outcome: { kind: "timeout", error } },
    { kind: "ended", outcome: { kind: "cancelled" } },
    { kind: "ended", outcome: { ...POSTPONED, postponedToMs: undefined } },
    { kind: "ended", outcome: { ...POSTPONED, postponedToMs: 1e15 } },
    { kind: "ended", outcome: { ...POSTPONED, error } },
    { kind: "ended", outcome: { ...POSTPONED, begun: false } },
    { kind: "ended", outcome: { kind: "ok", result: "1", submissions: [{ id: "x" }] } },
    { kind: "submit", request: 1 },
    { kind: "submit", request: 1, call: { kind: "submit", request: "{}" } },
    { kind: "submit", request: 1, call: { kind: "submit", request: long, payload: "1" } },
    { kind: "ended", outcome: { kind: "ok", result: 1 } },
    { kind: "ended", outcome: { kind: "ok", result: long } },
    { kind: "ended", outcome: { kind: "error", error } },
    { kind: "ended", outcome: { kind: "error", error: { name: "E" }, retryable: true } },
    {
      kind: "ended",
      outcome: { kind: "error", error: { ...error, stack: long }, retryable: true },
    },
    { kind: "ended", outcome: { kind: "error", error, retryable: true, retryAfterMs: "1" } },
    { kind: "progress", percent: 101 },
    { kind: "progress", percent: NaN },
    { kind: "news", news: { status: '1,"state":"completed"' } },
    { kind: "news", news: { status: "[\n]" } },
    { kind: "news", news: { begun: [{ name: "s", turn: 1, runMs: -1 }] } },
    { kind: "news", news: { begun: [{ name: "s", turn: 1, runMs: 1, more: long }] } },
    { kind: "step", request: 1, name: "s", result: "1", times: { runMs: "1]" } },
    { kind: "log", lines: "a" },
    { kind: "log", lines: [1] },
    { kind: "log", lines: [long] },
    { kind: "log", lines: new Array(10_000).fill("a") },
    { kind: "step", request: 0.5, name: "s", result: "1" },
    { kind: "step", request: 1, name: "s", result: long },
    { kind: "checkpoint", request: 1, value: "x".repeat(CHECKPOINT_CHARS_MAX + 1) },
  ];
  for (const report of wrong) {
    assert.ok(!isAttemptReport(report), JSON.stringify(report)?.slice(0, 100));
  }
});
