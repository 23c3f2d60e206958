/** A client's repetition after a lost answer, when the job may have run and been deleted meanwhile. */
import assert from "node:assert/strict";
import { defineJob } from "../../mod.ts";
import { makeWorld } from "../../node/test_node/test_node.ts";
import { TimeKeeper } from "../../node/test_node/time_keeper.ts";
import { createClient, RefusedError } from "../../sdk/typescript/client.ts";

const AT_ONCE = { retention: { completed: 0 } };

/** What happens to a request instead of a plain answer. */
type Mishap = (ask: () => Promise<Response>) => Promise<Response>;

const answerLost: Mishap = (ask) => ask().then(() => new Response("", { status: 524 }));
const requestLost: Mishap = () => Promise.reject(new TypeError("connection reset"));

/** A client whose next requests meet `mishaps`. While it waits, the node has `pause` to run and delete jobs. */
function setup({ config = {}, pause = "2m" } = {}) {
  const runs: unknown[] = [];
  const handlers = [defineJob({
    name: "work",
    run: (ctx, payload) => {
      ctx.log("ran");
      runs.push(payload);
    },
  })];
  const world = makeWorld({ handlers, config, startMs: Date.parse("2027-01-01T00:00:00Z") });
  const time = new TimeKeeper(world, { patienceMs: 20_000 });
  const mishaps: Mishap[] = [];
  const ages: (string | null)[] = [];
  // The node's own sweeps follow the monotonic clock, which doesn't jump.
  const pass = async (span: string) => {
    await time.pass(span);
    await world.store.sweep({ nowMs: time.nowMs, limit: 500 });
  };
  let passing: Promise<void> | undefined;
  const client = createClient({
    url: "http://localhost",
    wait: () => passing ??= pass(pause).finally(() => passing = undefined),
    fetch: (input, init) => {
      const request = new Request(input, init);
      ages.push(request.headers.get("retry-age"));
      const ask = () => time.fetch(request);
      return mishaps.shift()?.(ask) ?? ask();
    },
  });
  return { client, mishaps, runs, ages, time, pass, clock: world.clock };
}

function isUntraceable(error: unknown): boolean {
  assert.ok(error instanceof RefusedError);
  assert.deepEqual([error.kind, error.idempotencyKey], ["unknown-outcome", undefined]);
  assert.match(error.message, /purged since, or deleted after a short retention/);
  return true;
}

Deno.test("a job that has run and was deleted isn't made again, however it is named and sent", async () => {
  const { client, mishaps, runs, ages, time } = setup({ config: AT_ONCE });
  const namings = (n: number) => [{}, { id: `own-${n}` }, { idempotencyKey: `key-${n}` }];
  for (const naming of namings(1)) {
    mishaps.push(answerLost);
    await assert.rejects(client.submit("work", "alone", naming), isUntraceable);
  }
  mishaps.push(answerLost);
  await Promise.all(
    namings(2).map((naming) =>
      assert.rejects(client.submit("work", "batch", naming), isUntraceable)
    ),
  );
  mishaps.push(answerLost);
  const bulk = { name: "work", payload: "bulk" };
  const outcomes = await client.submitMany([bulk, { ...bulk, id: "own-3" }]);
  assert.deepEqual(outcomes.map(({ kind }) => kind), ["unknown", "unknown"]);
  mishaps.push(answerLost);
  const flow = { jobs: [{ job: { name: "work", payload: "flow" } }] };
  await assert.rejects(client.flows.submit(flow), isUntraceable);
  await time.pass("1m");
  assert.equal(runs.join(), "alone,alone,alone,batch,batch,batch,bulk,bulk,flow");
  assert.equal(ages.length, 2 * 6);
});

Deno.test("a repetition finds a short-lived job that is still there, and makes one that can't be gone", async () => {
  const { client, mishaps, runs, time } = setup({ pause: "0s" });
  const refused = new TypeError("fetch failed", {
    cause: Object.assign(new Error(), { code: "ECONNREFUSED" }),
  });
  const cases = [
    [answerLost, { ...AT_ONCE, delay: "10s" }],
    [answerLost, { ...AT_ONCE, delay: "10s", idempotencyKey: "key" }],
    [requestLost, { ...AT_ONCE, delay: "1d" }],
    [requestLost, {}],
    [() => Promise.reject(refused), AT_ONCE],
    [() => Promise.resolve(new Response("", { status: 503 })), AT_ONCE],
  ] as const;
  for (const [at, [mishap, options]] of cases.entries()) {
    mishaps.push(mishap);
    await client.submit("work", at, options);
  }
  await time.pass("25h");
  assert.deepEqual(runs.sort(), [...cases.keys()]);
});

Deno.test("a first try is accepted in a batch with a repetition", async () => {
  const { time } = setup({ config: AT_ONCE });
  const send = (path: string, age: string, body: unknown) =>
    time.fetch(
      new Request(`http://localhost${path}`, {
        method: "POST",
        headers: { "content-type": "application/json", "retry-age": age },
        body: JSON.stringify(body),
      }),
    );
  const jobs = (prefix: string) => [0, 1, 2].map((n) => ({ name: "work", id: prefix + n }));
  const batch = await send("/jobs/batch", "1,0", {
    submissions: jobs("a").map((job) => ({ job })),
  });
  assert.deepEqual((await batch.json()).outcomes.map(({ status }: Response) => status), [
    504,
    202,
    202,
  ]);
  const bulk = await send("/jobs", "0, 1", jobs("b"));
  assert.deepEqual((await bulk.json()).jobs, [{ index: 0, id: "b0" }]);
  assert.equal((await send("/job", "soon", { name: "work" })).status, 400);
});

Deno.test("a job that is deleted before the client has compared it leaves the outcome unknown", async () => {
  const { client, mishaps, pass } = setup({ pause: "0s" });
  mishaps.push(answerLost, (ask) => ask(), (ask) => pass("2m").then(ask));
  const submitted = client.submit("work", 1, { ...AT_ONCE, id: "own", delay: "10s" });
  await assert.rejects(submitted, { kind: "unknown-outcome" });
});

Deno.test("result() has the exact result of a job that is gone, with any options of the client", async () => {
  const large = 1970670598291982290n;
  const handlers = [defineJob({ name: "same", bigint: true, run: (_, payload) => payload })];
  const cases = [
    [{}, 7, 7],
    [{}, large, large],
    [{ bigint: true }, { id: large }, { id: large }],
    [{ batch: false }, 7, 7],
    [{ batch: false, bigint: true }, large, large],
  ] as const;
  for (const [options, payload, result] of cases) {
    const world = makeWorld({ handlers, config: {}, startMs: Date.parse("2027-01-01T00:00:00Z") });
    const time = new TimeKeeper(world, { patienceMs: 20_000 });
    const fetch: typeof globalThis.fetch = (input, init) => time.fetch(new Request(input, init));
    const client = createClient({ url: "http://localhost", fetch, ...options });
    const job = await client.submit("same", payload, AT_ONCE);
    await time.pass("10s");
    await world.store.sweep({ nowMs: time.nowMs, limit: 500 });
    await assert.rejects(job.get(), /404/);
    assert.deepEqual(await job.result(), result);
    await assert.rejects(client.job("unknown").result(), /404/);
  }
});

Deno.test("a repetition has no warning, whether its first try has arrived or not, on every route", async () => {
  const { client, mishaps, runs, time } = setup({ pause: "6s" });
  const calls = {
    alone: async () => [await client.submit("work", 1)],
    "own id": async () => [await client.submit("work", 1, { id: crypto.randomUUID() })],
    key: async () => [await client.submit("work", 1, { idempotencyKey: crypto.randomUUID() })],
    batch: () => Promise.all([client.submit("work", 1), client.submit("work", 2)]),
    list: async () =>
      (await client.submitMany([{ name: "work" }])).map((one) =>
        one.kind === "accepted" ? one.job : assert.fail(one.kind)
      ),
  };
  for (const [name, call] of Object.entries(calls)) {
    for (const mishap of [undefined, answerLost, requestLost]) {
      runs.length = 0;
      if (mishap) mishaps.push(mishap);
      const jobs = await call();
      await time.pass("1s");
      assert.equal(runs.length, jobs.length, name);
      for (const { warnings } of jobs) assert.deepEqual(warnings ?? [], [], name);
    }
  }
  const flow = { jobs: [{ job: { name: "work" } }] };
  for (const mishap of [answerLost, requestLost]) {
    mishaps.push(mishap);
    const { warnings } = await client.flows.submit(flow);
    assert.deepEqual(warnings ?? [], []);
  }
  await client.queues.put("default", { paused: true });
  mishaps.push(answerLost);
  const signalled = await client.submit("work", 1, {
    unique: { key: "k" },
    signal: { name: "s" },
  });
  assert.deepEqual(signalled.warnings ?? [], []);
});

Deno.test("a repeated item or signal for a key takes effect once and needs no warning, although its job was purged", async () => {
  const all: object[] = [{ collect: { wait: "1h" } }, {
    unique: { key: "k" },
    signal: { name: "s" },
  }];
  for (const options of all) {
    for (const hasSuccessor of [false, true]) {
      const { client, mishaps, time } = setup({ pause: "6s" });
      const other = createClient({
        url: "http://localhost",
        fetch: (...asked) => time.fetch(new Request(...asked)),
      });
      await client.queues.put("default", { paused: true });
      mishaps.push(async (ask) => {
        const answer = await ask();
        const job = client.job((await answer.json()).id);
        await job.cancel();
        await job.purge();
        await time.pass("1s");
        if (hasSuccessor) await other.submit("work", 2, options);
        return new Response("", { status: 524 });
      });
      const { id } = await client.submit("work", 1, options);
      await assert.rejects(client.job(id).get(), { status: 404 });
      assert.equal((await client.counts()).total, +hasSuccessor);
      mishaps.push(requestLost);
      assert.equal((await client.submit("work", 3, options)).warnings, undefined);
    }
  }
});

Deno.test("a repeated signal warns only if another job may have had its id", async () => {
  const { client, mishaps, time } = setup({ pause: "0s" });
  const submit = () => client.submit("work", 1, { id: "own", delay: "1h" });
  const job = await submit();
  await time.pass("1m");
  const replaced: Mishap = async (ask) => {
    const answer = await answerLost(ask);
    await job.cancel();
    await job.purge();
    await submit();
    return answer;
  };
  const { warn } = console;
  const warnings: string[] = [];
  console.warn = (text) => warnings.push(text);
  try {
    for (const mishap of [answerLost, requestLost, replaced]) {
      assert.deepEqual(warnings, []);
      mishaps.push(mishap);
      await job.signal("s");
    }
    await job.signal("s");
  } finally {
    console.warn = warn;
  }
  assert.equal(warnings.length, 1);
  assert.match(warnings[0]!, /another job had this id before, it may have got the signal too/);
});

type Setup = ReturnType<typeof setup>;

/** A client on the same node whose requests are all answered. */
function operatorOf({ time }: Setup) {
  return createClient({
    url: "http://localhost",
    fetch: (...asked) => time.fetch(new Request(...asked)),
  });
}

/** The request is carried out, then `meanwhile` happens, and the answer is lost. */
function lostAfter(meanwhile: () => Promise<unknown>): Mishap {
  return async (ask) => {
    const answer = await answerLost(ask);
    await meanwhile();
    return answer;
  };
}

/** Lets the node's jobs run, and purges them all. */
async function runAndPurge(node: Setup): Promise<void> {
  const operator = operatorOf(node);
  await node.time.pass("1s");
  await operator.matching({ state: "completed" }).apply("purge");
  assert.equal((await operator.counts()).total, 0);
}

Deno.test("a job that is purged before the client's repetition runs once, however it is named and sent", async () => {
  const node = setup({ pause: "6s" });
  const { client, mishaps, runs, time } = node;
  const namings = (n: string) => [{}, { unique: { key: n } }];
  const unknown = (
    n: string,
  ) => [{ id: n }, { idempotencyKey: n }, { id: `${n}+`, unique: { key: n } }];
  const lose = () => mishaps.push(lostAfter(() => runAndPurge(node)));
  for (const naming of namings("a")) {
    lose();
    await client.submit("work", "alone", naming);
  }
  for (const naming of unknown("b")) {
    lose();
    await assert.rejects(client.submit("work", "named", naming), isUntraceable);
  }
  lose();
  await Promise.all(namings("c").map((naming) => client.submit("work", "batch", naming)));
  for (const options of [{}, { debounce: { key: "d", wait: 1 } }]) {
    const first = {
      name: "work",
      payload: "list",
      ...options.debounce && { unique: { key: "d" } },
    };
    lose();
    const outcomes = await client.submitMany([first, {
      name: "work",
      payload: "list",
      ...options,
    }]);
    assert.deepEqual(outcomes.map(({ kind }) => kind), ["accepted", "accepted"]);
  }
  lose();
  await client.flows.submit({ jobs: [{ job: { name: "work", payload: "flow" } }] });
  await time.pass("1m");
  assert.equal(runs.join(), "alone,alone,named,named,named,batch,batch,list,list,list,list,flow");
});

Deno.test("a unique job that has ended before the client's repetition runs once, even if its key has gone on", async () => {
  for (const onConflict of ["reject", "keep"] as const) {
    for (const hasSuccessor of [false, true]) {
      const node = setup({ pause: "6s" });
      const unique = { key: "k", onConflict };
      node.mishaps.push(lostAfter(async () => {
        await node.time.pass("1s");
        if (hasSuccessor) await operatorOf(node).submit("work", "other", { unique });
      }));
      const job = await node.client.submit("work", "once", { unique });
      await node.time.pass("1m");
      assert.deepEqual(node.runs, hasSuccessor ? ["once", "other"] : ["once"]);
      assert.equal((await job.get()).payload, "once");
      await node.client.submit("work", "once", { unique });
      await node.time.pass("1s");
      assert.equal(node.runs.filter((one) => one === "once").length, 2);
    }
  }
});

Deno.test("a repetition finds its unique job although another handler has the key by now", async () => {
  const node = setup({ pause: "6s" });
  const unique = { key: "k", onConflict: "keep" } as const;
  node.mishaps.push(lostAfter(async () => {
    await node.time.pass("1s");
    await operatorOf(node).submit("other", null, { unique, delay: "1h" });
  }));
  const job = await node.client.submit("work", "once", { unique });
  assert.equal((await job.get()).payload, "once");
  node.mishaps.push(requestLost);
  await assert.rejects(node.client.submit("work", "new", { unique }), { status: 409 });
  assert.deepEqual(node.runs, ["once"]);
});

Deno.test("a displaced job doesn't come back with the client's repetition", async () => {
  const node = setup({ pause: "6s" });
  const unique = { key: "k", onConflict: "keep", ifDelayed: "replace" } as const;
  const options = { unique, delay: "1m" };
  node.mishaps.push(lostAfter(() => operatorOf(node).submit("work", "new", options)));
  // Only the later jobs of a list are repeated with such a rule.
  await node.client.submitMany([
    { name: "work", payload: "first", unique: { key: "other" } },
    { name: "work", payload: "old", ...options },
  ]);
  await node.time.pass("5m");
  assert.deepEqual(node.runs, ["first", "new"]);
});

Deno.test("a job that a command lets go earlier than its request says runs once", async () => {
  const commands = [
    [{}, "amend", AT_ONCE],
    [{ ...AT_ONCE, delay: "1d" }, "run", {}],
  ] as const;
  for (const [options, command, body] of commands) {
    const node = setup({ pause: "6s" });
    node.mishaps.push(async (ask) => {
      const { id } = await (await ask()).json();
      const answer = await node.time.fetch(
        new Request(`http://localhost/job/${id}/${command}`, {
          method: "POST",
          headers: { "content-type": "application/json" },
          body: JSON.stringify(body),
        }),
      );
      assert.ok(answer.ok, await answer.text());
      return new Response("", { status: 524 });
    });
    await node.client.submit("work", command, options);
    await node.time.pass("25h");
    assert.deepEqual(node.runs, [command]);
  }
});

Deno.test("a program purges a job and submits its id again, and that job is protected too", async () => {
  const node = setup({ pause: "0s" });
  const { client, mishaps, runs, time } = node;
  for (const run of [1, 2, 3]) {
    await client.submit("work", run, { id: "own" });
    await runAndPurge(node);
  }
  await time.pass("9m");
  // The earlier jobs are from before this call, so they don't count for it.
  mishaps.push(requestLost);
  await client.submit("work", 4, { id: "own" });
  await runAndPurge(node);
  await time.pass("2m");
  // A repetition has made the last job, so this call is asked to come again (submit.F3).
  mishaps.push((ask) => ask(), lostAfter(() => runAndPurge(node)));
  await assert.rejects(client.submit("work", 5, { id: "own" }), isUntraceable);
  await time.pass("1m");
  assert.deepEqual(runs, [1, 2, 3, 4, 5]);
});

Deno.test("a repetition that is older than tombstones finds its job, but creates none", async () => {
  const { time } = setup();
  const send = async (id: string, ageS: number) => {
    const headers = { "content-type": "application/json", "retry-age": String(ageS) };
    const body = JSON.stringify({ name: "work", id });
    return (await time.fetch(
      new Request("http://localhost/job", { method: "POST", headers, body }),
    ))
      .status;
  };
  assert.deepEqual([await send("a", 570), await send("a", 571), await send("b", 571)], [
    202,
    409,
    504,
  ]);
});

/** The client gives up its next request, which arrives when the result is called. */
function holdUp({ mishaps }: Setup): () => Promise<Response> {
  let arrive: () => Promise<Response>;
  mishaps.push((ask) => requestLost(arrive = ask));
  return () => arrive();
}

const NAMINGS = [{}, { id: "own" }, { idempotencyKey: "key" }, { id: "own", unique: { key: "k" } }];

Deno.test("a first try that arrives after its repetition's job was deleted creates none (job.TS2)", async () => {
  for (const naming of NAMINGS) {
    for (const isPurged of [true, false]) {
      const node = setup({ pause: "0s" });
      const arrive = holdUp(node);
      const retention = { completed: "1m" };
      const job = await node.client.submit("work", "once", { ...naming, retention });
      if (isPurged) {
        await runAndPurge(node);
        await assert.rejects(job.get(), { status: 404 });
        const logs = await node.time.fetch(new Request(`http://localhost/job/${job.id}/logs`));
        assert.equal(logs.status, 404);
      }
      await node.pass("9m");
      assert.ok((await arrive()).status >= 500);
      await node.pass("1m");
      assert.deepEqual(node.runs, ["once"], JSON.stringify([naming, isPurged]));
    }
  }
});

Deno.test("a program can use the name of a repetition's job again, after its purge or retention", async () => {
  for (const naming of NAMINGS.slice(1)) {
    for (const isPurged of [true, false]) {
      const node = setup({ pause: "0s" });
      node.mishaps.push(requestLost);
      await node.client.submit("work", 1, { ...naming, retention: { completed: "1m" } });
      await (isPurged ? runAndPurge(node) : node.pass("2m"));
      await node.client.submit("work", 2, naming);
      await node.pass("1s");
      assert.deepEqual(node.runs, [1, 2], JSON.stringify([naming, isPurged]));
    }
  }
});

Deno.test("an upfront flow can use the id of a repetition's purged job", async () => {
  const node = setup({ pause: "0s" });
  node.mishaps.push(requestLost);
  await node.client.submit("work", 1, { id: "own" });
  await runAndPurge(node);
  const jobs = [{ key: "own", jobId: "own", job: { name: "work", payload: 2 } }];
  await node.client.flows.submit({ upfront: true, jobs });
  // The flow pauses between its tries by the monotonic clock.
  for (let ticks = 0; ticks < 100 && node.runs.length < 2; ticks++) await node.clock.tick();
  assert.deepEqual(node.runs, [1, 2]);
});

Deno.test("the repetition of a merged try isn't refused for another handler's job that came later", async () => {
  for (const [hasRun, status] of [[true, 504], [false, 409]] as const) {
    const node = setup();
    const operator = operatorOf(node);
    const unique = { key: "k", onConflict: "replace" } as const;
    const send = (ageS: number) =>
      node.time.fetch(
        new Request("http://localhost/job", {
          method: "POST",
          headers: {
            "content-type": "application/json",
            "batch-token": "token",
            "retry-age": String(ageS),
          },
          body: JSON.stringify({ name: "work", payload: "merged", unique }),
        }),
      );
    await operator.submit("work", "first", { unique, delay: hasRun ? "1h" : 0 });
    if (hasRun) assert.equal((await send(0)).status, 202);
    await node.time.pass("1s");
    await operator.submit("other", null, { unique, delay: "1h" });
    if (!hasRun) await node.time.pass("1m");
    assert.equal((await send(2)).status, status);
    assert.deepEqual(node.runs, [hasRun ? "merged" : "first"]);
  }
});

Deno.test("a purged job that keeps its id is missing, and says why its id is refused once", async () => {
  const node = setup({ pause: "0s" });
  node.mishaps.push(requestLost);
  const job = await node.client.submit("work", 1, { id: "own" });
  await runAndPurge(node);
  const commands = [
    () => job.cancel(),
    () => job.retry(),
    () => job.purge(),
    () => job.signal("a"),
  ];
  for (const command of commands) await assert.rejects(command(), { status: 404 });
  const client = createClient({
    url: "http://localhost",
    fetch: (input, init) => node.time.fetch(new Request(input, init)),
    attempts: 1,
  });
  const refusal = { status: 503, message: /delayed original.*send it again/ };
  await assert.rejects(client.submit("work", 2, { id: "own" }), refusal);
});
