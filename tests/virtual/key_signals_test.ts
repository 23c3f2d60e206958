/** Signals for the job of a unique key, and what they mean beside other options. `sim/signals/` adds the faults. */
import assert from "node:assert/strict";
import { SPEC_DEFAULTS } from "../../actors/job/spec.ts";
import type { HandlerContext } from "../../mod.ts";
import { Fault } from "../../runtime/fault.ts";
import { lossesOf } from "../../services/import/exported.ts";
import { submitOne } from "../../services/jobs/submit/lists.ts";
import { type Json, request, signalShop, takeAll } from "../support/signal_shop.ts";

async function twice(ctx: HandlerContext, { isSecond }: Json) {
  const got = await takeAll(ctx);
  return isSecond ? got : await ctx.continueAsNew({ isSecond: true });
}

const RUNS = {
  cart: takeAll,
  other: takeAll,
  hasty: { run: takeAll, sla: { cancelAfter: "68s" } },
  timely: { run: takeAll, sla: { cancelAfter: "80s" } },
  bounded: { run: twice, sla: { cancelAfter: "100s" } },
  twice,
  async deaf(ctx: HandlerContext) {
    await ctx.sleep("10s");
  },
  async careless(ctx: HandlerContext) {
    const first = await ctx.waitFor("add");
    void ctx.waitFor("add", { name: "never awaited" });
    await ctx.sleep("10s");
    return [first];
  },
};

const shop = (config: Json = {}) => signalShop(RUNS, config);

Deno.test("the first signal creates the key's job, and later ones reach it", async () => {
  const { add, pass, job } = shop();
  const [first, second] = [await add(1, { payload: "a" }), await add(2, { payload: "b" })];
  assert.deepEqual([first.code, first.how], [202, null]);
  assert.deepEqual([second.code, second.how, second.id], [202, "kept", first.id]);
  await pass("2m");
  const { result, payload, signals } = await job(first.id);
  assert.deepEqual([result, payload], [[1, 2], "a"]);
  assert.deepEqual(signals, { unread: 0, interrupted: null, predecessor: null, successor: null });
  assert.notEqual((await add(3)).id, first.id);
});

Deno.test("a successor gets the unread signals, with the payload and options of the latest", async () => {
  const { ending, add, pass, job, log } = shop();
  const id = await ending();
  await add(4, { payload: "late", tags: ["t"], timeout: "1h", metadata: { a: "b" } });
  await pass("3m");
  const first = await job(id);
  const next = await job(first.signals.successor);
  assert.deepEqual([first.result, first.signals.unread, next.result], [[1], 0, [2, 3, 4]]);
  assert.deepEqual(
    [next.payload, next.tags, next.timeout, next.metadata, next.uniqueKey],
    ["late", ["t"], 3_600_000, { a: "b" }, "k"],
  );
  assert.equal(next.signals.predecessor, id);
  assert.match(
    (await log(id)).join(),
    /has got the signals that this job left unread: "add" \(3\)/,
  );
});

Deno.test("so it does with a retention of 0, and a repetition adds nothing to it", async () => {
  const { add, pass, job, client } = shop();
  const send = (body: number) =>
    add(body, { retention: { completed: 0 } }, { "idempotency-key": `${body}` });
  const { id } = await send(1);
  await pass("65s");
  await send(2);
  await pass("10s");
  assert.equal((await job(id)).code, 404);
  for (const body of [1, 2]) {
    const again = await send(body);
    assert.deepEqual([again.code, again.id], [200, id]);
  }
  const next = await add(3);
  await pass("61s");
  assert.equal(
    (await client.job(next.id).timeline()).entries.filter(({ name }) => name === "add").length,
    3,
  );
});

Deno.test("an Idempotency-Key with another request is refused, and one that may be forgotten is unknown", async () => {
  const { add } = shop();
  await add(1, {}, { "idempotency-key": "a" });
  assert.equal((await add(2, {}, { "idempotency-key": "a" })).code, 422);
  const brief = { retention: { completed: 0 } };
  assert.equal((await add(2, brief, { "idempotency-key": "b", "retry-age": "60" })).code, 202);
  const old = await add(3, brief, { "idempotency-key": "c", "retry-age": "600" });
  assert.deepEqual([old.code, old.repeatable], [504, false]);
});

Deno.test("a successor doesn't get the payload with which the job has continued as new", async () => {
  const { add, pass, job } = shop();
  const options = { name: "twice", payload: {} };
  const { id } = await add(1, options);
  await pass("135s");
  await add(2, options);
  await pass("10s");
  const { signals, payload, result } = await job(id);
  assert.deepEqual([payload, result], [{ isSecond: true }, []]);
  assert.deepEqual((await job(signals.successor)).payload, {});
});

Deno.test("a signal that a wait has taken, but that the handler never got, goes to the successor", async () => {
  const { add, pass, job } = shop();
  const { id } = await add(1, { name: "careless" });
  await add(2, { name: "careless" });
  await pass("1m");
  const first = await job(id);
  assert.deepEqual([first.result, (await job(first.signals.successor)).result], [[1], [2]]);
});

Deno.test("a signal to the job's id stays with that job", async () => {
  const { ending, ask, pass, job, log } = shop();
  const id = await ending();
  await ask(`POST /job/${id}/signal/add`, "9");
  await pass("3m");
  assert.deepEqual((await job((await job(id)).signals.successor)).result, [2, 3]);
  assert.match((await log(id))[0]!, /the job has ended with 1 unread signal: "add"/);
});

Deno.test("a job that has read none keeps its signals, and says so for any number", async () => {
  const { ask, pass, job, log, count } = shop();
  const { jobs } = await ask(
    "POST /jobs",
    Array.from({ length: 900 }, (_, at) => request(at, { name: "deaf" })),
  );
  await pass("1h");
  const id = (await job(jobs[0].id)).signals.successor;
  assert.deepEqual([await count(), (await job(id)).signals.unread], [2, 900]);
  assert.match((await log(id)).join(), /900 unread signals of its unique key.*It has read none/);
});

Deno.test("a cancelled job has no successor, and its retry after a later job is warned of", async () => {
  const { ending, add, ask, pass, job } = shop();
  const id = await ending();
  await ask(`DELETE /job/${id}`);
  assert.deepEqual((await job(id)).signals, {
    unread: 2,
    interrupted: null,
    predecessor: null,
    successor: null,
  });
  const later = await add(4);
  assert.equal((await ask(`POST /job/${id}/retry`, {})).code, 409);
  await pass("2m");
  assert.deepEqual((await job(later.id)).result, [4]);
  assert.match((await ask(`POST /job/${id}/retry`, {})).warnings.join(), /out of order/);
  await pass("2m");
  assert.deepEqual((await job((await job(id)).signals.successor)).result, [2, 3]);
});

Deno.test("a job that its deadline cancels has a successor, whose deadline is its own", async () => {
  const { ending, pass, job } = shop();
  const late = await ending({ name: "hasty" });
  await pass("1m");
  const { state, signals } = await job(late);
  assert.deepEqual([state, signals.unread], ["cancelled", 0]);
  await pass("3m");
  assert.equal((await job(signals.successor)).signals.unread, 0);
  const id = await ending({ name: "timely" });
  await pass("3m");
  assert.deepEqual((await job((await job(id)).signals.successor)).result, [2, 3]);
});

Deno.test("neither signals nor continuing as new put off a job's deadline", async () => {
  const { add, pass, job } = shop();
  const options = { name: "bounded", payload: {} };
  const { id } = await add(1, options);
  await pass("90s");
  await add(2, options);
  await pass("11s");
  assert.equal((await job(id)).state, "cancelled");
  assert.notEqual((await add(3, options)).id, id);
});

Deno.test("until its successor exists, a job keeps its key and its signals", async () => {
  const { add, ask, pass, job, world: { store } } = shop();
  const { id } = await add(1, { retention: { completed: 0 } });
  await pass("65s");
  for (const body of [2, 3]) await add(body);
  const load = store.load.bind(store);
  // The hand-over begins by reading the key.
  store.load = (ids, options) =>
    ids.some((one) => one.endsWith("@unique"))
      ? Promise.reject(new Fault("store.load", "unavailable", { message: "it fails as planned" }))
      : load(ids, options);
  await pass("10s");
  for (const line of [`POST /job/${id}/purge`, `DELETE /job/${id}/signal/add`]) {
    assert.match((await ask(line)).detail, /on their way to a new job/);
  }
  assert.equal((await job(id)).state, "completed");
  store.load = load;
  const next = await add(4);
  assert.equal(next.how, "kept");
  await pass("2m");
  assert.deepEqual([(await job(next.id)).result, (await job(id)).code], [[2, 3, 4], 404]);
});

Deno.test("a rerun from a step gives a job its signals again, and none that it has passed on", async () => {
  const { ending, ask, pass, job, count } = shop();
  const id = await ending();
  await pass("3m");
  assert.equal((await ask(`POST /job/${id}/retry`, { fromStep: "open" })).code, 200);
  await pass("3m");
  assert.deepEqual([(await job(id)).result, await count()], [[1], 2]);
});

Deno.test("dropped signals go to no successor", async () => {
  const { ending, ask, pass, count } = shop();
  assert.equal((await ask(`DELETE /job/${await ending()}/signal/add`)).dropped, 2);
  await pass("3m");
  assert.equal(await count(), 1);
});

Deno.test("a delay holds back the job that has it, and a pause its successor", async () => {
  const { add, ask, delay, pass, job } = shop();
  const { id } = await delay("1h", { keepPlace: true });
  for (const body of [1, 2]) await add(body);
  await pass("3665s");
  await add(3);
  await ask("PUT /queue/other", { paused: true });
  await add(4, { queue: "other" });
  await pass("1h");
  const { result, signals } = await job(id);
  assert.deepEqual([result, (await job(signals.successor)).waiting.reason], [
    [1, 2],
    "queue-paused",
  ]);
});

Deno.test("a successor takes a place behind the other jobs of its ordered key", async () => {
  const { ending, ask, pass, job } = shop({ queues: { default: { perKey: { ordered: true } } } });
  const id = await ending({ concurrencyKey: "ann" });
  const between = await ask("POST /job", { name: "deaf", concurrencyKey: "ann" });
  await pass("5m");
  const next = await job((await job(id)).signals.successor);
  assert.deepEqual(next.result, [2, 3]);
  assert.ok(next.firstStartedAt >= (await job(between.id)).finishedAt);
});

for (const route of ["/jobs", "/jobs/batch"]) {
  Deno.test(`a full mailbox refuses a signal of ${route}, and the smaller ones behind it`, async () => {
    const { ask, delay, pass, job } = shop();
    await delay("1s");
    const bodies = [..."abcde"].map((letter) => letter.repeat(60_000)).concat("f");
    const jobs = bodies.map((body) => request(body));
    const answer = await ask(
      `POST ${route}`,
      route === "/jobs" ? jobs : { submissions: jobs.map((job) => ({ job })) },
    );
    const refused = answer.errors ?? answer.outcomes.slice(4);
    assert.deepEqual(refused.map(({ status }) => status), [429, 429]);
    assert.match(answer.text, /mailbox is full.*again later/);
    await pass("2m");
    assert.deepEqual(
      (await job((answer.jobs ?? answer.outcomes)[0].id)).result,
      bodies.slice(0, 4),
    );
  });
}

Deno.test("a mailbox that is full of other signals doesn't refuse the one that its job waits for", async () => {
  const { add, ask, pass, job } = shop();
  const other = request(0, { signal: { name: "other" } });
  const { jobs: [{ id }] } = await ask("POST /jobs", Array(1_000).fill(other));
  await pass("1s");
  assert.equal((await add(1)).code, 202);
  await pass("1s");
  assert.equal((await ask("POST /job", other)).code, 429);
  await pass("2m");
  assert.deepEqual((await job(id)).result, [1]);
});

Deno.test("a fan-out that stops early leaves the later signals to its job", async () => {
  for (const isCaught of [true, false]) {
    const { add, delay, pass, job } = signalShop({
      item: () => Promise.reject(Object.assign(new Error("no"), { retryable: false })),
      async cart(ctx) {
        const body = await ctx.waitFor("add");
        const { total, skipped } = await ctx.callEach("item", [1, 2, 3], {
          concurrency: 1,
          maxFailures: 1,
        });
        assert.ok(isCaught);
        return [body, total, skipped];
      },
    });
    const options = { retry: { attempts: 1 } };
    const { id } = await delay("1s", options);
    for (const body of [1, 2]) await add(body, options);
    await pass("1m");
    const { result, signals } = await job(id);
    if (isCaught) {
      assert.deepEqual([result, (await job(signals.successor)).result], [[1, 3, 2], [2, 3, 2]]);
    } else assert.deepEqual([signals.unread, (await job(signals.successor)).state], [0, "failed"]);
  }
});

Deno.test("a signal needs room in the store, and a successor doesn't", async () => {
  const { ending, pass, world: { store } } = shop();
  const apply = store.apply.bind(store);
  const needsRoom: boolean[] = [];
  store.apply = (batch) => {
    for (const write of batch) {
      if (write.kind !== "transition") continue;
      const addsSignal = write.carries?.inserts?.some(({ kind }) => kind === "job") ||
        /"submission"/.test(write.head) && /"byKey"/.test(write.head) && write.needsRoom;
      if (addsSignal) needsRoom.push(write.needsRoom === true);
    }
    return apply(batch);
  };
  await ending();
  await pass("3m");
  assert.deepEqual(needsRoom, [true, true, true, false]);
});

Deno.test("a full quota refuses signals, but no successor", async () => {
  const { ending, add, ask, pass, job } = shop({ namespaces: { shop: { storageMiB: 1 } } });
  const queue = "shop.carts";
  const id = await ending({ queue });
  const filler = { name: "deaf", queue, delay: "1d" };
  for (const size of [200_000, 5_000, 0]) {
    while ((await ask("POST /job", { ...filler, payload: "x".repeat(size) })).code === 202);
  }
  assert.equal((await add("x".repeat(5_000), { queue })).code, 429);
  await pass("3m");
  assert.deepEqual((await job((await job(id)).signals.successor)).result, [2, 3]);
  assert.equal((await add("x".repeat(5_000), { queue })).code, 429);
});

Deno.test("a job that was submitted without a signal gets them too, and then nothing takes its key", async () => {
  const { add, ask, pass, job } = shop();
  const submit = (rule: Json) =>
    ask("POST /job", { name: "cart", delay: "1s", unique: { key: "k", ...rule } });
  const { id } = await submit({});
  assert.equal((await add(1)).id, id);
  const keep = { onConflict: "keep" };
  assert.equal((await submit(keep)).how, "kept");
  const rules = [{}, { onConflict: "replace" }, { onConflict: "queue-one" }, {
    ...keep,
    ifDelayed: "replace",
  }, { ...keep, ifRunning: "queue-one" }];
  for (const rule of rules) assert.equal((await submit(rule)).code, 409);
  assert.match(
    (await ask(`POST /job/${id}/amend`, { releaseUniqueKey: true })).detail,
    /keeps that key/,
  );
  await pass("2m");
  assert.deepEqual((await job(id)).result, [1]);
});

Deno.test("a key whose job can't take signals refuses them", async () => {
  const holders: [Json[], RegExp][] = [
    [[{ name: "other" }], /job of other, and not of cart/],
    [[{ id: "own" }], /an id of its own/],
    [[{ unique: { key: "k", window: "1h" } }], /unique\.window/],
    [[{}, { unique: { key: "k", onConflict: "queue-one" } }], /queue-one/],
  ];
  for (const [jobs, why] of holders) {
    const { add, ask, pass } = shop();
    for (const job of jobs) {
      await ask("POST /job", { name: "cart", unique: { key: "k" }, ...job });
      await pass("1s");
    }
    const { code, detail } = await add(1);
    assert.equal(code, 409);
    assert.match(detail, why);
  }
});

Deno.test("an import warns of the unread signals that it leaves out", async () => {
  const { add, delay, job } = shop();
  await delay("1h");
  const { id } = await add(1);
  assert.match(lossesOf(await job(id)).warnings.join(), /without the unread signals/);
});

Deno.test("a successor has the restrictions of its sender's API key", async () => {
  const { pass, job, world } = shop();
  const terms = { namespaces: ["shop"], limits: { handlers: ["cart"], waitingMax: null } };
  const send = async (span: string) => {
    const spec = { ...SPEC_DEFAULTS, ...terms, name: "cart", queue: "shop", runAtMs: 0 };
    const signal = { name: "add", body: "1" };
    const gate = { mode: "unique", key: "k", windowMs: null, onConflict: "keep", signal } as const;
    const outcome = submitOne(world.jobs, { spec, naming: { kind: "gated", gate } });
    await pass(span);
    return await outcome as { record: { id: string } };
  };
  await send("65s");
  const { signals } = await job((await send("10s")).record.id);
  const { namespaces, limits } = (await world.jobs.get(signals.successor))!.job.spec;
  assert.deepEqual({ namespaces, limits }, terms);
});

Deno.test("options that have no meaning beside a signal are refused", async () => {
  const { add, ask, count } = shop();
  const rule = (fields: Json) => ({ unique: { key: "k", ...fields } });
  const refused: [Json, RegExp][] = [
    [{ unique: undefined }, /needs unique.key/],
    [{ id: "own" }, /several jobs in a row/],
    [rule({ window: "1h" }), /window can't be used with signal/],
    ...["reject", "replace", "queue-one"].map((
      onConflict,
    ): [Json, RegExp] => [rule({ onConflict }), /can't be used with signal/]),
    [rule({ onConflict: "keep", ifDelayed: "replace" }), /ifDelayed can't be used with signal/],
    [rule({ onConflict: "keep", ifRunning: "queue-one" }), /ifRunning can't be used with signal/],
    [{ debounce: { key: "k", wait: "1s" } }, /can't be used together/],
    [{ throttle: { key: "k", every: "1s" } }, /can't be used together/],
    [{ schedule: { every: "1h" } }, /can't be used together/],
    [{ collect: { wait: "1s" } }, /can't be used with collect/],
    [{ delay: "1h" }, /delay.*signals of others.*a delayed job that sends it/],
    [{ runAt: "2028-01-01T00:00:00Z" }, /runAt.*signals of others/],
    [{ expires: "1h" }, /expires.*signals of others.*declare it in the handler/],
    [{ priority: 0 }, /priority.*signals of others/],
    [{ sla: { cancelAfter: "1h" } }, /sla.*signals of others/],
    [{ signal: { name: "no spaces" } }, /signal.name/],
    [{ signal: { name: "add", body: "x".repeat(65_536) } }, /at most 65536 bytes/],
    [{ payload: "x".repeat(65_536) }, /with a signal, it must be at most 65536 bytes/],
  ];
  for (const [options, why] of refused) {
    const { code, text } = await add(1, options);
    assert.ok(code === 400 || code === 413, text);
    assert.match(text, why);
  }
  const job = { name: "cart", signal: { name: "add" } };
  assert.equal((await ask("POST /flow", { jobs: [{ job }] })).code, 400);
  assert.equal((await ask("POST /schedule", { every: "1h", job })).code, 400);
  assert.equal(await count(), 0);
});

Deno.test("a signal's body keeps its digits, and other members of that name stay what they are", async () => {
  const { ask } = shop();
  await ask("PUT /queue/default", { paused: true });
  const body = '{"id":12345678901234567890,"price":1.50}';
  const { id, metadata } = await ask(
    "POST /job",
    `{"name":"cart","metadata":{"body":"b"},"unique":{"key":"k"},"signal":{"name":"add","body":${body}}}`,
  );
  assert.deepEqual(metadata, { body: "b" });
  assert.ok((await ask(`GET /job/${id}/timeline`)).text.includes(body));
});
