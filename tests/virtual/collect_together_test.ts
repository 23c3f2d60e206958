/** Collected jobs beside the other features: quotas, rates, workflows, purges, copies and rollbacks. */
import assert from "node:assert/strict";
import { copyStore } from "../../node/copy/copy_store.ts";
import { makeWorld, type TestParts } from "../../node/test_node/test_node.ts";
import { TimeKeeper } from "../../node/test_node/time_keeper.ts";
import { sha256 } from "../../runtime/builtin_module_driver.ts";
import { actorId, type InstanceId } from "../../runtime/ids.ts";
import { MemoryStore } from "../../runtime/store/memory.ts";
import { systemClock as clock } from "../../runtime/system/system_clock.ts";
import { WINDOW_BOUNDS } from "../../runtime/wakeups/window_events.ts";
import type { Job } from "../../sdk/typescript/client/api_types.ts";
import { type Json, only, protocolNode } from "../support/protocol_node.ts";
import type { Run } from "../support/workflow_node.ts";

const COLLECT = { wait: "5m" };
const START_MS = Date.parse("2027-01-01T00:00:00Z");
const numbers = (count: number, from = 0) => Array.from({ length: count }, (_, at) => from + at);
const pathOf = (id: string) => `/job/${encodeURIComponent(id)}`;

type Answer = Job & { jobs: Job[]; type: string; done: number; refused: number };

/** The handler `digest` notes each list that it gets, and then does `run`. */
function scene({ run, ...parts }: Partial<TestParts> & { readonly run?: Run } = {}) {
  const got: unknown[] = [];
  const digest: Run = (ctx, items) => (got.push(items), run?.(ctx, items));
  const handlers = [{ name: "digest", run: digest }];
  const world = makeWorld({ handlers, config: {}, startMs: START_MS, ...parts });
  const time = new TimeKeeper(world, { patienceMs: 20_000 });
  const send = async (line: string, body?: unknown, headers = {}) => {
    const [method, path] = line.split(" ") as [string, string];
    const answer = await time.fetch(
      new Request(`http://localhost${path}`, {
        method,
        headers: { ...body !== undefined && { "content-type": "application/json" }, ...headers },
        body: JSON.stringify(body),
      }),
    );
    return { status: answer.status, body: await answer.json() as Answer };
  };
  const ask = async (...request: Parameters<typeof send>) => {
    const { status, body } = await send(...request);
    assert.ok(status < 300, `${request[0]}: ${JSON.stringify(body)}`);
    return body;
  };
  /** Each item is its own idempotency key. */
  const post = (payload: unknown, job: Json = {}) =>
    send("POST /job", { name: "digest", payload, collect: COLLECT, ...job }, {
      "idempotency-key": sha256(JSON.stringify(payload)),
    });
  /** One request for each, so that their list has a tail. Returns the ids of their jobs. */
  const add = async (items: unknown[], job: Json = {}) => {
    const ids = new Set<string>();
    for (const item of items) {
      const { status, body } = await post(item, job);
      assert.ok(status < 300, JSON.stringify(body));
      ids.add(body.id);
    }
    return [...ids];
  };
  /** Lets timers fire, as for a new count of quotas, which a jump of the wall clock doesn't. */
  const tick = async (ms: number) => {
    for (const untilMs = world.clock.monotonicMs() + ms; world.clock.monotonicMs() < untilMs;) {
      await world.clock.tick();
    }
  };
  return { world, got, send, ask, post, add, tick, pass: (span: string) => time.pass(span) };
}

Deno.test("items count for a storage quota, also in a tail, and a repetition needs no room", async () => {
  const { post, add, ask, tick } = scene({ config: { namespaces: { team: { storageMiB: 1 } } } });
  const large = (number: number) => `${number} `.padEnd(40_000, "x");
  const job = { queue: "team" };
  const ids: string[] = [];
  for (let answer; (answer = await post(large(ids.length), job)).status < 300;) {
    assert.ok(ids.push(answer.body.id) < 40, "the quota was never full");
    await tick(1_500);
  }
  assert.ok(ids.length >= 20, `only ${ids.length} items found room`);
  const refused = await post(large(ids.length), job);
  assert.deepEqual([refused.status, refused.body.type], [429, "urn:orrery:problem:storage-full"]);
  await tick(1);
  const repeated = await post(large(ids.length - 1), job);
  assert.deepEqual([repeated.status, repeated.body.id], [200, ids.at(-1)]);
  const { jobs } = await ask("GET /jobs?order=oldest");
  const stored = await Array.fromAsync(jobs, ({ id }) => ask(`GET ${pathOf(id)}`));
  assert.deepEqual(stored.flatMap(({ payload }) => payload), numbers(ids.length).map(large));
  await ask("POST /jobs/purge", { queue: "team", queued: true });
  await tick(1_500);
  await add([large(ids.length)], job);
});

Deno.test("lists fill while a rate holds them back", async () => {
  const { ask, add, pass, got } = scene();
  await ask("PUT /queue/default", { rate: { limit: 1, per: "minute", burst: 1 } });
  const job = { collect: { wait: 0, size: 12 } };
  await add([0], job);
  await pass("1s");
  for (const number of numbers(20, 1)) {
    await add([number], job);
    await pass("1s");
  }
  await pass("3m");
  assert.deepEqual(got, [[0], numbers(12, 1), numbers(8, 13)]);
});

Deno.test("a list with a tail starts although more jobs were due than a node holds in memory", async () => {
  const { ask, tick, got } = scene();
  await ask("PUT /queue/default", { paused: true });
  const backlog = numbers(WINDOW_BOUNDS.laneReadyMax).map(() => ({ name: "noop" }));
  for (const _ of numbers(3)) await ask("POST /jobs", backlog);
  const item = (payload: unknown) => ({ name: "digest", payload, collect: { wait: 0 } });
  for (const payload of ["a long first item", 1]) await ask("POST /job", item(payload));
  await tick(10_000);
  await ask("PUT /queue/default", { paused: false });
  await tick(10_000);
  assert.deepEqual(got, [["a long first item", 1]]);
});

Deno.test("steps, retries and reruns apply to the list, which takes no items after its first start", async () => {
  const done: number[] = [];
  const { add, ask, pass, got } = scene({
    async run(ctx, items) {
      for (const item of items as number[]) {
        await ctx.step("send", () => {
          if (item === 5 && ctx.attempt === 1) throw new Error("not yet");
          done.push(item);
        }, { key: String(item) });
      }
    },
  });
  const retry = { backoff: "fixed", base: "1h", max: "1h", jitter: 0 };
  const id = only(await add(numbers(9), { retry }));
  await pass("6m");
  assert.deepEqual(done, numbers(5));
  assert.notEqual(only(await add([9], { collect: { wait: "9d" } })), id);
  await pass("2h");
  assert.deepEqual(done.splice(0), numbers(9));
  await ask(`POST ${pathOf(id)}/retry`, { fromStep: "send [key 7]" });
  await pass("1m");
  assert.deepEqual(done.splice(0), [7, 8]);
  await ask(`POST ${pathOf(id)}/retry`, { fromStart: true });
  await pass("2h");
  assert.deepEqual(done, numbers(9));
  assert.deepEqual(new Set(got.map(String)), new Set([String(numbers(9))]));
  assert.deepEqual(await add([8], { retry }), [id]);
});

Deno.test("a list that was cancelled and retried runs with all its items, and takes no more", async () => {
  const { add, ask, pass, got } = scene();
  const id = only(await add(numbers(20)));
  await ask(`DELETE ${pathOf(id)}`);
  await ask("PUT /queue/default", { paused: true });
  await ask(`POST ${pathOf(id)}/retry`);
  assert.notEqual(only(await add([20])), id);
  await ask("PUT /queue/default", { paused: false });
  await pass("6m");
  assert.deepEqual(got, [numbers(20), [20]]);
});

Deno.test("a list continues as new with the rest of its items", async () => {
  const { add, ask, pass, got } = scene({
    async run(ctx, items) {
      const rest = (items as number[]).slice(4);
      if (rest.length > 0) await ctx.continueAsNew(rest);
    },
  });
  const id = only(await add(numbers(9)));
  await pass("6m");
  assert.deepEqual(got, [numbers(9), numbers(5, 4), [8]]);
  const { state, collected } = await ask(`GET ${pathOf(id)}`);
  assert.deepEqual([state, collected?.count, collected?.open], ["completed", 1, false]);
});

Deno.test("a job from before its handler collected continues as new with a whole list", async () => {
  for (const collect of [COLLECT, undefined]) {
    const { submit, workerOf } = await protocolNode();
    await submit({ payload: "bare" });
    const worker = workerOf("w", { handlers: [{ name: "greet", collect }], leaseMs: 60_000 });
    await worker.report(only(await worker.poll()), { kind: "continued", payload: "[1,2]" });
    const { payload, isList } = only(await worker.poll());
    assert.deepEqual([payload, isList], ["[1,2]", collect && true]);
  }
});

Deno.test("a purge by where finds an item of a tail, and leaves nothing of a list that it names", async () => {
  const { add, ask, pass, got, world } = scene();
  const itemsOf = (key: string) => numbers(20).map((number) => ({ user: `${key}-${number}` }));
  const id = only(await add(itemsOf("ann"), { collect: { key: "ann", ...COLLECT } }));
  await add(itemsOf("bob"), { collect: { key: "bob", ...COLLECT } });
  const journal = () =>
    world.store.journal({ id: actorId(id), stream: "items", after: 0, limit: 99 });
  assert.match((await journal()).at(-1)!.text, /ann-19/);
  const filter = { where: ["19.user=ann-19"], queued: true };
  assert.equal((await ask("POST /jobs/purge", filter)).refused, 1);
  assert.equal((await ask("POST /jobs/purge", { ...filter, ids: [id] })).done, 1);
  assert.deepEqual([await world.store.load([actorId(id)]), await journal()], [[undefined], []]);
  await pass("6m");
  assert.deepEqual(got, [itemsOf("bob")]);
});

Deno.test("the copy of a store goes on with an open list, and knows its items", async () => {
  const first = scene();
  const id = only(await first.add(numbers(20)));
  assert.ok(!(await first.world.store.load([actorId(id)]))[0]!.body.includes("19"));
  first.world.system.drain();
  const closed = first.world.system.close();
  await first.tick(100);
  await closed;
  const store = new MemoryStore({ wallMs: () => 0 }, { shards: 1 });
  const { records } = await copyStore({
    source: first.world.store,
    target: store,
    shards: 1,
    clock,
  });
  assert.equal(records["item"], 2 * 20, "a receipt, and for some minutes its line (collect.C5)");

  const { post, add, pass, got } = scene({ store, boot: "copy" as InstanceId });
  await pass("1s");
  const repeated = await post(19);
  assert.deepEqual([repeated.status, repeated.body.id], [200, id]);
  assert.deepEqual(await add(numbers(10, 15)), [id]);
  await pass("6m");
  assert.deepEqual(got, [numbers(25)]);
});
