/** No plain retry of a child or of a flow's job gets past a compensation by a detour (services.GO2). */
import assert from "node:assert/strict";
import type { HandlerContext } from "../../mod.ts";
import { rerunNode } from "../support/rerun_node.ts";

const fail = () => Promise.reject(Object.assign(new Error("down"), { retryable: false }));

/** `ship` and `mail` fail until the first retry. `order` refunds if its `ship` fails. */
function shop(main: (ctx: HandlerContext) => Promise<unknown>) {
  let isDown = true;
  const node = rerunNode({}, ({ step }) => ({
    main,
    order: (ctx) =>
      ctx.call("ship").catch(async (error) => {
        await step(ctx, "refund");
        throw error;
      }),
    relay: (ctx, name) => ctx.call(name as string),
    ship: (ctx) => step(ctx, "ship", { work: () => isDown && fail() }),
    mail: (ctx) => step(ctx, "mail", { work: () => isDown && fail() }),
    refund: (ctx) => step(ctx, "refund"),
  }));
  return {
    ...node,
    /** Retries the job of that name, for a key that may run only `allowedHandlers`. `ran` has the steps of the next minute. */
    async retry(name: string, allowedHandlers?: string[]) {
      const { id } = (await node.client.jobs({ name })).jobs[0]!;
      [isDown, node.done.length] = [false, 0];
      const asked = node.world.jobs.command(id, "retry", allowedHandlers && { allowedHandlers });
      let isOver = false;
      const over = asked.finally(() => isOver = true);
      while (!isOver) await node.pass("1s");
      const outcome = await over;
      await node.pass("1m");
      const said = "why" in outcome ? outcome.why : "warnings" in outcome && outcome.warnings;
      return { said: String(said), ran: node.done.join() };
    },
  };
}

Deno.test("a child's retry doesn't take a sibling past its compensation", async () => {
  const { start, retry, client, pass, done } = shop(async (ctx) => {
    const calls = [ctx.call("mail"), ctx.call("relay", "order")];
    await Promise.allSettled(calls);
    await Promise.all(calls);
  });
  await start(null, { id: "main" });
  const { said, ran } = await retry("mail");
  assert.equal(ran, "");
  assert.match(said, /"refund", which may be a compensation.*retry the job main\/~call-\S+ with/);
  assert.equal((await retry("main")).ran, "");
  const { id } = (await client.jobs({ name: "order" })).jobs[0]!;
  await client.job(id).retry({ fromStep: "ship", onlyFailed: true });
  await pass("1s");
  assert.deepEqual([done.join(), (await retry("main")).ran], ["ship", "mail"]);
});

Deno.test("a key that may not run the parent retries only the child", async () => {
  const { start, retry } = shop((ctx) => ctx.call("ship"));
  const job = await start();
  const { said, ran } = await retry("ship", ["ship"]);
  assert.match(said, /the key may not run it/);
  assert.deepEqual([ran, (await job.get()).state], ["ship", "failed"]);
});

Deno.test("a key that may not run the parent doesn't get past its compensation", async () => {
  const { start, retry } = shop((ctx) => ctx.call("order"));
  await start();
  const { said, ran } = await retry("ship", ["ship"]);
  assert.equal(ran, "");
  assert.match(said, /may be a compensation/);
});

for (const name of ["ship", "main"]) {
  Deno.test(`a key that may not resume a flow doesn't get past the compensation of its job "${name}"`, async () => {
    const { client, pass, retry } = shop((ctx) => ctx.call("ship"));
    const dependsOn = [{ key: name, onFailure: "compensate" as const }];
    await client.flows.submit({
      jobs: [{ job: { name } }, { job: { name: "refund" }, dependsOn }],
    });
    await pass("1s");
    const { said, ran } = await retry("ship", ["ship"]);
    assert.equal(ran, "");
    assert.match(said, /a compensation for this job has started/);
  });
}
