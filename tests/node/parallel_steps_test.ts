/**
 * Steps beside each other on a real node, wherever a handler can run: they are seen while they run, and stored when
 * another fails. The rejection of a branch that nobody awaits ends no process.
 * @module
 */
import assert from "node:assert/strict";
import { createClient } from "../../sdk/typescript/client.ts";
import { bundleForNode } from "../../tools/sdk/bundle.ts";
import { eventually } from "../support/eventually.ts";
import { nodeSuite, type SuiteContext } from "../support/suite.ts";

async function runSideBySide({ node }: SuiteContext, name: string): Promise<void> {
  const job = await createClient({ url: node().url }).submit(name, null, {
    concurrencyKey: "acme",
  });
  const steps = async () => (await job.timeline()).entries.filter(({ kind }) => kind === "step");
  await eventually(async () => {
    const states = (await steps()).map(({ name, state }) => `${name} ${state}`).sort();
    return String(states) === "flaky failed,slow running" || undefined;
  }, { what: "the steps that have begun" });
  assert.deepEqual((await job.get()).status, { tenant: "acme" });
  const signalledAtMs = Date.now();
  await job.signal("go");
  assert.equal(await job.result(), 1);
  assert.deepEqual((await job.get()).attempts?.map(({ outcome }) => outcome), ["error", "ok"]);
  const { startedAt, endedAt } = (await steps()).find(({ name }) => name === "slow")!;
  assert.ok(Date.parse(endedAt!) - Date.parse(startedAt!) >= 100);
  assert.ok(Date.parse(endedAt!) >= signalledAtMs);
}

nodeSuite("steps side by side", { handlers: ["side_by_side"] }, {
  "in a sandbox": (context) => runSideBySide(context, "side-by-side"),

  "inline": async (context) => {
    await context.workspace.writeHandler(
      "inline",
      `import handler from "./side_by_side.ts";
      export default { ...handler, name: "inline", isolation: "inline" };`,
    );
    await context.restart("SIGTERM");
    await runSideBySide(context, "inline");
  },

  "in a Node.js worker that exits at an unhandled rejection": async (context) => {
    const program = context.workspace.path("worker.mjs");
    await bundleForNode("tests/node/parallel_steps_worker.ts", program);
    await using _ = new Deno.Command("node", { args: [program, context.node().url] }).spawn();
    await runSideBySide(context, "remote");
    await context.client.complete([await context.client.submit({ name: "restoring" })]);
  },
});
