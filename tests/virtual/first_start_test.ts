/** A workflow's first start and its attempt, through waits, retries and reruns. */
import assert from "node:assert/strict";
import { rerunNode } from "../support/rerun_node.ts";

Deno.test("waits, retries and reruns keep the first start, and a new run resets it", async () => {
  const { start, pass, rerun, orrery } = rerunNode({}, ({ step }) => ({
    async main(ctx) {
      await step(ctx, "charge");
      await ctx.sleep("20s", { name: "pause" });
      await step(ctx, "tax");
      const next = await ctx.waitFor("approval");
      if (ctx.attempt === 1) throw new Error("not yet");
      if (next === "again") return ctx.continueAsNew(null);
      await ctx.waitFor("payment");
    },
  }));
  const job = await start();
  const { startedAt: first } = await job.get();
  const later = async () => {
    await pass("1m");
    const { firstStartedAt, startedAt, attempt, latestAttempt, hasWaited } = await job.get();
    assert.ok(hasWaited && startedAt! > firstStartedAt!);
    return [firstStartedAt, attempt, latestAttempt];
  };
  assert.deepEqual(await later(), [first, 0, 1]);
  const { out } = await orrery(`get ${job.id}`);
  assert.match(out, new RegExp(`^firstStartedAt +${first}$.*^attempt +1$`, "ms"));
  await job.signal("approval");
  assert.deepEqual(await later(), [first, 1, 2]);
  await job.signal("payment");
  assert.deepEqual(await later(), [first, 2, 2]);
  await rerun(job, "tax");
  assert.deepEqual(await later(), [first, 3, 3]);

  await job.retry({ fromStart: true });
  await pass("1s");
  const { startedAt: second } = await job.get();
  assert.deepEqual(await later(), [second, 3, 4]);
  await job.signal("approval", "again");
  await pass("1s");
  const { startedAt: third } = await job.get();
  assert.deepEqual(await later(), [third, 0, 1]);
});
