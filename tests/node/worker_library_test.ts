/**
 * The worker library against a real node, in Deno. tests/sdk/conformance/ tries it in Node.js with faults of a cluster, and
 * tests/sdk/package_test.ts as users install it.
 * @module
 */
import assert from "node:assert/strict";
import { z } from "../../deps.ts";
import { createClient, JobNotCompletedError } from "../../sdk/typescript/client.ts";
import { createWorker, defineJob, type WorkerOptions } from "../../sdk/typescript/worker.ts";
import { bundleForNode } from "../../tools/sdk/bundle.ts";
import { eventually } from "../support/eventually.ts";
import { nodeSuite, type SuiteContext } from "../support/suite.ts";

/** A started worker and a client of the suite's node. */
async function connect({ node }: SuiteContext, options: Omit<WorkerOptions, "url">) {
  const { url } = node();
  const worker = createWorker({ url, ...options });
  await worker.start();
  const client = createClient({ url });
  return { worker, client, [Symbol.asyncDispose]: () => worker.stop({ timeout: 0 }) };
}

function aborted(signal: AbortSignal): Promise<unknown> {
  return new Promise((resolve) => signal.addEventListener("abort", resolve));
}

function block(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
}

nodeSuite("the worker library", {}, {
  "runs a backlog, never more at once than its concurrency": async (context) => {
    const load = { now: 0, most: 0 };
    const full = Promise.withResolvers<void>();
    const double = defineJob({
      name: "double",
      async run(_ctx, n: number) {
        load.most = Math.max(load.most, ++load.now);
        if (load.now === 7) full.resolve();
        await full.promise;
        await new Promise((resolve) => setTimeout(resolve, n % 5));
        load.now--;
        return n * 2;
      },
    });
    const jobs = await Promise.all(
      Array.from(
        { length: 40 },
        (_, payload) => context.client.submit({ name: "double", payload }),
      ),
    );
    await using _ = await connect(context, { handlers: [double], concurrency: 7 });
    const results = (await context.client.complete(jobs)).map(({ result }) => result);
    assert.deepEqual(results, jobs.map((_, n) => n * 2));
    assert.equal(load.most, 7);
  },

  "gives the other names of its queues to its fallback": async (context) => {
    await using own = await connect(context, {
      queues: ["any-name"],
      handlers: [defineJob({ name: "named", run: () => "handler" })],
      fallback: (ctx, payload) => [ctx.name, payload],
    });
    const submit = (name: string, queue = "any-name") => own.client.submit(name, 7, { queue });
    const elsewhere = await submit("unheard-of", "another");
    assert.equal(await (await submit("named")).result(), "handler");
    assert.deepEqual(await (await submit("unheard-of")).result(), ["unheard-of", 7]);
    assert.equal((await elsewhere.get()).waiting?.reason, "handler-unknown");
    await elsewhere.cancel();
  },

  "follows a change of its concurrency, and a pause (worker.S2)": async (context) => {
    const gates: (() => void)[] = [];
    let most = 0;
    const gated = defineJob({
      name: "gated",
      run: () => new Promise<void>((open) => void (most = Math.max(most, gates.push(open)))),
    });
    const running = (count: number) =>
      eventually(() => gates.length === count || undefined, { what: `${count} running jobs` });
    await using connected = await connect(context, { handlers: [gated], concurrency: 5 });
    const { worker, client } = connected;
    const declared = (concurrency: number) =>
      eventually(async () => {
        const { workers } = await (await fetch(`${context.node().url}/workers`)).json();
        return workers.some((one: WorkerOptions) => one.concurrency === concurrency) || undefined;
      }, { what: `a worker with ${concurrency} slots` });
    const submit = (length: number) =>
      client.submitMany(Array.from({ length }, () => ({ name: "gated", payload: null })));
    const completed = (total: number) =>
      eventually(async () => {
        const count = await client.matching({ name: "gated", state: "completed" }).count();
        return count === total || undefined;
      }, { what: `${total} completed jobs` });
    await submit(1);
    await running(1);
    // Its poll for four more is waiting.
    worker.setConcurrency(3);
    await submit(400);
    await running(3);
    await declared(3);
    gates.pop()!();
    await completed(1);
    await running(3);
    assert.equal(most, 3);

    worker.pause();
    for (const open of gates.splice(0)) open();
    await completed(4);
    worker.setConcurrency(397);
    await declared(397);
    assert.deepEqual([gates.length, worker.isPaused, worker.concurrency], [0, true, 397]);
    worker.resume();
    await running(397);
    for (const open of gates.splice(0)) open();
    await completed(401);
    assert.throws(() => worker.setConcurrency(0), /setConcurrency: `concurrency` must be/);
  },

  "gives back the rest of a poll when a handler pauses it, also at-most-once jobs": async (
    context,
  ) => {
    const { url } = context.node();
    const job = { name: "pauses", delivery: "at-most-once" };
    const jobs = await Promise.all([1, 2, 3].map(() => context.client.submit(job)));
    let runs = 0;
    const pauses = defineJob({ name: "pauses", run: () => void (++runs === 1 && worker.pause()) });
    const worker = createWorker({ url, handlers: [pauses] });
    const first = new Promise((resolve) => worker.on("completed", resolve));
    await worker.start();
    await first;
    await worker.stop();
    assert.equal(runs, 1);
    await using _ = await connect(context, { handlers: [pauses] });
    await context.client.complete(jobs);
    assert.equal(runs, 3);
  },

  "shows a job's queue, tags, metadata and creation, and warns once of another queue": async (
    context,
  ) => {
    const warnings: string[] = [];
    const shows = defineJob({
      name: "shows",
      queue: "mail",
      run: ({ queue, tags, metadata, createdAt }) => ({ queue, tags, metadata, createdAt }),
    });
    const onWarning = (message: string) => void warnings.push(message);
    await using connected = await connect(context, { handlers: [shows], onWarning });
    const options = { queue: "search", tags: ["a"], metadata: { request: "r-1" } };
    for (const given of [{}, options, options]) {
      const job = await connected.client.submit(shows, null, { ...given, delay: 20 });
      const shown = await job.result();
      const { createdAt } = await job.get();
      assert.deepEqual(shown, { queue: "mail", tags: [], metadata: {}, ...given, createdAt });
    }
    assert.equal(warnings.length, 1);
    assert.match(warnings[0]!, /"shows" declares the queue mail, but got job .* queue search/);
  },

  "keeps apart the options of two queues' handlers of one name": async (context) => {
    const serve = (queue: string, options: object) =>
      connect(context, {
        queues: [queue],
        handlers: [defineJob({ name: "page-updated", queue, ...options, run() {} })],
      });
    await using search = await serve("search", { priority: 2 });
    await using _ = await serve("mail", { priority: 5, delivery: "at-most-once" });
    const optionsIn = async (queue: string) => {
      const job = await search.client.submit("page-updated", null, { queue, delay: "1d" });
      const { priority, delivery } = await job.cancel();
      return [priority, delivery];
    };
    assert.deepEqual(await optionsIn("mail"), [5, "at-most-once"]);
    assert.deepEqual(await optionsIn("search"), [2, "at-least-once"]);
    assert.deepEqual(await optionsIn("unserved"), [5, "at-least-once"]);
  },

  "warns of a step that comes after its job was suspended": async (context) => {
    const [gate, warning] = [Promise.withResolvers<void>(), Promise.withResolvers<string>()];
    const asks = defineJob({
      name: "asks",
      run: (ctx) =>
        Promise.all([ctx.waitFor("approval"), gate.promise.then(() => ctx.step("ask", () => 1))]),
    });
    await using app = await connect(context, { handlers: [asks], onWarning: warning.resolve });
    const job = await app.client.submit(asks, null);
    await eventually(async () => (await job.get()).state === "scheduled" || undefined, {
      what: "the suspension",
    });
    gate.resolve();
    assert.match(await warning.promise, new RegExp(`${job.id} .* suspended before .* "ask"`));
    await job.signal("approval", 2);
    assert.deepEqual(await job.result(), [2, 1]);
  },

  "keeps steps, their submissions, checkpoints and logs over a retry": async (context) => {
    let charges = 0;
    const order = defineJob({
      name: "order",
      retry: { attempts: 2, base: 1 },
      async run(ctx) {
        const child = await ctx.step("charge", () => (charges++, ctx.submit("echo", "receipt")));
        ctx.log("attempt", ctx.attempt);
        await ctx.progress(50);
        const mail = await ctx.submit("echo", "mail");
        if (ctx.attempt === 2) return [ctx.lastCheckpoint, child, mail];
        await ctx.checkpoint({ row: 3 });
        throw new Error("once");
      },
    });
    await using app = await connect(context, { handlers: [order] });
    const job = await app.client.submit("order", null);
    const [checkpoint, ...children] = await job.result() as [unknown, ...string[]];
    assert.deepEqual([checkpoint, charges], [{ row: 3 }, 1]);
    const results = await Promise.all(children.map((id) => app.client.job(id).result()));
    assert.deepEqual(results, ["receipt", "mail"]);
    const logged = (await job.logs()).lines.map(({ text }) => text).join("\n");
    assert.match(logged, /^\S+ attempt 1\n\S+ attempt 2$/);
  },

  "fails a job whose submission is refused, even if it doesn't wait for it": async (context) => {
    const careless = defineJob({
      name: "careless",
      run: (ctx) => void ctx.submit("echo", 1, { priority: 99 }),
    });
    await using app = await connect(context, { handlers: [careless] });
    const job = await app.client.submit("careless", null);
    await assert.rejects(job.result(), /SubmissionRefused.*priority/);
  },

  "checks a payload against the handler's schema": async (context) => {
    const schema = z.object({ to: z.string().trim() });
    const mail = defineJob({ name: "mail", schema, run: (_ctx, { to }) => to });
    await using app = await connect(context, { handlers: [mail] });
    assert.equal(await (await app.client.submit("mail", { to: " Ada " })).result(), "Ada");
    const invalid = await app.client.submit("mail", { to: 7 });
    await assert.rejects(invalid.result(), /invalid payload: .*to/);
    assert.equal((await invalid.get()).attempts?.length, 1);
  },

  "signals a handler at its time-out and when its job is cancelled": async (context) => {
    const patient = defineJob({ name: "patient", run: (ctx) => aborted(ctx.signal) });
    await using app = await connect(context, { handlers: [patient], lease: "2s" });
    const late = await app.client.submit("patient", null, { timeout: 50, retry: { attempts: 1 } });
    await assert.rejects(late.result(), /TimeoutError/);
    const job = await app.client.submit("patient", null);
    await context.client.reach(job.id, "running");
    await job.cancel();
    await assert.rejects(job.result(), JobNotCompletedError);
    assert.equal((await job.get()).state, "cancelled");
  },

  "keeps a job that blocks the event loop, and loses none that comes meanwhile": async (
    context,
  ) => {
    let runs = 0;
    const crunch = defineJob({
      name: "crunch",
      async run(_ctx, ms: number) {
        runs++;
        await new Promise((resolve) => setTimeout(resolve, 50)); // The next poll is sent.
        block(ms);
      },
    });
    await using app = await connect(context, { handlers: [crunch], lease: "4s" });
    const next = await app.client.submit("crunch", 0, { delay: 400, delivery: "at-most-once" });
    const long = await app.client.submit("crunch", 8_200, { delivery: "at-most-once" });
    await Promise.all([long.result(), next.result()]);
    assert.equal(runs, 2);
  },

  "keeps all digits of long numbers in Node.js": async ({ workspace, node }) => {
    const program = workspace.path("worker.mjs");
    await bundleForNode("tests/sdk/conformance/node/main.ts", program);
    const settings = { url: node().url, prefix: "node.", queues: ["default"], stopMs: 0 };
    await using _ = new Deno.Command("node", {
      args: [program, "worker", JSON.stringify(settings)],
      stdout: "null",
    }).spawn();
    const payload = {
      ids: [2n ** 63n + 1n, -(2n ** 60n) - 1n],
      text: '"9007199254740993"',
      n: 0.5,
    };
    const job = await createClient({ url: node().url }).submit("node.echo", payload);
    assert.deepEqual(await job.result(), payload);
  },

  "stop() waits for jobs, and interrupts those that take too long": async (context) => {
    const gate = Promise.withResolvers<string>();
    const quick = defineJob({ name: "quick", run: () => gate.promise });
    let runs = 0;
    const slow = defineJob({ name: "slow", run: (ctx) => ++runs > 1 || aborted(ctx.signal) });
    await using app = await connect(context, { handlers: [quick, slow] });
    const first = await app.client.submit("quick", null);
    const second = await app.client.submit("slow", null, { retry: { attempts: 1 } });
    await context.client.reach(first.id, "running");
    await eventually(() => runs === 1 || undefined, { what: () => "the slow job's start" });
    const stopped = app.worker.stop({ timeout: 200 });
    setTimeout(() => gate.resolve("done"), 20);
    await stopped;
    assert.equal((await first.get()).result, "done");
    const { body } = await context.client.request<{ workers: unknown[] }>("/workers");
    assert.deepEqual(body.workers, []);
    await app.worker.start();
    assert.equal(await second.result(), true);
  },

  "a worker keeps its heartbeats when another one of its process stops": async (context) => {
    let signal: AbortSignal | undefined;
    const handlers = [defineJob({ name: "held", run: (ctx) => aborted(signal = ctx.signal) })];
    await using first = await connect(context, { handlers });
    await using second = await connect(context, { handlers });
    await first.worker.stop();
    const job = await second.client.submit("held", null);
    await eventually(() => signal, { what: "the start" });
    await job.cancel();
    await eventually(() => signal?.aborted || undefined, { what: "the stop order" });
  },

  "start() rejects a refused declaration, and passes over an address that is down": async (
    context,
  ) => {
    const handlers = [defineJob({ name: "second", run: () => "ran" })];
    const { url } = context.node();
    await assert.rejects(createWorker({ url, handlers, queues: ["no queue"] }).start(), /400/);
    const listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
    const down = `http://127.0.0.1:${listener.addr.port}`;
    listener.close();
    const warnings: string[] = [];
    const onWarning = (text: string) => void warnings.push(text);
    const worker = createWorker({ url: [down, url], handlers, onWarning });
    await worker.start();
    assert.equal(await (await createClient({ url }).submit("second", null)).result(), "ran");
    await worker.stop();
    assert.deepEqual(warnings, []);

    const early = createWorker({ url: [down, down], handlers, onWarning });
    await early.start();
    await early.stop();
    assert.match(warnings.join("\n"), /^no answer from .*keeps trying$/);
  },
});

Deno.test("createWorker says what is wrong with its options", () => {
  const handler = defineJob({ name: "a", run() {} });
  const valid = { url: "http://127.0.0.1:1", handlers: [handler] };
  const mistakes: [object, RegExp][] = [
    [{ url: undefined }, /`url` must be an address/],
    [{ url: "localhost:8080" }, /`url` must be an address/],
    [{ key: "secret\n" }, /^(?!.*secret).*`key`/],
    [{ concurrency: 0 }, /`concurrency`/],
    [{ lease: 15 }, /`lease`/],
    [{ library: "x".repeat(151) }, /`library` must be text of up to 150/],
    [{ queue: "mail" }, /no option "queue"/],
    [{ middleware: () => {} }, /`middleware` must be a list/],
    [{ logger: () => {} }, /`logger` must have/],
    [{ handlers: [] }, /at least one handler/],
    [{ fallback: () => {} }, /`fallback` must be a function, and needs `queues`/],
    [{ handlers: [undefined] }, /handlers\[0\] must be a handler/],
    [{ handlers: [handler, handler] }, /two handlers have the name "a"/],
    [{ handlers: [{ ...handler, timeout: "soon" }] }, /handler "a": `timeout`/],
  ];
  for (const [options, message] of mistakes) {
    assert.throws(() => createWorker({ ...valid, ...options }), message);
  }
});

Deno.test("createWorker warns of a timeout that its fallback doesn't get", () => {
  const warningsOf = (options: object) => {
    const warnings: string[] = [];
    const valid = { url: "http://127.0.0.1:1", queues: ["a"], handlers: [{ name: "a", run() {} }] };
    createWorker({ ...valid, ...options, onWarning: (text) => warnings.push(text) });
    return warnings.join();
  };
  const fallback = () => {};
  assert.match(warningsOf({ fallback, timeout: "1m" }), /doesn't apply to the jobs of `fallback`/);
  assert.throws(() => warningsOf({ fallback, timeout: "1m", handlers: [] }), /so remove it/);
  assert.equal(warningsOf({ timeout: "1m" }), "");
  for (const more of [{}, { timeout: "none" }, { defaults: "0.10" }]) {
    assert.equal(warningsOf({ fallback, ...more }), "");
  }
});
