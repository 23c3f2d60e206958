/** Follows the Go guide: fetches the module from a git repository, and tests, runs and stops its program. */
import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { eventually } from "../support/eventually.ts";
import { ManualExamples } from "../support/manual_examples.ts";
import { ROOT } from "../support/node_process.ts";
import { warningsOn } from "../support/warnings.ts";
import { Workspace } from "../support/workspace.ts";
import { GO, LANGUAGES, run } from "./conformance/languages.ts";

/** Makes a repository with the module, and returns the environment in which Go finds it as `git.invalid/orrery.git`. */
async function publish(workspace: Workspace, version: string): Promise<Record<string, string>> {
  const cwd = workspace.path("orrery");
  cpSync(GO, `${cwd}/sdk/go`, { recursive: true });
  const env = {
    GIT_CONFIG_GLOBAL: workspace.path("gitconfig"),
    GIT_ALLOW_PROTOCOL: "file:https",
    GOPROXY: "off",
    GOPRIVATE: "git.invalid",
    GOMODCACHE: workspace.path("modules"),
    GOFLAGS: "-modcacherw",
  };
  await Deno.writeTextFile(
    env.GIT_CONFIG_GLOBAL,
    `[user]\nname = Test\nemail = test@git.invalid\n[url "file://${workspace.dir}/"]\ninsteadOf = https://git.invalid/\n`,
  );
  for (const args of ["init", "add .", "commit -m Release", `tag sdk/go/${version}`]) {
    await run(["git", ...args.split(" ")], { cwd, env });
  }
  return env;
}

const NEEDS_GO = { ignore: !LANGUAGES.some(({ name }) => name === "go") };

Deno.test(
  "the Go guide's program finishes its job after SIGTERM",
  NEEDS_GO,
  async () => {
    await using workspace = await Workspace.create();
    const { node, client } = await workspace.serve();
    const guide = new ManualExamples("go/client-and-worker.md", node.url);
    const index = new ManualExamples("go/README.md", node.url);
    const workflows = new ManualExamples("go/workflows.md");
    const cwd = workspace.path("app");
    await Deno.mkdir(cwd);
    // The job of the customer "slow" lasts until the program's input ends.
    const program = index.block("package main")
      .replace(
        'return "billed',
        'if invoice.Customer == "slow" { fmt.Println("begun"); fmt.Scanln() }\n$&',
      )
      .replace("sendInvoice.Handle(send)", "$&, fulfilment.Handle(fulfil)")
      .replace("<-ctx.Done()", `${workflows.block("fulfilment.Submit")}$&`);
    await Deno.writeTextFile(`${cwd}/main.go`, program + workflows.block("func fulfil"));
    await Deno.writeTextFile(
      `${cwd}/main_test.go`,
      `package main\nimport ("testing"; "orrery/orrerytest")\n${guide.block("func TestInvoice")}`,
    );
    const install = index.block("go mod edit")
      .replace("HOST/OWNER/REPO", "git.invalid/orrery.git").replace("VERSION", "v0.7.0");
    const env = await publish(workspace, "v0.7.0");
    await run(["sh", "-ec", `go mod init app\n${install}go test\ngo build`], { cwd, env });

    await using app = new Deno.Command(`${cwd}/app`, {
      stdin: "piped",
      stdout: "piped",
      stderr: "piped",
    }).spawn();
    const workerLog = new Response(app.stderr).text();
    let output = "";
    const reading = app.stdout.pipeThrough(new TextDecoderStream())
      .pipeTo(new WritableStream({ write: (text) => void (output += text) }));
    const printed = (text: string) =>
      eventually(() => output.endsWith(text) || undefined, {
        what: () => `${text} in ${output}`,
      });
    await printed("billed c-17 <nil>\ncharged order 7, approved by ann <nil>\n");
    const { id } = await client.submit({ name: "send-invoice", payload: { Customer: "slow" } });
    await printed("begun\n");
    app.kill("SIGTERM");
    await eventually(
      async () =>
        JSON.stringify((await client.get("/workers")).body).includes('"stopping"') || undefined,
      { what: () => "the worker to begin stopping" },
    );
    await app.stdin.close();
    await reading;
    assert.equal((await app.status).code, 0);
    const { result, attempts } = await client.job(id);
    assert.deepEqual([result, attempts.length], ["billed slow", 1]);
    assert.doesNotMatch(await workerLog, /WARN|ERROR/);
    assert.deepEqual(await warningsOn(node), []);
  },
);

Deno.test("examples/go gives no warning", NEEDS_GO, async () => {
  await using workspace = await Workspace.create();
  const { node, client } = await workspace.serve();
  const binary = workspace.path("app");
  await run(["go", "build", "-o", binary], { cwd: `${ROOT}examples/go` });
  const env = { ORRERY_URL: node.url };
  await using app = new Deno.Command(binary, { env, stdout: "null", stderr: "piped" }).spawn();
  const workerLog = new Response(app.stderr).text();
  await eventually(async () => (await client.list("state=completed"))[1], { what: "both jobs" });
  app.kill("SIGTERM");
  assert.doesNotMatch(await workerLog, /WARN|ERROR/);
  assert.deepEqual(await warningsOn(node, /^\S+ charging /), []);
});
