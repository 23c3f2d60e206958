/**
 * A workflow: has large orders approved, sends the invoice as a child job, and ships a little later.
 *
 *     {"name": "fulfil-order", "payload": {"customer": "c-17", "cents": 250000}}
 *
 * While it waits, the job holds no slot, and the node may be restarted.
 */
import { defineJob } from "orrery";

const APPROVAL_FROM_CENTS = 100_000;

interface Order {
  readonly customer: string;
  readonly cents: number;
}

export default defineJob({
  name: "fulfil-order",

  async run(ctx, order: Order) {
    if (order.cents >= APPROVAL_FROM_CENTS) {
      ctx.log("waiting for the signal approval");
      const approval = await ctx.waitFor("approval", { timeout: "7d" });
      if (approval === undefined) return { declined: "nobody approved it within a week" };
    }
    const invoice = await ctx.call("send-invoice", order);
    await ctx.sleep("2s", { name: "packing" });
    const parcel = await ctx.step("ship", () => `parcel-${order.customer}`);
    return { invoice, parcel };
  },
});
