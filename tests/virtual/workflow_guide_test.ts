/** Runs the tests of docs/workflows.md and docs/testing.md as they are printed there. */
import { ManualExamples, moduleUrl } from "../support/manual_examples.ts";

const workflows = new ManualExamples("workflows.md");
const payments = moduleUrl("export const payments = { charge: () => 'charge-1', refund() {} };");
const order = workflows.url("// handlers/order.mjs", { imports: { "./_payments.mjs": payments } });
await workflows.import("// order.test.mjs", { imports: { "./handlers/order.mjs": order } });

const charge = moduleUrl(`export default {
  name: "charge",
  run(ctx, { cents }) {
    if (ctx.attempt < 5) throw new Error("the bank is down");
    return { paid: cents };
  },
};`);
await new ManualExamples("testing.md")
  .import("createTestNode", { imports: { "../handlers/charge.mjs": charge } });
