/** What a node makes of steps' starts, backoffs and durations, of a job's status, and of signals with keys. */
import assert from "node:assert/strict";
import { eventLoopTurn } from "../../sim/world/virtual_time.ts";
import { type Held, type Json, only, protocolNode } from "../support/protocol_node.ts";

const DOWN = { name: "HttpError", message: "the provider answered 503" };
const HOUR_MS = 3_600_000;

async function setup() {
  const node = await protocolNode();
  const worker = node.workerOf("one", { leaseMs: 60_000 });
  const timeline = async (id: string) =>
    (await node.ask<{ entries: Json[] }>(`GET /job/${id}/timeline`)).entries;
  return {
    ...node,
    worker,
    timeline,
    view: (id: string) => node.ask<Json>(`GET /job/${id}`),
    async start(job: Json = {}) {
      const { id } = await node.submit(job);
      return { id, attempt: only(await worker.poll()) };
    },
    /** The steps, with their ends in seconds after the first start. */
    async rows(id: string) {
      const entries = await timeline(id);
      const firstMs = Math.min(...entries.map(({ startedAt }) => Date.parse(String(startedAt))));
      const second = (at: unknown) =>
        at ? Math.round((Date.parse(String(at)) - firstMs) / 1e3) : "";
      return entries.map((one) =>
        `${one.name} ${one.state} ${second(one.startedAt)}-${second(one.endedAt)}`
      );
    },
    /** Fails a try of `push`, and reports its backoff beside the waits `others`. */
    async backOff(attempt: Held, { kind = "waiting", others = [] as Json[] } = {}) {
      const sleep = { kind: "sleep", name: "push (retry)", turn: 1, delayMs: HOUR_MS };
      const begin = [sleep, ...others];
      const awaited = begin.map(({ kind, name }) => `${kind}:1:${name}`);
      const failed = { name: "push", turn: 1, result: "null", error: DOWN, backoffMs: HOUR_MS };
      await worker.report(attempt, { kind: "step", ...failed });
      await worker.report(attempt, { kind, known: 0, begin, awaited });
    },
  };
}

Deno.test("a timeline has the steps that run now, and parallel ones side by side", async () => {
  const { start, worker, rows, pass } = await setup();
  const { id, attempt } = await start();
  await pass(5_000);
  const steps = [{ name: "a", turn: 1, runMs: 5_000 }, { name: "b", turn: 1, runMs: 4_000 }];
  await worker.report(attempt, { kind: "begun", steps });
  await pass(15_000);
  assert.deepEqual(await rows(id), ["a running 0-", "b running 1-"]);
  await worker.report(attempt, { kind: "step", name: "b", turn: 1, result: "1", runMs: 19_000 });
  assert.deepEqual(await rows(id), ["b completed 1-20", "a running 0-"]);
  await pass(3_000);
  const late = { name: "a", turn: 1, result: "null", error: DOWN, runMs: 21_000, agoMs: 2_000 };
  await worker.report(attempt, { kind: "step", ...late }, { kind: "completed" });
  assert.deepEqual(await rows(id), ["b completed 1-20", "a failed 0-21"]);
});

Deno.test("steps that have only failed, or were lost, stay visible, and the next attempt knows them", async () => {
  const { start, worker, rows, pass, ask, timeline } = await setup();
  const { id, attempt } = await start({ concurrencyKey: "acme" });
  assert.equal(attempt.concurrencyKey, "acme");
  await pass(3_000);
  const steps = [
    { name: "pay", turn: 1, runMs: 1_000, agoMs: 2_000, error: DOWN },
    { name: "book", turn: 1, runMs: 3_000 },
  ];
  await worker.report(attempt, { kind: "begun", steps }, { kind: "failed", error: DOWN });
  assert.deepEqual(await rows(id), ["pay failed 0-1", "book abandoned 0-3"]);
  assert.deepEqual((await timeline(id))[0]?.error, DOWN);

  const next = only(await worker.poll(1, 5_000));
  assert.deepEqual(next.begun, [{ name: "pay", turn: 1 }, { name: "book", turn: 1 }]);
  await worker.report(next, { kind: "failed", error: DOWN, retryable: false });
  await ask(`POST /job/${id}/retry`, { fromStart: true });
  assert.deepEqual(await timeline(id), []);
});

Deno.test("a status is in its job and its events, as written, whatever becomes of the attempt", async () => {
  const { start, worker, view, pass, world, ask, until } = await setup();
  const { id, attempt } = await start();
  assert.equal((await view(id)).status, null);
  const events = await until(
    Promise.resolve(world.gateway.fetch(new Request(`http://localhost/job/${id}/events`))),
  );
  let text = "";
  const write = (part: string) => void (text += part);
  void events.body!.pipeThrough(new TextDecoderStream()).pipeTo(new WritableStream({ write }));
  const status = (value: string, seq: number) => ({ kind: "status", value, seq });
  await worker.report(attempt, status('{"row":\n9007199254740993}', 2));
  await worker.report(attempt, status('"outdated"', 1));
  await pass(1_000);
  await worker.report(attempt, status('"paying"', 3), { kind: "failed", error: DOWN });
  assert.equal((await view(id)).status, "paying");
  const next = only(await worker.poll(1, 5_000));
  assert.equal((await view(id)).status, "paying");
  const [tooLong] = await worker.report(next, status(`"${"x".repeat(1_023)}"`, 1));
  assert.match(String(tooLong?.message), /at most 1024 characters/);
  await worker.report(next, status('"paid"', 2), { kind: "completed" });
  await pass(1_000);
  await eventLoopTurn();

  const told = text.matchAll(/"state":"(\w+)".*?"status":(.*?),"lag"/g);
  assert.deepEqual(Array.from(told, ([, state, status]) => `${state} ${status}`), [
    'running {"row":9007199254740993}',
    'retrying "paying"',
    'running "paying"',
    'completed "paid"',
  ]);
  assert.equal((await ask<Json>(`POST /job/${id}/retry`, { fromStart: true })).status, null);
});

Deno.test("a step's backoff is listed, counted and started like a job's, and the job stays scheduled", async () => {
  const { start, worker, backOff, view, ask, pass, timeline } = await setup();
  const [stepping, sleeping, failing, inPlace] = [
    await start(),
    await start(),
    await start({ retry: { base: "1h" } }),
    await start(),
  ];
  const sleep = { kind: "sleep", name: "own (retry)", turn: 1, delayMs: HOUR_MS };
  const signals = Array.from(
    { length: 12 },
    (_, at) => ({ kind: "signal", name: `s${at}`, signal: `s${at}`, turn: 1 }),
  );
  await backOff(stepping.attempt, { others: [sleep, ...signals] });
  await backOff(inPlace.attempt, { kind: "wait" });
  await worker.report(failing.attempt, { kind: "failed", error: DOWN });
  const awaited = ["sleep:1:own (retry)"];
  await worker.report(sleeping.attempt, { kind: "waiting", known: 0, begin: [sleep], awaited });

  const { state, error, retryingGroup } = await view(stepping.id);
  assert.deepEqual({ state, error }, { state: "scheduled", error: DOWN });
  assert.deepEqual((await timeline(stepping.id))[1]?.error, DOWN);
  const groups = async () =>
    (await ask<{ failures: Json[] }>("GET /failures?retrying=true")).failures;
  assert.deepEqual((await groups()).map(({ id, count }) => [id, count]), [[retryingGroup, 2]]);
  const found = await ask<{ jobs: Json[] }>("GET /jobs?waitingFor=signal:s7");
  assert.equal(only(found.jobs).id, stepping.id);
  await pass(20_000);
  const { total } = await ask<{ total: Json }>("GET /history?name=greet");
  assert.equal(total.retried, 3);

  const onlyRetrying = { state: "retrying", dryRun: true };
  assert.equal((await ask<Json>("POST /jobs/run", onlyRetrying)).matched, 1);
  assert.equal((await ask<Json>("POST /jobs/run", { all: true })).done, 2);
  const attempts = await worker.poll(5);
  const resumed = attempts.find(({ jobId }) => jobId === stepping.id)!;
  assert.deepEqual(resumed.waits?.ended.map(({ id }) => id), ["sleep:1:push (retry)"]);

  await worker.report(resumed, { kind: "waiting", known: 1, begin: [], awaited });
  const later = await view(stepping.id);
  assert.deepEqual([later.state, later.error, later.retryingGroup], ["scheduled", null, null]);
});

Deno.test("the retries of steps can be spread", async () => {
  const { start, worker, backOff, view, ask, pass, world } = await setup();
  const { id, attempt } = await start();
  await backOff(attempt);
  const failure = (await view(id)).retryingGroup;
  assert.equal((await ask<Json>("POST /jobs/run", { failure, spread: "10m" })).done, 1);
  const leftMs = Date.parse(String((await view(id)).runAt)) - world.clock.wallMs();
  assert.ok(leftMs <= 600_000, `${leftMs}`);
  await pass(leftMs);
  assert.equal(only(only(await worker.poll()).waits?.ended).id, "sleep:1:push (retry)");
});

Deno.test("a signal with a key goes to the wait with that key, and one without gets a warning", async () => {
  const { start, worker, ask, send, until } = await setup();
  const { id, attempt } = await start();
  const names = ["refund", "mail 7"].map((key) => `approval [key ${key}]`);
  const begin = names.map((name) => ({ kind: "signal", name, turn: 1, signal: "approval" }));
  const awaited = names.map((name) => `signal:1:${name}`);
  await worker.report(attempt, { kind: "waiting", known: 0, begin, awaited });
  const signal = (query: string, body: unknown) =>
    ask<Json>(`POST /job/${id}/signal/approval${query}`, body);

  assert.equal((await signal("?key=later", 1)).warnings, undefined);
  assert.deepEqual(await worker.poll(), []);
  const { signals } = await ask<{ signals: Json[] }>(`GET /job/${id}/timeline`);
  assert.equal(only(signals).key, "later");
  await signal("?key=mail%207", 2);
  const resumed = only(await worker.poll());
  assert.deepEqual(resumed.waits?.ended.map(({ id, result }) => [id, result]), [[awaited[1], "2"]]);
  assert.equal((await until(send(`POST /job/${id}/signal/approval?key=`, 3))).status, 400);

  const other = await start();
  await worker.report(other.attempt, { kind: "waiting", known: 0, begin, awaited });
  const { warnings } = await ask<Json>(`POST /job/${other.id}/signal/approval`, 4);
  assert.match(String(warnings), /no wait takes the signal "approval" without a key/);
});

Deno.test("a call is stored with a hash of its payload, whatever its library compares", async () => {
  const { start, worker } = await setup();
  const { attempt } = await start();
  const call = { kind: "call", name: "double", turn: 1, check: "x", payload: "7" };
  const begin = [{ ...call, request: '{"name":"noop"}' }];
  await worker.report(attempt, { kind: "waiting", known: 0, begin, awaited: ["call:1:double"] });
  const { check, payloadCheck } = only(only(await worker.poll()).waits?.ended);
  // The 32-bit FNV-1a of "7" is 0x320ca3f6.
  assert.deepEqual([check, payloadCheck], ["x", `1.${(0x320ca3f6).toString(36)}`]);
});
