/** A handler that waits for another job's result goes on, or gets an error at once (deadlock.DL1, deadlock.DL2). */
import assert from "node:assert/strict";
import { defineJob, type HandlerContext } from "../../mod.ts";
import { createClient, type JobHandle } from "../../sdk/typescript/client.ts";
import { createTestNode, type TestNode } from "../../testing.ts";
import { commandNode } from "../support/command_node.ts";

type Client = TestNode["client"];

/** `sync` does `wait`, and returns its error. `part` returns its payload, and `middle` calls it. */
function waitingNode(
  wait: (client: Client, ctx: HandlerContext) => Promise<unknown>,
  slots = 10,
) {
  const handlers = [
    defineJob({ name: "part", run: (_, item) => item }),
    defineJob({ name: "middle", run: (ctx) => ctx.call("part", 1, { queue: "one" }) }),
    defineJob({ name: "sync", run: (ctx) => wait(node.client, ctx).catch(String) }),
  ];
  const node: TestNode = createTestNode({
    handlers,
    config: { node: { slots } },
    patienceMs: 5,
  });
  /** The results of so many `sync` jobs, which all end within seconds. */
  const run = async (count: number, options: object = {}) => {
    const jobs = await Promise.all(
      Array.from({ length: count }, () => node.client.submit("sync", null, options)),
    );
    await node.pass("3s");
    const ends = await Promise.all(jobs.map((job) => job.get()));
    assert.deepEqual(ends.map(({ state }) => state), ends.map(() => "completed"));
    return ends.map(({ result }) => result);
  };
  return { node, client: node.client, run };
}

function resultOf(name: string, options: object = {}) {
  return async (client: Client) => await (await client.submit(name, 1, options)).result();
}

/** Exactly one wait was refused, for this reason, and the others have their results. */
function assertOneRefusal(results: readonly unknown[], why: RegExp): void {
  const [refusal, ...others] = results.filter((result) => result !== 1);
  assert.match(String(refusal), /^RefusedError: 409 .* waits for job .*ctx\.call/);
  assert.match(String(refusal), why);
  assert.deepEqual(others, []);
}

Deno.test("when all slots wait, one wait is refused and the others go on; with a free slot, none is", async () => {
  const { run } = waitingNode(resultOf("part"), 3);
  assertOneRefusal(await run(3), /the 3 slots of its node/);
  assert.deepEqual(await run(2), [1, 1]);
});

for (
  const [settings, why] of [
    [{ concurrency: 2 }, /the 2 that its queue allows/],
    [{ perKey: { concurrency: 2 } }, /the 2 that its key allows/],
  ] as const
) {
  Deno.test(`a wait is refused only when waiting handlers use up ${JSON.stringify(settings)}`, async () => {
    const options = { queue: "q", concurrencyKey: "ann" };
    const { client, run } = waitingNode(resultOf("part", { ...options, delay: 500 }));
    await client.queues.put("q", settings);
    assertOneRefusal(await run(2, options), why);
    assert.deepEqual(await run(1, options), [1]);
  });
}

Deno.test("a wait for a job in another queue is refused while the waiter has its tenant's only permit", async () => {
  const options = { queue: "q", concurrencyKey: "ann" };
  const { client, run } = waitingNode(resultOf("part", { ...options, queue: "other", delay: 500 }));
  await client.tenants.put("ann", { concurrency: 1 });
  assertOneRefusal(await run(1, options), /the 1 that its tenant allows/);
  assert.deepEqual(await run(1, { ...options, concurrencyKey: "bob" }), [1]);
});

Deno.test("a wait for a job behind the waiter's ordered key is refused, but not for one with another key", async () => {
  const options = { queue: "q", concurrencyKey: "ann" };
  const { client, run } = waitingNode(resultOf("part", options));
  await client.queues.put("q", { perKey: { ordered: true } });
  assertOneRefusal(await run(1, options), /the waiting job's ordered key/);
  assert.deepEqual(await run(1, { ...options, concurrencyKey: "bob" }), [1]);
});

for (const [onConflict, why] of [["queue-one", /unique key/], ["keep", /own result/]] as const) {
  Deno.test(`a wait for the waiter's own unique key is refused, with ${onConflict}`, async () => {
    const unique = { key: "k", onConflict };
    let runs = 0;
    const { run } = waitingNode(async (client) =>
      ++runs === 1 ? await resultOf("sync", { unique })(client) : 1
    );
    assertOneRefusal(await run(1, { unique }), why);
  });
}

Deno.test("a wait is refused if the awaited job's child, or its parent in a flow, needs the waiter's place", async () => {
  const afterPart = async (client: Client) => {
    await client.flows.submit({
      upfront: true,
      jobs: [
        { key: "first", jobId: "first", job: { name: "part", queue: "one" } },
        { key: "last", jobId: "last", job: { name: "part" }, dependsOn: ["first"] },
      ],
    });
    return await client.job("last").ended();
  };
  for (const wait of [resultOf("middle"), afterPart]) {
    const { client, run } = waitingNode(wait);
    await client.queues.put("one", { concurrency: 1 });
    assertOneRefusal(await run(1, { queue: "one" }), /the 1 that its queue allows/);
  }
});

Deno.test("a wait goes on while a job that waits for nothing has the other place", async () => {
  const work = Promise.withResolvers<number>();
  const { node, client } = waitingNode(
    (client, { jobId }) => jobId === "busy" ? work.promise : resultOf("part")(client),
    2,
  );
  await client.submit("sync", null, { id: "busy" });
  const job = await client.submit("sync", null);
  await node.pass("3s");
  assert.equal((await job.get()).state, "running");
  work.resolve(0);
  assert.equal(await job.result(), 1);
});

Deno.test("a wait below 1,000 awaits is refused as soon as any other", async () => {
  const below = async (depth: number, client: Client): Promise<unknown> =>
    await (depth === 0 ? resultOf("part")(client) : below(depth - 1, client));
  const { run } = waitingNode((client) => below(1_000, client), 1);
  assertOneRefusal(await run(1), /slot/);
});

Deno.test("a race goes on while one of its jobs can end", async () => {
  const { client, run } = waitingNode(async (client) => {
    const race = new AbortController();
    const jobs = await Promise.all(
      [{ queue: "one" }, { delay: 1_500 }].map((options) => client.submit("part", 1, options)),
    );
    return await Promise.race(jobs.map((job) => job.result({ signal: race.signal })))
      .finally(() => race.abort());
  });
  await client.queues.put("one", { concurrency: 1 });
  assert.deepEqual(await run(1, { queue: "one" }), [1]);
});

Deno.test("a handler that only waits for a deadlocked one is not the one that is refused", async () => {
  const { client, run } = waitingNode(async (client, { queue }) => {
    if (queue === "one") return await resultOf("part", { queue })(client);
    return await resultOf("sync", { queue: "one" })(client).then((result) => [result]);
  });
  await client.queues.put("one", { concurrency: 1 });
  const [result] = await run(1);
  assertOneRefusal(result as unknown[], /the 1 that its queue allows/);
});

type Wait = (job: JobHandle, ctx: HandlerContext, work: Promise<unknown>) => Promise<unknown>;

/** Its handler has the only slot while it does `wait` for a job of `part`. `work` takes until `finish`. */
async function waitingWith(wait: Wait) {
  const { promise: work, resolve } = Promise.withResolvers<string>();
  const { node, client } = waitingNode(
    async (client, ctx) => await wait(await client.submit("part", 1), ctx, work),
    1,
  );
  const job = await client.submit("sync", null);
  const resultAfter = async (span: string) => (await node.pass(span), (await job.get()).result);
  return { resultAfter, finish: () => resolve("went on") };
}

const BLOCKING: Record<string, Wait> = {
  "with the handler's signal": (job, { signal }) => job.result({ signal }),
  "in Promise.all": (job) => Promise.all([job.ended(), job.result().then(String)]),
  "in a step": (job, ctx) => ctx.step("wait", () => job.result({ signal: ctx.signal })),
  "that was begun in the background": async (job) => {
    const result = job.result();
    await job.get();
    return await result;
  },
};

for (const [title, wait] of Object.entries(BLOCKING)) {
  Deno.test(`a wait ${title} is refused at once`, async () => {
    const { resultAfter } = await waitingWith(wait);
    assert.match(String(await resultAfter("3s")), /the 1 slots of its node/);
  });
}

const RACES: Record<string, Wait> = {
  "Promise.race": (job, _, work) => Promise.race([job.result().then(String), work]),
  "Promise.any": (job, _, work) => Promise.any([job.ended(), work]),
  "a race of its step": (job, ctx, work) =>
    Promise.race([ctx.step("wait", () => job.result()), work]),
  "a promise of its own": (job, _, work) =>
    new Promise((resolve, reject) => {
      job.result().then(resolve, reject);
      work.then(resolve);
    }),
};

for (const [title, wait] of Object.entries(RACES)) {
  Deno.test(`a wait goes on beside other work in ${title}`, async () => {
    const { resultAfter, finish } = await waitingWith(wait);
    assert.equal(await resultAfter("30s"), null);
    finish();
    assert.equal(await resultAfter("1s"), "went on");
  });
}

Deno.test("a wait in the background gets its result after its handler has ended", async () => {
  let later: Promise<unknown> | undefined;
  const { resultAfter, finish } = await waitingWith((job, _, work) => {
    later = job.result().catch(String);
    return work;
  });
  await resultAfter("30s");
  finish();
  assert.equal(await resultAfter("2s"), "went on");
  assert.equal(await later, 1);
});

Deno.test("a wait with a signal of its own lasts until that aborts", async () => {
  const limit = new AbortController();
  const { resultAfter } = await waitingWith((job) => job.result({ signal: limit.signal }));
  assert.equal(await resultAfter("2m"), null);
  limit.abort("too late");
  assert.equal(await resultAfter("1s"), "too late");
});

Deno.test("a race that an async function hides is refused with the way to give its limit", async () => {
  const { resultAfter } = await waitingWith((job, _, work) =>
    Promise.race([(async () => await job.result())(), work])
  );
  assert.match(String(await resultAfter("3s")), /against a timer.*signal: AbortSignal\.timeout/);
});

Deno.test("a wait that may or may not hold up its handler is refused after a minute", async () => {
  const { resultAfter } = await waitingWith(RACES["Promise.race"]!);
  assert.equal(await resultAfter("58s"), null);
  assert.match(String(await resultAfter("5s")), /the 1 slots of its node/);
});

for (const [status, asksAgain] of [[403, false], [404, false], [503, true]] as const) {
  Deno.test(`an attempt whose checks get ${status} ${asksAgain ? "asks again" : "stops asking"}`, async () => {
    let checks = 0;
    const { client, send, pass } = commandNode(
      {
        part: () => 1,
        async sync() {
          for (const delay of [2_500, 2_500]) {
            await (await own.submit("part", 1, { delay })).result();
          }
        },
      },
      {},
      { patienceMs: 5 },
    );
    const own: Client = createClient({
      url: "http://localhost",
      fetch(input, init) {
        if (!String(input).endsWith("/deadlock-check")) return send(input, init);
        checks++;
        const headers = { "content-type": "application/problem+json" };
        return Promise.resolve(
          Response.json({ type: "x", title: "No", status }, { status, headers }),
        );
      },
    });
    const job = await client.submit("sync", null);
    await pass("10s");
    assert.equal((await job.get()).state, "completed");
    assert.equal(Math.min(checks, 2), asksAgain ? 2 : 1);
  });
}

const SYNC = { job: { name: "sync" } };
for (
  const [what, run] of [
    ["job", SYNC],
    ["flow", { flow: { jobs: [{ key: "a", ...SYNC }] } }],
  ] as const
) {
  Deno.test(`a schedule's ${what} may wait for the retry of an earlier run only if runs can overlap`, async () => {
    for (const overlap of ["skip", "allow"] as const) {
      const ids: string[] = [];
      const { node, client } = waitingNode(async (client, { jobId }) => {
        if (ids.push(jobId) !== 2) return 1;
        const earlier = client.job(ids[0]!);
        await earlier.retry({ fromStart: true });
        return await earlier.result();
      });
      await client.schedules.put("s", { every: "1m", overlap, ...run });
      while (ids.length < 2) await node.pass("10s");
      await node.pass("10s");
      const [first, second] = await Promise.all(ids.slice(0, 2).map((id) => client.job(id).get()));
      assert.deepEqual([first!.state, second!.state], ["completed", "completed"]);
      if (overlap === "allow") assert.equal(second!.result, 1);
      else assertOneRefusal([second!.result], /the waiting job's end, for its schedule's overlap/);
    }
  });
}

for (
  const [what, run] of [
    ["job", { job: { name: "book" } }],
    ["flow", { flow: { jobs: [{ key: "a", job: { name: "book" } }] } }],
  ] as const
) {
  Deno.test(`the undo of a schedule's ${what} can't wait for the retry of an earlier run`, async () => {
    const ids: string[] = [];
    let refusal: unknown;
    const book = defineJob({
      name: "book",
      retry: { attempts: 1 },
      async run(ctx) {
        await ctx.step("book", () => ids.push(ctx.jobId), { undo: "undo" });
        if (ctx.jobId === ids[1]) throw new Error("sold out");
      },
    });
    const undo = defineJob({
      name: "undo",
      async run() {
        const earlier = node.client.job(ids[0]!);
        await earlier.retry({ fromStart: true });
        refusal = await earlier.result().catch(String);
      },
    });
    const node: TestNode = createTestNode({ handlers: [book, undo], patienceMs: 5 });
    await node.client.schedules.put("s", { every: "1m", overlap: "skip", ...run });
    while (ids.length < 2) await node.pass("10s");
    await node.pass("10s");
    assertOneRefusal([refusal], /for its schedule's overlap/);
  });
}

Deno.test("a wait for a retry goes on if the next fire cancels the run in its way", async () => {
  const key = { queue: "q", concurrencyKey: "ann" };
  const { node, client } = waitingNode(async (client, ctx) => {
    const { jobs: [first] } = await client.jobs({ queue: "default", order: "oldest" });
    // Meanwhile, the second run comes to wait for this job's key.
    await ctx.sleep("1m");
    const earlier = client.job(first!.id);
    await earlier.retry({ fromStart: true });
    return await earlier.result();
  });
  await client.queues.put("q", { perKey: { ordered: true } });
  const part = { name: "part", payload: 1 };
  const jobs = [{ key: "a", job: part }, { key: "b", job: { ...part, ...key } }];
  await client.schedules.put("s", { every: "1m", overlap: "cancel-previous", flow: { jobs } });
  await node.pass("70s");
  const job = await client.submit("sync", null, key);
  await node.pass("3m");
  assert.equal((await job.get()).result, 1);
});
