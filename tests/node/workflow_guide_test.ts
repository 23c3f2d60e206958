/** Follows docs/workflows.md and then docs/changing-workflows.md. */
import assert from "node:assert/strict";
import { createClient } from "../../sdk/typescript/client.ts";
import type { Worker } from "../../sdk/typescript/worker.ts";
import { eventually } from "../support/eventually.ts";
import { ManualExamples, moduleUrl } from "../support/manual_examples.ts";
import { runScript } from "../support/manual_shell.ts";
import { warningsOn } from "../support/warnings.ts";
import { Workspace } from "../support/workspace.ts";

Deno.test("the manual's workflow is changed while a job waits", async () => {
  await using workspace = await Workspace.create();
  const node = await workspace.start();
  const { url } = node;
  const client = createClient({ url });
  const writing = new ManualExamples("workflows.md", url);
  const changing = new ManualExamples("changing-workflows.md", url);
  const sh = (script: string) => runScript(script, { url, fetch });
  const timeline = async (id: string) =>
    (await client.job(id).timeline()).entries.map(({ name }) => name);
  const waits = (id: string, name: string) =>
    eventually(async () => {
      const isThere = (await timeline(id)).includes(name);
      return isThere && (await client.job(id).get()).state === "scheduled" || undefined;
    }, { what: `${id} waits at ${name}` });

  function importsWith(change: string): Record<string, string> {
    const code = writing.block("// order.mjs").replace("const charge", `${change}$&`);
    const imports = { "./payments.mjs": writing.url("// payments.mjs") };
    return { "./order.mjs": moduleUrl(code, { imports }) };
  }

  async function deploy(change: string): Promise<AsyncDisposable> {
    const code = writing.block("// worker.mjs");
    const scope = { process: { env: {}, once() {} } };
    const options = { scope, imports: importsWith(change), exports: ["worker"] };
    const { worker }: { worker: Worker } = await import(moduleUrl(code, options));
    return { [Symbol.asyncDispose]: () => worker.stop() };
  }

  async function exitCodeOfTrial(change: string): Promise<number> {
    const scope = { process: { env: {}, exitCode: 0 }, console: { dir() {} } };
    await changing.import("// replay.mjs", { scope, imports: importsWith(change) });
    return scope.process.exitCode;
  }

  const guarded = changing.block("ctx.patched");
  const unguarded = guarded.replace('ctx.patched("fraud check")', "true");
  {
    await using _old = await deploy("");
    await sh(writing.block("orrery submit"));
    await waits("order-7", "approval");
    await sh(writing.block("orrery signal"));
    await waits("order-7", "before review");
    assert.equal(await exitCodeOfTrial(unguarded), 1);
    assert.equal(await exitCodeOfTrial(guarded), 0);
  }

  await using _new = await deploy(guarded);
  await sh(changing.block("orrery run"));
  assert.deepEqual(await client.job("order-7").result(), { charge: "charge-7" });
  assert.ok(!(await timeline("order-7")).includes("check"));
  await waits("order-8", "before review");
  assert.ok((await timeline("order-8")).includes("check"));
  assert.equal(await exitCodeOfTrial(unguarded), 0, "the guard can go");

  const order = { id: 9, cents: 250_000, items: ["desk"] };
  await writing.import("client.submit", { scope: { client, order } });
  await waits("order-9", "before review");
  writing.assertAllUsed();
  changing.assertAllUsed();
  assert.deepEqual(await warningsOn(node, /^\S+ (packed|mailed|checked) /), []);
});
