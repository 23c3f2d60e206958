/** A released test that is wrongly taken for today's would not run in CI. */
import assert from "node:assert/strict";
import { dirname } from "node:path";
import { unchangedTests } from "../tests/released/unchanged.ts";

const TYPESCRIPT = "tests/virtual/a_test.ts";
const PYTHON = "sdk/python/tests/test_a.py";
const GO = "tests/sdk/go_workflows_test.ts";
const READERS = {
  "tests/virtual/manual_test.ts": 'import "../support/pages.ts";',
  "sdk/python/tests/test_manual.py": "DOCS = Path(__file__).parents[3]",
};
const RELEASED: Readonly<Record<string, string>> = {
  ...READERS,
  [TYPESCRIPT]: 'import "../../mod.ts";\nimport "../support/first.ts";',
  "tests/support/first.ts": 'import "./second.ts";',
  "tests/support/second.ts": "",
  "tests/support/pages.ts": 'Deno.readTextFileSync("docs/tour.md");',
  [PYTHON]: "import orrery\nfrom rig import Rig",
  "sdk/python/tests/conftest.py": "",
  "sdk/python/tests/rig.py": "import shop.tasks",
  "sdk/python/tests/shop/tasks.py": "",
  [GO]: "",
  "sdk/go/internal/workflows/undo_test.go": "",
};

/** The tests that must run when today's tree has these changes. Null deletes a file. */
function testsToRun(changes: Readonly<Record<string, string | null>>): string[] {
  const root = Deno.makeTempDirSync({ prefix: "orrery-unchanged-" });
  const write = (name: string, texts: typeof changes) => {
    for (const [path, text] of Object.entries(texts)) {
      Deno.mkdirSync(dirname(`${root}/${name}/${path}`), { recursive: true });
      if (text !== null) Deno.writeTextFileSync(`${root}/${name}/${path}`, text);
    }
    return `${root}/${name}/`;
  };
  try {
    const stage = { folder: write("stage", RELEASED), files: Object.keys(RELEASED) };
    const isUnchanged = unchangedTests(stage, write("today", { ...RELEASED, ...changes }));
    return [TYPESCRIPT, PYTHON, GO, ...Object.keys(READERS)].filter((test) => !isUnchanged(test));
  } finally {
    Deno.removeSync(root, { recursive: true });
  }
}

Deno.test("after a change of the product alone, only the released tests that read files run", () => {
  assert.deepEqual(testsToRun({ "mod.ts": "changed" }), Object.keys(READERS));
});

Deno.test("a released test runs if it or any of its helpers has changed or is gone", () => {
  const inputs = {
    [TYPESCRIPT]: ["tests/support/second.ts"],
    [PYTHON]: ["sdk/python/tests/conftest.py", "sdk/python/tests/shop/tasks.py"],
    [GO]: ["sdk/go/internal/workflows/undo_test.go"],
  };
  for (const [test, helpers] of Object.entries(inputs)) {
    for (const path of [test, ...helpers]) {
      for (const text of ["changed", null]) {
        assert.deepEqual(testsToRun({ [path]: text }), [test, ...Object.keys(READERS)], path);
      }
    }
  }
});
