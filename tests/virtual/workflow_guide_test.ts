/** Runs the examples of docs/testing.md, docs/strict.md and docs/waits.md as they are printed there. */
import assert from "node:assert/strict";
import type { JobDefinition } from "../../mod.ts";
import { createTestNode } from "../../testing.ts";
import { ManualExamples, moduleUrl } from "../support/manual_examples.ts";

const workflows = new ManualExamples("workflows.md");
const testing = new ManualExamples("testing.md");
const payments = workflows.url("// payments.mjs");
const order = workflows.url("// order.mjs", { imports: { "./payments.mjs": payments } });
await testing.import("// order.test.mjs", { imports: { "./order.mjs": order } });

const charge = moduleUrl(`export default {
  name: "charge",
  run(ctx, { cents }) {
    if (ctx.attempt < 5) throw new Error("the bank is down");
    return { paid: cents };
  },
};`);
await testing.import("charge.mjs", { imports: { "../handlers/charge.mjs": charge } });
await testing.import("welcome({ mailer })");
await testing.import("signUp");
await testing.import("checkOut");
testing.assertAllUsed();

Deno.test("steps don't share attempts, but failures outside of steps add up, as docs/steps.md says", async () => {
  const tries = new Map<string, number>();
  const failFirst = (times: number, name: string) => {
    tries.set(name, (tries.get(name) ?? 0) + 1);
    if (tries.get(name)! <= times) throw new Error("not now");
  };
  const handler: JobDefinition<{ inside: number; outside: number }> = {
    name: "flaky",
    async run(ctx, { inside, outside }) {
      for (const key of [1, 2, 3]) {
        await ctx.step("work", () => failFirst(inside, `${ctx.jobId} in ${key}`), { key });
        failFirst(outside, `${ctx.jobId} after ${key}`);
      }
    },
  };
  const { client } = createTestNode({ handlers: [handler] });
  const states = [];
  for (const [inside, outside] of [[2, 0], [3, 0], [0, 1]] as const) {
    states.push((await (await client.submit(handler, { inside, outside })).ended()).state);
  }
  assert.deepEqual(states, ["completed", "failed", "failed"]);
});

Deno.test("the example of docs/strict.md works", async () => {
  const mailed: unknown[] = [];
  const scope = { mail: (user: unknown) => mailed.push(user) };
  const { default: invite } = await new ManualExamples("strict.md")
    .import<{ default: JobDefinition<unknown> }>("invite", { scope });
  const users = [{ id: 1 }, { id: 2 }];
  const job = await createTestNode({ handlers: [invite] }).client.submit(invite, users);
  await job.result();
  assert.deepEqual(mailed, users);
});

Deno.test("the approval of docs/waits.md ends with the answer, or after three days", async () => {
  const asked: unknown[] = [];
  const notify = (manager: string, id: string) => void asked.push([manager, id]);
  const run = await new ManualExamples("waits.md").run('"ask"', { notify });
  const node = createTestNode({ handlers: [{ name: "expense", run }] });
  const ids = ["yes", "no", "silent"];
  for (const id of ids) await node.client.submit("expense", { manager: "ann" } as never, { id });
  await node.client.job("yes").signal("approval", { ok: true });
  await node.pass("2d");
  await node.client.job("no").signal("approval", { ok: false });
  const results = await Promise.all(ids.map((id) => node.client.job(id).result()));
  assert.deepEqual(results, ["approved", "rejected", "no answer"]);
  assert.deepEqual(asked, ids.map((id) => ["ann", id]));
});
