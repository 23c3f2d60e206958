import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { getEventListeners } from "node:events";
import { Audit } from "../../../gateway/audit/audit.ts";
import { BATCH_WAIT_MS } from "../../../gateway/limits.ts";
import { flushPromises, setup } from "../../../gateway/testing/setup.ts";
import type { Timer } from "../../../runtime/clock.ts";
import { Fault } from "../../../runtime/fault.ts";
import { VirtualClock } from "../../../runtime/testing/virtual_clock.ts";
import { hashOfKey, type KeyEntry, KeyRing } from "../../../services/keys/key_ring.ts";
import { RateLimiter } from "../../../services/rates/rate_limiter_driver.ts";
import { Refused } from "../../../services/refused.ts";
import {
  createClient,
  RefusedError,
  type RequesterOptions,
  type SubmitOptions,
} from "../client.ts";
import { BATCH_CALLS_MAX } from "./call_queue.ts";

/** Stands between the client and the gateway; `ask` passes the request on. */
type Proxy = (request: Request, ask: () => Promise<Response>) => Response | Promise<Response>;

/** A client of a gateway. `sent` has each request's path, and the number of jobs of a batch. */
function connected(
  { proxy = (_, ask) => ask(), client = {}, key = {} }: {
    proxy?: Proxy;
    client?: Partial<RequesterOptions>;
    key?: Partial<KeyEntry>;
  } = {},
) {
  const clock = new VirtualClock();
  const audited: Record<string, unknown>[] = [];
  const audit = new Audit({ clock, sink: (line) => void audited.push(line) });
  const plain = { namespaces: null, expiresMs: null, rate: null };
  const keys = new KeyRing([
    { name: "app", sha256: hashOfKey("secret"), scopes: ["read", "write"], ...plain, ...key },
  ]);
  const under = setup({
    audit,
    security: { keys, limiter: new RateLimiter({ clock }) },
  });
  const sent: string[] = [];
  const waits: number[] = [];
  const fetch = async (input: RequestInfo | URL, init?: RequestInit) => {
    const request = new Request(input, init);
    const { pathname } = new URL(request.url);
    const isBatch = pathname === "/jobs/batch";
    sent.push(isBatch ? `batch of ${JSON.parse(String(init?.body)).submissions.length}` : pathname);
    return await proxy(request, async () => await under.gateway.fetch(request));
  };
  const wait = (ms: number) => Promise.resolve(void waits.push(ms));
  return {
    client: createClient({ url: "http://127.0.0.1", key: "secret", fetch, wait, ...client }),
    jobs: under.jobs,
    nodeClock: under.clock,
    stored: () => [...under.jobs.records.values()].map(({ job }) => JSON.parse(job.spec.payload)),
    ...{ sent, waits, audited },
  };
}

/** Puts timers of 10 ms or more on a virtual clock: the client's patience doesn't end because the machine is slow. */
function longTimers(): Disposable & { readonly clock: VirtualClock } {
  const clock = new VirtualClock();
  const real = { setTimeout, clearTimeout };
  Object.assign(globalThis, {
    setTimeout: (fire: () => void, ms = 0) =>
      ms < 10 ? real.setTimeout.call(globalThis, fire, ms) : clock.after(ms, fire),
    clearTimeout: (timer?: number | Timer) =>
      typeof timer === "object" && "cancel" in timer
        ? timer.cancel()
        : real.clearTimeout.call(globalThis, timer),
  });
  return { clock, [Symbol.dispose]: () => void Object.assign(globalThis, real) };
}

const upTo = (length: number) => Array.from({ length }, (_, at) => at);

Deno.test("concurrent submissions share requests and keep their order; one alone waits for nothing", async () => {
  using _ = longTimers();
  const { client, sent, stored, jobs } = connected();
  await client.submit("mail", "first");
  const held = Promise.withResolvers<void>();
  jobs.submitBarrier = held.promise;
  const calls = upTo(3).map((n) => client.submit("mail", n));
  for (const n of upTo(502)) {
    if (n === 0 || n === 100) await flushPromises();
    calls.push(client.submit("mail", 3 + n, n % 2 === 0 ? { idempotencyKey: `k${n}` } : {}));
  }
  held.resolve();
  const handles = await Promise.all(calls);
  assert.deepEqual(sent, ["/job", ...[3, 100, 201, 201].map((calls) => `batch of ${calls}`)]);
  assert.deepEqual(stored(), ["first", ...upTo(calls.length)]);
  assert.deepEqual(handles.map(({ id }) => id), [...jobs.records.keys()].slice(1));
  await Promise.all(upTo(2 * BATCH_CALLS_MAX + 1).map((n) => client.submit("mail", n)));
  assert.deepEqual(sent.slice(-3), [...Array(2).fill(`batch of ${BATCH_CALLS_MAX}`), "/job"]);
});

Deno.test("calls follow a slow request without its answer, until many are under way", async () => {
  using timers = longTimers();
  const [arrived, answered] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const { client, sent, stored } = connected({
    async proxy({ url }, ask) {
      if (url.endsWith("/job")) await arrived.promise;
      return (await Promise.all([ask(), answered.promise]))[0];
    },
  });
  const calls: Promise<unknown>[] = [];
  for (const count of [1, 1, 2, 12, 3, 4]) {
    for (const _ of upTo(count)) {
      calls.push(client.submit("mail", calls.length));
      await flushPromises();
    }
    if (calls.length > 1) await timers.clock.pass(10);
    await flushPromises();
  }
  assert.deepEqual([sent, stored()], [["/job", "batch of 1", "batch of 2", "batch of 12"], []]);
  arrived.resolve();
  await flushPromises();
  assert.deepEqual(stored(), upTo(16));
  answered.resolve();
  await Promise.all(calls);
  assert.deepEqual([sent.slice(4), stored()], [["batch of 7"], upTo(23)]);
});

Deno.test("calls keep their order at a node that ignores the name of a single submission", async () => {
  using timers = longTimers();
  const arrived = Promise.withResolvers<void>();
  const { client, stored, nodeClock } = connected({
    proxy(request, ask) {
      request.headers.delete("batch-name");
      return request.url.endsWith("/job") ? arrived.promise.then(ask) : ask();
    },
  });
  const calls: Promise<unknown>[] = [];
  for (const n of upTo(4)) {
    calls.push(client.submit("mail", n));
    await flushPromises();
    await timers.clock.pass(10);
  }
  arrived.resolve();
  await flushPromises();
  await nodeClock.pass(BATCH_WAIT_MS);
  await Promise.all(calls);
  assert.deepEqual(stored(), upTo(4));
});

Deno.test("a batch that overtakes the one before it waits for it at the node", async () => {
  const overtaken = Promise.withResolvers<void>();
  let requests = 0;
  const { client, sent, stored } = connected({
    proxy: (_, ask) => requests++ === 0 ? overtaken.promise.then(ask) : ask(),
  });
  const calls = Promise.all(upTo(40).map((n) => client.submit("mail", n)));
  await flushPromises();
  assert.deepEqual([sent, stored()], [["batch of 20", "batch of 20"], []]);
  overtaken.resolve();
  await calls;
  assert.deepEqual([sent.length, stored()], [2, upTo(40)]);
});

Deno.test("a batch that goes to another node than the one before it is sent again after that", async () => {
  const other = setup();
  let requests = 0;
  const { client, sent, stored } = connected({
    proxy: (request, ask) => requests++ === 1 ? other.gateway.fetch(request) : ask(),
  });
  const calls = Promise.all(upTo(40).map((n) => client.submit("mail", n)));
  await flushPromises();
  other.clock.advance(BATCH_WAIT_MS);
  await calls;
  await Promise.all(upTo(40).map((n) => client.submit("mail", 40 + n)));
  assert.deepEqual(sent, [20, 20, 20, 40].map((calls) => `batch of ${calls}`));
  assert.deepEqual([stored(), other.jobs.records.size], [upTo(80), 0]);
});

Deno.test("each call of a batch gets the outcome and the audit line that it gets alone", async () => {
  using _ = longTimers();
  const calls: [name: string, payload: unknown, options: SubmitOptions][] = [
    ["mail", { digits: 9007199254740993n }, { id: "a/1", timeout: 30 }],
    ["mail", 1, { id: "a/1" }],
    ["", 1, {}],
    ["mail", 1, { priority: 99 }],
    ["other", 1, {}],
    ["mail", "full", {}],
    ["mail", "away", { id: "b" }],
    ["mail", 1, { idempotencyKey: "k" }],
    ["mail", 1, { idempotencyKey: "k" }],
    ["mail", 2, { idempotencyKey: "k" }],
    ["mail", 1, { idempotencyKey: "a b" }],
    ["mail", 1, { idempotencyKey: "k2", id: "c" }],
    ["mail", "kept", { unique: { key: "u", onConflict: "keep" } }],
    ["mail", "x".repeat(2_100_000), { id: "large" }],
    ["mail", "x".repeat(4_200_000), { id: "huge" }],
    ["mail", 1, { id: "last" }],
  ];
  const run = async (batch: boolean, scopes: KeyEntry["scopes"]) => {
    const { client, jobs, audited, waits, sent } = connected({
      client: { batch, attempts: 2, random: () => 0 },
      key: { scopes, handlers: ["mail"] },
    });
    const submit = jobs.submit.bind(jobs);
    jobs.submit = async (spec, naming) => {
      if (spec.payload === '"full"') throw new Refused("too-many-waiting", "no room", 7);
      if (spec.payload === '"away"') throw new Fault("job.submit", "unavailable", { message: "" });
      if (spec.payload === '"kept"') return { kind: "kept", record: jobs.put("held", { spec }) };
      return await submit(spec, naming);
    };
    const outcomes = await Promise.all(
      calls.map(([name, payload, options]) =>
        client.submit(name, payload, options).then((job) => ({ ...job }), (error) => error.problem)
      ),
    );
    assert.equal(sent.some((request) => request.startsWith("batch")), batch);
    const lines = audited.filter(({ action }) => action === "submitJob");
    const payloads = [...jobs.records.values()].map(({ job }) => job.spec.payload).sort();
    return {
      outcomes,
      payloads,
      waits: waits.sort(),
      lines: lines.map((line) => JSON.stringify(line, Object.keys(line).sort())).sort(),
    };
  };
  for (const scopes of [["read", "write"], ["write"]] as const) {
    const together = await run(true, scopes);
    assert.deepEqual(together, await run(false, scopes));
    assert.deepEqual(together.outcomes.map(({ status = "ok" }) => status), [
      ...["ok", 409, 400, 400, 403, 429, 503, "ok", "ok", 422, 400, 400, "ok", 413, 413, "ok"],
    ]);
    assert.deepEqual(together.waits, [1_000, 7_000]);
  }
});

Deno.test("a batch takes one token of the rate limit for each job", async () => {
  const rate = { requests: 3, perMs: 60_000, burst: 3 };
  const { client } = connected({ key: { rate }, client: { attempts: 1 } });
  const outcomes = upTo(5).map((n) => client.submit("mail", n).then(() => 202, (e) => e.status));
  assert.deepEqual(await Promise.all(outcomes), [202, 202, 202, 429, 429]);
});

Deno.test("submissions with one debounce key reach the store one after the other", async () => {
  const { client, jobs } = connected();
  await Promise.all(
    upTo(4).map((n) => client.submit("mail", n, { debounce: { key: "k", wait: 9 } })),
  );
  assert.deepEqual([jobs.namings.length, jobs.inFlightPeak], [4, 1]);
});

Deno.test("a batch whose answer is lost is sent again, except for calls that are not safe to repeat", async () => {
  let lost = 0;
  const { client, sent, stored, waits } = connected({
    proxy: async (_, ask) => {
      const response = await ask();
      return lost++ === 0 ? Promise.reject(new TypeError("connection reset")) : response;
    },
  });
  const options = [{}, { id: "own" }, { idempotencyKey: "k" }, {
    throttle: { key: "k", every: 9 },
  }];
  const outcomes = options.map((how, n) => client.submit("mail", n, how).catch((error) => error));
  assert.deepEqual((await Promise.all(outcomes)).map(({ constructor }) => constructor.name), [
    ...["JobHandle", "JobHandle", "JobHandle", "UnreachableError"],
  ]);
  assert.deepEqual(sent, ["batch of 4", "batch of 3", "/job/own"]);
  assert.deepEqual([stored(), new Set(waits).size], [[0, 1, 2, 3], 1]);
});

Deno.test("a conflict that is not about the id is never taken for the job being there", async () => {
  const { client, jobs } = connected();
  jobs.fault = new Refused("worker-conflict", "a conflict of another kind");
  await assert.rejects(client.submit("mail", 1), { status: 409 });
  const [outcome] = await client.submitMany([{ name: "mail", payload: 1 }]);
  assert.equal(outcome?.kind, "refused");
});

Deno.test("the idempotencyKey of an error finds the job that was made, and no other", async () => {
  for (const scopes of [["read", "write"], ["write"]] as const) {
    let lost = 0;
    const { client, stored } = connected({
      key: { scopes },
      client: { attempts: 1 },
      proxy: (_, ask) => ask().then((ok) => lost++ === 0 ? new Response("", { status: 502 }) : ok),
    });
    const { idempotencyKey } = await client.submit("mail", 1).catch((error) => error);
    await client.submit("mail", 1, { idempotencyKey });
    if (scopes.length > 1) {
      await assert.rejects(client.submit("mail", 2, { idempotencyKey }), RefusedError);
    }
    assert.deepEqual(stored(), [1]);
  }
});

Deno.test("calls are sent alone when a node or a proxy doesn't know batches", async () => {
  for (const status of [404, 403, 405, 501]) {
    const { client, sent, stored } = connected({
      proxy: ({ url }, ask) => url.endsWith("/batch") ? new Response("no", { status }) : ask(),
    });
    for (const from of [0, 2]) {
      await Promise.all([0, 1].map((n) => client.submit("mail", from + n)));
    }
    assert.deepEqual([sent, stored()], [["batch of 2", ...Array(4).fill("/job")], upTo(4)]);
  }
});

Deno.test("calls of one concurrency key keep their order after a batch was refused (client.Q3)", async () => {
  const underWay: string[] = [];
  let mostAtOnce = 0;
  const { client, stored } = connected({
    async proxy(request, ask) {
      if (request.url.endsWith("/batch")) return new Response("no", { status: 404 });
      const { concurrencyKey } = await request.clone().json();
      assert.ok(!underWay.includes(concurrencyKey), `two requests of ${concurrencyKey} at once`);
      mostAtOnce = Math.max(mostAtOnce, underWay.push(concurrencyKey));
      await flushPromises();
      const answer = await ask();
      underWay.splice(underWay.indexOf(concurrencyKey), 1);
      return answer;
    },
    client: { attempts: 1 },
  });
  const submit = (n: number) => client.submit("mail", n, { concurrencyKey: `key-${n % 2}` });
  await Promise.all(upTo(10).map(submit));
  await Promise.all(upTo(20).slice(10).map(submit));
  for (const key of [0, 1]) {
    const isOfKey = (n: number) => n % 2 === key;
    assert.deepEqual(stored().filter(isOfKey), upTo(20).filter(isOfKey));
  }
  assert.equal(mostAtOnce, 2, "one key doesn't wait for another");
});

Deno.test("batches become smaller when a proxy finds them too large", async () => {
  using _ = longTimers();
  const { client, sent, stored } = connected({
    proxy: async (request, ask) =>
      (await request.clone().text()).length > 3_000 ? new Response("", { status: 413 }) : ask(),
  });
  const payloads = upTo(20).map((n) => String(n).padEnd(500));
  await Promise.all(payloads.map((payload) => client.submit("mail", payload)));
  assert.deepEqual(stored(), payloads);
  assert.ok(sent.length < 12, sent.join());
});

Deno.test("a payload that is nested too deeply fails only its own call", async () => {
  const { client, stored } = connected();
  const deep = JSON.parse("[".repeat(500) + "]".repeat(500));
  const outcomes = [1, deep, 2].map((one) => client.submit("mail", one).catch((e) => e.status));
  assert.equal((await Promise.all(outcomes))[1], 400);
  assert.deepEqual(stored(), [1, 2]);
});

Deno.test("an aborted call rejects at once, is not sent if it still waits, and harms no other", async () => {
  using _ = longTimers();
  const { client, jobs, stored } = connected();
  const held = Promise.withResolvers<void>();
  jobs.submitBarrier = held.promise;
  const [stop, never] = [new AbortController(), new AbortController()];
  const submit = (n: number, { signal }: AbortController) => client.submit("mail", n, { signal });
  const [sent, neighbour] = [submit(0, stop), submit(1, never)];
  await flushPromises();
  const [waiting, later] = [submit(2, stop), submit(3, never)];
  assert.equal(getEventListeners(never.signal, "abort").length, 1);
  stop.abort(new Error("enough"));
  await Promise.all([sent, waiting, submit(4, stop)].map((call) => assert.rejects(call, /enough/)));
  held.resolve();
  await Promise.all([neighbour, later]);
  assert.deepEqual([stored(), getEventListeners(never.signal, "abort")], [[0, 1, 3], []]);
});

Deno.test("a request that hangs doesn't hold up later calls for long", async () => {
  using timers = longTimers();
  const hanging = Promise.withResolvers<void>();
  let requests = 0;
  const { client, stored, nodeClock } = connected({
    proxy: (_, ask) => requests++ === 0 ? hanging.promise.then(ask) : ask(),
  });
  const first = client.submit("mail", 0);
  await flushPromises();
  const later = client.submit("mail", 1);
  await timers.clock.pass(10);
  await flushPromises();
  await nodeClock.pass(BATCH_WAIT_MS);
  await flushPromises();
  await timers.clock.pass(1_990);
  await later;
  hanging.resolve();
  await first;
  assert.deepEqual(stored(), [1, 0]);
});

Deno.test("a call with a concurrency key never overtakes one with that key that is retried", async () => {
  const pause = Promise.withResolvers<void>();
  let requests = 0;
  const { client, stored } = connected({
    client: { wait: () => pause.promise },
    proxy: (_, ask) => requests++ === 0 ? new Response("", { status: 503 }) : ask(),
  });
  const stop = new AbortController();
  const submit = (name: string, options: SubmitOptions = {}) =>
    client.submit("mail", name, { concurrencyKey: name[0]!, ...options });
  const calls = [submit("a1"), submit("a2")];
  await flushPromises();
  const aborted = submit("a3", { signal: stop.signal });
  calls.push(submit("a4"));
  await submit("b1");
  stop.abort();
  await assert.rejects(aborted);
  calls.push(submit("a5"));
  await flushPromises();
  assert.deepEqual(stored(), ["b1"]);
  pause.resolve();
  await Promise.all(calls);
  await submit("a6");
  assert.deepEqual(stored(), ["b1", "a1", "a2", "a4", "a5", "a6"]);
});

Deno.test("each job is in the trace that was active at its call", async () => {
  using _ = longTimers();
  const registry = Symbol.for("opentelemetry.js.api.1");
  const storage = new AsyncLocalStorage<Context>();
  type Context = { readonly traceparent?: string; deleteValue(): Context };
  const root: Context = { deleteValue: () => root };
  const active = () => storage.getStore() ?? root;
  const before = Reflect.get(globalThis, registry);
  Reflect.set(globalThis, registry, {
    context: { active, with: storage.run.bind(storage) },
    propagation: { inject: (context: Context, carrier: object) => Object.assign(carrier, context) },
  });
  try {
    const parents: string[] = [];
    const { client, jobs } = connected({
      // As instrumentation of `fetch` does.
      proxy: (request, ask) => {
        const { traceparent } = active();
        if (traceparent !== undefined) request.headers.set("traceparent", traceparent);
        return ask();
      },
    });
    const submitAll = jobs.submitAll.bind(jobs);
    jobs.submitAll = (list, answer) => {
      parents.push(...list.flatMap(({ traceparent }) => traceparent ?? []));
      submitAll(list, answer);
    };
    const parentOf = (digit: string) => `00-${digit.repeat(32)}-${digit.repeat(16)}-01`;
    const submitIn = (digit: string) =>
      storage.run({ ...root, traceparent: parentOf(digit) }, () => client.submit("mail", 1));
    const batch = [submitIn("1"), client.submit("mail", 1), submitIn("2")];
    await Promise.resolve();
    await Promise.all([...batch, submitIn("3")]);
    const traces = [...jobs.records.values()].map(({ job }) => job.spec.traceId?.[0]);
    assert.deepEqual([traces, parents], [["1", undefined, "2", "3"], ["1", "2"].map(parentOf)]);
  } finally {
    Reflect.set(globalThis, registry, before);
  }
});
