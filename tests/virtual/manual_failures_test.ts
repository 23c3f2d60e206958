/** Runs each workflow of the manual with each of its steps failing once in turn: no other step runs twice. */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { readPages } from "../../tools/manual_links.ts";
import { setImmediate } from "node:timers/promises";
import pLimit from "p-limit";
import type { HandlerContext } from "../../mod.ts";
import { ManualExamples, moduleUrl } from "../support/manual_examples.ts";
import { type Run, start } from "../support/workflow_node.ts";

interface Example {
  readonly page: string;
  /** A part of its text. */
  readonly part: string;
  readonly payload?: unknown;
  readonly signals?: Readonly<Record<string, unknown>>;
}

const users = [1, 2, 3].map((id) => ({ id }));
const order = { id: 7, cents: 250_000, items: ["desk"] };
const anything = () => ({ id: 1 });
const SCOPE = {
  ...Object.fromEntries(
    ["charge", "notify", "mail", "importPage", "importRows", "check", "render"].map((
      name,
    ) => [name, anything]),
  ),
  ...{ users, order, trip: {}, pages: 2, documents: ["a"], countWords: "noop", limit: pLimit(2) },
  path: "rows.csv",
  url: "",
  open: () => ({ close: anything }),
  hotels: { book: anything },
  cards: { charge: anything },
  ledger: { add: anything },
  change: "change",
  cart: "cart",
  client: { submit: anything },
  process: { env: {} },
  shop: { save: anything, remind: anything },
  bank: { reserve: anything },
  payments: { charge: anything, refund: anything },
  invoices: { render: anything },
  mailer: { send: anything },
  warehouse: { ship: anything },
  trace: { getTracer: () => ({ startActiveSpan: anything }) },
  fetch: () => Response.json({ id: 1 }),
  askModel: () => ["Because", "."],
  packed: "packed",
  // What the step is to fail with.
  BankDown: Error,
};

const EXAMPLES: readonly Example[] = [
  { page: "actors.md", part: '"remind"', payload: "ann", signals: { change: {} } },
  { page: "actors.md", part: "of products", payload: { user: "ann", products: ["jam", "oil"] } },
  { page: "actors.md", part: "permissions:", payload: { user: "ann", product: "jam" } },
  { page: "changing-workflows.md", part: "ctx.patched" },
  { page: "context.md", part: '"notify"' },
  { page: "context.md", part: "users.map" },
  { page: "context.md", part: "ask-for-review", payload: order },
  { page: "context.md", part: "step.cursor" },
  { page: "context.md", part: "ctx.status" },
  { page: "handlers.md", part: 'name: "charge"' },
  { page: "migrating/bullmq.md", part: "job.ctx.step", payload: { order, coolingOff: "1d" } },
  { page: "nextjs.md", part: '"reserve"', payload: {}, signals: { packed: {} } },
  { page: "recipes.md", part: '"crawl"', payload: ["/"] },
  { page: "retries.md", part: "=== 429", payload: ["ann", "bob"] },
  { page: "steps.md", part: "undo", signals: { confirmed: true } },
  { page: "steps.md", part: "limit(" },
  { page: "steps.md", part: "allSettled" },
  { page: "steps.md", part: "throw failure" },
  { page: "streams.md", part: "of askModel(", payload: { question: "Why?" } },
  { page: "strict.md", part: "invite", payload: users },
  { page: "traces.md", part: '"invoice"' },
  { page: "upgrades.md", part: '"import"' },
  { page: "upgrades.md", part: '"send"' },
  { page: "waits.md", part: '"ask"', payload: {}, signals: { approval: { ok: true } } },
  { page: "waits.md", part: '"sum"' },
  { page: "waits.md", part: '"book"', payload: { total: 0 }, signals: { payment: { cents: 1 } } },
  { page: "workers.md", part: '"render"', payload: { id: 1 } },
  {
    page: "workflows.md",
    part: "// order.mjs",
    payload: order,
    signals: { approval: { ok: true } },
  },
  { page: "workflows.md", part: "// order.mjs", payload: order, signals: { approval: {} } },
];

/** The block's method `run`, or one with its processor or its statements. */
async function runOf({ page, part }: Example): Promise<Run> {
  const block = new ManualExamples(page).block(part);
  const processor = /async \(job\) => \{[^]*?^\}/m.exec(block)?.[0];
  const body = processor ? `await (${processor})({ ctx, data: arguments[1] });` : block;
  const method = /^( *)async run\([^]*?^\1\}/m.exec(block)?.[0] ?? `async run(ctx) {${body}}`;
  const scope = page === "nextjs.md" ? { ...SCOPE, charge: "noop" } : SCOPE;
  return (await import(moduleUrl(`export default {${method}};`, { scope }))).default.run;
}

/** The steps whose functions were called, with their keys. The first call of `failing` throws. */
async function callsOf(run: Run, example: Example, failing?: string) {
  return (await play(run, example, failing)).calls;
}

async function play(
  run: Run,
  { payload, signals = {} }: Example,
  failing?: string,
) {
  const calls: string[] = [];
  const main = (ctx: HandlerContext) => {
    const step: HandlerContext["step"] = (name, fn, options) =>
      ctx.step(name, async () => {
        const id = `${name} ${(options as { key?: unknown })?.key ?? ""}`;
        const fails = id === failing && !calls.includes(id);
        calls.push(id);
        if (fails) throw new Error("503");
        // It is still running when a neighbour's error reaches the handler.
        for (let turn = 0; turn < 20; turn++) await setImmediate();
        return await fn();
      }, options as never) as never;
    // Only Orrery's own lines reach the job's log.
    return run(
      Object.create(ctx, { step: { value: step }, log: { value() {} } }),
      payload as never,
    );
  };
  const children = {
    pack() {},
    mail() {},
    refund() {},
    "cancel-booking"() {},
    visit: () => ["/a"],
  };
  const { job, node, log } = await start({ main, ...children });
  for (const [name, body] of Object.entries(signals)) await job.signal(name, body);
  await node.pass("15d");
  const { state, waitingFor } = await job.get();
  assert.ok(state === "completed" || waitingFor?.[0]?.name === "payment", state);
  return { calls: calls.sort(), warnings: [...job.warnings ?? [], await log()].filter(Boolean) };
}

for (const example of EXAMPLES) {
  Deno.test(`only the step that fails runs again: ${example.page}, ${example.part}`, async () => {
    const run = await runOf(example);
    const steps = await callsOf(run, example);
    assert.ok(steps.length > 0 && new Set(steps).size === steps.length, `${steps}`);
    for (const failing of steps) {
      assert.deepEqual(await callsOf(run, example, failing), [...steps, failing].sort());
    }
  });
}

Deno.test("the manual's workflows give no warning", async () => {
  for (const example of EXAMPLES) {
    const { warnings } = await play(await runOf(example), example);
    assert.deepEqual(warnings, [], `${example.page}, ${example.part}`);
  }
});

Deno.test("every JavaScript example of the manual with a step is among those that are made to fail", () => {
  const blocks = EXAMPLES.map(({ page, part }) => new ManualExamples(page).block(part));
  for (const [path, text] of readPages(fileURLToPath(new URL("../..", import.meta.url)))) {
    if (!path.startsWith("docs/")) continue;
    for (const [, code = ""] of text.matchAll(/^```[jt]s\n([^]*?)^```$/gm)) {
      assert.ok(!code.includes("ctx.step(") || blocks.includes(code), `${path}: ${code}`);
    }
  }
});
