import assert from "node:assert/strict";
import { join } from "node:path";
import { GO, LANGUAGES, PYTHON, pythonWithTools, run } from "./languages.ts";

const STATICCHECK = "honnef.co/go/tools/cmd/staticcheck@v0.8.2";

const ignoredWithout = (language: string) => ({
  ignore: !LANGUAGES.some(({ name }) => name === language),
});

Deno.test("the Python library", ignoredWithout("python"), async (test) => {
  const python = await pythonWithTools();
  const sources = [
    "--config",
    "pyproject.toml",
    ".",
    "../python-server",
    "../../bench/workers/python/application.py",
    "../../examples/python",
    "../../examples/django",
    "../../tests/surface",
    "../../tests/sdk/generated",
    "../../tests/sdk/reference",
  ];
  const tools = [["ruff", "format", "--check", ...sources], ["ruff", "check", ...sources]];
  for (const tool of [...tools, ["mypy", "--strict"], ["pytest", "--quiet"]]) {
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

Deno.test("the Go library", ignoredWithout("go"), async (test) => {
  await test.step("gofmt", async () => {
    assert.equal(
      await run(["gofmt", "-l", ".", "../../bench", "../../examples", "../../tests"], { cwd: GO }),
      "",
    );
  });
  for (const tool of [["vet"], ["run", STATICCHECK], ["test"]]) {
    await test.step(`go ${tool.join(" ")}`, async () => {
      await run(["go", ...tool, "./..."], { cwd: GO });
    });
  }
  for (
    const folder of [
      "bench/workers/go/postgres",
      "examples/go",
      "tests/surface/go",
      "tests/upgrades/programs_of_0_5",
    ]
  ) {
    await test.step(`go vet of ${folder}`, async () => {
      await run(["go", "vet", "./..."], { cwd: `${GO}/../../${folder}` });
    });
  }
});
