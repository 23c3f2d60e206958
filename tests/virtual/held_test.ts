/** Orders that wait for approval while a deploy changes the payload of a call that they have made. */
import assert from "node:assert/strict";
import { defineJob } from "../../mod.ts";
import { makeWorld } from "../../node/test_node/test_node.ts";
import { TimeKeeper } from "../../node/test_node/time_keeper.ts";
import { createClient } from "../../sdk/typescript/client.ts";
import { replayInline } from "../../sdk/typescript/trial/inline.ts";
import { TrialSource } from "../../sdk/typescript/trial/source.ts";
import { Trial } from "../../sdk/typescript/trial/trial.ts";

const ALERTS = {
  channels: { ops: { type: "webhook", urlEnv: "ORRERY_NO_HOOK" } },
  rules: [{
    on: ["job.failed"],
    channels: ["ops"],
    group: "1m",
    silence: [{ from: "2027-01-01T00:00:00Z", to: "2028-01-01T00:00:00Z" }],
  }],
};

/** So many orders, each with a parent, that were approved after the deploy. */
async function badDeploy(count: number) {
  const shop = { version: 1, charges: 0, refunds: 0 };
  const handlers = [
    defineJob({ name: "checkout", run: (ctx) => ctx.call("order", null) }),
    defineJob({ name: "refund", run: () => shop.refunds++ }),
    defineJob({ name: "pack", run: (ctx) => ctx.sleep("1m").then(() => "packed") }),
    defineJob({
      name: "order",
      retry: { attempts: 1 },
      async run(ctx) {
        await ctx.step("charge", () => shop.charges++, { undo: "refund" });
        const both = await Promise.all([ctx.call("pack", shop.version), ctx.waitFor("approval")]);
        return [...both, await ctx.waitFor("address")];
      },
    }),
  ];
  const startMs = Date.parse("2027-01-10T12:00:00Z");
  const world = makeWorld({ handlers, config: { alerts: ALERTS }, startMs, holdsJobs: true });
  const time = new TimeKeeper(world, { patienceMs: 20_000 });
  const url = "http://localhost";
  const send: typeof fetch = (input, init) => time.fetch(new Request(input, init));
  const client = createClient({ url, fetch: send, wait: (ms) => time.pause(Math.ceil(ms)) });
  const jobs = async (name: string) => (await client.jobs({ name, limit: count })).jobs;
  await Promise.all(Array.from({ length: count }, () => client.submit("checkout", null)));
  await time.pass("1s");
  shop.version = 2;
  const source = new TrialSource([{ url, fetch: send }]);
  const replay = () =>
    replayInline(new Trial(source, { timeout: "5m" }), {
      definitions: handlers,
      middleware: [],
    });
  const beforehand = await replay();
  const orders = (await jobs("order")).map(({ id }) => client.job(id));
  for (const name of ["approval", "address"]) {
    await Promise.all(orders.map((order) => order.signal(name, name)));
    await time.pass("1s");
  }
  const incidents = async () => {
    const { alerts } = await (await send(`${url}/alerts`)).json();
    return alerts.map(({ status, count, open }: Record<string, unknown>) => [status, count, open]);
  };
  const groups = async (query = {}) => (await client.failures.list(query)).failures;
  return { shop, time, client, orders, jobs, incidents, groups, beforehand, replay, source };
}

const RESULT = ["packed", "approval", "address"];

Deno.test("a rollback heals held orders: no refund, no second charge, one alert each", async () => {
  const { shop, time, jobs, incidents, groups } = await badDeploy(10);
  await time.pass("10m");
  for (const { attempt, attempts, error, finishedAt } of await jobs("order")) {
    assert.deepEqual([attempt, attempts?.length, error?.name, finishedAt], [
      0,
      1,
      "ReplayMismatchError",
      null,
    ]);
  }
  assert.deepEqual(await incidents(), [["firing", 10, 10]]);

  shop.version = 1;
  await time.pass("301s");
  assert.deepEqual((await jobs("checkout")).map(({ result }) => result), Array(10).fill(RESULT));
  assert.deepEqual([shop.charges, shop.refunds], [10, 0]);
  assert.deepEqual([await groups(), await incidents()], [[], [["resolved", 10, 0]]]);
});

Deno.test("a trial replay names 300 orders before a bad deploy, and none before its rollback", async () => {
  const { shop, time, orders, jobs, groups, beforehand, replay } = await badDeploy(300);
  const ids = (some: readonly { id: string }[]) => some.map(({ id }) => id).sort();
  assert.deepEqual([beforehand.replayed, ids(beforehand.strayed)], [900, ids(orders)]);
  assert.deepEqual((await groups()).map(({ held, count }) => [held, count]), [[true, 300]]);

  shop.version = 1;
  assert.deepEqual(await replay(), { replayed: 900, strayed: [], warned: [], skipped: [] });
  await time.pass("61s");
  assert.deepEqual((await jobs("checkout")).map(({ result }) => result), Array(300).fill(RESULT));
  assert.deepEqual([shop.charges, shop.refunds], [300, 0]);
});

Deno.test("a trial replay lists the held jobs that wake between its pages", async () => {
  const { client, orders, source } = await badDeploy(5);
  await client.queues.put("default", { paused: true });
  const unlisted = new Set(orders.map(({ id }) => id));
  for await (const { attempts } of source.replaysOf("order")) {
    for (const { jobId } of attempts) unlisted.delete(jobId);
    await orders.pop()?.retry();
  }
  assert.deepEqual([...unlisted], []);
});

Deno.test("the inbox has held jobs beside failed ones, and their change is accepted", async () => {
  const { shop, time, client, orders, jobs, groups } = await badDeploy(3);
  await client.submit("fail", null, { retry: { attempts: 1 } });
  await time.pass("1s");
  const { failures, unlisted } = await client.failures.list();
  assert.deepEqual([failures.map(({ held, count }) => [held, count]), unlisted], [[[false, 1], [
    true,
    3,
  ]], 0]);
  for (const one of failures) assert.deepEqual(await client.failures.get(one.id), one);
  assert.deepEqual([await groups({ dismissed: true }), await groups({ queue: "other" })], [[], []]);
  const { state, failure, heldSince } = await orders[0]!.get();
  assert.deepEqual([state, failure, heldSince?.slice(11, 19)], [
    "retrying",
    failures[1]!.id,
    "12:00:01",
  ]);

  await orders[0]!.retry({ acceptChange: true });
  assert.deepEqual(await orders[0]!.result(), RESULT);
  assert.match((await orders[0]!.logs()).lines[0]!.text, /"call:pack" was accepted/);
  await assert.rejects(orders[0]!.retry({ acceptChange: true }), { status: 409 });

  await client.queues.put("default", { paused: true });
  await time.pass("5m");
  const rest = client.matching({ failure: failure!, acceptChange: true });
  assert.equal(await rest.count(), 2);
  assert.deepEqual(await rest.apply("retry"), { matched: 2, done: 2, refused: 0 });
  await client.queues.put("default", { paused: false });
  await time.pass("1s");
  assert.deepEqual((await jobs("checkout")).map(({ result }) => result), Array(3).fill(RESULT));
  assert.deepEqual([shop.charges, shop.refunds], [3, 0]);
});

Deno.test("a held job is retried at once, or cancelled, which undoes its steps", async () => {
  const { shop, time, client, orders, jobs, groups, incidents } = await badDeploy(2);
  shop.version = 1;
  await orders[0]!.retry();
  await time.pass("500ms");
  const healed = await orders[0]!.get();
  assert.deepEqual([healed.state, healed.heldSince, healed.error, healed.maxAttempts], [
    "scheduled",
    null,
    null,
    1,
  ]);

  await client.matching({ failure: (await groups())[0]!.id }).apply("cancel");
  await time.pass("2m");
  assert.deepEqual([(await orders[1]!.get()).state, shop.refunds], ["cancelled", 1]);
  assert.deepEqual((await jobs("checkout")).map(({ state }) => state).sort(), [
    "completed",
    "failed",
  ]);
  assert.deepEqual(
    await incidents(),
    [["firing", 1, 1], ["resolved", 2, 0]],
    "only the parent's is open",
  );
});
