/** `idleTimeout` with a real node, in the worker library and in a sandbox. */
import assert from "node:assert/strict";
import { createClient } from "../../sdk/typescript/client.ts";
import { createWorker, defineJob } from "../../sdk/typescript/worker.ts";
import { Workspace } from "../support/workspace.ts";

const HANGS = `export default {
  name: "hangs",
  idleTimeout: "500ms",
  retry: { attempts: 1 },
  async run(ctx) {
    await ctx.checkpoint(1);
    await new Promise((resolve) => ctx.signal.addEventListener("abort", resolve));
  },
};`;

Deno.test("an export of 5,000 checkpoints survives a deploy, and one that hangs ends at its idleTimeout", async (t) => {
  await using workspace = await Workspace.create();
  await workspace.writeHandler("hangs", HANGS);
  const { url } = await workspace.start();
  const client = createClient({ url });
  const pages = new Set<number>();
  const halfDone = Promise.withResolvers<void>();
  let hangsFromMs = NaN;
  const exportPages = defineJob({
    name: "export",
    retry: { attempts: 1 },
    async run(ctx, hangsAt: number | null) {
      for (let page = Number(ctx.lastCheckpoint ?? 0) + 1; page <= 5_000; page++) {
        if (page === hangsAt) {
          hangsFromMs = Date.now();
          await new Promise((resolve) => ctx.signal.addEventListener("abort", resolve));
        }
        ctx.signal.throwIfAborted();
        if (pages.add(page).size === 2_500) halfDone.resolve();
        await ctx.checkpoint(page);
      }
    },
  });
  await using stack = new AsyncDisposableStack();
  const deploy = async () => {
    const options = { url, handlers: [exportPages], idleTimeout: "1m", onWarning() {} };
    const worker = stack.adopt(createWorker(options), (one) => one.stop({ timeout: 0 }));
    await worker.start();
    return worker;
  };

  const old = await deploy();
  const whole = await client.submit("export", null);
  await halfDone.promise;
  await old.stop({ timeout: 0 });
  await deploy();
  await whole.result();
  const outcomes = (await whole.get()).attempts!.map(({ outcome }) => outcome);
  assert.deepEqual([pages.size, outcomes], [5_000, ["interrupted", "ok"]]);

  const hanging = await client.submit("export", 1, { idleTimeout: "2s" });
  await assert.rejects(hanging.result(), /idleTimeout of 2000 ms/);
  const lateMs = Date.parse((await hanging.get()).finishedAt!) - hangsFromMs - 2_000;
  // The virtual clock's test has the upper bound, which would depend on the machine here.
  await t.step(`it has ended ${lateMs} ms after its idleTimeout`, () => {});

  await assert.rejects((await client.submit("hangs", null)).result(), /idleTimeout of 500 ms/);
});

const REPLAYS = `export default {
  name: "replays",
  idleTimeout: "3s",
  retry: { attempts: 1 },
  async run(ctx) {
    for (let percent = 1; percent <= 16; percent++) {
      await new Promise((resolve) => setTimeout(resolve, 250));
      await ctx.progress(percent);
    }
    await ctx.sleep("2s");
    return "done";
  },
};`;

Deno.test("in a sandbox, a long replay that reports progress outlasts the idleTimeout", async () => {
  await using workspace = await Workspace.create();
  await workspace.writeHandler("replays", REPLAYS);
  const client = createClient({ url: (await workspace.start()).url });
  assert.equal(await (await client.submit("replays", null)).result(), "done");
});
