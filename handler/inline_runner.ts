/**
 * Inline: runs trusted code (built-in handlers, and files with `isolation: "inline"`) in the node's own process.
 *
 * Intuition: code in this process cannot be terminated. A time-out or abort fires the signal; code that ignores it is
 * abandoned after its grace period: its attempt ends, and further reports are ignored.
 *
 * Invariants: as in dispatch/executor.ts, executor.E1: an attempt ends once, when its code settles or at the end of its grace
 * period. handler.I1. Each attempt has an async context of its own, which begins as the runner's.
 * Not here: untrusted code (pool/).
 * @module
 */
import { type TimeLimits, timesOutAtMs } from "../actors/job/attempt/time_limits.ts";
import { AsyncResource } from "node:async_hooks";
import type { SubmitCall } from "../actors/job/submitting/submit_call.ts";
import { ChurnMap } from "../runtime/memory/churn_map.ts";
import type { Clock, Timer } from "../runtime/clock.ts";
import { JsonPart } from "../runtime/json/part.ts";
import { attemptOf, createContext } from "./attempt/context.ts";
import { failureOf } from "./attempt/failure.ts";
import { encodeResult } from "./attempt/json.ts";
import { type BigIntChoice, parseValue } from "../runtime/json/values.ts";
import type { ContextParts, ReportSink } from "./attempt/parts.ts";
import { noticingProgress } from "./attempt/progress_sink.ts";
import { isInAwaitedStep } from "./steps/scope.ts";
import { asAttempt, ofAttempt } from "./attempt/running_attempt.ts";
import type { CodeSpans } from "./attempt/spans.ts";
import { type Lap, Stopwatch } from "./attempt/stopwatch.ts";
import type { HandlerContext } from "./define.ts";
import { Neighbours } from "./replay/patience.ts";
import { type LateCall, LateCalls } from "./waits/late_calls.ts";
import {
  abortOf,
  endOf,
  GRACE_MS,
  interrupted,
  stopped,
  type StopReason,
} from "./attempt/outcomes.ts";
import {
  type AttemptKey,
  type AttemptOrder,
  type AttemptOutcome,
  type AttemptReports,
  idempotencyKeyOf,
  jobFactsOf,
  type OrderedStopReason,
} from "../actors/job/attempt/attempt.ts";

/** What built-in handlers know of a job beyond its `ctx`. */
export interface InlineJob {
  readonly queue: string | undefined;
  /** Differs between the jobs that had an id one after another, and between a job's runs. */
  readonly series: string | undefined;
  readonly isAtMostOnce: boolean;
}

/** Code that runs inline. `text` is the payload as written; a `JsonPart` as result is stored unchanged. */
export type InlineRun = (
  ctx: HandlerContext,
  payload: unknown,
  text: string,
  job?: InlineJob,
) => unknown;

/** A trusted handler and its limits. */
export interface InlineCode extends Pick<ContextParts, "sha256" | "retry" | "unwind"> {
  readonly run: InlineRun;
  readonly limits: TimeLimits;
  /** Between its signal and its end; absent: {@link GRACE_MS}. */
  readonly graceMs?: number | undefined;
  readonly bigint?: BigIntChoice;
  /** Calls `begin` at once, with more in the attempt's async context. */
  readonly around?: ((begin: () => void) => void) | undefined;
  /** Called just before the attempt's end is reported. */
  readonly ended?: ((outcome: AttemptOutcome, ending: Ending) => void) | undefined;
}

/** What the code returned or threw, if it did before its attempt's end. */
export interface Ending {
  result?: unknown;
  thrown?: unknown;
}

/** An attempt under way. */
interface InlineAttempt {
  readonly order: AttemptOrder;
  readonly limits: TimeLimits;
  /** When it began, and when it last made progress (monotonic, ms). */
  readonly times: { readonly startMs: number; progressMs: number };
  readonly graceMs: number;
  readonly ended: InlineCode["ended"];
  readonly ending: Ending;
  readonly context: AsyncResource;
  /** Created when the handler reads its signal, or is to stop. */
  controller: AbortController | null;
  ctx: HandlerContext | null;
  reason: StopReason | null;
  timer: Timer | null;
  /** Lines of this turn of the event loop, reported together. */
  lines: string[];
  /** The outcome since its handler called `ctx.postpone`; null: it has not. */
  postponed: AttemptOutcome | null;
}

/** Runs inline attempts. */
export class InlineRunner {
  readonly #reports: ReportsWithSubmit;
  readonly #clock: Clock;
  readonly #spans: CodeSpans | undefined;
  readonly #stopwatch = new Stopwatch(() => this.#clock.monotonicMs());
  readonly #neighbours = new Neighbours();
  readonly #lateCalls: LateCalls | undefined;
  readonly #attempts = new ChurnMap<string, InlineAttempt>();
  /** The async context in which the runner was made. A caller's may be that of another job. */
  readonly #root = new AsyncResource("OrreryRunner");

  constructor(
    { reports, clock, spans, onLateCall }: {
      readonly reports: ReportsWithSubmit;
      readonly clock: Clock;
      /** Absent: tracing is off. */
      readonly spans?: CodeSpans | undefined;
      readonly onLateCall?: (call: LateCall) => void;
    },
  ) {
    this.#lateCalls = onLateCall && new LateCalls(onLateCall);
    this.#reports = reports;
    this.#clock = clock;
    this.#spans = spans;
  }

  /** Attempts under way. */
  get load(): number {
    return this.#attempts.size;
  }

  /** Calls `run` now. */
  start(order: AttemptOrder, code: InlineCode): void {
    const { limits, graceMs = GRACE_MS, ended, around = callNow } = code;
    const attempt: InlineAttempt = {
      order,
      limits,
      times: { startMs: this.#clock.monotonicMs(), progressMs: -Infinity },
      graceMs,
      ended,
      ending: {},
      context: this.#root.runInAsyncScope(newContext), // (handler.I1)
      controller: null,
      ctx: null,
      reason: null,
      timer: null,
      lines: [],
      postponed: null,
    };
    this.#attempts.set(order.key.token, attempt);
    this.#startTimeout(attempt);
    const running = {
      jobId: order.key.jobId,
      attempt: order.key.attempt,
      after: this.#after,
      isInAwaitedStep,
    };
    const begin = () => this.#stopwatch.start((lap) => this.#awaitHandler(attempt, code, lap));
    const call = () => around(() => asAttempt(running, begin));
    const spans = this.#spans;
    // Also for one that is not traced, because the runner may have been made within another trace.
    attempt.context.runInAsyncScope(spans ? () => spans.within(order.trace?.parent, call) : call);
  }

  /** Tells whether the token was an inline attempt's; if so, asks it to stop. */
  abort(token: string, reason: OrderedStopReason): boolean {
    const attempt = this.#attempts.get(token);
    if (attempt) this.#stop(attempt, reason);
    return attempt !== undefined;
  }

  /** Ends every attempt as `interrupted`; their code is asked to stop. */
  close(): void {
    for (const attempt of this.#attempts.values()) {
      const { controller } = attempt;
      this.#end(attempt, interrupted("the node is stopping"));
      controller?.abort(new DOMException("the node is stopping", "AbortError"));
    }
  }

  readonly #after = (ms: number, run: () => void) => {
    const timer = this.#clock.after(ms, run);
    return () => timer.cancel();
  };

  /** Progress doesn't move the timer, which looks again when it fires. */
  #startTimeout(attempt: InlineAttempt): void {
    const { limits, times } = attempt;
    const atMs = timesOutAtMs(limits, times);
    if (atMs === Infinity) return;
    attempt.timer = this.#clock.after(
      Math.max(0, Math.round(atMs - this.#clock.monotonicMs())),
      () => {
        if (timesOutAtMs(limits, times) > atMs) return this.#startTimeout(attempt);
        this.#stop(
          attempt,
          atMs < times.startMs + (limits.timeoutMs ?? Infinity) ? "idle" : "timeout",
        );
      },
    );
  }

  /** Never rejects. */
  async #awaitHandler(attempt: InlineAttempt, code: InlineCode, lap: Lap): Promise<void> {
    const { run, bigint, retry } = code;
    let outcome: AttemptOutcome;
    let ctx: HandlerContext | undefined;
    try {
      const { payload: text, submitter, exclusive: isAtMostOnce } = attempt.order;
      ctx = attempt.ctx = this.#contextOf(attempt, code);
      const payload = parseValue(text, bigint);
      const job = { queue: submitter?.queue, series: submitter?.series, isAtMostOnce };
      const value = attempt.ending.result = await (attempt.order.waits === undefined
        ? run(ctx, payload, text, job)
        : attemptOf(ctx).replay(() =>
          run(ctx!, payload, text, job)
        ));
      const encode = (lost: (line: string) => void) =>
        value instanceof JsonPart ? value.text : encodeResult(value, attempt.order, lost);
      const ending = attemptOf(ctx).returned(value, encode);
      outcome = "then" in ending ? await ending : ending;
    } catch (error) {
      attempt.ending.thrown = error;
      const failure = failureOf(error, { log: ctx?.log, nowMs: this.#clock.wallMs(), retry });
      outcome = ctx === undefined ? failure : await attemptOf(ctx).threw(error, failure);
    }
    this.#end(attempt, endOf(attempt.postponed ?? this.#stopwatch.stop(lap, outcome), attempt));
  }

  /** The handler's `ctx`; after the attempt's end its calls have no effect. */
  #contextOf(
    attempt: InlineAttempt,
    { bigint, unwind, retry, sha256 }: InlineCode,
  ): HandlerContext {
    const { key, fence, scheduledForMs, checkpoint, steps, parents, trace } = attempt.order;
    const { jobId, attempt: number } = key;
    const reports = this.#reports;
    const live = () => this.#attempts.get(key.token) === attempt;
    const durable = <Kept>(keep: () => Promise<Kept>): Promise<Kept> =>
      live() ? keep() : Promise.reject(new Error("the attempt is over"));
    const facts = {
      jobId,
      name: attempt.order.name,
      attempt: number,
      maxAttempts: attempt.order.maxAttempts,
      timeoutMs: attempt.limits.timeoutMs,
      idleTimeoutMs: attempt.limits.idleTimeoutMs,
      graceMs: attempt.graceMs,
      fence,
      scheduledForMs,
      checkpoint,
      steps,
      begun: attempt.order.begun,
      stepKeys: attempt.order.stepKeys,
      otherStepsKey: attempt.order.otherStepsKey,
      restoresStatus: attempt.order.restoresStatus,
      initialStatus: attempt.order.initialStatus,
      concurrencyKey: attempt.order.concurrencyKey,
      job: jobFactsOf(attempt.order),
      waits: attempt.order.waits,
      checkpointFinal: attempt.order.checkpointFinal,
      checkpointNote: attempt.order.checkpointNote,
      valueBytesMax: attempt.order.valueBytesMax,
      parents,
      idempotencyKey: idempotencyKeyOf(attempt.order),
    };
    const sink: ReportSink = {
      progress: (percent) => live() && reports.progress(key, percent),
      news: (news) => live() && reports.news(key, news),
      log: (line) => live() && this.#log(attempt, line),
      step: (...step) => durable(() => reports.step(key, ...step)),
      checkpoint: (...checkpoint) => durable(() => reports.checkpoint(key, ...checkpoint)),
      submit: (call) => durable(() => reports.submit(key, call)),
      postpone: (outcome) => attempt.postponed = outcome,
      wait: (request) => durable(() => reports.wait(key, request)),
      end: (outcome) => this.#end(attempt, endOf(attempt.postponed ?? outcome, attempt)),
    };
    return createContext(facts, {
      signal: () => ofAttempt((attempt.controller ??= new AbortController()).signal),
      spans: trace && this.#spans,
      bigint,
      unwind,
      retry,
      sha256,
      neighbours: this.#neighbours,
      lateCalls: this.#lateCalls,
      now: () => this.#clock.wallMs(),
      after: this.#after,
      sink: attempt.limits.idleTimeoutMs === undefined
        ? sink
        : noticingProgress(sink, () => attempt.times.progressMs = this.#clock.monotonicMs()),
    });
  }

  /** Lines of one turn are one report: a program may log thousands at once. */
  #log(attempt: InlineAttempt, line: string): void {
    if (attempt.lines.push(line) === 1) queueMicrotask(() => this.#reportLines(attempt));
  }

  #reportLines(attempt: InlineAttempt): void {
    if (attempt.lines.length > 0) this.#reports.log(attempt.order.key, attempt.lines.splice(0));
  }

  /** Fires the signal and starts the grace period. */
  #stop(attempt: InlineAttempt, reason: StopReason): void {
    if (attempt.reason !== null) return;
    attempt.reason = reason;
    attempt.timer?.cancel();
    attempt.timer = this.#clock.after(
      attempt.graceMs,
      () => this.#end(attempt, stopped(reason, attempt.limits)),
    );
    attempt.controller ??= new AbortController();
    const { controller, context } = attempt;
    const { message, ...fields } = abortOf(reason);
    const error = new DOMException(message, "AbortError");
    context.runInAsyncScope(() => controller.abort(Object.assign(error, fields)));
  }

  /** Reports the one outcome (executor.E1). */
  #end(attempt: InlineAttempt, outcome: AttemptOutcome): void {
    const { key } = attempt.order;
    if (this.#attempts.get(key.token) !== attempt) return;
    if (attempt.ctx !== null) attemptOf(attempt.ctx).close();
    this.#attempts.delete(key.token);
    attempt.timer?.cancel();
    this.#reportLines(attempt);
    attempt.ended?.(outcome, attempt.ending);
    this.#reports.ended(key, outcome);
  }
}

function newContext(): AsyncResource {
  return new AsyncResource("OrreryAttempt");
}

function callNow(begin: () => void): void {
  begin();
}

/** Attempts' reports, including submissions. */
export interface ReportsWithSubmit extends AttemptReports {
  /** Resolves with the new job's id. The order of submissions is that of the calls. */
  submit(key: AttemptKey, call: SubmitCall): Promise<string>;
}
