/** `idleTimeout` on jobs, handlers, workers and nodes, and beside `timeout` (job.TL1). */
import assert from "node:assert/strict";
import { RETENTION_DEFAULT } from "../../actors/job/spec.ts";
import { jobTemplate } from "../../gateway/jobs/job_request.ts";
import type { HandlerContext, JobDefinition } from "../../mod.ts";
import { checkRollback } from "../../node/doctor/rollback.ts";
import type { Job } from "../../sdk/typescript/client/api_types.ts";
import { createWorker } from "../../sdk/typescript/worker.ts";
import { only, protocolNode } from "../support/protocol_node.ts";

const MINUTE_MS = 60_000;
const DEFAULTS = { defaults: "0.10" };

interface Terms {
  readonly config?: Record<string, unknown>;
  readonly handler?: Partial<JobDefinition>;
  readonly job?: object;
}

type Work = (ctx: HandlerContext, sleep: (ms: number) => Promise<void>) => Promise<unknown>;

async function start(work: Work, { config = {}, handler, job }: Terms) {
  const sleep = (ms: number) => new Promise<void>((end) => node.world.clock.after(ms, end));
  const run = (ctx: HandlerContext) => work(ctx, sleep);
  const node = await protocolNode(config, [{
    name: "greet",
    retry: { attempts: 1 },
    ...handler,
    run,
  }]);
  await node.submit({ id: "a", ...job });
  return { ...node, job: () => node.ask<Job>("GET /job/a") };
}

/** Runs a job that reports its progress after each of these minutes. Returns how many it got through, and its error. */
async function run(minutes: readonly number[], terms: Terms): Promise<string> {
  let done = 0;
  const { pass, job } = await start(async (ctx, sleep) => {
    for (const count of minutes) {
      await sleep(count * MINUTE_MS);
      if (!ctx.signal.aborted) ctx.progress(++done);
    }
  }, terms);
  await pass(30 * MINUTE_MS);
  return `${done} ${(await job()).error?.message ?? "completed"}`;
}

Deno.test("an export of 5,000 checkpoints completes through a deploy", async () => {
  const { workerOf, submit, pass, job } = await protocolNode();
  const { id } = await submit({ idleTimeout: "3s", retry: { attempts: 1 } });
  const releases = [
    ["old", 2_500, { kind: "interrupted" }],
    ["new", 5_000, { kind: "completed", result: "null" }],
  ] as const;
  let pages = 0;
  for (const [release, lastPage, end] of releases) {
    const worker = workerOf(release);
    const attempt = only(await worker.poll());
    for (let page = Number(attempt.checkpoint ?? 0) + 1; page <= lastPage; page++, pages++) {
      await pass(100);
      await worker.report(attempt, { kind: "checkpoint", value: `${page}`, seq: page });
      if (page % 10 === 0) assert.deepEqual(await worker.beat([attempt]), []);
    }
    await worker.report(attempt, end);
  }
  const { state, attempts } = await job(id);
  assert.deepEqual(
    [state, attempts.map(({ outcome }) => outcome), pages],
    ["completed", ["interrupted", "ok"], 5_000],
  );
});

Deno.test("a replay reports its progress only when it has lasted a while", async () => {
  const seen: unknown[] = [];
  const { pass, job } = await start(async (ctx, sleep) => {
    for (const percent of [10, 20, 30, 40]) {
      await ctx.progress(percent);
      await sleep(0.6 * MINUTE_MS);
      seen.push((await job()).progress);
    }
    await ctx.sleep("1m");
  }, { job: { idleTimeout: "1m" } });
  await pass(10 * MINUTE_MS);
  assert.deepEqual([(await job()).state, seen], ["completed", [10, 20, 30, 40, 40, 20, 30, 40]]);
});

Deno.test("an export that hangs ends within a second of its idleTimeout", async () => {
  let hangsFromMs = NaN;
  const { world, pass, job } = await start(async (ctx, sleep) => {
    for (let page = 1; page <= 5_000; page++) await sleep(250), await ctx.checkpoint(page);
    hangsFromMs = world.clock.wallMs();
    await new Promise((_, reject) => ctx.signal.addEventListener("abort", reject));
  }, { job: { idleTimeout: "3s" } });
  await pass(30 * MINUTE_MS);
  const { error, finishedAt } = await job();
  assert.match(
    `${error?.name} ${error?.message}`,
    /^TimeoutError .* idleTimeout of 3000 ms on the test node/,
  );
  const idleMs = Date.parse(finishedAt!) - hangsFromMs;
  assert.ok(idleMs > 2_900 && idleMs < 4_000, `${idleMs} ms`);
});

Deno.test("steps, checkpoints, cursors and progress begin it anew, but a status and a log line don't", async () => {
  const cases: [string, (ctx: HandlerContext, key: number) => unknown][] = [
    ["completed", (ctx, key) => ctx.step("inner", () => null, { key })],
    ["completed", (ctx, key) => ctx.checkpoint(key)],
    ["completed", (ctx, key) => ctx.currentStep().saveCursor(key)],
    ["completed", (ctx) => ctx.progress(1)],
    ["failed", (ctx, key) => (ctx.status(key), ctx.log(key))],
  ];
  for (const [state, report] of cases) {
    const { pass, job } = await start((ctx, sleep) =>
      ctx.step("outer", async () => {
        for (const key of [1, 2, 3]) await sleep(2_000), await report(ctx, key);
      }), { handler: { idleTimeout: "3s" } });
    await pass(MINUTE_MS);
    assert.equal((await job()).state, state, String(report));
  }
});

Deno.test("a wait, and a step's backoff that exceeds it, are no idle time", async () => {
  let tries = 0;
  const { pass, job } = await start(async (ctx) => {
    await ctx.sleep("10s");
    const flaky = () => ++tries === 1 ? Promise.reject(new Error("not yet")) : null;
    await ctx.step("flaky", flaky, { retry: { attempts: 2, base: "4s" } });
  }, { handler: { idleTimeout: "1s" } });
  await pass(MINUTE_MS);
  assert.deepEqual([(await job()).state, tries], ["completed", 2]);
});

Deno.test("the job's limit goes before the handler's, and a timeout always limits the whole attempt", async () => {
  const handler = { idleTimeout: "5m" };
  assert.match(await run([4, 6], { handler }), /^1 .* idleTimeout of 300000 ms on the test node/);
  assert.equal(await run([4, 6], { handler, job: { idleTimeout: "7m" } }), "2 completed");
  assert.match(await run([4, 6], { handler, job: { timeout: "1h" } }), /^1 .* idleTimeout/);
  assert.match(await run([4, 4, 4], { handler, job: { timeout: "10m" } }), /^2 .* its timeout/);
  const config = { handlers: { timeout: "10m", idleTimeout: "5m" } };
  assert.match(await run([4, 4, 4], { config }), /^2 .* the default `timeout`/);
  assert.match(await run([4, 6], { config }), /^1 .* the default `idleTimeout`/);
});

Deno.test("the idleTimeout of defaults spares the handlers and jobs that have a timeout of their own", async () => {
  const config = DEFAULTS;
  assert.match(await run([6, 6, 11], { config }), /^2 .* 600000 ms. .* default `idleTimeout`/);
  const spared: Terms[] = [
    { handler: { timeout: "1h" } },
    { handler: { timeout: "none" } },
    { handler: { idleTimeout: "none" } },
    { job: { timeout: "1h" } },
  ];
  for (const terms of spared) assert.equal(await run([11], { config, ...terms }), "1 completed");
});

Deno.test("the job's log says once that a step's timeout exceeds its attempt's", async () => {
  for (const [timeout, lines] of [["30m", 1], ["10m", 0]] as const) {
    const { pass, ask } = await start(async (ctx) => {
      for (const key of [1, 2]) await ctx.step("work", () => null, { key, timeout });
    }, { handler: { timeout: "10m" } });
    await pass(1_000);
    const log = JSON.stringify(await ask("GET /job/a/logs"));
    assert.equal(log.split("ends it sooner").length - 1, lines);
  }
});

Deno.test("a worker refuses its own timeout beside defaults, and stepsRestartTimeout", () => {
  const worker = { url: "http://127.0.0.1:1", handlers: [{ name: "a", run() {} }] };
  assert.throws(
    () => createWorker({ ...worker, defaults: "0.10", timeout: "1h" }),
    /write idleTimeout: "1h" instead.* keep timeout: "1h"/,
  );
  assert.throws(
    () => createWorker({ ...worker, stepsRestartTimeout: true } as typeof worker),
    /write idleTimeout in place of timeout.*docs.upgrades/,
  );
});

Deno.test("the node ends an idle attempt whose worker doesn't, because it is blocked or of 0.10.0", async () => {
  const cases = [
    [{ sdk: "orrery-js/0.10.0" }, { idleTimeout: "1m" }, "failed"],
    [{ handlers: [{ name: "greet", idleTimeout: "1m" }] }, {}, "failed"],
    [{ sdk: "orrery-js/0.11.0 idle/60000" }, {}, "failed"],
    [{ sdk: "orrery-js/0.11.0 idle/60000" }, { timeout: "1h" }, "running"],
    [{ sdk: "orrery-js/0.11.0 idle-partly/60000" }, {}, "running"],
  ] as const;
  for (const [declared, options, state] of cases) {
    const { workerOf, submit, pass, job } = await protocolNode();
    const { id } = await submit({ retry: { attempts: 1 }, ...options });
    const worker = workerOf("w", { leaseMs: 30_000, ...declared });
    const attempt = only(await worker.poll());
    const beat = async (times: number) => {
      for (let at = 0; at < times; at++) await pass(10_000), await worker.beat([attempt]);
    };
    for (const value of ["1", "2", "3"]) {
      await beat(5);
      await worker.report(attempt, { kind: "checkpoint", value });
    }
    assert.deepEqual(await worker.beat([attempt]), []);
    await beat(10);
    const { state: reached, error } = await job(id);
    assert.equal(reached, state);
    if (error !== null) assert.match(error.message, /idleTimeout of 60000 ms/);
  }
});

Deno.test("a job can't have it beside a node of the previous release, and the doctor finds it", async () => {
  const job = { name: "greet", idleTimeout: 60_000 };
  const defaults = { retention: RETENTION_DEFAULT, retryOf: () => undefined, allows: () => false };
  assert.match(JSON.stringify(jobTemplate(job, defaults)), /idleTimeout.*has been upgraded/);

  const { world, submit, ask } = await protocolNode();
  await submit({ ...job, id: "a" });
  await ask("POST /schedule", { id: "daily", every: "1d", job });
  await ask("POST /flow", { id: "f", jobs: [{ job: { name: "greet" } }], callback: job });
  const findings = await Array.fromAsync(checkRollback(world.store));
  assert.deepEqual(
    findings.map(({ message }) => message.split(": ").at(-1)),
    ["a", "f@flow", "daily@schedule"],
  );
});

Deno.test("a node counts a timeout anew from a step's result only for a worker of 0.10.0 that does so itself", async () => {
  const cases = [
    ["orrery-go/0.10.0 timeout/steps", undefined, true],
    ["orrery-go/0.10.0 timeout/steps", "1m", false],
    ["orrery-go/0.10.0", undefined, false],
  ] as const;
  for (const [sdk, timeout, restarts] of cases) {
    const { workerOf, submit, pass } = await protocolNode();
    await submit({ timeout });
    const worker = workerOf("w", {
      sdk,
      leaseMs: 600_000,
      handlers: [{ name: "greet", timeout: "1m" }],
    });
    const attempt = only(await worker.poll());
    assert.equal("mayRestartTimeout" in attempt, restarts);
    const stops = async () => (await worker.beat([attempt])).length;
    await pass(45_000);
    const verdicts = await worker.report(attempt, {
      kind: "step",
      name: "one",
      turn: 1,
      result: "1",
    });
    assert.deepEqual(verdicts, [{ verdict: "ok" }]);
    await pass(45_000);
    assert.equal(await stops(), restarts ? 0 : 1);
    await pass(45_000);
    assert.equal(await stops(), 1);
  }
});

Deno.test("PATCH changes or removes the idleTimeout of a waiting job, and otherwise keeps it", async () => {
  for (
    const [changes, wanted] of [
      [{ idleTimeout: "10m" }, /^completed$/],
      [{ idleTimeout: null }, /idleTimeout of 120000 ms/],
      [{ timeout: "1h" }, /idleTimeout of 60000 ms/],
    ] as const
  ) {
    const { ask, pass, job } = await start((_, sleep) => sleep(3 * MINUTE_MS), {
      handler: { idleTimeout: "2m" },
      job: { idleTimeout: "1m", delay: "1m" },
    });
    await ask("PATCH /job/a", changes);
    await pass(10 * MINUTE_MS);
    const { error, state } = await job();
    assert.match(error?.message ?? state, wanted);
  }
});

Deno.test("a step that makes progress is waited for beside one that fails or postpones, and one that hangs is not", async () => {
  const setbacks = [() => Promise.reject(new Error("down")), "postpone"] as const;
  for (const setback of setbacks) {
    for (
      const [hangs, ran] of [[false, "export other other"], [true, "export other export other"]]
    ) {
      const calls: string[] = [];
      const isFirst = (name: string) => calls.push(name) === calls.indexOf(name) + 1;
      const { pass, job } = await start((ctx, sleep) =>
        Promise.all([
          ctx.step("export", async () => {
            const isFirstTry = isFirst("export");
            for (let page = 1; page <= 20; page++) await sleep(2_000), await ctx.progress(page);
            if (hangs && isFirstTry) await new Promise(() => {});
          }),
          ctx.step("other", () => {
            if (isFirst("other")) return setback === "postpone" ? ctx.postpone("1s") : setback();
          }),
        ]), { handler: { idleTimeout: "5s", retry: { attempts: 2 } } });
      await pass(5 * MINUTE_MS);
      const { state, attempts } = await job();
      assert.deepEqual([state, calls.join(" ")], ["completed", ran]);
      assert.notEqual(attempts![0]!.outcome, "timeout");
    }
  }
});

Deno.test("a step's backoff leaves the next try its time", async () => {
  let tries = 0;
  const { pass, job } = await start((ctx, sleep) =>
    ctx.step("flaky", async () => {
      await sleep(8_000);
      if (++tries < 3) throw new Error("not yet");
    }, { retry: { base: "4s", backoff: "fixed", jitter: 0 } }), {
    handler: { idleTimeout: "10s" },
  });
  await pass(MINUTE_MS);
  assert.deepEqual([(await job()).state, tries], ["completed", 3]);
});
