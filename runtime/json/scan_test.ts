import assert from "node:assert/strict";
import { scanJson } from "./scan.ts";

Deno.test("scanJson() counts nesting outside of strings", () => {
  const cases: [string, number][] = [
    ["1", 0],
    ['"[[["', 0],
    ["{}", 1],
    ['{"a":[1,{"b":[]}]}', 4],
    ['["\\"[[", [1]]', 2],
    ['["\\\\", [1]]', 2],
    ['{"a\\\\\\"[":[[]]}', 3],
    ["[".repeat(1_000), 1_000],
    ['["never ends [[[', 1],
  ];
  for (const [text, depth] of cases) assert.equal(scanJson(text).depth, depth, text.slice(0, 40));
});

Deno.test("scanJson() tells whether JavaScript writes all numbers alike", () => {
  for (const number of ["0", "-1", "12.5", "999999999999999", "0.30000000000000004", "1e+21"]) {
    assert.equal(scanJson(`{"a":[1,${number}]}`).hasPlainNumbers, true, number);
  }
  for (const number of ["9007199254740993", "-0", "1.0", "12.50", "1e3", "0.0000001", "1e400"]) {
    assert.equal(scanJson(number).hasPlainNumbers, false, number);
    assert.equal(scanJson(`{"a":[${number},1]}`).hasPlainNumbers, false, number);
    assert.equal(scanJson(`{"a":"${number}","\\"1.0":2}`).hasPlainNumbers, true, number);
  }
});

Deno.test("scanJson() tells whether a number may change its value in JavaScript", () => {
  for (const text of ["[1.0,12.50,-0]", "0.30000000000000004", "[1,2]", '["1e400",1.0]']) {
    assert.equal(scanJson(text).mayLoseDigits, false, text);
  }
  for (
    const text of ["[1.0,9007199254740993]", "[1.0,1e400]", "1e-400", "0.10000000000000000555"]
  ) {
    assert.equal(scanJson(text).mayLoseDigits, true, text);
  }
});

Deno.test("scanJson() counts values and the outermost commas, outside of strings", () => {
  const { values, outerCommas } = scanJson('[{"a":[1,2],"b":"{,"}, "[,", -1, []]');
  assert.deepEqual([values, outerCommas], [9, 3]);
});
