/**
 * The wheel as pip's users get it: built and installed in an empty virtual environment, with no Node.js or Deno on the PATH.
 * @module
 */
import assert from "node:assert/strict";
import { cpSync, globSync } from "node:fs";
import { dirname } from "node:path";
import { brokenLinks, readPages } from "../../tools/manual_links.ts";
import { isInstalled } from "../../tools/programs.ts";
import { eventually } from "../support/eventually.ts";
import { ROOT } from "../support/node_process.ts";
import { Workspace } from "../support/workspace.ts";
import { PYTHON, pythonWithTools, run } from "./conformance/languages.ts";
import { BUILD, readyUrl } from "./new_machine.ts";
import { assertSmokePassed, onEachRuntime, PYTHON_SMOKE } from "./smoke.ts";

/** Follows the manual's test. */
const MORE_TESTS = `
import pytest
from orrery_server import Server

orrery.configure("http://127.0.0.1:1")

def test_the_configured_node_is_back():
    assert orrery._client.default_client.configured("url") == "http://127.0.0.1:1"

def test_a_node_that_cannot_start_says_why():
    with pytest.raises(RuntimeError, match=r"(?s)code 2.*nonsense"), Server({"nonsense": 1}):
        pass
`;
/** With these, the handler needs both compilers. */
const FILES = {
  "tsconfig.json":
    '{"compilerOptions": {"experimentalDecorators": true, "emitDecoratorMetadata": true}}',
  "package.json": "{}",
  "handlers/greet.ts": `import { defineJob } from "orrery";
    const note = () => {};
    @note class Service {}
    export default defineJob({ name: "greet", run: () => Service.name });`,
};

const INSTALL = ["install", "--quiet", "--no-compile"];

const firstMatch = (path: string, pattern: RegExp) =>
  pattern.exec(Deno.readTextFileSync(path))![1]!;

Deno.test("pip alone installs a node", { ignore: !isInstalled("python3") }, async (test) => {
  await using workspace = await Workspace.create();
  const cwd = workspace.path("my café");
  const bin = `${cwd}/venv/bin`;
  const PATH = workspace.path("no-programs");
  const python = await pythonWithTools();
  const built = await run([...BUILD, "python", "--out", `${cwd}/wheels`], {
    env: { PATH: dirname(python) },
  });
  const wheels = built.trim().split("\n");
  const pytest = firstMatch(`${PYTHON}/requirements-dev.txt`, /^(pytest==.*)/m);
  await run([python, "-m", "venv", "--without-pip", `${cwd}/venv`]);
  await run([python, "-m", "pip", "--python", `${bin}/python`, ...INSTALL, ...wheels, pytest], {
    env: { PATH },
  });

  const downloads: string[] = [];
  await using registry = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    ({ url }) => {
      downloads.push(url);
      return new Response(null, { status: 404 });
    },
  );
  const env = {
    PATH,
    DENO_DIR: workspace.path("empty-cache"),
    NPM_CONFIG_REGISTRY: `http://127.0.0.1:${registry.addr.port}`,
  };

  await test.step("the manual's test runs a task on the fixture's node", async () => {
    const example = firstMatch(`${ROOT}docs/python/reference/testing.md`, /```python\n(.*?)```/s);
    await Deno.writeTextFile(`${cwd}/test_tasks.py`, example + MORE_TESTS);
    const output = await run([`${bin}/pytest`, "-Werror", "test_tasks.py"], {
      cwd,
      env: { ...env, ORRERY_STORE: "not for tests" },
    });
    assert.match(output, /3 passed/);
  });
  await test.step("`orrery node` has sandboxes and the dashboard, and drains at SIGTERM", async () => {
    await Deno.mkdir(`${cwd}/handlers`);
    for (const [name, text] of Object.entries(FILES)) {
      await Deno.writeTextFile(`${cwd}/${name}`, text);
    }
    const args = ["node", "--http", "127.0.0.1:0"];
    await using node = new Deno.Command(`${bin}/orrery`, {
      args,
      cwd,
      env,
      stdin: "null",
      stdout: "piped",
    }).spawn();
    const url = await readyUrl(node.stdout);
    const submit = [`${bin}/orrery`, "--url", url, "submit", "greet", "--follow"];
    assert.match(await run(submit, { cwd, env }), /completed/);
    assert.match(await (await fetch(url)).text(), /dashboard\/\w+\/deps\.js/);
    node.kill("SIGTERM");
    assert.equal((await node.status).code, 0);
  });
  await test.step("`orrery init --python` writes a project whose commands work as it prints them", async () => {
    const project = { cwd: workspace.path("project"), env: { ...env, PATH: bin } };
    await Deno.mkdir(project.cwd);
    const said = await run([`${bin}/orrery`, "init", "--python"], project);
    const [tests, dev, work, submit] = Array.from(said.matchAll(/`(.+?)`/g), ([, line]) => line!);
    const inShell = (line: string, more = {}) =>
      new Deno.Command("/bin/sh", {
        args: ["-c", `exec ${line}`],
        cwd: project.cwd,
        env: { ...project.env, ...more },
        stdin: "null",
        stdout: "piped",
      }).spawn();
    assert.match(await new Response(inShell(`${tests} -Werror`).stdout).text(), /= 1 passed in/);
    await using node = inShell(`${dev} --http 127.0.0.1:0`);
    let printed = "";
    const reading = node.stdout.pipeThrough(new TextDecoderStream())
      .pipeTo(new WritableStream({ write: (text) => void (printed += text) }));
    const ORRERY_URL = await eventually(() => /(http:\S+) is the dashboard/.exec(printed)?.[1], {
      what: "the node's address",
    });
    await using worker = inShell(work!, { ORRERY_URL });
    const job = await inShell(submit!, { ORRERY_URL }).output();
    assert.ok(job.success);
    assert.match(new TextDecoder().decode(job.stdout), /Hello, world!/);
    worker.kill("SIGTERM");
    assert.ok((await worker.output()).success);
    node.kill("SIGTERM");
    await reading;
    assert.match(printed, /run `orrery init --python`/);

    // What the rules for assistants name exists.
    const rules = await Deno.readTextFile(`${project.cwd}/AGENTS.md`);
    const names = rules.match(/\b(ctx|orrery|node)\.\w+/g)!;
    const check =
      "import orrery, orrery.testing; ctx = orrery.Context; node = orrery.testing.TestNode";
    await run([`${bin}/python`, "-c", [check, ...names].join("\n")], project);
    const folder = /`(site-packages\S+)`/.exec(rules)![1];
    assert.equal(globSync(`venv/lib/*/${folder}docs/python/README.md`, { cwd }).length, 1);
  });
  await test.step("plain `orrery init` and its help recommend --python", async () => {
    const orrery = (...args: string[]) => run([`${bin}/orrery`, ...args], { cwd, env });
    assert.match(await orrery("init", workspace.path("javascript")), /run `orrery init --python`/);
    assert.equal(/^ +orrery (init.*)/m.exec(await orrery("init", "--help"))?.[1], "init --python");
  });
  await test.step("it has the manual and llms.txt, with everything that these link to", () => {
    const [folder] = globSync("venv/lib/*/*/orrery_server/node_modules/orrery", { cwd });
    const root = `${cwd}/${folder}`;
    const pages = new Map(readPages(root)).set(
      "llms.txt",
      Deno.readTextFileSync(`${root}/llms.txt`),
    );
    assert.match(pages.get("llms.txt") ?? "", /\]\(docs\/python\/tasks\.md\)/);
    assert.deepEqual(brokenLinks(root, pages), []);
  });
  await test.step("the libzmq that it brings opens", async () => {
    const [dist] = globSync("venv/lib/*/*/orrery_server/node_modules/orrery/dist", { cwd });
    const code = `import * as zmq from "./${dist}/runtime/transport/zmq/library.js";
      zmq.openFirst(zmq.addonPaths());`;
    await run([`${bin}/deno`, "eval", "--no-config", "--node-modules-dir=manual", code], {
      cwd,
      env,
    });
  });
  await test.step("it starts from another environment, as under `uv run --with`", async () => {
    const other = workspace.path("other");
    await run([python, "-m", "venv", "--without-pip", other]);
    const [own, installed] = [other, `${cwd}/venv`].map((venv) =>
      `${venv}/${globSync("lib/*/site-packages", { cwd: venv })[0]}`
    );
    await Deno.symlink(installed!, workspace.path("packages"));
    await Deno.writeTextFile(`${own}/with.pth`, workspace.path("packages"));
    await run([`${other}/bin/python`, "-m", "orrery_server", "--version"], { cwd, env });
  });
  await onEachRuntime(test, ["python"], async (runtime, program) => {
    const venv = workspace.path(`venv-${runtime.version}`);
    const python = `${venv}/bin/python`;
    // With a pip of its own: that of another version may not run on this one.
    await run([program, "-m", "venv", venv]);
    await run([python, "-m", "pip", ...INSTALL, ...wheels], { env: { PATH } });
    await Deno.writeTextFile(`${cwd}/smoke.py`, PYTHON_SMOKE);
    assertSmokePassed(runtime, await run([python, "-Werror", "smoke.py"], { cwd, env }));
  });
  assert.deepEqual(downloads, []);
});

Deno.test("an editable installation, which uv makes, has the program beside its code", {
  ignore: !isInstalled("python3"),
}, async () => {
  await using workspace = await Workspace.create();
  const [clone, venv] = [workspace.path("clone"), workspace.path("venv")];
  cpSync(`${ROOT}sdk/python-server`, `${clone}/sdk/python-server`, { recursive: true });
  // The test above builds the real program, which takes long.
  await Deno.mkdir(`${clone}/tools`);
  await Deno.writeTextFile(`${clone}/tools/wheel.ts`, "");
  await Deno.writeTextFile(
    `${clone}/tools/prepare.ts`,
    `const folder = Deno.args[1] + "/node_modules/orrery/dist/gateway";
    Deno.mkdirSync(folder, { recursive: true });
    Deno.writeTextFileSync(folder + "/cli.js", "console.log('the program')");`,
  );
  const python = await pythonWithTools();
  await run([python, "-m", "venv", "--without-pip", venv]);
  const editable = ["--editable", `${clone}/sdk/python-server`];
  await run([python, "-m", "pip", "--python", `${venv}/bin/python`, ...INSTALL, ...editable]);
  assert.match(await run([`${venv}/bin/orrery`, "status"]), /the program/);
});
