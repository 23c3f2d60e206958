/** Handlers that declare `collect`: what they may declare, and that they always get a list. */
import assert from "node:assert/strict";
import { z } from "../../deps.ts";
import { defineJob, type JobDefinition } from "../../mod.ts";
import { createTestNode } from "../../testing.ts";
import { type Json, only, protocolNode } from "../support/protocol_node.ts";

const collect = { wait: "5m", size: 2 };

Deno.test("a worker's handler declares collect, and its attempts say whether they have a list", async () => {
  const { submit, workerOf } = await protocolNode();
  await submit({ payload: ["from before"] });
  const worker = workerOf("w", { handlers: [{ name: "greet", collect }], leaseMs: 60_000 });
  const next = async () => {
    const { payload, isList } = only(await worker.poll());
    return [payload, isList];
  };
  assert.deepEqual(await next(), ['["from before"]', undefined]);
  for (const payload of [1, 2]) await submit({ payload });
  assert.deepEqual(await next(), ["[1,2]", true]);
  await submit({ payload: [3, 4, 5], collect: false });
  assert.deepEqual(await next(), ["[3,4,5]", true]);
});

Deno.test("while only some workers declare collect, only those get lists (worker.WP1)", async () => {
  const { workerOf, submit, ask, pass } = await protocolNode();
  const workerWith = async (id: string, declared: Json, queues = ["default"]) => {
    const handlers = [{ name: "greet", ...declared }];
    const worker = workerOf(id, { handlers, queues, leaseMs: 600_000 });
    await worker.work({});
    return async () => (await worker.poll(9, 1_000)).map(({ payload }) => payload).sort();
  };
  const old = await workerWith("old", {});
  await submit({ payload: "plain" });
  await workerWith("elsewhere", { collect }, ["other"]);
  await submit({ payload: ["asked for"], collect: false });
  assert.deepEqual(await old(), ['"plain"', '["asked for"]']);

  await submit({ payload: "from before" });
  const updated = await workerWith("new", { collect });
  for (const payload of [1, 2]) await submit({ payload });
  await submit({ payload: [3], collect: false, delivery: "at-most-once" });
  await ask("PUT /schedule/s", {
    every: "1m",
    job: { name: "greet", payload: [4], collect: false },
  });
  await pass(70_000);
  assert.deepEqual([await old(), await old()], [['"from before"'], []]);
  await ask("POST /workers/pause", { id: "new" });
  assert.deepEqual(await old(), []);
  await ask("POST /workers/resume", { id: "new" });
  assert.deepEqual([...await updated(), ...await updated()].sort(), ["[1,2]", "[3]", "[4]"]);
});

const MISTAKES: [Json, string, RegExp][] = [
  [{ collect: { ...collect, key: "k" } }, "collect.key", /can't be declared: give it with each/],
  [{ collect: false }, "collect", /must be an object such as .* leave it out/],
  [{ collect: { size: 2 } }, "collect.wait", /duration|required/],
  [{ collect: { ...collect, sise: 2 } }, "collect.sise", /unknown field.*size/],
  [{ collect, schedule: { every: "1h" } }, "schedule.collect", /with collect: false/],
  [{ schedule: { every: "1h", collect } }, "schedule.collect", /can only be false/],
  [{ collect, schedule: { every: "1h", collect: false } }, "schedule.collect", /must be a list/],
];

Deno.test("a worker's wrong declaration of collect is refused, with what to do", async () => {
  const { send, until } = await protocolNode();
  for (const [declared, path, message] of MISTAKES) {
    const worker = { id: "w", handlers: [{ name: "greet", ...declared }] };
    const { status, body } = await until(send("POST /work", { worker }));
    assert.equal(status, 400, path);
    const error = only((body as unknown as { errors: Json[] }).errors);
    assert.equal(error.path, `worker.handlers[0].${path}`);
    assert.match(`${error.message}`, message);
  }
});

Deno.test("the same declarations are refused when a node loads the handler", () => {
  for (const [declared, path, message] of MISTAKES) {
    const handlers = [{ name: "greet", ...declared, run() {} } as JobDefinition];
    assert.throws(() => createTestNode({ handlers }), {
      message: RegExp(`^greet: ${path}: .*(${message.source})`),
    });
  }
});

Deno.test("the schedule of a handler that collects runs it with a whole list", async () => {
  const { workerOf, pass } = await protocolNode();
  const schedule = { every: "1m", collect: false, payload: [1, 2, 3] };
  const handlers = [{ name: "greet", collect, schedule }];
  const worker = workerOf("w", { handlers, leaseMs: 600_000 });
  await worker.work({});
  await pass(70_000);
  const { payload, isList } = only(await worker.poll());
  assert.deepEqual([payload, isList], ["[1,2,3]", true]);
});

const sum = defineJob({
  name: "sum",
  collect: { wait: "5m", size: 3 },
  run: (_, numbers: number[]) => numbers.reduce((all, one) => all + one),
});

Deno.test("the test node collects, and waiting for an open list lets its time pass", async () => {
  const node = createTestNode({ handlers: [sum] });
  const startMs = node.now.getTime();
  const jobs = [];
  for (const number of [1, 2, 3, 10, 20]) jobs.push(await node.client.submit(sum, number));
  const told = jobs.map(({ deduplicated }) => deduplicated);
  assert.deepEqual(told, [null, "collected", "collected", null, "collected"]);
  assert.equal(await jobs[1]!.result(), 6);
  await node.pass("4m");
  const { payload, collected } = await jobs[4]!.get();
  assert.deepEqual([payload, collected?.open], [[10, 20], true]);
  assert.equal(await jobs[4]!.result(), 30);
  assert.equal(Math.round((node.now.getTime() - startMs) / 60_000), 5);
});

Deno.test("a list that ctx.submit begins is kept only as long as its item asks", async () => {
  const retention = { completed: "1h" };
  const sender = defineJob({ name: "sender", run: (ctx) => ctx.submit(sum, 1, { retention }) });
  const { client, pass } = createTestNode({ handlers: [sum, sender] });
  await client.submit(sender, null);
  await pass("1m");
  const list = await client.submit(sum, 2, { retention });
  const { payload, retention: kept } = await list.get();
  assert.deepEqual([payload, kept?.completed], [[1, 2], 3_600_000]);
});

Deno.test("on the test node, time passes as asked beside an open list, which fills under a pause", async () => {
  const node = createTestNode({ handlers: [sum] });
  const { client } = node;
  const startMs = node.now.getTime();
  await client.queues.put("default", { paused: true });
  const job = await client.submit(sum, 100);
  await client.submit(sum, 2);
  await node.pass("1m");
  assert.equal(node.now.getTime() - startMs, 60_000);
  await node.pass("1h");
  await client.submit(sum, 3);
  await client.queues.put("default", { paused: false });
  assert.equal(await job.result(), 105);
});

Deno.test("a payload that is no list of items comes as one item, also to middleware", async () => {
  const seen: unknown[] = [];
  const { client } = createTestNode({
    handlers: [sum],
    middleware: [(_, next, payload) => (seen.push(payload), next())],
  });
  const job = client.job((await client.submit("sum", 1)).id);
  await job.cancel();
  await job.retry({ payload: 7 });
  assert.equal(await job.result(), 7);
  assert.deepEqual(seen, [[7]]);
});

Deno.test("a schema gets the list, and one that describes an item fails with what to do", async () => {
  const run = (_: unknown, list: unknown) => list;
  const { client } = createTestNode({
    handlers: [
      { name: "list", collect, schema: z.array(z.coerce.number()), run },
      { name: "item", collect, schema: z.number(), run },
    ],
  });
  assert.deepEqual(await (await client.submit("list", "1")).result(), [1]);
  const errorOf = async (name: string) => (await (await client.submit(name, "x")).ended()).error!;
  assert.doesNotMatch((await errorOf("list")).message, /must describe the list/);
  assert.match((await errorOf("item")).message, /its schema must describe the list/);
});

Deno.test("a trial replay gives a list to new code that collects", async () => {
  const versionWith = (options: Pick<JobDefinition, "collect">, seen: unknown[] = []) => ({
    ...defineJob({ name: "slow", run: (ctx, payload) => (seen.push(payload), ctx.sleep("1d")) }),
    ...options,
  });
  const node = createTestNode({ handlers: [versionWith({})] });
  await node.client.submit("slow", [1]);
  await node.client.submit("slow", 2, { collect: { wait: 0 } });
  await node.pass("1m");
  const seen: unknown[] = [];
  assert.equal((await node.replay([versionWith({ collect }, seen)])).replayed, 2);
  assert.deepEqual(seen.map((list) => JSON.stringify(list)).sort(), ["[2]", "[[1]]"]);
});

Deno.test("a definition completes a call's collect while no node knows the handler", async () => {
  const keyed = { collect: { key: "k" } };
  const sender = defineJob({ name: "sender", run: (ctx) => ctx.submit(sum, 3, keyed) });
  const { client, pass } = createTestNode({ handlers: [sender] });
  const job = await client.submit(sum, 1, keyed);
  await client.submitMany([{ name: sum, payload: 2, ...keyed }]);
  await client.submit(sender, null);
  await pass("1m");
  const { payload, collected } = await job.get();
  assert.deepEqual([payload, collected], [[1, 2, 3], { key: "k", count: 3, size: 3, open: false }]);
  await assert.rejects(client.submit("sum", 4, keyed), /collect.wait: is required/);
  // The code that runs now may take no lists.
  assert.equal((await (await client.submit(sum, 5)).get()).payload, 5);
});

Deno.test("GraphQL takes items and whole lists, and shows a list's state", async () => {
  const { ask } = await protocolNode();
  const submit = async (fields: string, variables?: Json) => {
    const query = `mutation${variables ? "($collect: JSON)" : ""} {
      submitJob(job: {name: "greet", ${fields}}) { collect collected { key count size open } }
    }`;
    return (await ask<{ data: Json }>("POST /graphql", { query, variables })).data.submitJob;
  };
  await submit('payload: 1, collect: {key: "k", wait: "5m", size: 9}');
  assert.deepEqual(
    await submit("payload: 2, collect: $collect", { collect: { key: "k", wait: "5m" } }),
    { collect: null, collected: { key: "k", count: 2, size: 9, open: true } },
  );
  assert.deepEqual(await submit("payload: [1], collect: false"), {
    collect: false,
    collected: null,
  });
});
