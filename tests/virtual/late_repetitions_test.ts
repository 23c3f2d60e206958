/** A first try or a repetition that comes when the store has forgotten a purged job creates no second one. */
import assert from "node:assert/strict";
import { defineJob } from "../../mod.ts";
import { makeWorld } from "../../node/test_node/test_node.ts";
import { TimeKeeper } from "../../node/test_node/time_keeper.ts";
import { type Client, createClient } from "../../sdk/typescript/client.ts";

type Mishap = (ask: () => Promise<Response>) => Promise<Response>;

const answerLost: Mishap = (ask) => ask().then(() => new Response("", { status: 524 }));
const notConnected: Mishap = () => Promise.reject(new TypeError("tcp connect error"));
const MINUTE_MS = 60_000;
const SIGNAL = { unique: { key: "k" }, signal: { name: "s", body: "once" } };

/** Generated ids never go back in time, so each node begins after the one before. */
let startMs = Date.parse("2027-01-01T00:00:00Z");

/** Until it is disposed of, this process's clock is the node's, plus `aheadMs`. */
function setup({ aheadMs = 0, attempts = 2 } = {}) {
  const runs: unknown[] = [];
  const handlers = [
    defineJob({ name: "work", run: (_, payload) => void runs.push(payload) }),
    defineJob({ name: "actor", run: async (ctx) => void runs.push(await ctx.waitFor("s")) }),
  ];
  const world = makeWorld({
    handlers,
    config: {},
    startMs: startMs += 1_000 * MINUTE_MS,
    clientsHaveItsClock: true,
  });
  const time = new TimeKeeper(world, { patienceMs: 20_000 });
  const { now } = Date;
  Date.now = () => time.nowMs + aheadMs;
  const mishaps: Mishap[] = [];
  const statuses: number[] = [];
  const client = createClient({
    url: "http://localhost",
    attempts,
    wait: () => Promise.resolve(),
    fetch(input, init) {
      const ask = async () => {
        const answer = await time.fetch(new Request(input, init));
        statuses.push(answer.status);
        return answer;
      };
      return mishaps.shift()?.(ask) ?? ask();
    },
  });
  const pass = async (span: string) => {
    await time.pass(span);
    await world.store.sweep({ nowMs: time.nowMs, limit: 500 });
  };
  return {
    client,
    mishaps,
    statuses,
    runs,
    pass,
    /** Lets the jobs run, purges them, and lets `span` pass. */
    async forget(span: string) {
      await pass("1s");
      await client.matching({ queue: "default" }).apply("purge");
      await pass(span);
    },
    [Symbol.dispose]: () => void (Date.now = now),
  };
}

const one = (options: object) => (client: Client) => client.submit("work", "once", options);
const two = (options: (key: string) => object) => (client: Client) =>
  client.submitMany(["a", "b"].map((key) => ({ name: "work", payload: key, ...options(key) })));

const CALLS = {
  "a plain job": one({}),
  "an id": one({ id: "own" }),
  "an idempotency key": one({ idempotencyKey: "key" }),
  "a unique key": one({ unique: { key: "k" } }),
  "an item": one({ collect: { size: 1, wait: "1s" } }),
  "a signal": (client: Client) => client.submit("actor", null, SIGNAL),
  "a list": two(() => ({})),
  "a list with keys": two((key) => ({ unique: { key } })),
};

for (const [title, call] of Object.entries(CALLS)) {
  Deno.test(`a new client's first try that arrives after the purge is forgotten does nothing: ${title}`, async () => {
    for (const aheadMs of [0, -60 * MINUTE_MS, 7 * MINUTE_MS]) {
      using node = setup({ aheadMs });
      let arrive: () => Promise<Response>;
      node.mishaps.push((ask) => (arrive = ask, Promise.reject(new TypeError("reset"))));
      await call(node.client);
      await node.forget("12m");
      const before = [...node.runs];
      assert.notDeepEqual(before, []);
      await arrive!();
      await node.pass("1m");
      assert.deepEqual(node.runs, before);
    }
  });
}

Deno.test("with a clock that is far ahead, a repetition finds its job, but creates none", async () => {
  using node = setup({ aheadMs: 60 * MINUTE_MS });
  node.mishaps.push(answerLost);
  await node.client.submit("work", 1);
  node.mishaps.push(() => Promise.reject(new TypeError("reset")));
  await assert.rejects(node.client.submit("work", 2), { status: 504, message: /clock/ });
  await node.pass("1s");
  assert.deepEqual(node.runs, [1]);
});

Deno.test("a clock that is behind costs one request, and no attempt", async () => {
  const before1970 = -2 * startMs;
  for (const aheadMs of [-60 * MINUTE_MS, before1970]) {
    using node = setup({ aheadMs, attempts: 1 });
    for (const payload of [1, 2]) await node.client.submit("work", payload);
    assert.deepEqual(node.statuses, [503, 202, 202]);
  }
});

Deno.test("the generated id of an unknown outcome creates no second job; an id of the user's own is free", async () => {
  for (const span of ["1m", "15m"]) {
    using node = setup({ attempts: 1 });
    node.mishaps.push(answerLost);
    const outcomes = await node.client.submitMany([
      { name: "work", payload: "generated" },
      { name: "work", payload: "own", id: "own" },
    ]);
    const [id, own] = outcomes.map((outcome) => (outcome as { id: string }).id) as [string, string];
    await node.forget(span);
    const refusal = span === "1m" ? { status: 409 } : { status: 504, message: /as a new job/ };
    await assert.rejects(node.client.submit("work", "generated", { id }), refusal);
    const [again] = await node.client.submitMany([{ name: "work", payload: "generated", id }]);
    assert.equal(again!.kind, span === "1m" ? "exists" : "unknown");
    await node.client.submit("work", "own", { id: own });
    await node.pass("1s");
    assert.deepEqual(node.runs.toSorted(), ["generated", "own", "own"]);
  }
});

Deno.test("a repeated signal doesn't go to a job that has got the id since its first try", async () => {
  using node = setup();
  const submit = () => node.client.submit("actor", null, { id: "own" });
  const job = await submit();
  node.mishaps.push(async (ask) => {
    const answer = await answerLost(ask);
    await node.forget("5s");
    await submit();
    return answer;
  });
  await assert.rejects(job.signal("s", "once"), { status: 504, message: /is newer than/ });
  await node.pass("1s");
  assert.deepEqual(node.runs, ["once"]);
});

/** Sends a signal that meets `mishap`, and returns the options that send it again. */
async function failedSignal({ client, mishaps }: ReturnType<typeof setup>, mishap: Mishap) {
  mishaps.push(mishap);
  const { idempotencyKey } = await client.submit("actor", null, SIGNAL).catch((error) => error);
  return { ...SIGNAL, idempotencyKey: idempotencyKey as string };
}

Deno.test("a signal that is sent again with its generated key is refused once its purge is forgotten", async () => {
  using node = setup({ attempts: 1 });
  const again = await failedSignal(node, answerLost);
  await node.client.submit("actor", null, again);
  await node.forget("15m");
  const before = [...node.runs];
  await assert.rejects(node.client.submit("actor", null, again), { status: 504 });
  const outcomes = await two((key) =>
    key === "b" ? { ...again, name: "actor", payload: null } : { unique: { key } }
  )(node.client);
  assert.deepEqual(outcomes.map(({ kind }) => kind), ["accepted", "unknown"]);
  await node.pass("1s");
  assert.deepEqual(node.runs, [...before, "a"]);
});

Deno.test("a signal that can't have arrived is sent with its key at any time, and counts once", async () => {
  using node = setup({ attempts: 1 });
  const again = await failedSignal(node, notConnected);
  await node.pass("1h");
  await node.client.queues.put("default", { paused: true });
  const { id } = await node.client.submit("actor", null, again);
  await two(() => ({ ...again, name: "actor", payload: null }))(node.client);
  assert.equal((await node.client.job(id).timeline()).signals.length, 1);
});
