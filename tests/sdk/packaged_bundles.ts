/**
 * The bundles of the installed package `orrery`: they load few files, and behave as their source does.
 * @module
 */
import assert from "node:assert/strict";

/** Runs a program in the folder where the package is installed, and rejects if that fails. */
type Run = (program: string, ...args: string[]) => Promise<string>;

/** Code that collects in `loaded` the files that are loaded after it. */
const COUNT = `const loaded = new Set();
process.getBuiltinModule("node:module").registerHooks({
  load: (url, context, next) => (url.startsWith("file:") && loaded.add(url), next(url, context)),
});`;
const oneTest = (load: string) =>
  `${COUNT}
const { client } = (${load}("orrery/testing")).createTestNode();
client.submit("noop").then((job) => job.result()).then(() => console.log([...loaded].join("\\n")));`;
/** Zod calls this hook for each schema and each check that it builds. */
const SCHEMAS = `let built = 0;
globalThis.__zod_globalConfig = { postProcessor: () => built++ };
const { client } = require("orrery/testing").createTestNode();
client.submit("noop").then((job) => job.result()).then(() => console.log(String(built)));`;
/** What a test shares with the package's other modules, and with the application's zod. */
const SHARED = `import assert from "node:assert/strict";
import { z } from "zod";
import { defineJob } from "orrery";
import { Client, JobHandle, JobNotCompletedError, RefusedError } from "orrery/client";
z.config(z.locales.fr());
const { createTestNode } = await import("orrery/testing");
const count = z.number();
const strict = defineJob({ name: "strict", schema: count, run: () => 1 });
const broken = defineJob({ name: "broken", run(ctx) {
  return ctx.step("throws", () => { throw new Error("no"); });
} });
const { client } = createTestNode({ handlers: [strict, broken] });
assert.ok(client instanceof Client);
await assert.rejects(client.submit("noop", null, { priority: "high" }), RefusedError);
await assert.rejects(client.submit("strict", "one").then((job) => job.result()), /nombre attendu/);
assert.match(count.safeParse("one").error.message, /nombre attendu/);
const job = await client.submit(broken);
assert.ok(job instanceof JobHandle);
await assert.rejects(job.result(), JobNotCompletedError);
assert.match((await job.get()).error.stack.split("\\n")[1], /shared\\.mjs:10:/);`;

/** The packages that `files` belong to. */
function packagesOf(files: readonly string[]): string[] {
  return [...new Set(files.map((file) => /.*node_modules\/([^/]+)/.exec(file)?.[1] ?? file))]
    .sort();
}

/** Checks `orrery/testing` in `dir`. */
export async function checkBundledTestNode(
  test: Deno.TestContext,
  dir: string,
  run: Run,
): Promise<void> {
  const kinds = [["module", "await import", 90], ["commonjs", "require", 2]] as const;
  for (const [kind, load, filesMax] of kinds) {
    await test.step(`a test loads few files, as ${kind}`, async () => {
      const output = await run("node", `--input-type=${kind}`, "--eval", oneTest(load));
      const files = output.trim().split("\n");
      assert.ok(files.length <= filesMax, `${files.length} files`);
      assert.deepEqual(packagesOf(files).filter((name) => name !== "eventsource-parser"), [
        "orrery",
      ]);
    });
  }
  await test.step("a test builds few of the node's schemas", async () => {
    const built = Number(await run("node", "--input-type=commonjs", "--eval", SCHEMAS));
    assert.ok(built > 0 && built <= 3_000, `${built} schemas`);
  });
  await test.step("a test node shares the client's classes, and leaves the user's zod alone", async () => {
    await Deno.writeTextFile(`${dir}/shared.mjs`, SHARED);
    await run("node", "shared.mjs");
  });
  await test.step("the licenses of the test node's packages come with it", () => {
    for (const file of ["testing.LICENSES.txt", "cjs/LICENSES.txt"]) {
      const text = Deno.readTextFileSync(`${dir}/node_modules/orrery/dist/${file}`);
      for (const name of ["hono", "zod"]) assert.match(text, RegExp(`^${name} .*\n\nMIT`, "m"));
    }
  });
}

/** Checks the command line in `dir`, with the node at `url`. */
export async function checkBundledCommand(
  test: Deno.TestContext,
  { dir, url }: { readonly dir: string; readonly url: string },
  run: Run,
): Promise<void> {
  await test.step("a command loads few files", async () => {
    const code = `${COUNT} await import("./node_modules/orrery/dist/gateway/cli.js");
      console.log([...loaded].join("\\n"));`;
    const args = ["eval", "--no-config", "--node-modules-dir=manual", code];
    const files = (await run(Deno.execPath(), ...args)).trim().split("\n");
    assert.ok(files.length <= 30, `${files.length} files`);
    assert.deepEqual(packagesOf(files), ["orrery"]);
  });
  await test.step("a command finds the modules and packages that it loads on demand", async () => {
    await Deno.writeTextFile(`${dir}/jobs.yaml`, "- name: noop\n- name: noop\n  priority: high\n");
    const orrery = `${dir}/node_modules/.bin/orrery`;
    const args = ["--url", url, "import", "jobs.yaml", "--dry-run"];
    await assert.rejects(run(orrery, ...args), /priority.*must be/);
  });
}
