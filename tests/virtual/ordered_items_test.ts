/** Items among the other jobs of an ordered key (collect.C4, order.BI1). */
import assert from "node:assert/strict";
import { ORDERED_KEY_KIND } from "../../actors/order/behaviour.ts";
import { orderedKeyId } from "../../actors/order/ids.ts";
import { PAGE_PLACES } from "../../actors/order/page.ts";
import { decodeJob } from "../../actors/job/codec.ts";
import { SUBMITTED_ACTORS_MAX } from "../../actors/job/submitting/submission.ts";
import { defineJob } from "../../mod.ts";
import { DEFAULTS_NAMES } from "../../runtime/defaults.ts";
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

async function scene(defaults?: typeof DEFAULTS_NAMES[number]) {
  const ran: unknown[] = [];
  const run = (_: unknown, payload: unknown) => void ran.push(payload);
  const sender = defineJob({
    name: "sender",
    async run(ctx, calls: Call[]) {
      for (const { name, payload, ...options } of calls) await ctx.submit(name, payload, options);
    },
  });
  const handlers = [
    { name: "upsert", collect: { wait: "1m" }, run },
    { name: "remove", run },
    sender,
  ];
  const node = createTestNode({ handlers, ...defaults && { defaults } });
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

for (const defaults of [undefined, ...DEFAULTS_NAMES]) {
  Deno.test(`no item overtakes a job of its ordered key, with the defaults ${defaults}`, async () => {
    for (const [way, submitAll] of Object.entries(WAYS)) {
      const made = await scene(defaults);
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
      assert.deepEqual(await linesOfJobs(made.client), [], way);
    }
  });
}

Deno.test("an item of another list closes the open one, which says so", async () => {
  for (const [way, submitAll] of Object.entries(WAYS)) {
    const made = await scene();
    await submitAll(made, [upsert("a1"), upsert("b", { collect: { key: "b" } }), upsert("a2")]);
    assert.deepEqual(await made.outcome(), [["a1"], ["b"], ["a2"]], way);
    assert.match(only(await linesOfJobs(made.client)), /closed before it was full.*"doc-7"/, way);
  }
});

Deno.test("the calls of a full attempt keep their order, also with an inherited key", async () => {
  const { client, send, outcome } = await scene("0.8");
  await client.queues.put("default", { perKey: { ordered: true, inherit: true } });
  const calls = Array.from({ length: SUBMITTED_ACTORS_MAX }, (_, at) => ({
    name: at % 2 === 0 ? "remove" : "upsert",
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

Deno.test("an item that names its key joins no list that runs without a place", async () => {
  const { node, client, submit, send, outcome } = await scene("0.9");
  await client.queues.put("default", { perKey: { ordered: true, inherit: true } });
  await submit(remove({ delay: "10m" }));
  await send([{ name: "upsert", payload: "inherited", queue: "default" }], {
    ...KEY,
    queue: "other",
  });
  await node.pass("1s");
  await submit(upsert("named"));
  assert.deepEqual(await outcome(), [["inherited"], "remove", ["named"]]);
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
