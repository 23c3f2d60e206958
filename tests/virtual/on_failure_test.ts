/** A handler's `onFailure`, alone and beside the other options (job.OF1, job.OF2). */
import assert from "node:assert/strict";
import { FAILURE_JOBS_KEPT_MAX } from "../../actors/job/state.ts";
import { VALUE_BYTES_MAX } from "../../actors/job/value_limit.ts";
import type { JobDefinition, JobFailure } from "../../mod.ts";
import { createTestNode } from "../../testing.ts";
import { only, protocolNode } from "../support/protocol_node.ts";
import { fatal } from "../support/workflow_node.ts";

type Definition = Partial<JobDefinition>;

const declined = () => Promise.reject(fatal("declined"));

/** `charge` fails and names `notify`, unless these say otherwise. */
function shop(definitions: Record<string, Definition> = {}) {
  const told: JobFailure[] = [];
  const { charge, notify, ...others } = definitions;
  const handlers = Object.entries({
    charge: { onFailure: "notify", run: declined, ...charge },
    notify: {
      run: (_: unknown, failure: unknown) => void told.push(failure as JobFailure),
      ...notify,
    },
    ...others,
  }).map(([name, definition]) => ({ name, ...definition }) as JobDefinition);
  const node = createTestNode({ handlers });
  const { client } = node;
  return {
    node,
    client,
    told,
    notices: async () => (await client.jobs({ name: "notify" })).jobs,
    async charge(terms: object = {}, payload: unknown = null) {
      const job = await client.submit("charge", payload, { id: "c", ...terms });
      await node.pass("1m");
      return job;
    },
  };
}

Deno.test("a job that has used up its attempts creates one job with its id, payload and error", async () => {
  const { charge, told, notices } = shop({
    charge: { run: () => Promise.reject(new RangeError("down")) },
    notify: { queue: "ops", priority: 7, tags: ["notice"], retry: { attempts: 9 } },
  });
  const job = await charge({ metadata: { request: "r-1" } }, { customer: 9007199254740993n });
  const { error, ...failed } = only(told);
  assert.deepEqual(failed, { id: "c", name: "charge", payload: { customer: 9007199254740993n } });
  assert.deepEqual([error.name, error.message], ["RangeError", "down"]);
  const { id, queue, priority, tags, maxAttempts, metadata, submittedBy, createdAt } = only(
    await notices(),
  );
  assert.deepEqual(
    [queue, priority, tags, maxAttempts, metadata, submittedBy],
    ["ops", 7, ["notice"], 9, { request: "r-1" }, "c"],
  );
  assert.equal(createdAt, (await job.get()).finishedAt);
  assert.ok((await job.logs()).lines.some(({ text }) => text.includes(`created the job ${id}`)));
});

const ENDS: Record<string, readonly [error: string | null, Definition, terms?: object]> = {
  "times out": ["TimeoutError", { timeout: "1s", run: () => new Promise(() => {}) }],
  "is at-most-once": ["Declined", { delivery: "at-most-once" }],
  "postpones too often": [
    "TooManyPostponements",
    { maxPostponements: 1, run: (ctx) => ctx.postpone("1s") },
  ],
  "misses its deadline in a wait": [
    "JobDeadlineExceeded",
    { sla: { cancelAfter: "5s" }, run: (ctx) => ctx.waitFor("never") },
  ],
  "misses its deadline while it runs": [
    "JobDeadlineExceeded",
    { sla: { cancelAfter: "5s" }, run: () => new Promise(() => {}) },
  ],
  "misses its deadline before it starts": [
    "JobDeadlineExceeded",
    {},
    { queue: "paused", sla: { cancelAfter: "5s" } },
  ],
  "is deleted at its end": ["Declined", { retention: { failed: 0 } }],
  "has the longest id": ["Declined", {}, { id: "c".repeat(200) }],
  "is held until its deadline": [
    "JobDeadlineExceeded",
    { retry: { exhausted: "hold" }, sla: { cancelAfter: "5s" } },
  ],
  "is held instead of failed": [null, { retry: { exhausted: "hold" } }],
  "expires": [null, {}, { queue: "paused", expires: "5s" }],
  "only breaches its sla": [null, { sla: { finishWithin: "1s" }, run: (ctx) => ctx.sleep("5s") }],
  "succeeds in a retry": [null, {
    run(ctx) {
      if (ctx.attempt === 1) throw new Error("down");
    },
  }],
};

for (const [title, [error, definition, terms]] of Object.entries(ENDS)) {
  Deno.test(`a job that ${title} creates ${error ? "one job" : "none"}`, async () => {
    const { client, charge, told, notices } = shop({ charge: definition });
    await client.queues.put("paused", { paused: true });
    await charge(terms);
    const created = await notices();
    assert.equal(created.length, error ? 1 : 0);
    if (error === null) return;
    await client.queues.put("paused", { paused: false });
    await client.job(created[0]!.id).result();
    assert.equal(only(told).error.name, error);
  });
}

Deno.test("a job that a person or its parent cancels creates none", async () => {
  const { node, client, charge, notices } = shop({
    charge: { run: (ctx) => ctx.waitFor("never") },
    main: { run: (ctx) => Promise.race([ctx.call("charge"), ctx.sleep("1s")]) },
  });
  await client.submit("main", null);
  await (await charge()).cancel();
  await node.pass("1m");
  assert.equal((await client.jobs({ name: "charge", state: "cancelled" })).jobs.length, 2);
  assert.deepEqual(await notices(), []);
});

Deno.test("it runs beside the undos, which keep their order, and holds up no retry", async () => {
  const done: unknown[] = [];
  const { node, charge, notices } = shop({
    charge: {
      async run(ctx) {
        for (const name of ["a", "b"]) await ctx.step(name, () => name, { undo: "undo" });
        await declined();
      },
    },
    undo: { run: (ctx, name) => ctx.sleep("1s").then(() => void done.push(name)) },
    notify: {
      async run(ctx) {
        await ctx.step("tell", () => void done.push("told"));
        await ctx.waitFor("never");
      },
    },
  });
  const job = await charge();
  assert.deepEqual(done, ["told", "b", "a"]);
  assert.equal((await job.get()).undos?.length, 2);
  await job.retry();
  await node.pass("1m");
  assert.deepEqual(done.slice(3), ["told", "b", "a"]);
  assert.deepEqual((await notices()).map(({ state }) => state), ["scheduled", "scheduled"]);
});

Deno.test("if it fails itself, that is an open failure, and the first job's retry is still free", async () => {
  const { node, client, charge, notices } = shop({ notify: { run: declined } });
  const job = await charge();
  assert.notEqual(only(await notices()).failure, null);
  await job.retry();
  await node.pass("1m");
  assert.equal((await client.jobs({ name: "notify", state: "failed" })).jobs.length, 2);
});

Deno.test("a person can complete the failed job while that one still runs", async () => {
  const { node, charge, notices } = shop({ notify: { run: (ctx) => ctx.waitFor("never") } });
  const job = await charge();
  const { warnings = [] } = await job.complete("paid");
  await node.pass("1m");
  const { id, state } = only(await notices());
  assert.deepEqual([await job.result(), state], ["paid", "scheduled"]);
  assert.ok(only(warnings).includes(`onFailure has created the job ${id}`));
});

Deno.test("whoever completes a child is told of the job that its parent's failure has created", async () => {
  const { node, client, notices } = shop({
    pay: { run: declined },
    main: { onFailure: "notify", run: (ctx) => ctx.call("pay") },
  });
  await client.submit("main", null, { id: "m" });
  await node.pass("1m");
  const child = client.job(only((await client.jobs({ name: "pay" })).jobs).id);
  const { warnings = [] } = await child.complete("paid");
  assert.ok(only(warnings).includes(`${only(await notices()).id} for the failure of m`));
});

Deno.test("it takes the last place of an ordered key, and no key or parent waits for it", async () => {
  const done: unknown[] = [];
  const { node, client } = shop({
    notify: { run: (ctx) => ctx.step("tell", () => done.push("told")).then(() => ctx.sleep("1d")) },
    next: { run: (_, name) => void done.push(name) },
    main: { run: (ctx) => ctx.call("charge").catch(() => "caught") },
  });
  await client.queues.put("orders", { perKey: { ordered: true, inherit: true } });
  await client.queues.put("orders", { paused: true });
  const ofAnn = { queue: "orders", concurrencyKey: "ann" };
  await client.submit("charge", null, { ...ofAnn, unique: { key: "k" } });
  await client.submit("next", "second", ofAnn);
  await client.queues.put("orders", { paused: false });
  await node.pass("1m");
  assert.deepEqual(done, ["second", "told"]);
  const again = await client.submit("charge", null, { unique: { key: "k" } });
  const main = await client.submit("main", null);
  await node.pass("1m");
  assert.deepEqual([(await again.get()).state, (await main.get()).result], ["failed", "caught"]);
  assert.deepEqual(done.slice(2), ["told", "told"]);
});

Deno.test("that of a child doesn't wait for the ordered key that its parent holds", async () => {
  const { node, client, told } = shop({
    main: { run: (ctx) => ctx.call("charge").catch(() => ctx.waitFor("mended")) },
  });
  await client.queues.put("orders", { perKey: { ordered: true } });
  await client.submit("main", null, { queue: "orders", concurrencyKey: "ann" });
  await node.pass("1m");
  assert.equal(only(told).name, "charge");
});

Deno.test("each failed job of a fan-out, a flow and a schedule creates its own", async () => {
  const { node, client, told } = shop({
    main: { run: (ctx) => ctx.callEach("charge", ["x", "y"]).then(() => {}) },
  });
  await client.submit("main", null);
  await client.flows.submit({
    jobs: [
      { key: "a", job: { name: "charge", payload: "first" } },
      { key: "b", job: { name: "charge", payload: "skipped" }, dependsOn: ["a"] },
    ],
  });
  await client.schedules.put("s", { every: "1h", job: { name: "charge", payload: "run" } });
  await node.pass("61m");
  assert.deepEqual([...new Set(told.map(({ payload }) => payload))].sort(), [
    "first",
    "run",
    "x",
    "y",
  ]);
  assert.equal(new Set(told.map(({ id }) => id)).size, told.length);
});

Deno.test("a failed list is one failure, and a handler that collects gets a list of it", async () => {
  const { node, client, told } = shop({
    charge: { collect: { wait: "1s" } },
    notify: { collect: { wait: "1h", requireKey: true } },
  });
  for (const item of [1, 2, 3]) await client.submit("charge", item);
  await node.pass("1m");
  assert.deepEqual(only(only(told) as unknown as JobFailure[]).payload, [1, 2, 3]);
});

Deno.test("a purge with descendants deletes its copy of the payload too", async () => {
  for (const retries of [0, 1, FAILURE_JOBS_KEPT_MAX]) {
    const { node, charge, notices } = shop();
    const job = await charge();
    for (let done = 0; done < retries; done++) await job.retry().then(() => node.pass("1s"));
    assert.equal((await notices()).length, retries + 1);
    await job.purge({ descendants: true });
    assert.deepEqual(await notices(), []);
  }
});

Deno.test("the largest payload arrives whole", async () => {
  const { charge, told } = shop();
  const payload = "x".repeat(VALUE_BYTES_MAX - 2);
  await charge({}, payload);
  assert.ok(only(told).payload === payload);
});

Deno.test("a chain of handlers is followed, and a circle ends", async () => {
  const { client, charge } = shop({
    notify: { onFailure: "page", run: declined },
    page: { onFailure: "charge", run: declined },
  });
  await charge();
  const { jobs } = await client.jobs({ order: "oldest" });
  assert.deepEqual(jobs.map(({ name }) => name).sort(), ["charge", "notify", "page"]);
  const last = client.job(jobs.find(({ name }) => name === "page")!.id);
  const log = (await last.logs()).lines.map(({ text }) => text).join();
  assert.match(
    log,
    /no job of charge is created, because of the circle charge, notify, page, charge/,
  );
});

Deno.test("a handler can't name itself, or a function", async () => {
  assert.throws(() => shop({ charge: { onFailure: "charge" } }), /must name another handler/);
  assert.throws(() => shop({ charge: { onFailure: () => {} } }), /must be the name of a handler/);
  const { send, until } = await protocolNode();
  const worker = { id: "w", handlers: [{ name: "greet", onFailure: "greet" }] };
  const { status, body } = await until(send("POST /work", { worker }));
  assert.equal(status, 400);
  assert.match(JSON.stringify(body), /must name another handler/);
});

Deno.test("a job that was accepted before its worker came, and crashes it, creates one too", async () => {
  const { submit, workerOf, pass, job } = await protocolNode();
  const { id } = await submit({ payload: 7, delivery: "at-most-once" });
  only(await workerOf("w1", { handlers: [{ name: "greet", onFailure: "notify" }] }).poll());
  await pass(60_000);
  assert.equal((await job(id)).state, "failed");
  const attempt = only(await workerOf("w2", { handlers: [{ name: "notify" }] }).poll());
  const { payload, error } = (await job(attempt.jobId)).payload as JobFailure;
  assert.deepEqual([payload, error.name], [7, "AttemptLost"]);
});
