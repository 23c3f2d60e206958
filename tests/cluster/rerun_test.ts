/** Jobs are rerun through a node that doesn't own them, with a team's key. */
import assert from "node:assert/strict";
import type { HandlerContext } from "../../mod.ts";
import { createClient } from "../../sdk/typescript/client.ts";
import { createWorker } from "../../sdk/typescript/worker.ts";
import { hashOfKey } from "../../services/keys/key_ring.ts";
import { hasRedis } from "../../tools/redis.ts";
import { ClusterRig } from "../support/cluster_rig.ts";

const keyOf = (name: string, scopes: string[], namespaces?: string[]) => ({
  name,
  sha256: hashOfKey(name),
  scopes,
  ...(namespaces && { namespaces }),
});
const KEYS = [
  keyOf("boss", ["read", "write", "admin", "work"]),
  keyOf("shop", ["read", "write"], ["shop"]),
  keyOf("mail", ["read", "write"], ["mail"]),
  keyOf("blind", ["write"]),
];
/** With nine such results, nearly as much stays as may. */
const LARGE = '"ä'.repeat(70_000);

Deno.test(
  "a rerun reaches the job's owner with a large history",
  { ignore: !await hasRedis() },
  async () => {
    const config = { security: { keys: KEYS } };
    await using rig = await ClusterRig.start(["a", "b"], { config, key: "boss" });
    await rig.untilBalanced();
    const [id = ""] = await rig.idsOf(rig.nodes[1]!, { prefix: "order", count: 1 });
    const url = rig.nodes[0]!.process.url;
    const as = (key: string) => createClient({ url, key });
    const done: string[] = [];
    let rate = 16;
    const run = async (ctx: HandlerContext) => {
      await ctx.step("charge", () => void done.push("charge"), { undo: "refund" });
      for (let key = 0; key < 9; key++) await ctx.step("scan", () => LARGE, { key });
      const coupon = await ctx.waitFor("coupon");
      const tax = await ctx.step("tax", () => (done.push("tax"), rate));
      if (tax === 99) throw Object.assign(new Error("no such rate"), { retryable: false });
      return { coupon, tax, approval: await ctx.waitFor("approval") };
    };
    const refunded = Promise.withResolvers<void>();
    const refund = () => (done.push("refund"), refunded.resolve());
    const handlers = [{ name: "order", run }, { name: "refund", run: refund }];
    const worker = createWorker({ url, key: "boss", handlers });
    await worker.start();
    try {
      const job = await as("shop").submit("order", null, { id, queue: "shop.orders" });
      await job.signal("coupon", "ten");
      await job.signal("approval", "ann");
      await job.result();

      rate = 19;
      const dryRun = { all: true, fromStep: "tax", dryRun: true };
      await assert.rejects(as("mail").job(id).retry({ fromStep: "tax" }), { status: 404 });
      assert.deepEqual((await as("mail").matching(dryRun).apply("retry")).preview?.rerun, []);
      const { preview } = await as("blind").matching(dryRun).apply("retry");
      assert.deepEqual([preview?.total, preview?.rerun], [1, undefined]);
      await job.retry({ fromStep: "tax" });
      assert.deepEqual(await job.result(), { coupon: "ten", tax: 19, approval: "ann" });

      rate = 99;
      await job.retry({ fromStep: "tax" });
      await refunded.promise;
      assert.deepEqual(done, ["charge", "tax", "tax", "tax", "refund"]);
    } finally {
      await worker.stop();
    }
  },
);
