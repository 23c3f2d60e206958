/**
 * Events: tells the application how its attempts have ended: in its log, through its listeners, and in its Sentry.
 *
 * Intuition: only the node knows whether a failure is retried, so this happens when an end has its verdict.
 *
 * Invariant: worker.EV1. Every failure is logged, whatever the verdict, but listeners and Sentry hear only of ends
 * that are known to be stored; `released` tells of no end. No listener's error reaches the worker.
 * @module
 */
import {
  type ErrorReport,
  REPLAY_MISMATCH,
  REPLAY_WARNING,
} from "../../../actors/job/attempt/error.ts";
import { noteThrown } from "../../../handler/attempt/context.ts";
import { errorOf, read, reportOf, stackText } from "../../../handler/attempt/error_report.ts";
import { CLOCK } from "./clock.ts";
import type { HandlerCall } from "./handler_call.ts";
import type { WorkerEvents } from "./options.ts";
import type { Attempt, End, Step, Verdict } from "./protocol.ts";
import { captureFailure, flushSentry } from "./sentry.ts";
import type { Settings } from "./settings.ts";

type Name = keyof WorkerEvents;
type Listener = (event: never) => unknown;

/** Steps that are named after their items make ever new texts. */
const WARNINGS_PER_HANDLER_MAX = 20;

export class Events {
  readonly #settings: Settings;
  readonly #listeners: Record<Name, readonly Listener[]> = {
    completed: [],
    retry: [],
    failed: [],
    released: [],
  };
  /** Listeners, and the middleware of ended attempts, that have not finished. */
  readonly #running = new Set<Promise<unknown>>();
  #hasToldOfDeadlines = false;
  /** By handler: the replay warnings that were logged. */
  readonly #warnings = new Map<string, Set<string>>();

  constructor(settings: Settings) {
    this.#settings = settings;
  }

  on(name: Name, listener: Listener): void {
    if (typeof listener !== "function") {
      throw new TypeError("worker.on: the listener must be a function");
    }
    this.#listeners[name] = [...this.#of(name), listener];
  }

  off(name: Name, listener: Listener): void {
    this.#listeners[name] = this.#of(name).filter((other) => other !== listener);
  }

  /** `end` is what was reported of the call. */
  ended(call: HandlerCall, end: End, verdict: Verdict): void {
    const { attempt, begun, ending } = call;
    const report = verdict.error ?? (end.kind === "failed" ? end.error : call.timeout);
    if (begun === undefined) return;
    if (end.kind === "interrupted") {
      this.#settings.log(
        "warn",
        `${jobOf(attempt)} was interrupted, because the worker stops; it will run again, ` +
          "unless its delivery is at-most-once. Its stored steps won't run again",
      );
    }
    this.#tellOfCancellation(call, end);
    const { ctx, payload, context } = begun;
    const isStored = verdict.verdict === "ok" || verdict.state !== undefined;
    if (report === undefined) {
      const isCompleted = end.kind === "completed" && isStored &&
        (verdict.state ?? "completed") === "completed";
      if (!isCompleted || this.#listeners.completed.length === 0) return;
      const event = { ctx, payload, result: ending?.result };
      return context.runInAsyncScope(() => this.#emit("completed", event, attempt));
    }
    const isThrown = end.kind === "failed" && verdict.error === undefined && ending !== undefined &&
      "thrown" in ending && reportOf(ending.thrown).name === report.name;
    const error = isThrown ? asError(ending.thrown, report) : errorOf(report);
    noteThrown(ctx, error);
    const guess = mayRetry(end, attempt) ? "retrying" : "failed";
    const state = isStored ? verdict.held ? "held" : verdict.state ?? guess : undefined;
    context.runInAsyncScope(() => this.#failed(attempt, state, { ctx, payload, error }));
  }

  /** The attempt has left its slot. */
  left({ attempt, begun, ending = {} }: HandlerCall): void {
    if (begun === undefined || "result" in ending || "thrown" in ending) return;
    const { ctx, payload, context } = begun;
    context.runInAsyncScope(() => this.#emit("released", { ctx, payload }, attempt));
  }

  /** Logs a try of a step that another one follows. */
  stepFailed(attempt: Attempt, { name, try: tries = 1, error, backoffMs }: Step): void {
    if (error === undefined || backoffMs === undefined) return;
    const what = `the step ${JSON.stringify(name)} failed in try ${tries}, and will be retried`;
    this.#settings.log("warn", `${jobOf(attempt)}: ${what}\n${stackText(errorOf(error))}`);
  }

  /** The attempt has added these lines to its job's log. Logs each replay warning of a handler once. */
  logged(attempt: Attempt, lines: readonly string[]): void {
    for (const line of lines.filter((one) => one.startsWith(REPLAY_WARNING))) {
      const known = this.#warnings.get(attempt.name) ?? new Set();
      if (known.has(line) || known.size >= WARNINGS_PER_HANDLER_MAX) continue;
      this.#warnings.set(attempt.name, known.add(line));
      this.#settings.log("warn", `${jobOf(attempt)}: ${line}`);
    }
  }

  /** Logs the error of `work`, which is called `what`; `finish` waits for it. */
  follow(work: Promise<unknown>, what: string, attempt: Attempt): void {
    const running: Promise<unknown> = work.catch((error) =>
      this.problem(`${what} threw`, error, attempt)
    )
      .then(() => this.#running.delete(running));
    this.#running.add(running);
  }

  /** Logs an error that doesn't change how the attempt ends. */
  problem(what: string, error: unknown, attempt: Attempt): void {
    this.#settings.log("error", `${jobOf(attempt)}: ${what}\n${stackText(error)}`);
  }

  /** Resolves when listeners and middleware have finished and Sentry has sent its events, or after `timeoutMs`. */
  finish(timeoutMs: number): Promise<void> {
    return new Promise((resolve) => {
      const timer = CLOCK.after(timeoutMs, resolve);
      void Promise.all(this.#running)
        .then(() => flushSentry(timeoutMs))
        .catch(() => {})
        .then(() => (timer.cancel(), resolve()));
    });
  }

  #tellOfCancellation({ attempt, ending = {}, isPastDeadline }: HandlerCall, end: End): void {
    const warn = (what: string) => this.#settings.log("warn", `${jobOf(attempt)} ${what}`);
    if (
      attempt.cancelInMs !== undefined && this.#listeners.failed.length > 0 &&
      !this.#hasToldOfDeadlines
    ) {
      this.#hasToldOfDeadlines = true;
      warn(
        'has an sla.cancelAfter. No listener of "failed" is called for a job that it cancels: to ' +
          "hear of those, use a webhook or an alert rule",
      );
    }
    if (end.kind !== "cancelled") return;
    if (isPastDeadline) warn("was cancelled, because its sla.cancelAfter has run out");
    if (!("result" in ending || "thrown" in ending)) {
      warn(
        "was cancelled, but its handler still runs after its grace period, and may still take effect",
      );
    }
  }

  /** Without a `state`, the end isn't known to be stored. */
  #failed(attempt: Attempt, state: string | undefined, event: WorkerEvents["failed"]): void {
    // Its steps may have raised the limit since.
    const isOutdated = state === "retrying" && attempt.attempt === attempt.maxAttempts;
    const maxAttempts = isOutdated ? undefined : attempt.maxAttempts;
    const which = `attempt ${attempt.attempt}${
      maxAttempts === undefined ? "" : ` of ${maxAttempts}`
    }`;
    const tell = (level: "warn" | "error", what: string) =>
      this.#settings.log(level, `${jobOf(attempt)} ${what}\n${stackText(event.error)}`);
    const log = (level: "warn" | "error", fate: string) =>
      tell(level, `failed in ${which}, and ${fate}`);
    if (state === undefined) {
      return log(
        "warn",
        "the node didn't confirm that, so what becomes of the job isn't known here",
      );
    }
    if (state === "cancelled") return log("warn", "was cancelled");
    if (state !== "failed") {
      if (event.error.name === REPLAY_MISMATCH) tell("error", "is held until its code fits again");
      else if (state === "held") log("error", "is held until you retry, complete or cancel it");
      else log("warn", "will be retried");
      return this.#emit("retry", event, attempt);
    }
    log("error", "won't be retried");
    this.#emit("failed", event, attempt);
    try {
      captureFailure(event.error, attempt);
    } catch (error) {
      this.problem("Sentry did not take its error", error, attempt);
    }
  }

  #emit<One extends Name>(name: One, event: WorkerEvents[One], attempt: Attempt): void {
    for (const listener of this.#listeners[name]) {
      let running: unknown;
      try {
        running = listener(event as never);
      } catch (error) {
        running = Promise.reject(error);
      }
      if (running === undefined) continue;
      this.follow(Promise.resolve(running), `a listener of "${name}"`, attempt); // (worker.EV1)
    }
  }

  #of(name: Name): readonly Listener[] {
    if (Object.hasOwn(this.#listeners, name)) return this.#listeners[name];
    const names = Object.keys(this.#listeners).join(", ");
    throw new TypeError(`a worker has no event "${name}"; there are ${names}`);
  }
}

function jobOf({ jobId, name }: Attempt): string {
  return `job ${jobId} (${name})`;
}

/** For a verdict without a `state`. */
function mayRetry(end: End, { attempt, maxAttempts = attempt }: Attempt): boolean {
  return attempt < maxAttempts && (end.kind !== "failed" || end.retryable);
}

/** Listeners can rely on a `message`: anything else that was thrown becomes a `cause`. */
function asError(thrown: unknown, report: ErrorReport): Error {
  if (typeof read(thrown, "message") === "string") return thrown as Error;
  return Object.assign(errorOf(report), { cause: thrown });
}
