import assert from "node:assert/strict";
import { suitesOf } from "./test_suites.ts";

Deno.test("suitesOf() imports every file once, in the suite of its part", () => {
  const core = ["actors/job/stored/head_test.ts", "runtime/ids_test.ts"];
  const virtual = ["held", "quota", "waits"].map((name) => `tests/virtual/${name}_test.ts`);
  const rest = ["gateway/actors/list_test.ts", "node_test.ts"];
  const text = (files: readonly string[]) =>
    files.map((file) => `import "../../${file}";\n`).join("");
  assert.deepEqual([...suitesOf([...core, ...rest, ...virtual].sort())], [
    [".cache/tests/core_test.ts", text(core)],
    [".cache/tests/rest_test.ts", text(rest)],
    [".cache/tests/virtual1_test.ts", text([virtual[0]!, virtual[2]!])],
    [".cache/tests/virtual2_test.ts", text([virtual[1]!])],
  ]);
});
