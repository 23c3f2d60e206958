/** Signals whose key doesn't fit a job's waits. */
import assert from "node:assert/strict";
import { commandNode } from "../support/command_node.ts";
import { only } from "../support/protocol_node.ts";
import type { Run } from "../support/workflow_node.ts";

async function start(run: Run) {
  const node = commandNode({ agent: run });
  const job = await node.client.submit("agent", null, { id: "j", delay: "1s" });
  const signal = (body: number, key?: string) =>
    node.orrery(`signal j ok ${body}${key ? ` --for-key ${key}` : ""}`);
  return { ...node, job, signal };
}

const approvals: Run = async (ctx) => [
  await ctx.waitFor("ok", { key: "a" }),
  await ctx.waitFor("ok", { key: "b" }),
];

Deno.test("early, repeated and late signals approve no other item, and say so", async () => {
  const { job, signal, pass, log } = await start(approvals);
  await signal(1);
  await pass("1m");
  assert.match(only(await log("j")), /no wait takes the signal "ok" without a key/);
  assert.match(await signal(2), /no wait takes.*"ok \[key a\]".*keys must be equal/);
  assert.doesNotMatch(await signal(3, "a"), /wait/);
  await pass("1m");
  assert.match(await signal(4, "a"), /no wait takes the signal "ok" with the key "a"/);
  await signal(5, "b");
  assert.deepEqual(await job.result(), [3, 5]);
  assert.match(only((await log("j")).slice(1)), /ended with 3 unread signals/);
});

Deno.test("a signal without a key goes to the wait without one, also in a rerun", async () => {
  const { job, signal, pass, log, orrery } = await start(async (ctx) => {
    await ctx.step("draft", () => 0);
    return await Promise.all([ctx.waitFor("ok", { key: "a" }), ctx.waitFor("ok")]);
  });
  await pass("1m");
  assert.doesNotMatch(await signal(1) + await signal(2, "a"), /wait/);
  assert.deepEqual([await job.result(), await log("j")], [[2, 1], []]);
  assert.match(await orrery("retry j --from-step draft"), /^0/);
  assert.deepEqual(await job.result(), [2, 1]);
});

Deno.test("a signal isn't passed on from a wait that has lost its race to another key", async () => {
  const { job, signal, pass } = await start(async (ctx) => {
    const ask = async (key: string) => await ctx.waitFor("ok", { key });
    await Promise.race([ask("a"), ctx.sleep("10s")]);
    return await ask("b");
  });
  await pass("1m");
  await signal(1, "a");
  await pass("1m");
  await signal(2, "b");
  assert.equal(await job.result(), 2);
});

Deno.test("an unread signal keeps its key when its job continues as new", async () => {
  const { job, signal, pass } = await start(async (ctx, isNext) => {
    if (isNext) return await approvals(ctx, isNext);
    void ctx.waitFor("ok", { key: "b" });
    await ctx.sleep("1h");
    return ctx.continueAsNew(true);
  });
  await pass("1m");
  await signal(2, "b");
  assert.deepEqual((await job.timeline()).signals, []);
  await pass("2h");
  await signal(1, "a");
  assert.deepEqual(await job.result(), [1, 2]);
});

Deno.test("signals with the right keys get no warning, in whatever order they come", async () => {
  const keys = [..."abcdefghij"];
  const { job, signal, pass, log } = await start(async (ctx) => {
    for (const key of keys) await ctx.waitFor("ok", { key });
  });
  await pass("1m");
  for (const key of keys.toReversed()) assert.doesNotMatch(await signal(1, key), /wait/);
  await job.result();
  assert.deepEqual(await log("j"), []);
});

Deno.test("a signal with a key is told when the job waits for that signal without any", async () => {
  const { signal, pass } = await start((ctx) => ctx.waitFor("ok"));
  await pass("1m");
  assert.match(await signal(1, "a"), /no wait takes the signal "ok" with the key "a"/);
});
