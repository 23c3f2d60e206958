/** Items among the other jobs of an ordered key (collect.C4, order.BI1, order.BI2). */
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
import { type Json, only, protocolNode } from "../support/protocol_node.ts";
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
  const handlers = [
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

/** In one attempt, plain jobs get ahead of earlier items, and the job's log says so. */
const MIXING_WAYS = Object.entries(WAYS).filter(([way]) => way !== "one attempt");

Deno.test("no item overtakes a job of its ordered key", async () => {
  for (const [way, submitAll] of MIXING_WAYS) {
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

Deno.test("several lists of one ordered key fill side by side", async () => {
  for (const [way, submitAll] of Object.entries(WAYS)) {
    const made = await scene();
    await submitAll(made, ["a1", "b1", "a2", "b2", "a3", "b3"].map(digest));
    assert.deepEqual(await made.outcome(), [["a1", "a2", "a3"], ["b1", "b2", "b3"]], way);
  }
});

Deno.test("a plain job behind other lists closes each of them", async () => {
  for (const [way, submitAll] of MIXING_WAYS) {
    const made = await scene();
    await submitAll(made, [digest("a1"), digest("b1"), remove(), digest("a2"), digest("b2")]);
    assert.deepEqual(await made.outcome(), [["a1"], ["b1"], "remove", ["a2"], ["b2"]], way);
  }
});

Deno.test("a list fills behind any number of lists, unless a plain job is among them (order.ST1, order.ST2)", async () => {
  for (const plainAt of [undefined, 3, 6 * PAGE_PLACES]) {
    const { ask } = await protocolNode();
    await ask("PUT /queue/default", { paused: true, perKey: { ordered: true } });
    const item = (key: number) => ({
      name: "greet",
      collect: { key: `${key}`, wait: "1h" },
      ...KEY,
    });
    const add = async (key: number) => (await ask<{ id: string }>("POST /job", item(key))).id;
    const id = await add(-1);
    await ask(
      "POST /jobs",
      Array.from(
        { length: 9 * PAGE_PLACES },
        (_, at) => at === plainAt ? { name: "greet", ...KEY } : item(at),
      ),
    );
    assert.equal(await add(-1) === id, plainAt === undefined, `${plainAt}`);
  }
});

const KINDS = {
  plain: (payload: string) => remove({ payload }),
  item: (payload: string) => upsert(payload),
  id: (id: string) => remove({ payload: id, id }),
  unique: (key: string) => remove({ payload: key, unique: { key } }),
};

Deno.test("an attempt's calls keep their order, or its job's log says that they may not (order.BI1)", async () => {
  for (const [first, one] of Object.entries(KINDS)) {
    for (const [second, other] of Object.entries(KINDS)) {
      const pair = `${first} ${second}`;
      const { client, send, outcome } = await scene();
      await send([one("p1"), other("p2")]);
      const [ran, lines] = [(await outcome()).flat(), await linesOfJobs(client)];
      if (["plain plain", "plain item", "item item"].includes(pair)) {
        assert.deepEqual([ran, lines], [["p1", "p2"], []], pair);
      } else {
        assert.deepEqual(ran.toSorted(), ["p1", "p2"], pair);
        assert.match(only(lines), /may not run in the order of the calls. For strict order/, pair);
      }
    }
  }
});

Deno.test("an item that an attempt submits before a plain job joins the open list", async () => {
  const { submit, send, outcome } = await scene();
  await submit(upsert("v1"));
  await send([upsert("v2"), upsert("v3"), remove(), upsert("v4")]);
  assert.deepEqual(await outcome(), [["v1", "v2", "v3"], "remove", ["v4"]]);
});

Deno.test("a job that continues as new with its key's turn is also told of its calls' order", async () => {
  const { client, outcome } = await scene();
  const calls = ["a", "b", "c"].map((id) => [remove({ id }), remove()]);
  await client.submit("rounds", calls, KEY);
  await outcome();
  const lines = (await linesOfJobs(client)).filter((line) => /order of the calls/.test(line));
  assert.ok(lines.length > 0 && lines.length < 3, `${lines}`);
});

Deno.test("jobs with an id are not announced if each has an ordered key to itself, or none", async () => {
  const { client, send, outcome } = await scene();
  const unordered = ["c", "d"].map((id) => remove({ id, queue: "other" }));
  await send([...["a", "b"].map((id) => remove({ id, concurrencyKey: id })), ...unordered]);
  assert.deepEqual([(await outcome()).length, await linesOfJobs(client)], [4, []]);
});

Deno.test("what successive jobs of an ordered key submit is not interleaved (order.BI2)", async () => {
  const numbers = [0, 1, 2, 3, 4, 5, 6, 7];
  const ranOf = async (callsOf: (event: number) => Call[]) => {
    const { client, outcome } = await scene();
    await client.queues.put("events", { perKey: { ordered: true } });
    const event = { name: "sender", queue: "events", concurrencyKey: "k" };
    await client.submitMany(numbers.map((at) => ({ ...event, payload: callsOf(at) })));
    return (await outcome()).flat().map(String);
  };
  for (const make of [KINDS.id, KINDS.unique]) {
    const ran = await ranOf((event) => numbers.map((at) => make(`${event}-${at}`)));
    assert.deepEqual(ran.map(parseFloat), numbers.flatMap((event) => numbers.map(() => event)));
  }
  for (const make of [KINDS.id, KINDS.unique, KINDS.item]) {
    const ran = await ranOf((event) => [
      ...event % 2 === 0 ? numbers.map((at) => make(`relayed-${event}-${at}`)) : [],
      KINDS.plain(`${event}`),
    ]);
    assert.deepEqual(ran.filter((one) => !one.startsWith("relayed")), numbers.map(String));
  }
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

Deno.test("rounds keep the order of their plain jobs, and say that others may lose theirs", async () => {
  const { client, outcome } = await scene();
  const named = ["n1", "n2", "n3", "n4"].map((id) => remove({ id }));
  const [first, second] = [remove({ payload: "first" }), remove({ payload: "second" })];
  await client.submit("rounds", [[...named, first], [second]], { queue: "other" });
  assert.deepEqual((await outcome()).filter((one) => one !== "remove"), ["first", "second"]);
  assert.match(only(await linesOfJobs(client)), /with an id or unique.*order of the calls/);
});

Deno.test("a job's log says when a replay may have changed the order of its calls", async () => {
  const unordered = (payload: string) => upsert(payload, { queue: "other" });
  const linesOf = async (parts: Json[]) => {
    const { client, outcome } = await scene();
    await client.submit("parts", parts, { queue: "other" });
    return {
      ran: (await outcome()).flat(),
      lines: await linesOfJobs(client, /the job waits, but/),
    };
  };
  for (const make of [(payload: string) => remove({ payload }), upsert, unordered]) {
    const [one, two] = [{ call: make("1") }, { call: make("2"), inStep: true }];
    const { lines } = await linesOf([one, two, {}]);
    assert.match(only(lines), /(key "doc-7"|list of upsert) both inside and outside of steps/);
    for (const parts of [[one, two], [{ ...one, inStep: true }, two, {}]]) {
      assert.deepEqual(await linesOf(parts), { ran: ["1", "2"], lines: [] });
    }
  }
  const apart = [{ call: remove({ concurrencyKey: "other" }) }, { call: remove(), inStep: true }];
  assert.deepEqual((await linesOf([...apart, {}])).lines, []);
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

Deno.test("an item that names its key joins no list that takes its place later", async () => {
  const { node, client, submit, send, outcome } = await scene();
  await client.queues.put("default", { perKey: { ordered: true, inherit: true } });
  await submit(remove({ delay: "10m" }));
  await send([{ name: "upsert", payload: "inherited", queue: "default" }], {
    ...KEY,
    queue: "other",
  });
  await node.pass("1s");
  await submit(upsert("named"));
  assert.deepEqual(await outcome(), ["remove", ["named"], ["inherited"]]);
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

Deno.test("an upfront flow is answered when its first job has its place, or the answer warns (flow.FP1)", async () => {
  for (const slowMs of [100, 4_000]) {
    const { world, ask, pass, until } = await protocolNode();
    await ask("PUT /queue/default", { paused: true, perKey: { ordered: true } });
    const { system, clock } = world;
    const create = system.create.bind(system);
    system.create = async (draft) => {
      if (draft.id === "first") await delay(slowMs, { clock });
      return await create(draft);
    };
    const plain = { name: "greet", ...KEY };
    const jobs = [{ key: "a", jobId: "first", job: plain }];
    const { warnings } = await ask<{ warnings?: string[] }>("POST /flow", { upfront: true, jobs });
    await ask("POST /job", { ...plain, id: "later" });
    await pass(10_000);
    if (slowMs > 100) assert.match(only(warnings), /no place in their ordered keys yet/);
    else {
      assert.equal(warnings, undefined);
      const { turn } = decodeJob((await until(system.read(actorId("later"))))!);
      assert.equal(turn?.isHeld, true);
    }
  }
});
