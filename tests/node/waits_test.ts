/**
 * Jobs that wait on a real node: in its sandbox and on a worker, through a crash, and many at once on few slots.
 * @module
 */
import assert from "node:assert/strict";
import { createClient } from "../../sdk/typescript/client.ts";
import { createWorker, defineJob } from "../../sdk/typescript/worker.ts";
import workflow from "../handlers/workflow.ts";
import { eventually } from "../support/eventually.ts";
import { nodeSuite, type SuiteContext } from "../support/suite.ts";
import { LONG } from "../support/test_length.ts";

const PARENTS = LONG ? 10_000 : 300;
const ITEMS = 260;

/** Runs the workflow under this name; `meanwhile` is called while it waits for its approval. */
async function runWorkflow({ node }: SuiteContext, name: string, meanwhile = async () => {}) {
  const { id } = await createClient({ url: node().url }).submit(name, { items: ITEMS });
  const job = () => createClient({ url: node().url }).job(id);
  const { checkpoint } = await eventually(async () => {
    const now = await job().get();
    assert.equal(now.error, null);
    return now.state === "scheduled" && now.waitingFor?.[0]?.turn === 2 ? now : undefined;
  }, { what: "the wait for the approval" });
  await meanwhile();
  const sent = await fetch(`${node().url}/job/${id}/signal/approval`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: '{ "amount": 12.50 }',
  });
  assert.deepEqual([sent.status, await sent.json()], [202, { id, signal: "approval" }]);

  assert.deepEqual(await job().result(), {
    declined: checkpoint,
    approval: { amount: 12.5 },
    sum: ITEMS * (ITEMS - 1) / 2,
    failure: "thrown",
  });
  assert.equal((await job().get()).attempt, 1);
  const { lines } = await job().logs();
  assert.deepEqual(lines.map(({ text }) => text.slice(25)), ["begun", "approved"]);
  const timeline = await (await fetch(`${node().url}/job/${id}/timeline`)).text();
  assert.match(timeline, /"result":\{"amount":12\.50\}/);
  const { entries } = await job().timeline();
  assert.deepEqual(entries.map(({ kind, state }) => `${kind} ${state}`), [
    "step failed",
    "sleep completed",
    "step completed",
    "call completed",
    "signal completed",
    "each completed",
    "call failed",
    "signal abandoned",
  ]);
  const steps = await (await fetch(`${node().url}/job/${id}/steps`)).json();
  assert.deepEqual(steps, { steps: [{ name: "beside", result: null }] });
}

nodeSuite("jobs that wait", { handlers: ["workflow"], config: { node: { slots: 10 } } }, {
  "a workflow runs on a worker": async (context) => {
    const handlers = [{ ...workflow, name: "remote" }];
    const worker = createWorker({ url: context.node().url, handlers });
    await worker.start();
    await runWorkflow(context, "remote").finally(() => worker.stop({ timeout: 0 }));
  },

  "the node's log names a step that comes after its job was suspended": async (context) => {
    await context.workspace.writeHandler(
      "late",
      `const late = (isolation) => ({
        name: isolation,
        isolation,
        async run(ctx) {
          ctx.waitFor("approval").then(() => {});
          for (let turn = 0; turn < 50; turn++) await new Promise((go) => setTimeout(go));
          await ctx.step("ask", () => 1);
        },
      });
      export default [late("worker"), late("inline")];`,
    );
    await context.restart("SIGTERM");
    for (const name of ["worker", "inline"]) {
      const { id } = await context.client.submit({ name });
      const warning = new RegExp(`${id} .* "ask"`);
      await context.node().line(({ message }) => warning.test(String(message)), { what: name });
      await context.client.cancel(id);
    }
  },

  "a workflow runs in the sandbox, and goes on after its node was killed": async (context) => {
    await context.workspace.writeHandler(
      "parent",
      `export default [
        { name: "parent", run: (ctx, n) => ctx.call("echo", n) },
        { name: "sneaky", run: (ctx) => ctx.call("http", { url: "http://localhost/" }) },
        { name: "keyless", run: (ctx) => ctx.waitFor("go", { key: 1, keylessSignals: true }) },
        { name: "sneaky-each", run: (ctx) => ctx.callEach("command", [{ argv: ["true"] }]) },
      ];`,
    );
    await runWorkflow(context, "workflow", () => context.restart("SIGKILL"));
  },

  "a sandboxed wait with keylessSignals takes a signal without a key": async ({ node, client }) => {
    const job = await createClient({ url: node().url }).submit("keyless", null);
    await client.reach(job.id, "scheduled");
    await job.signal("go", 7);
    assert.equal(await job.result(), 7);
  },

  "the client warns of a signal that lacks the key of its wait": async ({ node, client }) => {
    const { url } = node();
    const approves = defineJob({
      name: "approves",
      run: (ctx) => Promise.race(["a", "b"].map((key) => ctx.waitFor("approval", { key }))),
    });
    const worker = createWorker({ url, handlers: [approves] });
    await using stack = new AsyncDisposableStack();
    stack.defer(() => worker.stop({ timeout: 0 }));
    await worker.start();
    const job = await createClient({ url }).submit(approves, null);
    await client.reach(job.id, "scheduled");
    const warnings: string[] = [];
    stack.adopt(console.warn, (warn) => void (console.warn = warn));
    console.warn = (text) => warnings.push(text);
    await job.signal("approval", 1);
    assert.match(warnings.join(), /was accepted, but no wait takes .* the keys must be equal/);
    await job.signal("approval", 2, { key: "a" });
    assert.equal(await job.result(), 2);
  },

  "a child may do only what its sandboxed parent may": async ({ node }) => {
    const client = createClient({ url: node().url });
    for (const name of ["sneaky", "sneaky-each"]) {
      const { error } = await (await client.submit(name, null)).ended();
      assert.match(error?.message ?? "", /child job was refused.*needs the permission/);
    }
  },

  [`${PARENTS} parents that await children all complete on 10 slots`]: async ({ node }) => {
    const client = createClient({ url: node().url });
    const numbers = Array.from({ length: PARENTS }, (_, n) => n);
    const jobs = await Promise.all(numbers.map((n) => client.submit("parent", n)));
    assert.deepEqual(await Promise.all(jobs.map((job) => job.result())), numbers);
  },
});
