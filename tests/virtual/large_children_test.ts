/**
 * Flows and fan-outs with many large jobs: only a few of their values are in memory at a time.
 * @module
 */
import assert from "node:assert/strict";
import { LARGE_RECIPIENTS_MAX } from "../../actors/outbox/outbox.ts";
import { defineJob } from "../../mod.ts";
import { LARGE_AT_WORK_MAX } from "../../runtime/wakeups/admission_by_kind.ts";
import { protocolNode } from "../support/protocol_node.ts";
import { start } from "../support/workflow_node.ts";

const LARGE = "x".repeat(530_000);
const JOBS = 3 * LARGE_RECIPIENTS_MAX;
const listOf = <Item>(item: (at: number) => Item) =>
  Array.from({ length: JOBS }, (_, at) => item(at));

const HANDLERS = [
  defineJob({ name: "large", run: () => LARGE }),
  defineJob({
    name: "each",
    run: async (ctx) => void await ctx.callEach("large", listOf(() => LARGE), { delay: "1d" }),
  }),
  defineJob({
    name: "calls",
    run: (ctx) => Promise.all(listOf(() => ctx.call("large", LARGE, { delay: "1d" }))),
  }),
  defineJob({
    name: "gather",
    run: async (ctx) => void await ctx.callEach("large", listOf(() => null)),
  }),
];

async function setup() {
  const node = await protocolNode({}, HANDLERS);
  const { router } = node.world.system;
  /** Messages of this kind to jobs that were unanswered at once; each needs its job in memory. */
  const most = { cancel: 0, retry: 0, ends: 0 };
  let open = 0;
  const send = router.send.bind(router);
  router.send = (to, letter, settle) => {
    const { kind, ends = [] } = letter.message as { kind: string; ends?: unknown[] };
    if (kind === "children-ended") most.ends = Math.max(most.ends, ends.length);
    if (to.kind !== "job" || kind !== "cancel" && kind !== "retry") return send(to, letter, settle);
    most[kind] = Math.max(most[kind], ++open);
    send(to, letter, (outcome) => (open--, settle?.(outcome)));
  };
  const count = async (state: string) => {
    await node.pass(5_000);
    return (await node.ask<{ states: Record<string, number> }>("GET /jobs/counts")).states[state];
  };
  return { ...node, most, count };
}

for (const name of ["each", "calls"]) {
  Deno.test(`large children are cancelled and retried a few at a time: ${name}`, async () => {
    const { submit, ask, most, count } = await setup();
    const { id } = await submit({ name });
    assert.equal(await count("scheduled"), JOBS + 1);
    await ask(`DELETE /job/${id}`);
    assert.equal(await count("cancelled"), JOBS + 1);
    await ask(`POST /job/${id}/retry`);
    assert.equal(await count("scheduled"), JOBS + 1);
    assert.deepEqual([most.cancel, most.retry], [LARGE_RECIPIENTS_MAX, LARGE_RECIPIENTS_MAX]);
  });
}

Deno.test("the large jobs of a flow are cancelled a few at a time", async () => {
  const { ask, most, count } = await setup();
  const rest = listOf((at) => ({
    key: `b${at}`,
    job: { name: "large", delay: "1d" },
    dependsOn: ["a"],
  }));
  await ask("POST /flow", { id: "wide", jobs: [{ key: "a", job: { name: "large" } }, ...rest] });
  assert.equal(await count("scheduled"), JOBS);
  await ask("DELETE /flow/wide");
  assert.equal(await count("cancelled"), JOBS);
  assert.equal((await ask<{ state: string }>("GET /flow/wide")).state, "cancelled");
  assert.equal(most.cancel, LARGE_RECIPIENTS_MAX);
});

Deno.test("large results reach their parent a few at a time", async () => {
  const { submit, most, count } = await setup();
  await submit({ name: "gather" });
  assert.equal(await count("completed"), JOBS + 1);
  assert.ok(most.ends > 0 && most.ends <= LARGE_AT_WORK_MAX, `${most.ends} at once`);
});

Deno.test("a job waits for room in the memory budget before it reads a fan-out's large results", async () => {
  const gate = Promise.withResolvers<void>();
  let reading = 0;
  const { node, job } = await start({
    large: () => LARGE,
    async main(ctx) {
      const children = await ctx.callEach("large", [null]);
      reading++;
      await gate.promise;
      for await (const one of children) return one.state === "completed" && one.result === LARGE;
    },
  }, { config: { node: { memoryBudgetMiB: 8 } } });
  const second = await node.client.submit("main", null);
  await node.pass("5s");
  assert.equal(reading, 1);
  assert.match(JSON.stringify((await second.get()).waiting), /memoryBudgetMiB/);
  gate.resolve();
  assert.deepEqual([await job.result(), await second.result()], [true, true]);
});
