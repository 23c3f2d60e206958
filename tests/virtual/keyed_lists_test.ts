/** Lists of unique, debounced and throttled jobs: their outcomes, their order and their cost. */
import assert from "node:assert/strict";
import { Fault } from "../../runtime/fault.ts";
import { fnv1a } from "../../runtime/ids.ts";
import {
  type AnyHandlers,
  type BulkJob,
  type BulkOutcome,
  createClient,
} from "../../sdk/typescript/client.ts";
import { commandNode } from "../support/command_node.ts";
import { storeCallsOf } from "../support/store_calls.ts";

type Job = BulkJob<AnyHandlers>;
/** Stands between client and node; `pass` gets the node's response, and may remove a header. */
type Proxy = (body: string, pass: (without?: string) => Promise<Response>) => Promise<Response>;

const RULES = {
  unique: (key: string) => ({ unique: { key } }),
  debounce: (key: string) => ({ debounce: { key, wait: "1s" } }),
  throttle: (key: string) => ({ throttle: { key, every: "1m" } }),
} as const;

const listOf = (length: number, options: (key: string) => object): Job[] =>
  Array.from({ length }, (_, at) => ({ name: "note", payload: at, ...options(`k${at}`) }));
const refusal = (status: number) => Promise.resolve(Response.json({ status }, { status }));
const kindsOf = (outcomes: readonly BulkOutcome[]) => outcomes.map(({ kind }) => kind);

/** A node whose queues are paused until `run`, which returns the payloads of each in the order of their starts. */
async function setup(proxy: Proxy = (_, pass) => pass(), wait = () => Promise.resolve()) {
  const ran: unknown[] = [];
  const node = commandNode({ note: (_, payload) => void ran.push(payload) });
  await node.client.queues.put("default", { paused: true, concurrency: 1 });
  await node.client.queues.put("ordered", { paused: true, perKey: { ordered: true } });
  const requests: string[] = [];
  const client = createClient({
    url: "http://localhost",
    wait,
    fetch: (url, init) => {
      requests.push(new URL(String(url)).pathname);
      return proxy(String(init?.body), (without) => {
        const headers = new Headers(init?.headers);
        if (without) headers.delete(without);
        return node.send(url, { ...init, headers });
      });
    },
  });
  const run = async (span = "5m") => {
    for (const queue of ["default", "ordered"]) {
      await node.client.queues.put(queue, { paused: false });
      await node.pass(span);
    }
    return ran;
  };
  return { ...node, client, requests, run };
}

/** Runs of jobs with like options. Keys and ids repeat, and some jobs are invalid. */
function drawList(seed: number): Job[] {
  const draw = (what: string, below: number) => (fnv1a(`${what} ${seed} of a list`) >>> 8) % below;
  return Array.from({ length: 120 }, (_, at) => {
    const key = `k${draw(`${at} key`, 25)}`;
    const onConflict =
      (["reject", "keep", "replace", "queue-one"] as const)[draw(`${at} rule`, 4)]!;
    const unique = { key, onConflict };
    const choices = [
      {},
      { unique },
      { unique },
      { unique, id: `id-${draw(`${at} id`, 8)}` },
      { unique: { key: `ordered-${key}`, onConflict }, queue: "ordered", concurrencyKey: "a" },
      RULES.debounce(key),
      RULES.throttle(key),
    ];
    const options = choices[draw(`${at >> seed % 5} options`, choices.length)];
    return {
      name: "note",
      payload: at,
      ...options,
      ...(draw(`${at} bad`, 15) === 0 && { priority: 99 }),
    };
  });
}

/** With each id replaced by the place where it is first named. */
function comparable(outcomes: readonly BulkOutcome[]) {
  const ids = outcomes.map((one) =>
    one.kind === "accepted" ? one.job.id : Reflect.get(one.problem, "id")
  );
  return outcomes.map((one, at) => [
    one.kind,
    ids.indexOf(ids[at]),
    one.kind === "accepted"
      ? [one.job.deduplicated, one.job.warnings]
      : [one.problem.status, one.problem.detail?.replace(ids[at], "ID")],
  ]);
}

Deno.test("a list has the outcomes and the order of its jobs submitted one by one", async () => {
  let requests = 0;
  const proxies: Record<string, Proxy> = {
    direct: (_, pass) => pass(),
    "refused now and then": (_, pass) =>
      ++requests % 3 ? pass() : refusal(requests % 2 ? 429 : 503),
    "a proxy without the route": (body, pass) => body.includes('"serial"') ? refusal(404) : pass(),
  };
  for (let seed = 0; seed < 10; seed++) {
    const jobs = drawList(seed);
    const alone = await setup();
    const outcomes: BulkOutcome[] = [];
    for (const job of jobs) outcomes.push(...await alone.client.submitMany([job]));
    assert.ok(!alone.requests.includes("/jobs/batch"));
    const ran = await alone.run();
    for (const [name, proxy] of Object.entries(proxies)) {
      const { client, run } = await setup(proxy);
      assert.deepEqual(
        comparable(await client.submitMany(jobs)),
        comparable(outcomes),
        `${name}, seed ${seed}`,
      );
      assert.deepEqual(await run(), ran, `${name}, seed ${seed}`);
    }
  }
});

Deno.test("a new key takes one read and one commit, and a list of them few requests", async () => {
  for (const rule of Object.values(RULES)) {
    const { client, world: { store }, requests } = await setup();
    const jobs = listOf(1_000, rule);
    const list = await storeCallsOf(store, () => client.submitMany(jobs));
    assert.deepEqual(requests, ["/jobs/batch", "/jobs/batch"]);
    assert.deepEqual(list, { loads: 8, reads: 1_000, commits: 8, writes: 3_000 });
    const one = await storeCallsOf(store, () => client.submit("note", null, rule("new")));
    assert.deepEqual(one, { loads: 1, reads: 1, commits: 1, writes: 3 });
    const again = await storeCallsOf(store, () => client.submitMany(jobs));
    assert.ok(again.loads <= 40 && again.commits <= 20, JSON.stringify(again));
  }
});

Deno.test("jobs with new keys don't overtake those whose keys were used before (submit.KR1)", async () => {
  const { client, run } = await setup();
  const jobs = listOf(200, RULES.unique);
  for (const one of await client.submitMany(jobs.filter((_, at) => at % 3 === 0))) {
    if (one.kind === "accepted") await one.job.cancel();
  }
  await client.submitMany(jobs);
  assert.deepEqual(await run(), jobs.map(({ payload }) => payload));
});

Deno.test("a key that is taken after it was read as new keeps its holder (system.C7)", async () => {
  const { client, world: { store }, run } = await setup();
  const { id } = await client.submit("note", 1, RULES.unique("a"));
  const { load } = store;
  store.load = () => {
    store.load = load;
    return Promise.resolve([undefined]);
  };
  const second = await client.submit("note", 2, { unique: { key: "a", onConflict: "keep" } });
  assert.deepEqual([second.id, await run()], [id, [1]]);
});

Deno.test("a lost batch leaves only its first job in doubt, and runs none twice (submit.ET1)", async () => {
  const queueOne = (key: string) => ({ unique: { key, onConflict: "queue-one" as const } });
  for (const rule of [RULES.debounce, RULES.throttle, queueOne]) {
    for (const fate of ["lost", "late", "accepted", "run"]) {
      let late: (() => Promise<Response>) | undefined;
      const node = await setup(async (body, pass): Promise<Response> => {
        if (!body.includes('"serial"')) return pass();
        if (fate === "late") late = pass;
        else if (fate !== "lost") await pass();
        if (fate === "run") await node.run("1m");
        return refusal(502);
      });
      await node.client.submit("note", "replaced", rule("old"));
      const jobs = ["a", "old", "a", "b", "old", "b", "c"]
        .map((key, at) => ({ name: "note", payload: at, ...rule(key) }));
      const kinds = kindsOf(await node.client.submitMany(jobs));
      assert.deepEqual(kinds, ["unknown", ...Array(6).fill("accepted")], fate);
      await late?.();
      assert.deepEqual((await node.run()).toSorted(), [2, 4, 5, 6], fate);
    }
  }
});

Deno.test("a job of a lost batch stays in doubt if its key has gone on to another job", async () => {
  const node = await setup(async (body, pass): Promise<Response> => {
    const response = await pass();
    if (!body.includes('"serial"')) return response;
    await node.run();
    await node.client.submit("note", "later", RULES.debounce("k1"));
    return refusal(504);
  });
  await node.client.submit("note", "replaced", RULES.debounce("k1"));
  const outcomes = await node.client.submitMany(listOf(3, RULES.debounce));
  assert.deepEqual(kindsOf(outcomes), ["unknown", "unknown", "accepted"]);
  assert.deepEqual((await node.run()).toSorted(), [0, 1, 2, "later"]);
});

Deno.test("a job that is repeated doesn't replace a later one of its key (submit.SB3)", async () => {
  const { client, world: { store }, run } = await setup();
  const { load } = store;
  store.load = () => {
    store.load = load;
    return Promise.reject(new Fault("store.load", "unavailable", { message: "down" }));
  };
  const outcomes = await client.submitMany(listOf(3, () => RULES.debounce("a")));
  assert.deepEqual([kindsOf(outcomes), await run()], [["accepted", "accepted", "accepted"], [2]]);
});

Deno.test("a full store refuses a new key as it does a plain job", async () => {
  const { client, world: { store } } = await setup();
  const apply = store.apply.bind(store);
  const full = new Fault("store.apply", "full", { message: "full" });
  store.apply = (batch) =>
    batch.some(({ kind }) => kind === "insert") ? Promise.reject(full) : apply(batch);
  const problemOf = (options: object) =>
    client.submit("note", 1, options).then(() => assert.fail(), (error) => error.problem);
  assert.deepEqual(await problemOf(RULES.unique("a")), await problemOf({}));
});

Deno.test("a list doesn't overtake an earlier call that isn't awaited", async () => {
  const { client, run } = await setup();
  await Promise.all([
    client.submit("note", "early", RULES.debounce("k1")),
    client.submitMany(listOf(3, RULES.debounce)),
  ]);
  assert.deepEqual((await run()).toSorted(), [0, 1, 2]);
});

Deno.test("a list stays behind a call of its concurrency key that waits for a retry (client.Q3)", async () => {
  const [refused, backoff] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  let requests = 0;
  const { client, run, pass } = await setup(
    (_, pass) => requests++ === 0 ? refusal(503) : pass(),
    () => (refused.resolve(), backoff.promise),
  );
  const line = { queue: "ordered", concurrencyKey: "a" };
  const early = client.submit("note", "early", line);
  await refused.promise;
  const list = client.submitMany(
    listOf(5, (key) => ({ unique: { key }, ...(key > "k1" && line) })),
  );
  await pass("1s");
  backoff.resolve();
  await Promise.all([early, list]);
  assert.deepEqual(await run(), [0, 1, "early", 2, 3, 4]);
});

Deno.test("unique jobs that have ended when their batch's answer is lost don't run again", async () => {
  const cases = [{}, { queue: "ordered", concurrencyKey: "a" }, { retention: { completed: 0 } }];
  for (const options of cases) {
    const node = await setup(async (body, pass): Promise<Response> => {
      const response = await pass();
      if (!body.includes('"serial"')) return response;
      await node.run("1m");
      return refusal(504);
    });
    const outcomes = await node.client.submitMany(
      listOf(3, (key) => ({ unique: { key }, ...options })),
    );
    assert.deepEqual([kindsOf(outcomes), await node.run()], [Array(3).fill("accepted"), [0, 1, 2]]);
  }
});

Deno.test("unique jobs run once if their batch never arrives, or after their repetitions", async () => {
  let arrive = () => refusal(500);
  const { client, run } = await setup((body, pass) => {
    if (!body.includes('"serial"')) return pass();
    arrive = pass;
    return refusal(504);
  });
  await client.submitMany(listOf(3, RULES.unique));
  assert.deepEqual(await run(), [0, 1, 2]);
  assert.equal((await arrive()).status, 200);
  assert.deepEqual(await run(), [0, 1, 2]);
});

Deno.test("a batch that arrives late doesn't undo what has replaced its jobs since (submit.ET2)", async () => {
  for (const hasOlderJob of [false, true]) {
    let arrive = () => refusal(500);
    const { client, run } = await setup((body, pass) =>
      body.includes('"serial"') ? (arrive = pass, refusal(502)) : pass()
    );
    if (hasOlderJob) await client.submit("note", "older", RULES.debounce("k1"));
    await client.submitMany(listOf(2, RULES.debounce));
    await client.submit("note", "newer", RULES.debounce("k1"));
    await arrive();
    assert.deepEqual((await run()).toSorted(), [0, "newer"]);
  }
});

Deno.test("a job of a lost batch that comes too late to replace its like is refused", async () => {
  const { client, run } = await setup((body, pass) =>
    body.includes('"serial"') ? refusal(502) : pass()
  );
  const jobs = listOf(2, (key) => ({ unique: { key, onConflict: "replace", window: "1h" } }));
  await client.submitMany(jobs.slice(1));
  await run("1m");
  assert.deepEqual(kindsOf(await client.submitMany(jobs)), ["unknown", "refused"]);
});

Deno.test("a proxy that removes a repetition's headers makes no job of a lost batch run twice", async () => {
  for (const header of ["batch-token", "retry-age"]) {
    const node = await setup(async (body, pass): Promise<Response> => {
      const response = await pass(header);
      if (!body.includes('"serial"')) return response;
      await node.run("1m");
      return refusal(502);
    });
    const jobs = listOf(3, (key) => ({ ...RULES.debounce(key), retention: { completed: 0 } }));
    const kinds = kindsOf(await node.client.submitMany(jobs));
    assert.deepEqual([kinds, await node.run()], [["unknown", "accepted", "accepted"], [0, 1, 2]]);
  }
});

Deno.test("jobs without retention don't run again when their batch is repeated much later", async () => {
  const { now } = Date;
  const node = await setup(async (body, pass): Promise<Response> => {
    const response = await pass();
    if (!body.includes('"serial"')) return response;
    await node.run("10m");
    Date.now = () => now() + 20 * 60_000;
    return refusal(504);
  });
  const outcomes = await node.client
    .submitMany(listOf(3, (key) => ({ unique: { key }, retention: { completed: 0 } })))
    .finally(() => Date.now = now);
  assert.deepEqual([kindsOf(outcomes), await node.run()], [Array(3).fill("unknown"), [0, 1, 2]]);
});

Deno.test("a key is remembered for a repetition although its job was deleted just before its check", async () => {
  const node = await setup(async (body, pass): Promise<Response> => {
    const response = await pass();
    if (!body.includes('"serial"')) return response;
    await node.run("2m");
    return refusal(504);
  });
  const jobs = listOf(2, (key) => ({ ...RULES.debounce(key), retention: { completed: 0 } }));
  await node.client.submitMany(jobs.slice(1));
  await node.pass("8m");
  await node.client.submitMany(jobs);
  assert.deepEqual((await node.run()).toSorted(), [0, 1]);
});

Deno.test("a flood of keyed jobs is refused at the limit of queued writes, before it is read", async () => {
  const { send, client, pass, world: { store } } = await setup();
  const { load } = store;
  const hanging = Promise.withResolvers<never>();
  store.load = () => hanging.promise;
  const post = (jobs: Job[]) =>
    send("http://localhost/jobs/batch", {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ submissions: jobs.map((job) => ({ job })) }),
    }).then((response) => response.json());
  const flood = Array.from({ length: 21 }, () => post(listOf(1_000, RULES.unique)));
  const { outcomes: [first] } = await Promise.race(flood);
  assert.match(first.problem.detail, /at most 20000 writes/);
  hanging.reject(new Fault("store.load", "unavailable", { message: "down" }));
  await Promise.all(flood);
  store.load = load;
  await pass("1s");
  assert.deepEqual(kindsOf(await client.submitMany(listOf(1, RULES.unique))), ["accepted"]);
});
