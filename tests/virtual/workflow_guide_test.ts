/** Runs the examples of docs/testing.md and docs/strict.md as they are printed there. */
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
testing.assertAllUsed();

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
