/**
 * Testing: files of tests on the test node, from the start of their process.
 *
 * @module
 */
import assert from "node:assert/strict";
import { output } from "../program/app.ts";
import { type Group, type Row, tenfold } from "../program/row.ts";

const file = (name: string, kind: "tests" | "days", sizes: Row["sizes"]): Row => ({
  name,
  sizes,
  orrery: (app, n) => async () => {
    const runs = await output(app, ["node", `${app.project}/width_test_file.js`, kind, `${n}`]);
    assert.equal(Number(runs), n);
    return n;
  },
});

export const TEST_FILE = file("file with one test", "tests", [1]);

export const testing: Group = {
  rows: [
    TEST_FILE,
    file("test, N in a file", "tests", tenfold(10)),
    file("day of a nightly schedule, N in a test", "days", tenfold(36)),
  ],
};
