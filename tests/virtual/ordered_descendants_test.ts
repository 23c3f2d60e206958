/** Jobs that could block an ordered key, because they have the key of a job that created them. */
import assert from "node:assert/strict";
import type { HandlerContext } from "../../mod.ts";
import { commandNode } from "../support/command_node.ts";
import { only, protocolNode } from "../support/protocol_node.ts";

const ACCOUNT = { queue: "accounts", concurrencyKey: "account-7" };
const QUEUES = { accounts: { perKey: { ordered: true, inherit: true } } };
const ADVICE = /inherit its ordered key "account-7".*inheritKey: false.*name the key/;

const RUNS = {
  leaf: () => {},
  mails: (ctx: HandlerContext) => ctx.submit("leaf", "mail"),
  async approves(ctx: HandlerContext) {
    await ctx.call("mails", null, { queue: "accounts" });
    await ctx.waitFor("approved");
  },
  async rounds(ctx: HandlerContext, round: number | null) {
    if (round === 3) await ctx.waitFor("approved");
    await ctx.submit("leaf", "mail");
    await ctx.continueAsNew((round ?? 0) + 1);
  },
};

/** Runs a job of this handler, and a plain one after it. Returns the completed leaves, and all lines of all logs. */
async function outcomeOf(name: string) {
  const { client, pass, log } = commandNode(RUNS, { queues: QUEUES });
  await client.submit(name, null, ACCOUNT);
  await pass("1m");
  await client.submit("leaf", "next", ACCOUNT);
  await pass("1m");
  const { jobs } = await client.jobs({ queue: "accounts" });
  const done = jobs.filter((job) => job.name === "leaf" && job.state === "completed");
  return {
    done: done.map(({ payload }) => payload).sort(),
    lines: (await Promise.all(jobs.map(({ id }) => log(id)))).flat(),
  };
}

for (const name of ["approves", "rounds"]) {
  Deno.test(`${name}: a job that waits behind its unfinished creator is logged once`, async () => {
    const { done, lines } = await outcomeOf(name);
    assert.deepEqual(done, []);
    assert.match(only(lines), ADVICE);
  });
}

Deno.test("a job that follows its finished parent in the order causes no warning", async () => {
  assert.deepEqual(await outcomeOf("mails"), { done: ["mail", "next"], lines: [] });
});

Deno.test("a worker's delayed submission doesn't block the key that it inherits", async () => {
  const { ask, workerOf, pass } = await protocolNode({ queues: QUEUES });
  const worker = workerOf("w");
  await ask("POST /job", { name: "greet", id: "deposit", ...ACCOUNT });
  const request = JSON.stringify({ name: "greet", delay: "14d" });
  await worker.report(only(await worker.poll()), {
    kind: "completed",
    submitted: [{ request, payload: "null", number: 1 }],
  });
  await pass(1_000);
  await ask("POST /job", { name: "greet", id: "next", ...ACCOUNT });
  await pass(1_000);
  assert.equal((await ask<{ waiting: unknown }>("GET /job/next")).waiting, null);
});

Deno.test("a descendant that names the ordered key of a job which waits for it runs within that job's turn", async () => {
  const done: unknown[] = [];
  const { client, pass } = commandNode({
    leaf: (_, what) => void done.push(what),
    async middle(ctx, depth: number) {
      if (depth > 0) return await ctx.call("middle", depth - 1, { concurrencyKey: "other" });
      await ctx.call("leaf", "called", ACCOUNT);
      await ctx.callEach("leaf", ["item"], ACCOUNT);
      await ctx.call("leaf", "of another key", { ...ACCOUNT, concurrencyKey: "account-8" });
    },
    main: (ctx, depth: number) => ctx.call("middle", depth, { queue: "plain" }),
  }, { queues: QUEUES });
  await client.submit("leaf", "first of 8", {
    ...ACCOUNT,
    concurrencyKey: "account-8",
    delay: "10s",
  });
  for (const depth of [0, 1]) await client.submit("main", depth, ACCOUNT);
  await client.submit("leaf", "next", ACCOUNT);
  await pass("1m");
  assert.deepEqual(done, [
    ...["called", "item", "first of 8", "of another key"],
    ...["called", "item", "of another key", "next"],
  ]);
});

Deno.test("a queue becomes ordered only while all its unfinished jobs with keys have places", async () => {
  const { client, pass } = commandNode({ leaf: () => {} }, { queues: QUEUES });
  const order = (ordered: boolean) => client.queues.put("accounts", { perKey: { ordered } });
  await client.submit("leaf", null, { ...ACCOUNT, delay: "1d" });
  await client.submit("leaf", null, { queue: "accounts", delay: "1d" });
  await order(false);
  await order(true);
  await order(false);
  await client.submit("leaf", null, { ...ACCOUNT, id: "older", delay: "1h" });
  const refusal = { status: 409, message: /job older has a key, but no place/ };
  await assert.rejects(order(true), refusal);
  await assert.rejects(client.queues.reset("accounts"), refusal);
  assert.equal((await client.queues.get("accounts")).perKey.ordered, undefined);
  await pass("2h");
  assert.equal((await order(true)).perKey.ordered, true);
});

Deno.test("a job that is older than the order takes a place, although its successor has the turn", async () => {
  const events: string[] = [];
  const { client, pass, world } = commandNode({
    async main(ctx, name) {
      await ctx.step("begin", () => void events.push(`${name} begins`));
      await ctx.sleep("1m");
      events.push(`${name} ends`);
    },
  });
  const unique = { key: "u", onConflict: "queue-one" } as const;
  await client.submit("main", "older", { ...ACCOUNT, unique });
  await pass("1s");
  // As a new configuration does it.
  const settings = await world.jobs.queue("accounts");
  await world.jobs.setQueue({ ...settings, perKey: { ...settings.perKey, ordered: true } });
  await client.submit("main", "successor", { ...ACCOUNT, unique });
  await client.submit("main", "other", ACCOUNT);
  await pass("4m");
  assert.deepEqual(events.slice(1), [
    ...["other begins", "other ends", "older ends"],
    ...["successor begins", "successor ends"],
  ]);
});

for (const detachedAt of ["main", "middle"]) {
  Deno.test(`a grandchild keeps the order of the key that it names, if ${detachedAt} makes a detached call`, async () => {
    const done: string[] = [];
    const { client, pass } = commandNode({
      leaf: () => void done.push("leaf"),
      async middle(ctx) {
        if (detachedAt !== "middle") await ctx.call("leaf", null, ACCOUNT);
        else void ctx.call("leaf", null, { ...ACCOUNT, detached: true });
      },
      async main(ctx) {
        void ctx.call("middle", null, { queue: "plain", detached: detachedAt === "main" });
        await ctx.sleep("1m");
        done.push("main");
      },
    }, { queues: QUEUES });
    await client.submit("main", null, ACCOUNT);
    await pass("2m");
    assert.deepEqual(done, ["main", "leaf"]);
  });
}

Deno.test("a grandchild can't be moved behind the grandparent that waits for it", async () => {
  const { client, pass } = commandNode({
    leaf: () => {},
    middle: (ctx) => ctx.call("leaf", null, { delay: "1h", inheritKey: false }),
    async main(ctx, detached: boolean) {
      void ctx.call("middle", null, { queue: `plain-${detached}`, detached });
      await ctx.sleep("1d");
    },
  }, { queues: QUEUES });
  const move = async (detached: boolean) => {
    const key = { ...ACCOUNT, concurrencyKey: `account-${detached}` };
    await client.submit("main", detached, { ...key, id: `main-${detached}` });
    await pass("1s");
    const { jobs } = await client.jobs({ name: "leaf", queue: `plain-${detached}` });
    return await client.job(only(jobs).id).update(key);
  };
  await assert.rejects(move(false), /the job main-false waits for this one/);
  assert.equal((await move(true)).queue, "accounts");
});
