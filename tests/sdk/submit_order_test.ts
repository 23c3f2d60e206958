/** The order of `ctx.submit` on a TypeScript worker. Python and Go have the same case among their workflows. */
import assert from "node:assert/strict";
import { defineJob } from "../../mod.ts";
import { createClient } from "../../sdk/typescript/client.ts";
import { createWorker } from "../../sdk/typescript/worker.ts";
import { Workspace } from "../support/workspace.ts";

Deno.test("a worker's replay keeps the order of submissions (submit.SO1)", async () => {
  await using workspace = await Workspace.create();
  const { url } = await workspace.start();
  const teller = defineJob({
    name: "teller",
    async run(ctx) {
      const submit = () => ctx.submit("post", null, { delay: "1h" });
      const ids = [await submit(), await ctx.step("second", submit)];
      await ctx.sleep("1s");
      ids.push(await submit());
      const last = await ctx.step("outer", async () => {
        const ids = [await submit(), await ctx.step("inner", submit)];
        if (ctx.attempt === 1) throw new Error("once");
        return ids;
      });
      return [...ids, ...last];
    },
  });
  const worker = createWorker({ url, handlers: [teller] });
  await using _ = { [Symbol.asyncDispose]: () => worker.stop() };
  await worker.start();
  const job = await createClient({ url }).submit(teller, null, { retry: { attempts: 2, base: 1 } });
  const ids = await job.result();
  assert.deepEqual((await job.get()).submitted, ids);
});
