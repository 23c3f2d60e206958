/** The formatters, linters and type checkers of Python and Go. `deno task ok` has those of TypeScript. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { GO, ignoredWithout, PYTHON, pythonWithTools, run } from "./languages.ts";

const STATICCHECK = "honnef.co/go/tools/cmd/staticcheck@v0.8.2";

Deno.test("the Python code", ignoredWithout("python"), async (test) => {
  const python = await pythonWithTools();
  const sources = [
    "--config",
    "pyproject.toml",
    ".",
    "../python-server",
    "../../bench/width/python",
    "../../bench/workers/python/application.py",
    "../../examples/python",
    "../../examples/django",
    "../../tests/surface",
    "../../tests/sdk/generated",
    "../../tests/sdk/reference",
  ];
  const tools = [["ruff", "format", "--check", ...sources], ["ruff", "check", ...sources]];
  for (const tool of [...tools, ["mypy", "--strict"]]) {
    await test.step(tool.slice(0, 2).join(" "), async () => {
      await run([python, "-m", ...tool], { cwd: PYTHON });
    });
  }
  await test.step("import-linter", async () => {
    await run([join(python, "../lint-imports"), "--no-cache"], {
      cwd: PYTHON,
      env: { PYTHONPATH: "src" },
    });
  });
});

Deno.test("the Go code", ignoredWithout("go"), async (test) => {
  await test.step("gofmt", async () => {
    assert.equal(
      await run(["gofmt", "-l", ".", "../../bench", "../../examples", "../../tests"], { cwd: GO }),
      "",
    );
  });
  for (const tool of [["vet"], ["run", STATICCHECK]]) {
    await test.step(`go ${tool.join(" ")}`, async () => {
      await run(["go", ...tool, "./..."], { cwd: GO });
    });
  }
  for (
    const folder of [
      "bench/width/go",
      "bench/workers/go/postgres",
      "examples/go",
      "tests/surface/go",
      "tests/upgrades/left",
    ]
  ) {
    await test.step(`go vet of ${folder}`, async () => {
      await run(["go", "vet", "./..."], { cwd: `${GO}/../../${folder}` });
    });
  }
});
