import assert from "node:assert/strict";
import { LOG_LINE_CHARS_MAX } from "../../actors/job/attempt/attempt.ts";
import { boundedLog, LOG_LINES_MAX, logLine, PrintedLines } from "./log.ts";

Deno.test("boundedLog() keeps many lines at once, then some a second, and counts dropped lines (handler.C3)", () => {
  const lines: string[] = [];
  let nowMs = 0;
  const log = boundedLog((line) => lines.push(line), () => nowMs);
  for (let at = 0; at < LOG_LINES_MAX + 500; at++) log("line", at);
  assert.equal(lines.length, LOG_LINES_MAX + 1);
  assert.match(lines.at(-1) ?? "", /only 1000 lines .* then 10 per second/);
  lines.length = 0;
  nowMs = 2_000;
  for (let at = 0; at < 100; at++) log("later", at);
  assert.deepEqual([lines.length, lines[0], lines[1]], [21, "[500 lines dropped]", "later 0"]);
});

Deno.test("logLine() shows any value without throwing", () => {
  const line = logLine(["a", 1, { b: [2] }, null, undefined, 1n, NaN, true]);
  assert.equal(line, 'a 1 {"b":[2]} null null 1 NaN true');
  const ring: { id: number; ring?: object } = { id: 7 };
  ring.ring = ring;
  assert.equal(logLine([ring]), '{"id":7,"ring":"[circular]"}');
  assert.equal(
    logLine([new Map<string, unknown>([["a", NaN], ["b", new Date(NaN)]])]),
    '{"a":NaN,"b":null} (it contains an invalid date at `b`, which is written as null)',
  );
  assert.equal(logLine(["x".repeat(1_000_000), "y"]).length, LOG_LINE_CHARS_MAX);
  assert.equal(logLine([{ text: "x".repeat(1_000_000) }]).length, LOG_LINE_CHARS_MAX);
});

Deno.test("logLine() shows an error with its stack and causes", () => {
  const line = logLine(["failed", new TypeError("t", { cause: new Error("why") })]);
  assert.match(line, /^failed TypeError: t\n {4}at .*log_test/);
  assert.match(line, /\nCaused by: Error: why\n {4}at /);
});

Deno.test("logLine() fills placeholders as the console does", () => {
  const cases: [unknown[], string][] = [
    [["%s is %d of %i, %o", "a", "5", 7.9, { b: 1 }, "more"], 'a is 5 of 7, {"b":1} more'],
    [["%c%s%%", "color: red", 50], "50%"],
    [["%s %s", "one"], "one %s"],
    [["100% done"], "100% done"],
    [["%d%%"], "%d%%"],
    [["%d %d", 1n, {}], "1 NaN"],
  ];
  for (const [parts, line] of cases) assert.equal(logLine(parts), line);
});

Deno.test("PrintedLines makes lines of pieces, as a terminal would show them", () => {
  const lines: string[] = [];
  const printed = new PrintedLines((line) => lines.push(line));
  for (const piece of ["on", "e\ntwo\r", "\n\n10 %\r20 ", "%\r30 %\nthe rest"]) printed.add(piece);
  assert.deepEqual(lines, ["one", "two", "", "30 %"]);
  printed.end();
  printed.end();
  assert.deepEqual(lines.splice(4), ["the rest"]);
  for (const piece of ["begins ", "x".repeat(1_000_000), " and ends"]) printed.add(piece);
  printed.end();
  assert.match(lines.at(-1) ?? "", /^begins x+$/);
  assert.equal(lines.at(-1)?.length, LOG_LINE_CHARS_MAX + 1);
});
