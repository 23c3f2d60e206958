/** Items among the other jobs of an ordered key (collect.C4, order.RV1, submit.SO1). */
import assert from "node:assert/strict";
import { ORDERED_KEY_KIND } from "../../actors/order/behaviour.ts";
import { orderedKeyId } from "../../actors/order/ids.ts";
import { PAGE_PLACES } from "../../actors/order/page.ts";
import { decodeJob } from "../../actors/job/codec.ts";
import { SUBMITTED_ACTORS_MAX } from "../../actors/job/submitting/submission.ts";
import { defineJob } from "../../mod.ts";
import { delay } from "../../runtime/async.ts";
import { actorId } from "../../runtime/ids.ts";
import { createTestNode } from "../../testing.ts";
import { commandNode } from "../support/command_node.ts";
import { type Json, protocolNode } from "../support/protocol_node.ts";
import { linesOfJobs } from "../support/warnings.ts";

const KEY = { queue: "default", concurrencyKey: "doc-7" };

type Call = Json & { readonly name: string; readonly payload: string };

const upsert = (payload: string, options: Json = {}): Call => ({
  name: "upsert",
  payload,
  ...KEY,
  ...options,
});
const remove = (options: Json = {}): Call => ({
  name: "remove",
  payload: "remove",
  ...KEY,
  ...options,
});

async function scene() {
  const ran: unknown[] = [];
  const run = (_: unknown, payload: unknown) => void ran.push(payload);
  const sender = defineJob({
    name: "sender",
    async run(ctx, calls: Call[]) {
      for (const { name, payload, ...options } of calls) await ctx.submit(name, payload, options);
    },
  });
  const parts = defineJob({
    name: "parts",
    async run(ctx, parts: { readonly inStep?: true; readonly call?: Call }[]) {
      for (const [at, { inStep, call }] of parts.entries()) {
        const submit = ({ name, payload, ...options }: Call) => ctx.submit(name, payload, options);
        if (call === undefined) await ctx.sleep("10m");
        else await (inStep ? ctx.step(`step-${at}`, () => submit(call)) : submit(call));
      }
    },
  });
  const rounds = defineJob({
    name: "rounds",
    async run(ctx, [calls, ...rest]: Call[][]) {
      for (const { name, payload, ...options } of calls!) await ctx.submit(name, payload, options);
      if (rest.length > 0) await ctx.continueAsNew(rest);
    },
  });
  const tangled = defineJob({
    name: "tangled",
    async run(ctx) {
      const submit = (payload: string) => ctx.submit("remove", payload, KEY);
      const gate = Promise.withResolvers<void>();
      const slow = ctx.step("slow", async () => {
        await submit("1");
        await gate.promise;
        await submit("3");
      });
      await ctx.step("quick", () => submit("2"));
      gate.resolve();
      await slow;
      await ctx.step("outer", async () => {
        await submit("4");
        await ctx.step("inner", () => submit("5"));
        if (ctx.attempt === 1) throw new Error("once");
      });
    },
  });
  const handlers = [
    tangled,
    parts,
    rounds,
    { name: "upsert", collect: { wait: "1m" }, run },
    { name: "remove", run },
    sender,
  ];
  const node = createTestNode({ handlers });
  const { client } = node;
  await client.queues.put("default", { perKey: { ordered: true } });
  const submit = ({ name, payload, ...options }: Call) => client.submit(name, payload, options);
  const send = async (calls: Call[], options: Json = {}) =>
    await (await client.submit("sender", calls, { queue: "other", ...options })).result();
  const outcome = async () => (await node.pass("1h"), ran);
  return { node, client, submit, send, outcome };
}

type Scene = Awaited<ReturnType<typeof scene>>;

const WAYS: Record<string, (scene: Scene, calls: Call[]) => Promise<unknown>> = {
  "one after another": ({ submit }, calls) => Array.fromAsync(calls, submit),
  "concurrent calls": ({ submit }, calls) => Promise.all(calls.map(submit)),
  "submitMany": ({ client }, calls) => client.submitMany(calls),
  "one attempt": ({ send }, calls) => send(calls),
  "plain jobs from ctx.submit": ({ submit, send }, calls) =>
    Array.fromAsync(calls, (call) => call.name === "remove" ? send([call]) : submit(call)),
};

Deno.test("no item overtakes a job of its ordered key", async () => {
  for (const [way, submitAll] of Object.entries(WAYS)) {
    const made = await scene();
    const last = remove({ expires: "1d" });
    await submitAll(made, [
      upsert("v0"),
      upsert("v1"),
      remove(),
      upsert("v2"),
      upsert("v3"),
      last,
    ]);
    assert.deepEqual(await made.outcome(), [["v0", "v1"], "remove", ["v2", "v3"], "remove"], way);
  }
});

const digest = (payload: string) => upsert(payload, { collect: { key: payload[0] } });

Deno.test("a list closes when another follows it in its ordered key", async () => {
  for (const [way, submitAll] of Object.entries(WAYS)) {
    const made = await scene();
    const drop = remove({ collect: { wait: "1m" } });
    await submitAll(made, [
      upsert("add1"),
      drop,
      upsert("add2"),
      ...["a1", "a2", "b1", "a3"].map(digest),
    ]);
    const lists = [["add1"], ["remove"], ["add2"], ["a1", "a2"], ["b1"], ["a3"]];
    assert.deepEqual([await made.outcome(), await linesOfJobs(made.client)], [lists, []], way);
  }
});

Deno.test("digests with ordered keys of their own fill side by side", async () => {
  const made = await scene();
  await made.send(["a1", "b1", "a2", "b2"].map((one) => upsert(one, { concurrencyKey: one[0] })));
  assert.deepEqual((await made.outcome()).toSorted(), [["a1", "a2"], ["b1", "b2"]]);
});

Deno.test("a plain job behind other lists closes each of them", async () => {
  for (const [way, submitAll] of Object.entries(WAYS)) {
    const made = await scene();
    await submitAll(made, [digest("a1"), digest("b1"), remove(), digest("a2"), digest("b2")]);
    assert.deepEqual(await made.outcome(), [["a1"], ["b1"], "remove", ["a2"], ["b2"]], way);
  }
});

Deno.test("the items of many attempts fill one list behind a backlog (order.ST2)", async () => {
  const { node, client, outcome } = await scene();
  const before = Array.from({ length: 6 * PAGE_PLACES }, () => remove({ delay: "1m" }));
  const handles = await client.submitMany(before);
  const attempts = Array.from(
    { length: 2 },
    (_, one) => Array.from({ length: 80 }, (_, at) => `${one}-${at}`),
  );
  const wide = (payload: string) => upsert(payload, { collect: { wait: "1m", size: 1000 } });
  await client.queues.put("events", { perKey: { ordered: true } });
  const event = { name: "sender", queue: "events", concurrencyKey: "k" };
  await client.submitMany(attempts.map((items) => ({ ...event, payload: items.map(wide) })));
  await node.pass("30s");
  await client.submit("upsert", "last", { ...KEY, collect: { wait: "1m", size: 1000 } });
  assert.deepEqual((await outcome()).slice(handles.length), [[...attempts.flat(), "last"]]);
});

const KINDS = {
  plain: (payload: string) => remove({ payload }),
  item: (payload: string) => upsert(payload),
  id: (id: string) => remove({ payload: id, id }),
  unique: (key: string) => remove({ payload: key, unique: { key } }),
};

Deno.test("an attempt's calls keep their order, whatever their kinds (order.RV1)", async () => {
  const { client, send, outcome } = await scene();
  const both = (id: string) => remove({ payload: id, id, unique: { key: id } });
  const kinds = Object.entries({ ...KINDS, both });
  const calls = kinds.flatMap(([first, one]) =>
    kinds.flatMap(([second, other]) => [one(`${first}-${second}-1`), other(`${first}-${second}-2`)])
  );
  await send(calls);
  assert.deepEqual((await outcome()).flat(), calls.map(({ payload }) => payload));
  assert.deepEqual(await linesOfJobs(client), []);
});

Deno.test("an item that an attempt submits before a plain job joins the open list", async () => {
  const { submit, send, outcome } = await scene();
  await submit(upsert("v1"));
  await send([upsert("v2"), upsert("v3"), remove(), upsert("v4")]);
  assert.deepEqual(await outcome(), [["v1", "v2", "v3"], "remove", ["v4"]]);
});

Deno.test("a job that continues as new with its key's turn isn't blocked by its reservations", async () => {
  const { client, outcome } = await scene();
  const calls = ["a", "b", "c"].map((id) => [KINDS.id(id), KINDS.item(id), KINDS.plain(`${id}!`)]);
  await client.submit("rounds", calls, KEY);
  assert.deepEqual(await outcome(), ["a", ["a"], "a!", "b", ["b"], "b!", "c", ["c"], "c!"]);
});

Deno.test("of an attempt's calls with one unique key, the first makes the job", async () => {
  const { send, outcome } = await scene();
  const once = (payload: string) => remove({ payload, unique: { key: "once", window: "1d" } });
  await send([once("first"), KINDS.plain("plain"), once("second"), KINDS.id("last")]);
  assert.deepEqual(await outcome(), ["first", "plain", "last"]);
});

Deno.test("what successive jobs of an ordered key submit is not interleaved", async () => {
  const numbers = [0, 1, 2, 3, 4, 5, 6, 7];
  const ranOf = async (callsOf: (event: number) => Call[]) => {
    const { client, outcome } = await scene();
    await client.queues.put("events", { perKey: { ordered: true } });
    const event = { name: "sender", queue: "events", concurrencyKey: "k" };
    await client.submitMany(numbers.map((at) => ({ ...event, payload: callsOf(at) })));
    return (await outcome()).flat().map(String);
  };
  const callsOf = (event: number) =>
    Object.entries(KINDS).slice(event % 3).map(([kind, make]) => make(`${event}-${kind}`));
  assert.deepEqual(await ranOf(callsOf), numbers.flatMap(callsOf).map(({ payload }) => payload));
});

Deno.test("an item stays behind its attempt's earlier job, even if a list is open", async () => {
  const { submit, send, outcome } = await scene();
  await submit(upsert("v1"));
  await send([remove(), upsert("v2")]);
  assert.deepEqual(await outcome(), [["v1"], "remove", ["v2"]]);
});

Deno.test("a job whose id is taken holds up none of the attempt's other calls", async () => {
  const { node, client, submit, send } = await scene();
  await submit(remove({ id: "taken" }));
  await send([remove({ id: "taken" }), remove()]);
  await node.pass("5s");
  assert.equal((await client.jobs({ name: "remove", state: "completed" })).jobs.length, 2);
});

Deno.test("rounds keep the order of their calls", async () => {
  const { client, outcome } = await scene();
  const named = ["n1", "n2", "n3", "n4"].map(KINDS.id);
  await client.submit("rounds", [named, [KINDS.plain("next")]], { queue: "other" });
  assert.deepEqual(await outcome(), ["n1", "n2", "n3", "n4", "next"]);
});

Deno.test("a replay keeps the order of calls inside and outside of steps (submit.SO1)", async () => {
  const unordered = (payload: string) => upsert(payload, { queue: "other" });
  for (const make of [KINDS.plain, KINDS.item, unordered]) {
    const { client, outcome } = await scene();
    const [outside, inside] = [{}, { inStep: true }].map((how) => (payload: string) => ({
      call: make(payload),
      ...how,
    }));
    const parts = [outside!("1"), inside!("2"), {}, inside!("3"), outside!("4"), inside!("5"), {}];
    await client.submit("parts", parts, { queue: "other" });
    assert.deepEqual((await outcome()).flat(), ["1", "2", "3", "4", "5"]);
    assert.deepEqual(await linesOfJobs(client, /the job waits, but/), []);
  }
});

Deno.test("a replay keeps the order of calls in steps that overlap, or lie inside a step that fails", async () => {
  const { client, outcome } = await scene();
  await client.submit("tangled", null, { queue: "other", retry: { attempts: 2 } });
  assert.deepEqual(await outcome(), ["1", "2", "3", "4", "5"]);
});

Deno.test("the calls of a full attempt keep their order, also with an inherited key", async () => {
  const { client, send, outcome } = await scene();
  await client.queues.put("default", { perKey: { ordered: true, inherit: true } });
  const calls = Array.from({ length: SUBMITTED_ACTORS_MAX }, (_, at) => ({
    name: at < SUBMITTED_ACTORS_MAX / 2 ? "remove" : "upsert",
    payload: `${at}`,
  }));
  await send(calls, KEY);
  assert.deepEqual((await outcome()).flat(), calls.map(({ payload }) => payload));
});

Deno.test("a list that a later job has closed keeps its time", async () => {
  const { submit } = await scene();
  const list = await submit(upsert("v1"));
  const { runAt } = await list.get();
  await Array.fromAsync([remove(), upsert("v2")], submit);
  const closed = await list.get();
  assert.deepEqual([closed.state, closed.runAt, closed.collected?.open], [
    "scheduled",
    runAt,
    false,
  ]);
});

Deno.test("a list stays open for a cancelled job, and for one of another key or queue", async () => {
  const { submit, outcome } = await scene();
  await submit(upsert("v1"));
  await (await submit(remove())).cancel();
  await Array.fromAsync([
    remove({ concurrencyKey: "doc-8" }),
    remove({ queue: "other" }),
    upsert("v2"),
  ], submit);
  assert.deepEqual(await outcome(), ["remove", "remove", ["v1", "v2"]]);
});

Deno.test("an item that names its key stays behind one that has inherited it", async () => {
  const { node, client, submit, send, outcome } = await scene();
  await client.queues.put("default", { perKey: { ordered: true, inherit: true } });
  await submit(remove({ delay: "10m" }));
  await send([{ name: "upsert", payload: "inherited", queue: "default" }], {
    ...KEY,
    queue: "other",
  });
  await node.pass("1s");
  await submit(upsert("named"));
  assert.deepEqual(await outcome(), ["remove", ["inherited", "named"]]);
});

Deno.test("behind any backlog, a list fills until a job follows it, even if it joins again (order.ST1)", async () => {
  for (
    const [before, behind] of [[0, 1], [10, 2], [10, 8], [0, 8]].map((pages) =>
      pages.map((n) => n * PAGE_PLACES)
    )
  ) {
    const { ask, world, until } = await protocolNode();
    await ask("PUT /queue/default", { paused: true, perKey: { ordered: true } });
    const plain = async (count: number) =>
      count > 0 &&
      await ask("POST /jobs", Array.from({ length: count }, () => ({ name: "greet", ...KEY })));
    const add = async () =>
      (await ask<{ id: string }>("POST /job", { name: "greet", collect: { wait: "1h" }, ...KEY }))
        .id;
    await plain(before! + 1);
    const id = await add();
    assert.deepEqual([await add(), await add()], [id, id]);
    await plain(behind!);
    const { turn } = decodeJob((await until(world.system.read(actorId(id))))!);
    const key = world.system.ref(ORDERED_KEY_KIND, orderedKeyId("default", KEY.concurrencyKey));
    await until(key.ask({ kind: "news", news: [{ join: [[id, turn!.ticket]] }] }));
    const next = await add();
    assert.notEqual(next, id);
    assert.equal(await add(), next);
  }
});

Deno.test("an upfront flow is accepted only when its first job has its place (flow.FP1)", async () => {
  for (const [slowMs, answers] of [[100, [202]], [8_000, [504, 200]]] as const) {
    const { world, client, send } = commandNode({ greet: () => {} });
    await client.queues.put("default", { paused: true, perKey: { ordered: true } });
    const { system, clock } = world;
    const create = system.create.bind(system);
    system.create = async (draft) => {
      if (draft.id === "first") await delay(slowMs, { clock });
      return await create(draft);
    };
    const jobs = [{ key: "a", jobId: "first", job: { name: "greet", ...KEY } }];
    for (const status of answers) {
      const answer = await send("http://localhost/flow", {
        method: "POST",
        headers: { "content-type": "application/json", "idempotency-key": "k" },
        body: JSON.stringify({ upfront: true, jobs }),
      });
      const text = await answer.text();
      assert.deepEqual([answer.status, text.includes("have no place")], [status, status === 504]);
    }
    await client.submit("greet", null, { ...KEY, id: "later" });
    assert.equal(decodeJob((await system.read(actorId("later")))!).turn?.isHeld, true);
  }
});
