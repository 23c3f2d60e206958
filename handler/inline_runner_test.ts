import assert from "node:assert/strict";
import { orderOf } from "../executor/testing/orders.ts";
import type { Clock } from "../runtime/clock.ts";
import type { CodeSpans } from "./attempt/spans.ts";
import { Submissions } from "../executor/submissions/submissions.ts";
import { type InlineRun, InlineRunner } from "./inline_runner.ts";
import type {
  AttemptOrder,
  AttemptOutcome,
  AttemptReports,
} from "../actors/job/attempt/attempt.ts";

/** A clock whose timers fire when the test says so. */
function fakeClock() {
  const timers = new Set<{ atMs: number; fire: () => void }>();
  let nowMs = 0;
  const clock: Clock = {
    wallMs: () => nowMs,
    monotonicMs: () => nowMs,
    after(delayMs, fire) {
      const timer = { atMs: nowMs + delayMs, fire };
      timers.add(timer);
      return { cancel: () => void timers.delete(timer) };
    },
  };
  return {
    clock,
    timers,
    pass(ms: number) {
      nowMs += ms;
      for (const timer of [...timers]) {
        if (timer.atMs <= nowMs && timers.delete(timer)) timer.fire();
      }
    },
  };
}

interface SetupOptions {
  readonly timeoutMs?: number | null;
  readonly graceMs?: number;
  readonly spans?: CodeSpans;
  readonly trace?: AttemptOrder["trace"];
}

function setup(run: InlineRun, { timeoutMs = null, graceMs, spans, trace }: SetupOptions = {}) {
  const { clock, pass, timers } = fakeClock();
  const ended: AttemptOutcome[] = [];
  const steps: string[] = [];
  const reports: AttemptReports = {
    progress: () => {},
    news: () => {},
    log: () => {},
    step(_key, name) {
      steps.push(name);
      return Promise.resolve();
    },
    checkpoint: () => Promise.resolve(),
    wait: () => Promise.resolve({}),
    ended: (_key, outcome) => ended.push(outcome),
  };
  const submissions = new Submissions(undefined);
  const runner = new InlineRunner({ reports: submissions.wrap(reports), clock, spans });
  const order = orderOf({ payload: "[1]", timeoutMs, ...(trace !== undefined && { trace }) });
  runner.start(order, { run, limits: { timeoutMs }, graceMs });
  return { runner, ended, steps, pass, timers };
}

const settle = () => new Promise((turn) => setImmediate(turn));

Deno.test("InlineRunner runs code and reports its result", async () => {
  const { ended, timers } = setup((_ctx, payload) => payload, { timeoutMs: 50 });
  await settle();
  assert.deepEqual(ended, [{ kind: "ok", result: "[1]", runMs: 0 }]);
  assert.equal(timers.size, 0);
});

Deno.test("InlineRunner runs code within its attempt's span, and within none if it is not traced", async () => {
  for (const trace of [{ parent: "00-1-2-01", queue: "default" }, undefined]) {
    let active: string | undefined = "another's";
    const spans: CodeSpans = {
      within(traceparent, run) {
        active = traceparent;
        return run();
      },
      step: (_name, run) => run(),
    };
    const { ended } = setup(() => active ?? null, { spans, ...(trace && { trace }) });
    await settle();
    assert.deepEqual(ended, [{
      kind: "ok",
      result: JSON.stringify(trace?.parent ?? null),
      runMs: 0,
    }]);
  }
});

Deno.test("InlineRunner signals at the time-out and ends when the code obeys it", async () => {
  const { ended, pass } = setup(
    (ctx) => new Promise((_, reject) => ctx.signal.addEventListener("abort", () => reject("x"))),
    { timeoutMs: 50 },
  );
  pass(50);
  await settle();
  assert.deepEqual(ended.map(({ kind }) => kind), ["timeout"]);
});

Deno.test("InlineRunner abandons code that ignores its signal, and ignores its further reports", async () => {
  const wake = Promise.withResolvers<void>();
  const { runner, ended, steps, pass } = setup(async (ctx) => {
    await wake.promise;
    await ctx.step("late", () => 1);
  }, { graceMs: 700 });
  assert.equal(runner.abort("t", "cancelled"), true);
  assert.equal(runner.abort("other", "cancelled"), false);
  await settle();
  assert.deepEqual(ended, []);
  pass(699);
  assert.deepEqual(ended, []);
  pass(1);
  assert.deepEqual(ended, [{ kind: "cancelled" }]);
  wake.resolve();
  await settle();
  assert.equal(ended.length, 1);
  assert.deepEqual(steps, []);
});

Deno.test("InlineRunner.close ends what runs as interrupted", async () => {
  const { runner, ended } = setup(() => new Promise(() => {}));
  await settle();
  runner.close();
  assert.deepEqual(ended.map(({ kind }) => kind), ["interrupted"]);
  assert.equal(runner.load, 0);
});

Deno.test("InlineRunner postpones however the code ends; a time-out or cancel wins, a drain does not", async () => {
  const swallow: InlineRun = async (ctx) => {
    try {
      ctx.postpone("1h");
    } catch {
      await new Promise((turn) => setImmediate(turn));
      return "as if nothing had been";
    }
  };
  const postponed = (outcome: AttemptOutcome | undefined) =>
    outcome?.kind === "interrupted" && outcome.postponedToMs !== undefined;
  for (const run of [swallow, (ctx) => ctx.postpone("1h")] satisfies InlineRun[]) {
    const { ended } = setup(run);
    await settle();
    await settle();
    assert.ok(postponed(ended[0]));
  }
  for (const reason of ["drain", "cancelled"] as const) {
    const { runner, ended } = setup(swallow);
    runner.abort("t", reason);
    await settle();
    await settle();
    assert.equal(postponed(ended[0]), reason === "drain");
    assert.equal(ended[0]?.kind, reason === "drain" ? "interrupted" : "cancelled");
  }
});
