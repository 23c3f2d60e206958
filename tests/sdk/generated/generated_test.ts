/**
 * Generates clients with the manual's commands, compiles them, and runs a program with each. Go and Python need
 * `ORRERY_TESTS=long`.
 */
import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { isInstalled } from "../../../tools/programs.ts";
import { ManualExamples } from "../../support/manual_examples.ts";
import { commandsOf } from "../../support/manual_shell.ts";
import { LONG } from "../../support/test_length.ts";
import { Workspace } from "../../support/workspace.ts";
import { pythonWith, run } from "../conformance/languages.ts";
import { checkLaterRelease, checkToday } from "./scenario.ts";

const HERE = import.meta.dirname!;
const HAS_JAVA = isInstalled("mvn") && isInstalled("javac");
/** These runs are too short for Java's optimizing compiler to pay. */
const env = { JAVA_TOOL_OPTIONS: "-XX:TieredStopAtLevel=1" };

/** Starts a node, and generates its client into `cwd`. */
async function generate(workspace: Workspace, language: string) {
  const { node, client } = await workspace.serve();
  const manual = new ManualExamples("generated-clients.md", node.url);
  for (const command of commandsOf(manual.block("-g java").replace("-g java", `-g ${language}`))) {
    await run(command, { cwd: workspace.dir, env });
  }
  return { manual, client, cwd: workspace.path("orrery-client") };
}

async function check(test: Deno.TestContext, command: readonly string[]): Promise<void> {
  await test.step("submits, reads and cancels jobs", () => checkToday(command));
  await test.step("sends no defaults, and accepts additions", () => checkLaterRelease(command));
}

Deno.test("a generated Java client", { ignore: !HAS_JAVA }, async (test) => {
  await using workspace = await Workspace.create();
  const { manual, client, cwd } = await generate(workspace, "java");
  await Deno.writeTextFile(
    `${cwd}/Example.java`,
    `import java.util.Map;
    import org.openapitools.client.*;
    import org.openapitools.client.api.*;
    import org.openapitools.client.model.*;
    class Example { public static void main(String[] args) throws Exception {
      ${manual.block("JobsApi")}
    } }`,
  );
  manual.assertAllUsed();
  await run(
    ["mvn", "-B", "-q", "compile", "dependency:build-classpath", "-Dmdep.outputFile=jars"],
    { cwd, env },
  );
  const classes = `${cwd}/target/classes`;
  const classPath = ["-cp", `${classes}:${await Deno.readTextFile(`${cwd}/jars`)}`];
  const java = ["java", ...classPath];
  const lint = ["-Xlint:all", "-Werror"];
  await run(["javac", ...lint, ...classPath, "-d", classes, `${HERE}/Main.java`], { env });

  await test.step("runs the manual's example", async () => {
    assert.match(await run([...java, `${cwd}/Example.java`], { env }), /^scheduled$/m);
    const jobs = (await client.list()).map(({ state, payload }) => ({ state, payload }));
    assert.deepEqual(jobs, [{ state: "cancelled", payload: { order: 7 } }]);
  });
  await check(test, [...java, "Main"]);
});

Deno.test(
  "a generated Go client",
  { ignore: !(LONG && HAS_JAVA && isInstalled("go")) },
  async (test) => {
    await using workspace = await Workspace.create();
    const { cwd } = await generate(workspace, "go");
    cpSync(`${HERE}/main.go`, `${cwd}/program/main.go`);
    await run(["go", "build", "-mod=mod", "-o", "main", "./program"], { cwd });
    await check(test, [`${cwd}/main`]);
  },
);

Deno.test(
  "a generated Python client",
  { ignore: !(LONG && HAS_JAVA && isInstalled("python3")) },
  async (test) => {
    await using workspace = await Workspace.create();
    const { cwd } = await generate(workspace, "python");
    const python = await pythonWith("python3", [`${cwd}/requirements.txt`]);
    await run([python, "-m", "compileall", "-q", "openapi_client"], { cwd });
    cpSync(`${HERE}/main.py`, `${cwd}/main.py`);
    await check(test, [python, `${cwd}/main.py`]);
  },
);
