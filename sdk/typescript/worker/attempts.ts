/**
 * Attempts: the attempts that a worker holds, from a poll's answer until their end has its verdict.
 *
 * Their handlers run in the executor's inline runner, which provides `ctx`, time-outs and grace periods. This class
 * turns what the runner reports into reports of the worker protocol.
 *
 * Invariant: worker.A1. An attempt with a refused submission does not complete.
 * @module
 */
import { limitsOf } from "../../../actors/job/attempt/time_limits.ts";
import { createHash } from "node:crypto";
import {
  type JobRequestCall,
  SubmissionRefused,
  type SubmitCall,
} from "../../../actors/job/submitting/submit_call.ts";
import { inSubmitOrder } from "../../../actors/job/submitting/submit_order.ts";
import type { WaitAnswer, WaitRequest } from "../../../actors/job/attempt/waits.ts";
import type { AttemptNews, AttemptOutcome, KeptStep } from "../../../actors/job/attempt/attempt.ts";
import type { PauseScope } from "../../../actors/job/attempt/postponement.ts";
import { failureOf } from "../../../handler/attempt/failure.ts";
import { InlineRunner } from "../../../handler/inline_runner.ts";
import { lateCallText } from "../../../handler/waits/late_calls.ts";
import type { Clock } from "../../../runtime/clock.ts";
import { DURATION_MS_MAX } from "../../../runtime/duration.ts";
import { ChurnMap } from "../../../runtime/memory/churn_map.ts";
import type { BegunLists } from "./begun_lists.ts";
import { CLOCK } from "./clock.ts";
import type { Events } from "./events.ts";
import { HandlerCall } from "./handler_call.ts";
import { declaredRule } from "../../../handler/attempt/declared.ts";
import { withList } from "../../../handler/attempt/list.ts";
import { orderOf } from "./order.ts";
import type { Outbox, Sender } from "./outbox.ts";
import type { Attempt, Call, End, Report, Step, StopOrder, Verdict } from "./protocol.ts";
import { inSentryScope } from "./sentry.ts";
import type { Settings } from "./settings.ts";
import { APPLICATION_SPANS } from "./spans.ts";
import { owningRejections } from "./stray_rejections.ts";

/** Lines in one report: even the longest fit into a batch. */
const LOG_LINES_MAX = 30;
/** An application may have a queue for each tenant. */
const QUEUE_WARNINGS_MAX = 20;
const OVER = "the attempt is over";

interface HeldAttempt extends Sender {
  readonly jobId: string;
  readonly call: HandlerCall;
  forgotten: boolean;
  /** Its handler has ended, or its grace period has. */
  ended: boolean;
  /** The latest of these reports, while one waits to be sent. */
  progress: Report | undefined;
  status: Report | undefined;
  /** Created with its first call of `ctx.submit`. */
  submissions: Submissions | undefined;
}

interface Submissions {
  readonly calls: Call[];
  readonly verdicts: Promise<unknown>[];
  refusal: SubmissionRefused | undefined;
}

export interface AttemptsParts {
  readonly settings: Settings;
  readonly outbox: Outbox;
  readonly begun: Pick<BegunLists, "set" | "sendBefore" | "forget">;
  /** Absent: the application's. */
  readonly clock?: Clock;
  readonly events: Events;
  /** A handler has ended. */
  readonly onEnded: () => void;
  readonly onForgotten: (token: string) => void;
}

export class Attempts {
  readonly #parts: AttemptsParts;
  readonly #held = new ChurnMap<string, HeldAttempt>();
  /** The handlers and queues that were warned of. */
  readonly #strayQueues = new Set<string>();
  readonly #runner: InlineRunner;

  constructor(parts: AttemptsParts) {
    this.#parts = parts;
    this.#runner = new InlineRunner({
      clock: parts.clock ?? CLOCK,
      spans: APPLICATION_SPANS,
      onLateCall: (call) => parts.settings.warn(lateCallText(call)),
      reports: {
        progress: ({ token }, percent) => this.#sendLatest(token, { kind: "progress", percent }),
        news: ({ token }, news) => this.#news(token, news),
        log: ({ token }, lines) => this.#log(token, lines),
        step: ({ token }, ...step) => this.#storeStep(token, stepOf(step)),
        checkpoint: async ({ token }, value, marks) =>
          void await this.#store(token, { kind: "checkpoint", value, ...marks }),
        submit: ({ token }, call) => this.#submit(token, call),
        wait: ({ token }, request) => this.#wait(token, request),
        ended: ({ token }, outcome) => this.#ended(token, outcome),
      },
    });
  }

  /** Handlers that are running. */
  get running(): number {
    return this.#runner.load;
  }

  /** Attempts that are running, or whose end has no verdict yet. */
  get held(): number {
    return this.#held.size;
  }

  /** Calls the attempt's handler now. */
  start(attempt: Attempt): void {
    const { name, timeoutMs = null, idleTimeoutMs } = attempt;
    const { settings, events } = this.#parts;
    const { call } = this.#hold(attempt);
    const handler = settings.handlers.get(name);
    this.#warnOfQueue(attempt, handler?.description.queue);
    const onStray = (reason: unknown) =>
      events.problem("it left a rejected promise unhandled", reason, attempt);
    const { token, cancelInMs } = attempt;
    const deadline = cancelInMs === undefined ? undefined : (this.#parts.clock ?? CLOCK)
      .after(cancelInMs, () => this.obey({ token, reason: "cancelled", deadline: true }));
    this.#runner.start(withList(orderOf(attempt), { collect: declaredRule(handler?.definition) }), {
      run: (ctx, payload) => call.run(ctx, payload),
      around: (begin) => inSentryScope(attempt, () => owningRejections(onStray, begin)),
      ended(outcome, ending) {
        deadline?.cancel();
        const finishing = call.end(outcome, ending);
        if (finishing !== undefined) events.follow(finishing, "its middleware", attempt);
        events.left(call);
      },
      limits: limitsOf({ timeoutMs, idleTimeoutMs }, handler?.description),
      graceMs: handler?.description.graceMs ?? undefined,
      bigint: (handler?.definition ?? settings).bigint,
      unwind: handler?.definition.unwind,
      retry: handler?.definition.retry,
      sha256,
    });
  }

  /** Ends the attempt without calling its handler. That costs its job nothing. */
  giveBack(attempt: Attempt): void {
    const held = this.#hold(attempt);
    held.ended = true;
    this.#sendEnd(held, { kind: "interrupted", begun: false });
  }

  /** A time-out needs no order: the runner has its own timer. */
  obey({ token, reason, deadline }: StopOrder): void {
    const attempt = this.#held.get(token);
    if (attempt === undefined) return;
    if (deadline) attempt.call.isPastDeadline = true;
    if (reason === "cancelled") this.#runner.abort(token, deadline ? "deadline" : "cancelled");
    // An attempt is also stale once its end is stored, and the verdict of that tells more.
    else if (reason === "stale" && !attempt.ended) this.#lose(attempt);
  }

  /** Signals all handlers; each attempt ends as interrupted, at the latest after its grace period. */
  interrupt(): void {
    for (const { token } of [...this.#held.values()]) this.#runner.abort(token, "drain");
  }

  /** Gives up the attempts whose ends could not be reported. */
  forgetAll(): void {
    for (const attempt of [...this.#held.values()]) this.#forget(attempt);
  }

  #hold(attempt: Attempt): HeldAttempt {
    const { token, jobId } = attempt;
    const call = new HandlerCall(attempt, this.#parts.settings);
    const held: HeldAttempt = {
      token,
      jobId,
      call,
      forgotten: false,
      ended: false,
      progress: undefined,
      status: undefined,
      submissions: undefined,
    };
    this.#held.set(token, held);
    return held;
  }

  /** Two queues may have jobs of one name that mean different things. */
  #warnOfQueue({ name, queue, jobId }: Attempt, declared = queue): void {
    const { queues, warn } = this.#parts.settings;
    if (declared === queue || queues !== undefined) return;
    const pair = `${name} ${queue}`;
    if (this.#strayQueues.has(pair) || this.#strayQueues.size >= QUEUE_WARNINGS_MAX) return;
    this.#strayQueues.add(pair);
    warn(
      `handler "${name}" declares the queue ${declared}, but got job ${jobId} from the queue ` +
        `${queue}. A worker takes its handlers' jobs from every queue: set \`queues\` to the ` +
        "ones that it should serve",
    );
  }

  #news(token: string, { status, beforeError, begun, cooldowns }: AttemptNews): void {
    for (const [scope, untilMs] of Object.entries(cooldowns ?? {})) {
      void this.#ask(token, { kind: "cooldown", ...postponement(untilMs, scope as PauseScope) });
    }
    if (begun !== undefined && this.#held.has(token)) this.#parts.begun.set(token, begun);
    if (status !== undefined) {
      this.#sendLatest(token, { kind: "status", value: status, beforeError });
    }
  }

  /** Takes the place of a report of this kind that is still waiting. */
  #sendLatest(token: string, report: Report & { readonly kind: "progress" | "status" }): void {
    const attempt = this.#held.get(token);
    if (attempt === undefined) return;
    const { kind } = report;
    const isWaiting = attempt[kind] !== undefined;
    attempt[kind] = report;
    if (isWaiting) return;
    this.#send(attempt, () => {
      const latest = attempt[kind] ?? report;
      attempt[kind] = undefined;
      return latest;
    });
  }

  #log(token: string, lines: readonly string[]): void {
    const attempt = this.#held.get(token);
    if (attempt === undefined) return;
    this.#parts.events.logged(attempt.call.attempt, lines);
    for (let at = 0; at < lines.length; at += LOG_LINES_MAX) {
      this.#send(attempt, { kind: "log", lines: lines.slice(at, at + LOG_LINES_MAX) });
    }
  }

  #storeStep(token: string, step: Step): Promise<number | void> {
    const attempt = this.#held.get(token)?.call.attempt;
    if (attempt !== undefined) this.#parts.events.stepFailed(attempt, step);
    const submitOrder = attempt?.takesSubmitOrder && step.submitOrder;
    return this.#store(token, { kind: "step", ...step, submitOrder });
  }

  async #store(token: string, report: Report): Promise<number | void> {
    const { verdict, message, recoveredAttempts } = await this.#ask(token, report);
    if (verdict !== "ok") throw new Error(`the ${report.kind} could not be kept: ${message}`);
    return recoveredAttempts;
  }

  async #wait(token: string, request: WaitRequest): Promise<WaitAnswer> {
    const answer = await this.#ask(token, request);
    const { verdict, message = OVER, retryable = false } = answer;
    if (verdict === "stale") throw new Error(message);
    return verdict === "ok" ? answer : { refusal: { message, retryable } };
  }

  #submit(token: string, asked: SubmitCall): Promise<string> {
    const attempt = this.#held.get(token);
    if (attempt === undefined) return Promise.reject(new Error(OVER));
    const submissions = attempt.submissions ??= {
      calls: [],
      verdicts: [],
      refusal: undefined,
    };
    const refuse = (message: string, retryable?: boolean) => {
      const refusal = new SubmissionRefused(message, retryable);
      submissions.refusal ??= refusal; // (worker.A1)
      return Promise.reject(refusal);
    };
    if (asked.kind === "unfit") return refuse(asked.problem);
    const call = callOf(asked);
    submissions.calls.push(call);
    if (call.restored) return Promise.resolve(""); // An earlier attempt got its id.
    const id = this.#ask(token, { kind: "submit", call })
      .then(({ id, message = OVER, retryable }) => id ?? refuse(message, retryable));
    submissions.verdicts.push(id);
    return id;
  }

  #ended(token: string, outcome: AttemptOutcome): void {
    this.#parts.onEnded();
    const attempt = this.#held.get(token);
    if (attempt === undefined) return;
    attempt.ended = true;
    const isWaiting = outcome.kind === "interrupted" && outcome.waits !== undefined;
    if (isWaiting) attempt.call.endSpan?.();
    const { submissions } = attempt;
    if (submissions === undefined) return this.#sendEnd(attempt, endOf(outcome));
    void Promise.allSettled(submissions.verdicts).then(() => {
      const { refusal } = submissions;
      const calls = inSubmitOrder(submissions.calls, attempt.call.attempt.steps ?? []);
      const isRefused = refusal !== undefined &&
        (outcome.kind === "ok" || isWaiting); // (worker.A1)
      this.#sendEnd(attempt, endOf(isRefused ? failureOf(refusal) : outcome, calls));
    });
  }

  #sendEnd(attempt: HeldAttempt, end: End, isReplacement = false): void {
    this.#parts.begun.sendBefore(attempt);
    this.#parts.outbox.add(attempt, end, (answer) => {
      const { verdict, message = "" } = answer;
      if (verdict !== "refused" || isReplacement) {
        if (verdict === "refused") {
          this.#parts.settings.warn(`the end of job ${attempt.jobId} was refused: ${message}`);
        }
        this.#forget(attempt);
        return this.#parts.events.ended(attempt.call, end, answer);
      }
      const error = { name: "ReportRefused", message: `the job's end was refused: ${message}` };
      this.#sendEnd(attempt, { kind: "failed", error, retryable: false }, true);
    });
  }

  #ask(token: string, report: Report): Promise<Verdict> {
    const attempt = this.#held.get(token);
    if (attempt === undefined) return Promise.resolve({ verdict: "stale", message: OVER });
    return new Promise((resolve) => this.#send(attempt, report, resolve));
  }

  #send(
    attempt: HeldAttempt,
    report: Report | (() => Report),
    settle?: (verdict: Verdict) => void,
  ): void {
    this.#parts.begun.sendBefore(attempt);
    this.#parts.outbox.add(attempt, report, (verdict) => {
      if (verdict.verdict === "stale") this.#lose(attempt);
      settle?.(verdict);
    });
  }

  /** The attempt is no longer its job's. Its handler keeps its slot until it ends, or its grace period does. */
  #lose(attempt: HeldAttempt): void {
    if (attempt.forgotten) return;
    this.#forget(attempt);
    if (attempt.ended) return;
    this.#parts.settings.warn(
      `job ${attempt.jobId} is no longer this worker's, probably because its lease ran out; ` +
        "its handler is told to stop",
    );
    this.#runner.abort(attempt.token, "cancelled");
  }

  #forget(attempt: HeldAttempt): void {
    if (attempt.forgotten) return;
    attempt.forgotten = true;
    this.#held.delete(attempt.token);
    this.#parts.begun.forget(attempt.token);
    this.#parts.onForgotten(attempt.token);
  }
}

function sha256(text: string): string {
  return createHash("sha256").update(text).digest("hex");
}

function stepOf([name, result, turn = 1, effects, times]: KeptStep): Step {
  return { name, turn, result, ...effects, ...times, submitted: effects?.submitted.map(callOf) };
}

function callOf({ kind: _, ...call }: JobRequestCall): Call {
  return call;
}

function endOf(outcome: AttemptOutcome, submitted?: readonly Call[]): End {
  switch (outcome.kind) {
    case "ok":
      return outcome.continues === undefined
        ? {
          kind: "completed",
          result: outcome.result,
          submitted,
          unread: outcome.unread,
          runMs: outcome.runMs,
        }
        : { kind: "continued", payload: outcome.result, submitted, ...outcome.continues };
    case "error": {
      const { error, retryable, retryAfterMs, rerun, runMs } = outcome;
      const wholeMs = retryAfterMs === undefined ? undefined : Math.ceil(retryAfterMs);
      return { kind: "failed", error, retryable, retryAfterMs: wholeMs, rerun, runMs };
    }
    case "timeout":
    case "cancelled":
      return { kind: outcome.kind };
    default:
      if (outcome.kind === "interrupted" && outcome.waits !== undefined) {
        return { kind: "waiting", ...outcome.waits };
      }
      return outcome.kind === "interrupted" && outcome.postponedToMs !== undefined
        ? {
          kind: "postponed",
          ...postponement(outcome.postponedToMs, outcome.pause),
          rerun: outcome.rerun,
        }
        : { kind: "interrupted" };
  }
}

/** A pause goes as a delay: a wrong clock here must not stop other workers for longer. */
function postponement(atMs: number, pause: PauseScope | undefined) {
  const delayMs = Math.max(0, Math.ceil(atMs - Date.now()));
  return pause && delayMs <= DURATION_MS_MAX
    ? { delayMs, pause }
    : { untilMs: Math.ceil(atMs), pause };
}
