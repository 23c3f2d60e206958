import assert from "node:assert/strict";
import { suspension } from "../../actors/job/attempt/suspension.ts";
import { isAttemptReport } from "./protocol.ts";

const KEY = { name: "a", turn: 1 };
const CHILD = { ...KEY, request: "{}", payload: "1" };
const ITEMS = { kind: "items", ...KEY, request: "{}", page: 0, payloads: ["1"] };
const asks = (asked: unknown) => isAttemptReport({ kind: "wait", request: 1, asked });

Deno.test("isAttemptReport() takes only bounded waits, in reports and in ends", () => {
  const takes = (begin: unknown) => {
    const report = { known: 0, awaited: [], begin: begin as [] };
    const asEnd = isAttemptReport({ kind: "ended", outcome: suspension(report) });
    assert.equal(asks({ kind: "wait", ...report }), asEnd);
    return asEnd;
  };
  const sleep = { kind: "sleep", ...KEY, delayMs: 0 };
  const each = { kind: "each", ...CHILD, total: 1, concurrency: 1 };
  assert.ok(takes([sleep, each, { kind: "signal", ...KEY, signal: "go" }]));
  const wrong = [
    "waits",
    [null],
    new Array(2),
    Array(41).fill(sleep),
    Array(3).fill({ ...each, payload: "1".repeat(200_000) }),
    [{ ...sleep, delayMs: undefined }],
    [{ ...sleep, delayMs: NaN }],
    [{ ...sleep, turn: 0 }],
    [{ ...sleep, check: {} }],
    [{ ...sleep, kind: "nap" }],
    [{ kind: "signal", ...KEY, signal: "a/b" }],
    [{ kind: "call", ...CHILD, detached: {} }],
    [{ ...each, total: -1 }],
    [{ ...each, concurrency: 1_001 }],
    [{ ...each, maxFailures: 0 }],
    [{ ...each, maxFailures: null }],
  ];
  assert.deepEqual(wrong.filter(takes), []);
});

Deno.test("isAttemptReport() takes only the pages that a fan-out can have", () => {
  const outcomes = { kind: "outcomes", batch: "3f", page: 0, after: 0 };
  assert.ok(asks(ITEMS) && asks(outcomes));
  const wrong = [
    { ...ITEMS, payloads: [] },
    { ...ITEMS, payloads: Array(257).fill("1") },
    { ...ITEMS, page: 5_000 },
    { ...outcomes, batch: "../log" },
  ];
  assert.deepEqual(wrong.filter(asks), []);
});
