/**
 * Middleware, events and async contexts of the worker library, and how it tells of failures, against a real node.
 * @module
 */
import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { createClient } from "../../sdk/typescript/client.ts";
import {
  createWorker,
  defineJob,
  type Middleware,
  type WorkerEvents,
  type WorkerOptions,
} from "../../sdk/typescript/worker.ts";
import { bundleForNode } from "../../tools/sdk/bundle.ts";
import { byClass } from "../handlers/by_class.ts";
import { assertRetriesByClass } from "../scenarios/retry_classes.ts";
import { eventually } from "../support/eventually.ts";
import { nodeSuite, type SuiteContext } from "../support/suite.ts";

const ONCE = { retry: { attempts: 1 } };

/** A started worker with its log and its events, and a client. */
async function connect(
  { node }: SuiteContext,
  options: Omit<WorkerOptions, "url"> & { url?: string },
) {
  const { url } = node();
  const lines: string[] = [];
  const logger = {
    warn: (line: string) => lines.push(`warn ${line}`),
    error: (line: string) => lines.push(`error ${line}`),
  };
  const worker = createWorker({ url, logger, ...options });
  const events: ({ kind: string } & Partial<WorkerEvents["completed"] & WorkerEvents["failed"]>)[] =
    [];
  for (const kind of ["completed", "retry", "failed"] as const) {
    worker.on(kind, (event) => events.push({ kind, ...event }));
  }
  await worker.start();
  const until = (count: number) =>
    eventually(() => events.length >= count || undefined, { what: () => `${count} events` });
  const client = createClient({ url });
  return { worker, client, lines, events, until, [Symbol.asyncDispose]: () => worker.stop() };
}

/** Its result is what the job before it has left in the storage. */
const tenantHandler = (isolation: string) =>
  `import { AsyncLocalStorage } from "node:async_hooks";
const storage = new AsyncLocalStorage();
export default { name: "tenant-${isolation}", isolation: "${isolation}", run(_ctx, tenant) {
  const found = storage.getStore();
  storage.enterWith(tenant);
  return found;
} };`;

nodeSuite("the hooks of the worker library", {}, {
  "each attempt has an async context of its own, also in the handlers folder": async (context) => {
    const storage = new AsyncLocalStorage<number>();
    const tenant = defineJob({
      name: "tenant",
      run(_ctx, tenant: number) {
        const found = storage.getStore();
        storage.enterWith(tenant);
        return found;
      },
    });
    await using app = await connect(context, { handlers: [tenant], concurrency: 3 });
    for (const isolation of ["worker", "inline"]) {
      await context.workspace.writeHandler(`tenant_${isolation}`, tenantHandler(isolation));
    }
    await app.client.handlers.reload();
    for (const name of ["tenant", "tenant-worker", "tenant-inline"]) {
      const jobs = await Promise.all([1, 2, 3, 4, 5, 6].map((n) => app.client.submit(name, n)));
      assert.deepEqual(
        await Promise.all(jobs.map((job) => job.result())),
        Array(6).fill(null),
        name,
      );
    }
  },

  "tells of retries, final failures and completions, in the attempt's context": async (context) => {
    const storage = new AsyncLocalStorage<string>();
    const [declined, result] = [new RangeError("declined"), { at: new Date() }];
    const charge = defineJob({
      name: "charge",
      retry: { attempts: 2, base: 1 },
      run: (_ctx, card: string) => card === "card-good" ? result : Promise.reject(declined),
    });
    const middleware: Middleware[] = [(ctx, next) => storage.run(ctx.jobId, next)];
    await using app = await connect(context, { handlers: [charge], middleware });
    const contexts: unknown[] = [];
    const removed = () => assert.fail("it was removed");
    app.worker.on("failed", () => Promise.reject(new Error("listener's own")))
      .on("failed", () => contexts.push(storage.getStore()))
      .on("retry", removed).off("retry", removed);
    const { id } = await app.client.submit("charge", "card-bad");
    await app.until(2);
    await app.client.submit("charge", "card-good");
    await app.until(3);
    assert.deepEqual(
      app.events.map(({ kind, ctx, payload }) => [kind, ctx?.isLastAttempt, payload]),
      [["retry", false, "card-bad"], ["failed", true, "card-bad"], [
        "completed",
        false,
        "card-good",
      ]],
    );
    assert.ok(app.events[1]?.error === declined && app.events[2]?.result === result);
    assert.deepEqual(contexts, [id]);
    const job = `orrery worker: job ${id} (charge)`;
    assert.deepEqual(app.lines.map((line) => line.split("\n").slice(0, 2).join(" | ")), [
      `warn ${job} failed in attempt 1 of 2, and will be retried | RangeError: declined`,
      `error ${job} failed in attempt 2 of 2, and won't be retried | RangeError: declined`,
      `error ${job}: a listener of "failed" threw | Error: listener's own`,
    ]);
    assert.match(app.lines[1]!, /\n +at .*worker_hooks_test\.ts/);
    assert.doesNotMatch(app.lines.join(), /card-bad/);
  },

  "a held job isn't logged as a failed attempt": async (context) => {
    const twice = defineJob({
      name: "twice",
      async run(ctx) {
        await ctx.step("pay", () => 1);
        await ctx.step("pay", () => 2);
      },
    });
    await using app = await connect(context, { handlers: [twice] });
    const { id } = await app.client.submit("twice", null);
    await app.until(1);
    assert.equal(app.events[0]?.kind, "retry");
    assert.equal(
      app.lines[0]?.split("\n")[0],
      `error orrery worker: job ${id} (twice) is held until its code fits again`,
    );
  },

  "a failure is final if notOn names a base class of its error": async (context) => {
    class PaymentError extends Error {}
    class CardDeclined extends PaymentError {}
    const retry = { notOn: ["PaymentError"] };
    const pay = defineJob({
      name: "pay",
      retry,
      run: () => Promise.reject(new CardDeclined("no")),
    });
    await using app = await connect(context, { handlers: [pay] });
    await app.client.submit("pay", null);
    await app.until(1);
    assert.deepEqual(app.events.map(({ kind, ctx }) => [kind, ctx?.maxAttempts]), [["failed", 3]]);
  },

  "on and notOn tell classes of the same name apart": async (context) => {
    await using app = await connect(context, { handlers: [byClass] });
    await assertRetriesByClass(app.client, byClass.name);
  },

  "tells of failures that no handler threw as an error, which harm no neighbour": async (
    context,
  ) => {
    const handlers = [
      defineJob({ name: "hangs", timeout: "20ms", grace: 0, run: () => new Promise(() => {}) }),
      defineJob({ name: "raw", run: () => new Uint8Array(1) }),
      defineJob({ name: "text", run: () => Promise.reject("\ud800 no") }),
      defineJob({ name: "refused", run: (ctx) => void ctx.submit("echo", 1, { priority: 99 }) }),
      defineJob({ name: "fine", run: () => 1 }),
    ];
    await using app = await connect(context, { handlers });
    await app.client.submitMany(handlers.map(({ name }) => ({ name, ...ONCE })));
    await app.until(handlers.length);
    assert.deepEqual(
      app.events.map(({ kind, ctx, error }) => `${ctx?.name} ${kind} ${error?.name}`).sort(),
      [
        "fine completed undefined",
        "hangs failed TimeoutError",
        "raw failed UnserializableError",
        "refused failed SubmissionRefused",
        "text failed NonError",
      ],
    );
    assert.equal(app.lines.filter((line) => line.startsWith("error")).length, 4);
  },

  "a suspended or cancelled job is only released, and stop() waits for listeners": async (
    context,
  ) => {
    const seen: string[] = [];
    const note: Middleware = (ctx, next) =>
      next().then((result) => void seen.push(`${ctx.name} ${result}`), (error) => {
        seen.push(`${ctx.name} ${error.name}`);
        throw error;
      });
    const handlers = [
      defineJob({ name: "waits", run: (ctx) => ctx.waitFor("go") }),
      defineJob({ name: "deaf", grace: 0, run: () => new Promise(() => {}) }),
    ];
    await using app = await connect(context, { handlers, middleware: [note], lease: "2s" });
    const released: string[] = [];
    app.worker.on("released", ({ ctx }) => released.push(ctx.name));
    app.worker.on("completed", async () => {
      await new Promise((resolve) => setTimeout(resolve, 100));
      seen.push("listened");
    });
    const until = (count: number) =>
      eventually(() => seen.length >= count || undefined, { what: () => seen.join() });
    const waits = await app.client.submit("waits", null);
    await until(1);
    const deaf = await app.client.submit("deaf", null);
    await context.client.reach(deaf.id, "running");
    await deaf.cancel();
    await until(2);
    await waits.signal("go", 7);
    await waits.result();
    await app.worker.stop();
    assert.deepEqual(seen, ["waits undefined", "deaf AbortError", "waits 7", "listened"]);
    assert.deepEqual(released, ["waits", "deaf"]);
    assert.deepEqual(app.events.map(({ kind }) => kind), ["completed"]);
    assert.equal(app.lines.length, 1);
    assert.match(app.lines[0]!, /\(deaf\) was cancelled, but its handler still runs/);
  },

  "an end whose answer was lost has its event, and one that the node didn't store has none": async (
    context,
  ) => {
    const calledStale = Promise.withResolvers<void>();
    const seen = new Set<string>();
    await using proxy = Deno.serve(
      { hostname: "127.0.0.1", port: 0, onListen() {} },
      async (request) => {
        const work = await request.json();
        const ends = (work.reports ?? []) as { token: string; error?: { message: string } }[];
        const isFirst = ends.some(({ token }) => !seen.has(token));
        for (const end of ends) {
          seen.add(end.token);
          if (end.error?.message === "late") end.token = "another";
        }
        const { method, signal } = request;
        const headers = { "content-type": "application/json" };
        const body = JSON.stringify(work);
        const answer = await fetch(`${context.node().url}/work`, { method, headers, body, signal })
          .then((response) => response.json()).catch(() => undefined);
        if (answer?.stop?.length > 0) calledStale.resolve();
        if (answer !== undefined && !isFirst) return Response.json(answer);
        // The worker hears from a heartbeat that the attempt is over, before it sends the end again.
        if (isFirst) await calledStale.promise;
        return new Response(null, { status: 502 });
      },
    );
    const pay = defineJob({
      name: "pay",
      retry: { attempts: 5, notOn: ["RangeError"] },
      run(_ctx, message: string) {
        if (message !== "") throw new RangeError(message);
      },
    });
    await using app = await connect(context, {
      url: `http://127.0.0.1:${proxy.addr.port}`,
      handlers: [pay],
    });
    for (const message of ["declined", "", "late"]) await app.client.submit("pay", message);
    await app.until(2);
    const isUnconfirmed = (line: string) => /^warn .*didn't confirm.*\nRangeError: late/.test(line);
    await eventually(() => app.lines.find(isUnconfirmed), { what: () => app.lines.join("\n") });
    assert.deepEqual(app.events.map(({ kind }) => kind).sort(), ["completed", "failed"]);
  },

  "in Node.js, jobs share no context, and only a stray rejection outside of jobs ends the process":
    async ({ workspace, node }) => {
      const program = workspace.path("application.mjs");
      await bundleForNode("tests/support/hooked_application.ts", program);
      const ran = await new Deno.Command("node", { args: [program, node().url] }).output();
      const [output, errors] = [ran.stdout, ran.stderr].map((bytes) =>
        new TextDecoder().decode(bytes)
      );
      assert.deepEqual(JSON.parse(output!), {
        found: Array(6).fill(null),
        stray: "completed",
      });
      assert.match(
        errors!,
        /\(stray\): it left a rejected promise unhandled\nError: forgotten\n +at /,
      );
      assert.match(
        errors!,
        /job first \(lost-cause\) failed in attempt 2 of 2.*\nError: broken\n +at /,
      );
      assert.match(errors!, /Error: the application's own/);
      assert.equal(ran.code, 1);
    },

  async "a worker that its first node refuses ends the process, also if that answers late"(
    { workspace },
  ) {
    const source = "tests/support/idle_application.ts";
    const bundle = workspace.path("idle.mjs");
    await bundleForNode(source, bundle);
    const commands = [["node", bundle], [Deno.execPath(), "run", "-A", "--no-check", source]];
    for (const [program, ...args] of commands) {
      const statuses = [502, 404];
      await using refusing = Deno.serve(
        { hostname: "127.0.0.1", port: 0, onListen() {} },
        () => new Response(null, { status: statuses.shift() ?? 401 }),
      );
      const url = `http://127.0.0.1:${refusing.addr.port}`;
      const signal = AbortSignal.timeout(60_000);
      const ran = await new Deno.Command(program!, { args: [...args, url], signal }).output();
      assert.equal(new TextDecoder().decode(ran.stdout), "started\n");
      assert.match(new TextDecoder().decode(ran.stderr), /Error.*refuses this worker.*401/);
      assert.equal(ran.code, 1);
    }
  },

  async "an accepted worker outlasts a restart, a rotation of keys and an upgrade"(context) {
    const statuses: number[] = [];
    await using proxy = Deno.serve(
      { hostname: "127.0.0.1", port: 0, onListen() {} },
      async (request) => {
        const { method, headers, signal } = request;
        const body = await request.bytes();
        const status = statuses.shift();
        if (status !== undefined) return new Response(null, { status });
        return await fetch(`${context.node().url}/work`, { method, headers, body, signal })
          .catch(() => new Response(null, { status: 502 }));
      },
    );
    await using app = await connect(context, {
      url: `http://127.0.0.1:${proxy.addr.port}`,
      handlers: [defineJob({ name: "patient", run() {} })],
    });
    statuses.push(503, 401, 403, 400);
    await app.client.submit("patient", undefined);
    await app.until(1);
    assert.deepEqual([app.events[0]?.kind, statuses], ["completed", []]);
  },

  async "with onRefused, a worker that starts before its node tells of a refusal, and goes on"(
    { node },
  ) {
    let isUp = false;
    let refusals = 0;
    await using proxy = Deno.serve(
      { hostname: "127.0.0.1", port: 0, onListen() {} },
      async (request) => {
        const { method, headers } = request;
        const body = await request.bytes();
        if (!isUp) return new Response(null, { status: 502 });
        refusals++;
        return await fetch(`${node().url}/work`, { method, headers, body });
      },
    );
    const told: string[] = [];
    const logger = { warn() {}, error: (line: string) => void told.push(line) };
    const url = `http://127.0.0.1:${proxy.addr.port}`;
    const options = { url, logger, queues: ["no queue"], handlers: [{ name: "early", run() {} }] };
    const worker = createWorker({ ...options, onRefused: ({ name }) => told.push(name) });
    await worker.start();
    isUp = true;
    await eventually(() => refusals > 4 || undefined, { what: "further tries" });
    await worker.stop();
    assert.deepEqual(told, ["RefusedError"]);
  },
});
