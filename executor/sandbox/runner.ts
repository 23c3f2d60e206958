/**
 * Runner: calls handlers inside a sandbox, and reports their actions to the host.
 *
 * Intuition: a command is a claim on a slot. Between `enter` and `leave` the handler holds the thread, which the host
 * can see. Everything asynchronous runs in the attempt's async context, so that uncaught errors can be assigned to
 * their attempt.
 *
 * Invariants: executor.R1. A handler is called only after its claim succeeded (executor.E2). executor.R2. An attempt
 * reports `ended` once. executor.R3. An abandoned one reports nothing else.
 * Not here: shared memory (pool/claims.ts), locking the realm (lock_down.ts), the port (boot.ts).
 * @module
 */
import { SubmissionRefused } from "../../actors/job/submitting/submit_call.ts";
import { AsyncStorage } from "../../handler/attempt/async_storage.ts";
import { afterRealTime } from "../../handler/attempt/real_timer.ts";
import { isInAwaitedStep } from "../../handler/steps/scope.ts";
import { asAttempt, ofAttempt } from "../../handler/attempt/running_attempt.ts";
import { attemptOf, createContext } from "../../handler/attempt/context.ts";
import { cut } from "../../handler/attempt/error_report.ts";
import { failureOf } from "../../handler/attempt/failure.ts";
import { encodeResult } from "../../handler/attempt/json.ts";
import { PrintedLines } from "../../handler/attempt/log.ts";
import { abortOf, type StopReason } from "../../handler/attempt/outcomes.ts";
import type { AttemptFacts } from "../../handler/attempt/parts.ts";
import { AbortController, Error, List, Map, Promise } from "../../handler/attempt/primordials.ts";
import { type BigIntChoice, parseValue } from "../../runtime/json/values.ts";
import type { CodeSpans } from "../../handler/attempt/spans.ts";
import { type Lap, Stopwatch } from "../../handler/attempt/stopwatch.ts";
import { Neighbours } from "../../handler/replay/patience.ts";
import { type LateCall, LateCalls } from "../../handler/waits/late_calls.ts";
import { comesFromEnd } from "../../handler/steps/ended.ts";
import { Fetches } from "../silent_fetches.ts";
import { decodedUrl } from "../stack_url.ts";
import type { HandlerContext, RetryWithClasses, Unwind } from "../../handler/define.ts";
import type { ClaimTable } from "../pool/claims.ts";
import type { AttemptReport, SandboxCommand, WireOrder } from "../pool/protocol.ts";
import type { AttemptOutcome } from "../../actors/job/attempt/attempt.ts";
import type { ReportBuffer } from "./report_buffer.ts";

/** A handler's code, or the reason why there is none. */
export type LoadedHandler =
  | {
    readonly kind: "loaded";
    /** Its file: an error that belongs to no attempt is assigned by its stack. */
    readonly url: string;
    readonly bigint?: BigIntChoice;
    readonly unwind?: Unwind | undefined;
    readonly retry?: RetryWithClasses | undefined;
    run(ctx: HandlerContext, payload: unknown): unknown;
  }
  | { readonly kind: "failed"; readonly error: unknown };

/** The error for code that goes on after its attempt's end. */
const OVER = "the attempt is over";

/** Bound before a handler can replace it. */
const monotonicMs = performance.now.bind(performance);

/** The `reason` of an aborted signal. */
class AttemptStopped extends Error {
  override readonly name = "AttemptStopped";
  /** `timeout`, `cancelled` or `drain`. */
  readonly reason: StopReason;

  constructor(why: StopReason) {
    const { message, reason } = abortOf(why);
    super(message);
    this.reason = reason;
  }
}

/** An attempt that has begun and not ended. */
interface LiveAttempt {
  readonly slot: number;
  readonly sequence: number;
  readonly order: WireOrder;
  /** Null until its handler is called. */
  ctx: HandlerContext | null;
  /** Created when something is printed. */
  printed: PrintedLines | null;
  /** Created when it calls `fetch`. */
  fetches: Fetches | null;
  controller: AbortController | null;
  stopped: AttemptStopped | null;
  /** Further reports are ignored. */
  over: boolean;
  requests: number;
  /** Callbacks of durable reports that wait for their answer. */
  answers: Map<number, (answer: Answer) => void> | null;
  /** The outcome since its handler called `ctx.postpone`; null: it has not. */
  postponed: AttemptOutcome | null;
}

type Answer = Pick<
  SandboxCommand & { readonly kind: "answer" },
  "problem" | "id" | "recoveredAttempts" | "waits"
>;
/** A report that is answered. */
type AnsweredReport = Extract<AttemptReport, { readonly request: number }>;

export interface RunnerParts {
  readonly table: ClaimTable;
  readonly handlers: ReadonlyMap<string, LoadedHandler>;
  readonly reports: ReportBuffer;
  /** Absent: tracing is off. */
  readonly spans?: CodeSpans | undefined;
  readonly onLateCall: (call: LateCall) => void;
}

/** Runs the attempts of one sandbox. */
export class Runner {
  readonly #stopwatch = new Stopwatch(monotonicMs);
  readonly #table: ClaimTable;
  readonly #handlers: ReadonlyMap<string, LoadedHandler>;
  readonly #reports: ReportBuffer;
  readonly #spans: CodeSpans | undefined;
  /** By slot. Entries are overwritten: deleting would keep ended attempts in memory (churn_map.ts). */
  readonly #live = new Map<number, LiveAttempt | undefined>();
  readonly #neighbours = new Neighbours();
  readonly #lateCalls: LateCalls;
  #load = 0;
  #begun = 0;
  readonly #context = new AsyncStorage<LiveAttempt>();

  constructor({ table, handlers, reports: outbox, spans, onLateCall }: RunnerParts) {
    this.#lateCalls = new LateCalls(onLateCall);
    this.#table = table;
    this.#handlers = handlers;
    this.#reports = outbox;
    this.#spans = spans;
  }

  /** Number of running attempts. */
  get load(): number {
    return this.#load;
  }

  /** Number of attempts so far. */
  get begun(): number {
    return this.#begun;
  }

  /** It runs an at-most-once attempt, which has the sandbox to itself. */
  get isAtMostOnce(): boolean {
    return this.#only()?.order.isAtMostOnce === true;
  }

  /** Those of the attempt whose code is running, if it is known. */
  get fetches(): Fetches | undefined {
    const attempt = this.#context.getStore() ?? this.#only();
    return attempt && (attempt.fetches ??= new Fetches(monotonicMs));
  }

  /** Carries out `commands` in order. */
  push(commands: readonly SandboxCommand[]): void {
    for (let at = 0; at < commands.length; at++) this.#execute(commands[at] as SandboxCommand);
  }

  #execute(command: SandboxCommand): void {
    this.#table.beat();
    switch (command.kind) {
      case "start":
        return this.#start(command);
      case "abort":
        return this.#abort(command);
      case "abandon":
        return this.#abandon(command);
      case "answer": {
        const attempt = this.#find(command);
        attempt?.answers?.get(command.request)?.(command);
        attempt?.answers?.delete(command.request);
      }
    }
  }

  /** A line written to the console goes to the log of the attempt that wrote it, if it is known. */
  consoleLine(parts: readonly unknown[]): void {
    const attempt = this.#context.getStore() ?? this.#only();
    if (attempt && !attempt.over) attempt.ctx?.log(...parts);
  }

  /** Text written to the process's output goes there, too, line by line. */
  printed(text: string | Uint8Array): void {
    const attempt = this.#context.getStore() ?? this.#only();
    if (!attempt || attempt.over) return;
    attempt.printed ??= new PrintedLines((line) => attempt.ctx?.log(line));
    attempt.printed.add(text);
  }

  /** An uncaught error ends the attempt that it belongs to; one without an attempt is dropped. */
  uncaught(error: unknown, what: "unhandled rejection" | "uncaught error"): void {
    const attempt = this.#context.getStore() ?? this.#only() ?? this.#byStack(error);
    if (!attempt || comesFromEnd(error)) return;
    this.#end(attempt, failed(error, { where: `${what}: `, retry: this.#retryOf(attempt) }));
    attempt.controller?.abort(error); // Its remaining code should stop, too.
  }

  /** Claims the slot, then calls the handler within its async context. */
  #start({ slot, sequence, order }: SandboxCommand & { kind: "start" }): void {
    if (!this.#table.claim(slot, sequence)) return; // (executor.R1)
    const attempt: LiveAttempt = {
      slot,
      sequence,
      order,
      ctx: null,
      printed: null,
      fetches: null,
      controller: null,
      stopped: null,
      over: false,
      requests: 0,
      answers: null,
      postponed: null,
    };
    this.#live.set(slot, attempt);
    this.#load++;
    this.#begun++;
    this.#table.enter(slot);
    const running = {
      jobId: order.jobId,
      attempt: order.attempt,
      after: afterRealTime,
      isInAwaitedStep,
    };
    const begin = () => this.#stopwatch.start((lap) => this.#awaitHandler(attempt, lap));
    const call = () => this.#context.run(attempt, () => asAttempt(running, begin));
    if (this.#spans === undefined) call();
    else this.#spans.within(order.traceparent, call);
    this.#table.leave();
  }

  /** Never rejects. Synchronous up to the handler's first pause. */
  async #awaitHandler(attempt: LiveAttempt, lap: Lap): Promise<void> {
    let outcome: AttemptOutcome;
    try {
      const handler = this.#handlers.get(attempt.order.name);
      if (handler?.kind !== "loaded") throw handler?.error ?? new Error("its module is not loaded");
      const ctx = attempt.ctx = this.#contextOf(attempt, handler);
      const payload = parseValue(attempt.order.payload, handler.bigint);
      const value = await (attempt.order.waits === undefined
        ? handler.run(ctx, payload)
        : attemptOf(ctx).replay(() =>
          handler.run(ctx, payload)
        ));
      const ending = attemptOf(ctx).returned(
        value,
        (lost) => encodeResult(value, attempt.order, lost),
      );
      outcome = "then" in ending ? await ending : ending;
    } catch (error) {
      const { ctx } = attempt;
      const failure = failed(error, { log: ctx?.log, retry: this.#retryOf(attempt) });
      outcome = ctx === null ? failure : await attemptOf(ctx).threw(error, failure);
    }
    this.#end(attempt, this.#stopwatch.stop(lap, outcome));
  }

  /** The handler's `ctx`; after the attempt's end its calls have no effect. */
  #contextOf(
    attempt: LiveAttempt,
    { bigint, unwind, retry }: LoadedHandler & { kind: "loaded" },
  ): HandlerContext {
    const outbox = this.#reports;
    const facts: AttemptFacts = attempt.order;
    return createContext(facts, {
      signal: () => (attempt.controller ??= controllerOf(attempt)).signal,
      spans: attempt.order.traceparent === undefined ? undefined : this.#spans,
      bigint,
      unwind,
      retry,
      neighbours: this.#neighbours,
      lateCalls: this.#lateCalls,
      sink: {
        progress: (percent) => attempt.over || outbox.progress(attempt, percent),
        news: (news) => attempt.over || outbox.news(attempt, news),
        log: (line) => attempt.over || outbox.log(attempt, line),
        step: (name, result, turn, effects, times) =>
          this.#keep(attempt, {
            kind: "step",
            request: ++attempt.requests,
            name,
            result,
            ...(turn !== undefined && { turn }),
            ...(effects !== undefined && { effects }),
            ...(times !== undefined && { times }),
          }),
        checkpoint: async (value, marks) => {
          const request = ++attempt.requests;
          await this.#keep(attempt, { kind: "checkpoint", request, value, ...marks });
        },
        submit: async (call) => {
          const request = ++attempt.requests;
          const { problem, id } = await this.#ask(attempt, { kind: "submit", request, call });
          if (id === undefined) throw new SubmissionRefused(problem ?? "");
          return id;
        },
        postpone: (outcome) => attempt.postponed = outcome,
        wait: async (asked) => {
          const request = ++attempt.requests;
          const { problem, waits } = await this.#ask(attempt, { kind: "wait", request, asked });
          if (waits === undefined) throw new Error(problem ?? "");
          return waits;
        },
        end: (outcome) => this.#end(attempt, outcome),
      },
    });
  }

  /** Sends a durable report; resolves when it is stored. */
  async #keep(attempt: LiveAttempt, report: AnsweredReport): Promise<number | void> {
    const { problem, recoveredAttempts } = await this.#ask(attempt, report);
    if (problem !== null) throw new Error(`the ${report.kind} could not be saved: ${problem}`);
    return recoveredAttempts;
  }

  /** Sends a report and waits for its answer. */
  #ask(attempt: LiveAttempt, report: AnsweredReport): Promise<Answer> {
    if (attempt.over) return Promise.reject(new Error(OVER));
    return new Promise((resolve) => {
      (attempt.answers ??= new Map()).set(report.request, resolve);
      this.#reports.report(attempt, report);
    });
  }

  /** Fires the signal; a handler that reads it later gets it aborted. */
  #abort(command: SandboxCommand & { kind: "abort" }): void {
    const attempt = this.#find(command);
    if (!attempt || attempt.stopped) return;
    attempt.stopped = new AttemptStopped(command.reason);
    if (attempt.fetches?.hasSilent) this.#reports.report(attempt, { kind: "silent-fetch" });
    const { controller, stopped } = attempt;
    if (controller) this.#context.run(attempt, () => controller.abort(stopped));
  }

  /** The attempt has ended for its host; code that waits for a durable report gets an error here (executor.R3). */
  #abandon(command: SandboxCommand & { kind: "abandon" }): void {
    const attempt = this.#find(command);
    if (!attempt) return;
    attempt.over = true;
    if (attempt.ctx !== null) attemptOf(attempt.ctx).close();
    attempt.answers?.forEach((answer) => answer({ problem: OVER }));
    attempt.answers = null;
  }

  /** Reports the one outcome (executor.R2). */
  #end(attempt: LiveAttempt, outcome: AttemptOutcome): void {
    if (this.#live.get(attempt.slot) !== attempt) return; // (executor.R2)
    attempt.printed?.end();
    if (attempt.ctx !== null) attemptOf(attempt.ctx).close();
    attempt.over = true;
    this.#live.set(attempt.slot, undefined);
    this.#load--;
    this.#reports.report(attempt, { kind: "ended", outcome: attempt.postponed ?? outcome });
  }

  #find({ slot, sequence }: { slot: number; sequence: number }): LiveAttempt | undefined {
    const attempt = this.#live.get(slot);
    return attempt?.sequence === sequence ? attempt : undefined;
  }

  /** The only attempt in this sandbox, to which every error belongs. */
  #only(): LiveAttempt | undefined {
    return this.#load === 1 ? this.#attempts()[0] : undefined;
  }

  /** The one attempt whose handler's file the error's stack names. */
  #byStack(error: unknown): LiveAttempt | undefined {
    const { stack } = failed(error).error;
    const named = this.#attempts().filter(({ order }) => {
      const handler = this.#handlers.get(order.name);
      if (handler?.kind !== "loaded") return false;
      return stack?.includes(handler.url) || stack?.includes(decodedUrl(handler.url));
    });
    return named.length === 1 ? named[0] : undefined;
  }

  #retryOf({ order }: LiveAttempt): RetryWithClasses | undefined {
    const handler = this.#handlers.get(order.name);
    return handler?.kind === "loaded" ? handler.retry : undefined;
  }

  #attempts(): LiveAttempt[] {
    const attempts = new List<LiveAttempt>();
    this.#live.forEach((attempt) => attempt && attempts.push(attempt));
    return attempts;
  }
}

/** The report of a handler's error; it must work even if a handler has replaced the built-ins for text. */
function failed(
  error: unknown,
  { where = "", log, retry }: {
    readonly where?: string;
    readonly log?: HandlerContext["log"] | undefined;
    readonly retry?: RetryWithClasses | undefined;
  } = {},
): AttemptOutcome & { kind: "error" } {
  try {
    const failure = failureOf(error, { log, retry });
    const message = cut(where + failure.error.message);
    return { ...failure, error: { ...failure.error, message } };
  } catch {
    const message =
      "the handler failed, and its error cannot be read: did it replace built-in String methods?";
    return { kind: "error", error: { name: "Error", message }, retryable: true };
  }
}

/** Created late: most handlers never read their signal. */
function controllerOf(attempt: LiveAttempt): AbortController {
  const controller = new AbortController();
  ofAttempt(controller.signal);
  if (attempt.stopped) controller.abort(attempt.stopped);
  return controller;
}
