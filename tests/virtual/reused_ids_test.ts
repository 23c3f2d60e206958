/** The idempotency keys of jobs whose id was used before. */
import assert from "node:assert/strict";
import type { HandlerContext } from "../../mod.ts";
import { commandNode } from "../support/command_node.ts";
import { fatal } from "../support/workflow_node.ts";

const ID = { id: "account-7" };

function setup() {
  /** For each payment, the key of the job and that of its step. */
  const keys: string[] = [];
  const pay = (ctx: HandlerContext) =>
    ctx.step("pay", () => void keys.push(ctx.idempotencyKey, ctx.currentStep().idempotencyKey));
  const node = commandNode({
    pay,
    order: (ctx) => ctx.submit("pay", null, ID),
    async parent(ctx) {
      await ctx.call("pay");
      await ctx.callEach("pay", [1]);
      await ctx.submit("pay", null, { key: "last" });
    },
  });
  return { keys, ...node };
}

type Client = ReturnType<typeof setup>["client"];

const WAYS: Record<string, (client: Client) => Promise<unknown>> = {
  "a job": (client) => client.submit("pay", null, ID),
  "a job that is replaced by its unique key": async (client) => {
    await client.submit("pay", 1, { ...ID, delay: "1m", unique: { key: "u" } });
    await client.submit("pay", 2, { unique: { key: "u", onConflict: "replace" } });
  },
  "a job that a handler submits": (client) => client.submit("order", null),
  "a job of an upfront flow": (client) =>
    client.flows.submit({
      upfront: true,
      jobs: [{ key: "pay", jobId: ID.id, job: { name: "pay" } }],
    }),
  "a flow": (client) =>
    client.flows.submit({ ...ID, jobs: [{ key: "pay", job: { name: "pay" } }] }),
};

for (const [what, submit] of Object.entries(WAYS)) {
  Deno.test(`${what} with a reused id gets new keys`, async () => {
    const { client, pass, keys } = setup();
    for (let round = 0; round < 2; round++) {
      await submit(client);
      await pass("20d");
    }
    assert.deepEqual([keys.length, new Set(keys).size], [4, 4]);
    assert.match(keys[0]!, /^account-7/);
  });
}

Deno.test("the children of a job with a reused id get new keys", async () => {
  const { client, pass, keys } = setup();
  for (let round = 0; round < 2; round++) {
    await client.submit("parent", null, ID);
    await pass("20d");
  }
  assert.equal(new Set(keys).size, 12);
});

Deno.test("runs of schedules, and jobs with an Idempotency-Key, keep their ids as keys", async () => {
  const { client, pass, keys } = setup();
  await client.submit("pay", null, { idempotencyKey: "once" });
  await client.schedules.put("daily", { cron: "0 13 * * *", job: { name: "pay" } });
  await pass("2h");
  const { jobs } = await client.jobs({ name: "pay" });
  assert.deepEqual([keys[2], keys[0]], jobs.map(({ id }) => id));
});

Deno.test("a failed step keeps its fresh key in a retry and a rerun, but not from the start", async () => {
  const keys: string[] = [];
  const { client, orrery, pass } = commandNode({
    async pay(ctx) {
      await ctx.step("price", () => 1);
      await ctx.step("pay", () => {
        keys.push(`${ctx.idempotencyKey} ${ctx.currentStep().idempotencyKey}`);
        throw fatal("declined");
      });
    },
  });
  await client.submit("pay", null, ID);
  await pass("1m");
  for (const how of ["", " --from-step price", " --from-start"]) {
    assert.match(await orrery(`retry account-7${how}`), /^0/);
    await pass("1m");
  }
  assert.match(keys[0]!, /^account-7#\w{12} /);
  assert.deepEqual(keys.map((key) => keys.indexOf(key)), [0, 0, 0, 3]);
});
