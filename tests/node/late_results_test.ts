/** In the handlers folder, a step that has heard of a stop runs again, unless it keeps its late result. */
import assert from "node:assert/strict";
import { createClient } from "../../sdk/typescript/client.ts";
import { eventually } from "../support/eventually.ts";
import { Workspace } from "../support/workspace.ts";

/** Its first try ends without an error at the abort. */
const handler = (name: string, isolation: string) =>
  `export default { name: "${name}", ${isolation} async run(ctx, { keeps }) {
    const isFirst = ctx.lastCheckpoint === null;
    await ctx.checkpoint("begun");
    return await ctx.step("reply", async () => {
      await ctx.emit(isFirst ? "half" : "whole");
      if (!isFirst) return "whole";
      ctx.progress(50);
      await new Promise((stop) => ctx.signal.addEventListener("abort", stop));
      return "half";
    }, { key: 1, keepLateResult: keeps });
  } };`;

Deno.test("late results in sandboxes and inline", async (test) => {
  await using workspace = await Workspace.create({
    config: { timings: { drainTimeout: "1s" } },
  });
  await workspace.writeHandler("sandboxed", handler("sandboxed", ""));
  await workspace.writeHandler("inline", handler("inline", 'isolation: "inline",'));
  let node = await workspace.start();
  let client = createClient({ url: node.url });

  /** Resolves when the first tries wait for their signals. */
  const begin = () =>
    Promise.all(["sandboxed", "inline"].flatMap((name) =>
      [true, false].map(async (keeps) => {
        const job = await client.submit(name, { keeps });
        await eventually(async () => (await job.get()).progress === 50 || undefined, {
          what: `the step of ${name}`,
        });
        return { id: job.id, keeps };
      })
    ));
  const check = async (jobs: Awaited<ReturnType<typeof begin>>) => {
    for (const { id, keeps } of jobs) {
      const job = client.job(id);
      const text = keeps ? "half" : "whole";
      assert.equal(await job.result(), text);
      assert.deepEqual(await job.emitted(), [text]);
      const log = await (await fetch(`${node.url}/job/${id}/logs`)).text();
      assert.equal(/returned after it was told to stop.*dropped/.test(log), !keeps);
    }
  };

  await test.step("after a cancellation and a retry", async () => {
    const jobs = await begin();
    for (const job of jobs.map(({ id }) => client.job(id))) {
      await job.cancel();
      await job.ended();
      await job.retry();
    }
    await check(jobs);
  });

  await test.step("after the node has stopped", async () => {
    const jobs = await begin();
    await node.end("SIGTERM");
    node = await workspace.start();
    client = createClient({ url: node.url });
    await check(jobs);
  });
});
