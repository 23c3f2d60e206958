/** One private import in a shared helper would take all of its tests out of `test:released` after the next release. */
import assert from "node:assert/strict";
import { publicTests } from "../tests/released/selection.ts";
import { ROOT } from "../tests/support/node_process.ts";

/** One test for each of the helpers that many tests share. */
const EXAMPLES = [
  "tests/cluster/keys_test.ts",
  "tests/node/cli_test.ts",
  "tests/node/client_platforms_test.ts",
  "tests/virtual/amend_test.ts",
  "tests/virtual/inherited_keys_test.ts",
  "tests/virtual/bulk_repair_test.ts",
  "tests/virtual/attempt_ends_test.ts",
];

Deno.test("the shared helpers of tests import nothing private", () => {
  const tree = { folder: ROOT, files: EXAMPLES, [Symbol.dispose]() {} };
  assert.deepEqual(publicTests(tree), EXAMPLES);
});
