import assert from "node:assert/strict";
import { describeFailures, describeRun, describeTotals } from "./test_report.ts";

const TOTALS = { passed: 3, failed: 0, ignored: 0 };

Deno.test("describeRun() gives a run that passed one line, and one for each slow test", () => {
  const output =
    "quick ... ok (2s)\nlong one ... ok (31s)\nlonger ... ok (1m2s)\nok | 3 passed (1m)\n";
  assert.deepEqual(
    describeRun("tests/x_test.ts", { ...TOTALS, output, tookMs: 95_100 }).split("\n"),
    [
      "ok    95.1 s  tests/x_test.ts: 3 passed",
      "              31 s  long one",
      "              62 s  longer",
    ],
  );
});

Deno.test("describeRun() shows the runner's text about a failure, and the whole output of a runner that died", () => {
  const failed = { ...TOTALS, failed: 1, ignored: 2, tookMs: 100 };
  const lines = describeRun("x", { ...failed, output: "noise\n ERRORS\nx => why\n" }).split("\n");
  assert.deepEqual(lines, ["FAIL   0.1 s  x: 3 passed, 1 failed, 2 skipped", "ERRORS", "x => why"]);
  assert.match(describeRun("x", { ...failed, output: "no such module" }), /no such module/);
});

Deno.test("describeRun() shows what the tests of a failed run printed last", () => {
  const block = (text: string) =>
    `a ...\n------- output -------\n${text}\n----- output end -----\n`;
  const output = `${block("old\n".repeat(100))}${block("a node has ended\nits log")} ERRORS\nwhy\n`;
  const lines = describeRun("x", { ...TOTALS, failed: 1, output, tookMs: 0 }).split("\n");
  assert.deepEqual(lines.slice(-4), ["a node has ended", "its log", "ERRORS", "why"]);
  assert.equal(lines.length, 63);
  assert.equal(describeRun("x", { ...TOTALS, output, tookMs: 0 }).split("\n").length, 1);
});

Deno.test("describeRun() gives the processor time, if it was measured", () => {
  const run = { ...TOTALS, output: "", tookMs: 26_000, processorMs: 1_600 };
  assert.equal(describeRun("x", run), "ok    26.0 s  x: 3 passed, 1.6 s of processor time");
});

Deno.test("describeFailures() names each failed test and step once, or else the process", () => {
  const output =
    " ERRORS \n\na => ./x.ts:1:6\n\n FAILURES \n\na => ./x.ts:1:6\nb ... c => ./x.ts:2:6\n";
  const run = { ...TOTALS, failed: 2, output, tookMs: 0 };
  assert.deepEqual(describeFailures("x", run), ["FAILED: x: a", "FAILED: x: b ... c"]);
  assert.deepEqual(describeFailures("x", { ...run, output: "" }), ["FAILED: x: its process"]);
  assert.deepEqual(describeFailures("x", { ...run, failed: 0 }), []);
});

Deno.test("describeTotals() is one line", () => {
  assert.equal(describeTotals(TOTALS, 61_000), "3 passed, 0 failed in 61.0 s");
  const some = { passed: 1, failed: 2, ignored: 3 };
  assert.equal(describeTotals(some, 1_000), "1 passed, 2 failed, 3 skipped in 1.0 s");
});

Deno.test("describeRun() names the tests and steps that were skipped", () => {
  const output =
    "runs ... ok (1ms)\nneeds nginx ... ignored (0ms)\n  on mongodb ... ignored (0ms)\n";
  const run = { passed: 1, failed: 0, ignored: 1, output, tookMs: 0 };
  assert.deepEqual(describeRun("x_test.ts", run).split("\n").slice(1).map((line) => line.trim()), [
    "skipped  needs nginx",
    "skipped  on mongodb",
  ]);
});
