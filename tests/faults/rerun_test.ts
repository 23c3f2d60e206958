/** Orders with a wrong second step are repaired by one command, although the node is killed during it. */
import assert from "node:assert/strict";
import { runCli } from "../support/cli.ts";
import type { Client } from "../support/client.ts";
import { eventually } from "../support/eventually.ts";
import { Workspace } from "../support/workspace.ts";

const ORDERS = 200;

/**
 * Its providers answer a known idempotency key as they did the first time, and write each call into the ledger. With a
 * file `kill`, the fifth tax kills the node: that many have been rerun by then, and most have not.
 */
const ORDER = `import { appendFileSync, existsSync, readFileSync, rmSync } from "node:fs";
import process from "node:process";
const answers = new Map(readFileSync("ledger", "utf8").split("\\n").map((line) => line.split(" ").slice(2)));
let taxes = 0;
function provider(ctx, name, answer, options) {
  return ctx.step(name, () => {
    const key = ctx.currentStep().idempotencyKey;
    if (!answers.has(key)) answers.set(key, answer());
    appendFileSync("ledger", [name, ctx.jobId, key, answers.get(key)].join(" ") + "\\n");
    if (name === "tax" && existsSync("kill") && ++taxes === 5) {
      rmSync("kill");
      process.kill(process.pid, "SIGKILL");
    }
    return answers.get(key);
  }, options);
}
export default {
  name: "order",
  isolation: "inline",
  async run(ctx) {
    await provider(ctx, "charge", () => "paid", { undo: "refund" });
    const tax = await provider(ctx, "tax", () => readFileSync("rate", "utf8"));
    const invoice = await provider(ctx, "invoice", () => "invoice-" + tax);
    return { invoice, approval: await ctx.waitFor("approval") };
  },
};`;
const REFUND = `export default { name: "refund", isolation: "inline", run() {} };`;

function until(client: Client, expected: { completed: number; scheduled: number }) {
  return eventually(async () => {
    const { completed = 0, scheduled = 0 } = (await client.counts()).states;
    return completed === expected.completed && scheduled === expected.scheduled || undefined;
  }, { what: `jobs that are ${JSON.stringify(expected)}` });
}

async function approve(client: Client, ids: readonly string[]): Promise<void> {
  await Promise.all(ids.map((id) => client.send(`/job/${id}/signal/approval`, { json: id })));
}

Deno.test(`${ORDERS} orders are rerun from their wrong step, once each, although the node is killed`, async () => {
  await using workspace = await Workspace.create();
  const write = (name: string, text = "") => Deno.writeTextFile(workspace.path(name), text);
  await workspace.writeHandler("order", ORDER);
  await workspace.writeHandler("refund", REFUND);
  await Promise.all([write("ledger"), write("rate", "16")]);
  const first = await workspace.serve();
  const ids = Array.from({ length: ORDERS }, (_, n) => `order-${n}`);
  const [approved, waiting] = [0, 1].map((half) => ids.filter((_, n) => n % 2 === half));
  const halves = { completed: ORDERS / 2, scheduled: ORDERS / 2 };
  await first.client.submitAll(ids.map((id) => ({ id, name: "order" })));
  await approve(first.client, approved!);
  await until(first.client, halves);

  await Promise.all([write("rate", "19"), write("kill")]);
  const repair = (url: string) =>
    runCli("retry-all", "--name", "order", "--from-step", "tax", "--json", "--url", url);
  // On a connection that this process has used before, its fetch would send the request once more.
  const broken = await repair(first.node.url.replace("127.0.0.1", "localhost"));
  assert.notEqual(broken.code, 0);
  assert.match(broken.err, /For the rest, run the command again/);
  await first.node.end("SIGKILL");

  const { node, client } = await workspace.serve();
  const repeated = await repair(node.url);
  assert.equal(repeated.code, 0, repeated.out + repeated.err);
  const { done, alreadyRerun } = JSON.parse(repeated.out);
  console.log(`${alreadyRerun} orders were rerun before the kill, and ${done} after it`);
  assert.ok(alreadyRerun >= 5 && done > 0);
  assert.equal(alreadyRerun + done, ORDERS);
  await until(client, halves);
  assert.equal(JSON.parse((await repair(node.url)).out).alreadyRerun, ORDERS);

  await approve(client, waiting!);
  await until(client, { completed: ORDERS, scheduled: 0 });
  const jobs = await client.list();
  assert.deepEqual(
    new Map(jobs.map(({ id, result }) => [id, result])),
    new Map(ids.map((id) => [id, { invoice: "invoice-19", approval: id }])),
    "every invoice is right, and there is no refund",
  );
  const calls = await workspace.ledger();
  const of = (step: string) => calls.filter((line) => line.startsWith(`${step} `));
  assert.equal(of("charge").length, ORDERS);
  // A step that the kill has interrupted is repeated, with its key.
  assert.deepEqual([of("tax"), of("invoice")].map((lines) => new Set(lines).size), [400, 400]);
});
