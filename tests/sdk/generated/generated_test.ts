/**
 * Generates clients with the manual's commands, compiles them, and runs a program with each. All but Java need
 * `ORRERY_TESTS=long`.
 */
import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { isInstalled } from "../../../tools/programs.ts";
import { ManualExamples } from "../../support/manual_examples.ts";
import { commandsOf, runScript } from "../../support/manual_shell.ts";
import { LONG } from "../../support/test_length.ts";
import { Workspace } from "../../support/workspace.ts";
import { pythonWith, run } from "../conformance/languages.ts";
import { checkLaterRelease, checkToday } from "./scenario.ts";

const HERE = import.meta.dirname!;
const HAS_JAVA = isInstalled("mvn") && isInstalled("javac");
/** These runs are too short for Java's optimizing compiler to pay. */
const env = { JAVA_TOOL_OPTIONS: "-XX:TieredStopAtLevel=1" };

/** What the programs print after a signal, and after two searches with `where`. */
const SIGNALLED = ["signalled", { by: "Ann" }];
const FOUND = ["found", 1, 0];

/** Starts a node, and generates its client into `cwd`. */
async function generate(workspace: Workspace, language: string) {
  const { node, client } = await workspace.serve();
  const manual = new ManualExamples("generated-clients.md", node.url);
  const query = ["go", "python"].includes(language) ? "" : `?generator=${language}`;
  const script = manual.block("-g java").replace("-g java", `-g ${language}`).replace(
    "?generator=java",
    query,
  );
  for (const command of commandsOf(script)) {
    await run(command, { cwd: workspace.dir, env });
  }
  const checkExample = (test: Deno.TestContext, command: readonly string[]) =>
    test.step("runs the manual's example", async () => {
      assert.match(await run(command, { env }), /^scheduled$/m);
      const jobs = (await client.list()).map(({ state, payload }) => ({ state, payload }));
      assert.deepEqual(jobs, [{ state: "cancelled", payload: { order: 7 } }]);
    });
  return { manual, checkExample, url: node.url, cwd: workspace.path("orrery-client") };
}

async function check(
  test: Deno.TestContext,
  command: readonly string[],
  habits: readonly unknown[] = [],
): Promise<void> {
  await test.step("submits, reads and cancels jobs", () => checkToday(command, habits));
  await test.step("sends no defaults, and accepts additions", () => checkLaterRelease(command));
}

Deno.test("a generated Java client", { ignore: !HAS_JAVA }, async (test) => {
  await using workspace = await Workspace.create();
  const { manual, checkExample, url, cwd } = await generate(workspace, "java");
  await Deno.writeTextFile(
    `${cwd}/Example.java`,
    `import com.google.gson.ToNumberPolicy;
    import java.util.Map;
    import org.openapitools.client.*;
    import org.openapitools.client.api.*;
    import org.openapitools.client.model.*;
    class Example {
      public static void main(String[] args) throws Exception { ${manual.block("new JobsApi")} }
      static void readLongs() { ${manual.block("setGson")} }
    }`,
  );
  await run(
    ["mvn", "-B", "-q", "compile", "dependency:build-classpath", "-Dmdep.outputFile=jars"],
    { cwd, env },
  );
  const classes = `${cwd}/target/classes`;
  const classPath = ["-cp", `${classes}:${await Deno.readTextFile(`${cwd}/jars`)}`];
  const java = ["java", ...classPath];
  const lint = ["-Xlint:all", "-Werror"];
  const sources = [`${HERE}/Main.java`, `${cwd}/Example.java`];
  await run(["javac", ...lint, ...classPath, "-d", classes, ...sources], { env });

  await checkExample(test, [...java, "Example"]);
  await check(test, [...java, "Main"], [
    SIGNALLED,
    FOUND,
    ["doubles", "7.0", true],
    ["longs", "7", "1234567890123456789"],
    ["nulls", false, 3],
  ]);
  await test.step("plain HTTP removes a limit", async () => {
    const removal = manual.block("curl");
    const answers = await runScript(removal.replace("null", "3") + removal, { url, fetch });
    assert.deepEqual(answers.map((answer) => JSON.parse(answer).concurrency), [3, null]);
  });
  // The tests below run these two.
  for (const part of ["IJobsApi", "OpenapiClient"]) manual.block(part);
  manual.assertAllUsed();
});

Deno.test(
  "a generated C# client",
  { ignore: !(LONG && HAS_JAVA && isInstalled("dotnet")) },
  async (test) => {
    await using workspace = await Workspace.create();
    const { manual, checkExample, cwd } = await generate(workspace, "csharp");
    for (const file of ["Scenario.cs", "Scenario.csproj"]) {
      cpSync(
        `${HERE}/${file}`,
        `${cwd}/${file}`,
      );
    }
    const [usings] = (await Deno.readTextFile(`${HERE}/Scenario.cs`)).split("\n\n");
    const example = manual.block("IJobsApi");
    await Deno.writeTextFile(
      `${cwd}/Example.cs`,
      `${usings} static class Example { public static async Task Run() { ${example} } }`,
    );
    await run(["dotnet", "build", "Scenario.csproj", "--disable-build-servers", "-o", "bin"], {
      cwd,
      env: {
        DOTNET_CLI_TELEMETRY_OPTOUT: "1",
        DOTNET_CLI_WORKLOAD_UPDATE_NOTIFY_DISABLE: "true",
        DOTNET_GENERATE_ASPNET_CERTIFICATE: "false",
      },
    });
    const program = ["dotnet", `${cwd}/bin/Scenario.dll`];
    await checkExample(test, [...program, "example"]);
    await check(test, program, [
      SIGNALLED,
      FOUND,
      ["payload", '{"order":7,"id":1234567890123456789,"note":null}'],
    ]);
  },
);

// The client needs the gem typhoeus, which is Debian's ruby-typhoeus.
Deno.test(
  "a generated Ruby client",
  { ignore: !(LONG && HAS_JAVA && isInstalled("ruby")) },
  async (test) => {
    await using workspace = await Workspace.create();
    const { manual, checkExample, cwd } = await generate(workspace, "ruby");
    const ruby = ["ruby", "-I", `${cwd}/lib`];
    await checkExample(test, [...ruby, "-e", manual.block("OpenapiClient")]);
    await check(test, [...ruby, `${HERE}/main.rb`], [
      SIGNALLED,
      ["string as signal", 7],
      FOUND,
      ["nil in a model", ["Ann", "Berlin"]],
      ["code", 402],
      ["microseconds", 0, 500_000],
    ]);
  },
);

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
