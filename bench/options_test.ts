import assert from "node:assert/strict";
import { parseOptions } from "./options.ts";

const NAMES = ["bulk", "http"];

Deno.test("parseOptions() measures everything on all sides by default", () => {
  const options = parseOptions([], NAMES);
  assert.ok(typeof options !== "string");
  assert.deepEqual([options.pairs, options.seconds, options.stores], [5, 5, ["redis", "sqlite"]]);
  assert.deepEqual(options.only, NAMES);
  assert.ok(options.runs("folder") && options.runs("bullmq"));
});

Deno.test("parseOptions() narrows to contests, a side and sizes", () => {
  const args = ["--only", "http", "--side", "bullmq", "--pairs", "2", "--seconds", "1"];
  const options = parseOptions(args, NAMES);
  assert.ok(typeof options !== "string");
  assert.deepEqual([options.pairs, options.seconds, options.only], [2, 1, ["http"]]);
  assert.ok(!options.runs("folder") && options.runs("bullmq"));
});

Deno.test("parseOptions() reports mistakes", () => {
  const cases: readonly [string[], RegExp][] = [
    [["--fast"], /unknown: --fast/],
    [["--pairs"], /--pairs needs a value/],
    [["--pairs", "0"], /--pairs is a number from 1/],
    [["--seconds", "x"], /--seconds is a number from 1/],
    [["--only", "bulk,nope"], /no benchmark nope; there are bulk, http/],
    [["--shape", "cooks=3"], /--shape is NAME=NUMBER,… with some of workers, slots/],
    [["--shape", "tenants=0,workers=0"], /workers in --shape is a number from 1/],
    [["--rows", "bulk|("], /--rows is a regular expression/],
    [["--side", "redis"], /orrery, bullmq/],
    [["--store", "redis,oracle"], /--store is some of redis, postgres, sqlite, mongodb/],
  ];
  for (const [args, message] of cases) assert.match(String(parseOptions(args, NAMES)), message);
});
