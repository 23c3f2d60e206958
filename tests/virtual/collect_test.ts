/** Collected jobs over the API: what joins a list, when it closes, who sees its items, and what is refused. */
import assert from "node:assert/strict";
import { journalsOf } from "../../actors/features.ts";
import { defineJob, type JobDefinition } from "../../handler/define.ts";
import { actorId } from "../../runtime/ids.ts";
import type { Job } from "../../sdk/typescript/client/api_types.ts";
import { type Json, only, protocolNode } from "../support/protocol_node.ts";

const COLLECT = { key: "u7", wait: "5m", size: 100 };
type Collected = Job & { payload: unknown[]; collected: NonNullable<Job["collected"]> };
const numbers = (count: number, from = 0) => Array.from({ length: count }, (_, at) => from + at);

async function scene(config: Json = {}, handlers: JobDefinition<never>[] = []) {
  const node = await protocolNode(config, handlers);
  const post = (job: Json, headers = {}) =>
    node.until(
      Promise.resolve(node.world.gateway.fetch(
        new Request("http://localhost/job", {
          method: "POST",
          headers: { "content-type": "application/json", ...headers },
          body: JSON.stringify({ name: "greet", collect: COLLECT, ...job }),
        }),
      )).then(async (answer) => ({ status: answer.status, body: await answer.json() })),
    );
  const add = async (payload: unknown, job: Json = {}, headers = {}) => {
    const { status, body } = await post({ payload, ...job }, headers);
    assert.ok(status < 300, JSON.stringify(body));
    return body.id;
  };
  const addEach = async (items: unknown[], job: Json = {}) => {
    const ids = [];
    for (const item of items) ids.push(await add(item, job));
    return [...new Set(ids)];
  };
  const lists = async (query = "") =>
    (await node.ask<{ jobs: Collected[] }>(`GET /jobs?name=greet&order=oldest&limit=100${query}`))
      .jobs;
  const job = (id: string) => node.ask<Collected>(`GET /job/${encodeURIComponent(id)}`);
  return { ...node, job, post, add, addEach, lists };
}

Deno.test("items of one key become one job, which is due after the wait and gets them in order", async () => {
  const { post, addEach, job, pass, workerOf } = await scene();
  const first = await post({ payload: { n: 0 } });
  assert.equal(first.status, 202);
  assert.deepEqual(first.body.collected, { key: "u7", count: 1, size: 100, open: true });
  assert.equal(first.body.payload, null);
  const items = numbers(40).map((n) => ({ n }));
  await pass(60_000);
  assert.deepEqual(await addEach(items.slice(1)), [first.body.id]);
  const open = await job(first.body.id);
  assert.deepEqual(open.payload, items);
  assert.deepEqual([open.state, open.runAt], ["scheduled", first.body.runAt]);
  assert.equal(Date.parse(open.runAt) - Date.parse(open.createdAt), 300_000);
  await pass(241_000);
  const attempt = only(await workerOf("w").poll());
  assert.deepEqual(JSON.parse(attempt.payload), items);
  const started = await job(first.body.id);
  assert.deepEqual(started.collected, { key: "u7", count: 40, size: 100, open: false });
  assert.deepEqual(started.payload, items);
  assert.notDeepEqual(await addEach(["late"]), [first.body.id]);
});

Deno.test("a full list is due at once, and the next item begins the next", async () => {
  const { ask, addEach, lists } = await scene();
  await addEach(numbers(130));
  const jobs = numbers(250, 130).map((payload) => ({ name: "greet", payload, collect: COLLECT }));
  await ask("POST /jobs", jobs);
  const made = await lists();
  assert.deepEqual(made.flatMap(({ payload }) => payload), numbers(380));
  assert.deepEqual(made.map(({ state, collected }) => [state, collected.count, collected.open]), [
    ["pending", 100, false],
    ["pending", 100, false],
    ["pending", 100, false],
    ["scheduled", 80, true],
  ]);
});

Deno.test("a list is full when the next item would pass the limit of a payload", async () => {
  const { addEach, post, lists } = await scene({ limits: { valueKiB: 256 } });
  const items = numbers(5).map((n) => String(n).repeat(100_000));
  await addEach(items);
  const made = await lists();
  assert.deepEqual(made.map(({ state, payload }) => [state, payload.length]), [
    ["pending", 2],
    ["pending", 2],
    ["scheduled", 1],
  ]);
  assert.deepEqual(made.flatMap(({ payload }) => payload), items);
  assert.equal((await post({ payload: "x".repeat(256 * 1024 - 4) })).status, 202);
  assert.equal((await post({ payload: "x".repeat(256 * 1024 - 3) })).status, 413);
});

Deno.test("a due list goes on filling while its queue is paused", async () => {
  const { ask, addEach, pass, workerOf } = await scene();
  const worker = workerOf("w");
  await ask("PUT /queue/default", { paused: true });
  const collect = { wait: 0 };
  const ids = await addEach([0, 1], { collect });
  await pass(60_000);
  assert.deepEqual(await worker.poll(), []);
  assert.deepEqual(await addEach([2, 3], { collect }), ids);
  await ask("PUT /queue/default", { paused: false });
  assert.equal(only(await worker.poll()).payload, "[0,1,2,3]");
});

Deno.test("handlers, queues, tenants and keys never share a list", async () => {
  const { add } = await scene();
  const kinds = [
    {},
    { name: "other" },
    { queue: "other" },
    { concurrencyKey: "eve" },
    { concurrencyKey: "ann" },
    { collect: { ...COLLECT, key: "u8" } },
    { collect: { wait: "5m" } },
  ];
  const ids = [];
  for (const kind of kinds) ids.push(await add(1, kind));
  assert.equal(new Set(ids).size, kinds.length);
  for (const [at, kind] of kinds.entries()) {
    assert.equal(await add(2, { metadata: { request: "2" }, ...kind }), ids[at]);
  }
});

Deno.test("a repeated Idempotency-Key gets the same job, also after that has ended and is deleted", async () => {
  const { post, add, job, pass, send, until, workerOf, lists } = await scene();
  const terms = { retention: { completed: 0 } };
  const keyed = (key: string) => ({ "idempotency-key": key });
  const id = await add("a", terms, keyed("a"));
  await add("b", terms, keyed("b"));
  const repeat = async () => {
    for (const key of ["a", "b"]) {
      const { status, body } = await post({ payload: key, ...terms }, keyed(key));
      assert.deepEqual([status, body.id], [200, id]);
    }
  };
  await repeat();
  assert.deepEqual((await job(id)).payload, ["a", "b"]);
  assert.equal((await post({ payload: "other", ...terms }, keyed("b"))).status, 422);
  await pass(301_000);
  const worker = workerOf("w");
  const attempt = only(await worker.poll());
  await repeat();
  await worker.report(attempt, { kind: "completed", result: "null" });
  await pass(3_600_000);
  assert.equal((await until(send(`GET /job/${encodeURIComponent(id)}`))).status, 404);
  await repeat();
  assert.deepEqual(await lists(), []);
});

Deno.test("a client's repetition adds nothing, and one that is too late to tell is refused", async () => {
  const { ask, post, lists } = await scene();
  const idOf = (n: number) => `0${n}`.padEnd(26, "a");
  const jobs = [0, 1, 1, 2, 0].map((n) => ({
    name: "greet",
    id: idOf(n),
    payload: n,
    collect: COLLECT,
  }));
  for (const _ of [1, 2]) {
    assert.equal((await ask<{ jobs: unknown[] }>("POST /jobs", jobs)).jobs.length, 5);
  }
  assert.deepEqual(only(await lists()).payload, [0, 1, 2]);
  const late = await post({ id: idOf(3), retention: { completed: 0 } }, { "retry-age": "3600" });
  assert.deepEqual([late.status, late.body.repeatable], [504, false]);
});

Deno.test("a repetition finds the job that its first try made before the handler collected", async () => {
  const { post, lists, workerOf } = await scene();
  const tries: [Json, Record<string, string>][] = [
    [{ payload: 1 }, { "idempotency-key": "a" }],
    [{ payload: 2, id: "0".padEnd(26, "a") }, { "retry-age": "1" }],
  ];
  const ids = () =>
    Array.fromAsync(
      tries,
      async ([job, headers]) => (await post({ ...job, collect: undefined }, headers)).body.id,
    );
  const first = await ids();
  await workerOf("w", { handlers: [{ name: "greet", collect: { wait: "5m" } }] }).poll(2);
  assert.deepEqual(await ids(), first);
  assert.deepEqual((await lists()).map(({ payload }) => payload), [1, 2]);
  assert.equal((await post({ collect: undefined })).body.collected.count, 1);
});

Deno.test("searches, counts and purges see every item of an open list", async () => {
  const { ask, addEach, lists, world } = await scene();
  const id = only(await addEach(numbers(30).map((n) => ({ customer: `customer-${n}` }))));
  const [stored] = await world.store.load([actorId(id)]);
  assert.ok(!stored!.body.includes("customer-29"), "the last item is only in the journal");
  assert.ok(journalsOf(stored!).includes("items"));
  assert.equal(only(await lists("&search=customer-29")).payload.length, 30);
  assert.deepEqual(await lists("&search=customer-30"), []);
  const where = "29.customer=customer-29";
  assert.equal(only(await lists(`&where=${where}`)).id, id);
  const purge = (search: string) =>
    ask<{ refused: number }>("POST /jobs/purge", { name: "greet", search, queued: true });
  assert.equal((await purge("customer-29")).refused, 1);
  await purge("customer-");
  assert.deepEqual(await lists(), []);
  assert.notEqual(only(await addEach([1])), id);
});

Deno.test("a list closes when it is cancelled or moved or gets other options, and stays open when it is put off", async () => {
  const { ask, addEach, job } = await scene();
  const changes: [string, string, Json | undefined, boolean][] = [
    ["PATCH", "", { priority: 5 }, false],
    ["PATCH", "", { tags: ["a"] }, false],
    ["PATCH", "", { retry: { attempts: 7 } }, false],
    ["PATCH", "", { delay: "1h" }, true],
    ["PATCH", "", { delay: "1h", priority: 0, tags: [] }, true],
    ["PATCH", "", { queue: "other" }, false],
    ["PATCH", "", { concurrencyKey: "eve" }, false],
    ["DELETE", "", undefined, false],
  ];
  for (const [at, [method, path, body, staysOpen]] of changes.entries()) {
    const collect = { key: `k${at}`, wait: "5m" };
    const id = only(await addEach(numbers(20), { collect }));
    await ask(`${method} /job/${encodeURIComponent(id)}${path}`, body);
    assert.equal((await job(id)).collected.open, staysOpen, JSON.stringify(body));
    const ids = await addEach([20, 21], { collect });
    assert.equal(only(ids) === id, staysOpen, JSON.stringify(body));
    const { payload, collected } = await job(id);
    assert.deepEqual(payload, numbers(staysOpen ? 22 : 20));
    assert.deepEqual([collected.count, collected.open], [payload.length, staysOpen]);
  }
});

Deno.test("a list gets another payload only when it has closed, so no item is dropped unseen", async () => {
  const { ask, addEach, job, send, until } = await scene();
  const id = only(await addEach(numbers(20)));
  const path = `/job/${encodeURIComponent(id)}`;
  for (const line of [`PATCH ${path}`, `POST ${path}/amend`]) {
    const { status, body } = await until(send(line, { payload: [0] }));
    assert.equal(status, 409, line);
    assert.match(JSON.stringify(body), /still takes items.*cancel the job/);
  }
  await ask(`DELETE ${path}`);
  assert.deepEqual((await job(id)).payload, numbers(20));
  await ask(`POST ${path}/retry`, { payload: [0, 1] });
  const { payload, collected } = await job(id);
  assert.deepEqual([payload, collected.count, collected.open], [[0, 1], 2, false]);
});

Deno.test("the lists of an ordered key run one after the other, before a later job", async () => {
  const { ask, addEach, submit, workerOf } = await scene();
  await ask("PUT /queue/default", { perKey: { ordered: true } });
  await addEach(numbers(5), { concurrencyKey: "ann", collect: { wait: 0, size: 2 } });
  await submit({ concurrencyKey: "ann", payload: "plain" });
  const worker = workerOf("w");
  for (const expected of ["[0,1]", "[2,3]", "[4]", '"plain"']) {
    const attempt = only(await worker.poll(10));
    assert.equal(attempt.payload, expected);
    await worker.report(attempt, { kind: "completed", result: "null" });
  }
});

Deno.test("ctx.submit adds items in their order, once, although the attempt is repeated", async () => {
  const sender = defineJob({
    name: "sender",
    run: async (ctx) => {
      for (const n of numbers(60)) await ctx.submit("greet", n, { collect: COLLECT });
      if (ctx.attempt === 1) throw new Error("again");
    },
  });
  const { submit, pass, lists } = await scene({}, [sender]);
  await submit({ name: "sender" });
  await pass(60_000);
  assert.deepEqual(only(await lists()).payload, numbers(60));
});

Deno.test("what can't be collected is refused, with what to do instead", async () => {
  const caller = defineJob({
    name: "caller",
    run: (ctx) => ctx.call("greet", 1, { collect: COLLECT }),
  });
  const { post, send, until, submit, job, pass, lists } = await scene({}, [caller]);
  const beside = {
    id: "order-7",
    unique: { key: "k" },
    debounce: { key: "k", wait: 1 },
    throttle: { key: "k", every: 1 },
    delay: "1m",
    runAt: "2028-01-01T00:00:00Z",
  };
  for (const [path, value] of Object.entries(beside)) {
    const { status, body } = await post({ [path]: value });
    assert.deepEqual([status, only<Json>(body.errors).path], [400, path]);
    assert.match(body.errors[0].message, /can't be used with collect: .*collect: false/);
  }
  const item = { name: "greet", collect: COLLECT };
  for (
    const [line, body] of [
      ["POST /job", { ...item, schedule: { every: "1h" } }],
      ["PUT /schedule/s", { every: "1h", job: item }],
      ["POST /flow", { jobs: [{ key: "a", job: item }] }],
    ] as const
  ) {
    const answer = await until(send(line, body));
    assert.equal(answer.status, 400, line);
    assert.match(JSON.stringify(answer.body), /can't be collected.*collect: false/);
  }
  const { id } = await submit({ name: "caller" });
  await pass(1_000);
  assert.match((await job(id)).error!.message, /a call or an undo can't be collected/);
  for (
    const [collect, path] of [
      [{ key: "k" }, "collect.wait"],
      [{ wait: 1, size: 1_001 }, "collect.size"],
      [false, "collect"],
      [true, "collect"],
    ]
  ) {
    const { status, body } = await post({ collect, payload: 1 });
    assert.deepEqual([status, only<Json>(body.errors).path], [400, path]);
  }
  assert.deepEqual(await lists(), []);
});
