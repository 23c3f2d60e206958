/**
 * Attempt: connects the steps, waits and checkpoints of one attempt, and decides how the attempt ends.
 *
 * Invariant: handler.AT1. An attempt doesn't end by itself while a step that can be undone is running: that step
 * would finish, and never be undone. handler.AT2. One that fails first stores the other steps that are running, so that
 * its retry doesn't repeat them (steps/running.ts has the limits).
 * Not here: the functions of `ctx` (context.ts).
 * @module
 */
import { timesOutAtMs } from "../../actors/job/attempt/time_limits.ts";
import { REPLAY_WARNING } from "../../actors/job/attempt/error.ts";
import {
  type PauseScope,
  postponedReport,
  RESTART_AT_MS,
} from "../../actors/job/attempt/postponement.ts";
import type { SubmitCall } from "../../actors/job/submitting/submit_call.ts";
import type { WaitRequest } from "../../actors/job/attempt/waits.ts";
import {
  type AttemptNews,
  type AttemptOutcome,
  STATUS_CHARS_MAX,
} from "../../actors/job/attempt/attempt.ts";
import { sha256 } from "../../runtime/builtin_module_driver.ts";
import { slaWarnings, TIMEOUT_UNIT, unitWarnings } from "../../runtime/duration.ts";
import type { CurrentStep } from "../define.ts";
import { type GuardParts, ReplayGuard, type Work } from "../replay/guard.ts";
import { TrialGuard } from "../replay/trial_guard.ts";
import { isPatchMarker, Patches } from "../replay/patches.ts";
import type { Neighbours } from "../replay/patience.ts";
import {
  patchAfterCheckpoint,
  type ReplayMismatchError,
  skippedSubmission,
} from "../replay/mismatches.ts";
import { RESENT_SIGNAL, watchingSignals } from "../replay/resent_signals.ts";
import { BegunSteps } from "../steps/begun.ts";
import { type CheckpointHost, Checkpoints } from "../steps/checkpoints.ts";
import { CurrentSteps } from "../steps/current_step.ts";
import { Emitter } from "../steps/emitter.ts";
import type { StepScope } from "../steps/scope.ts";
import type { Backoff, StepHost } from "../steps/parts.ts";
import { notRunAgain } from "../steps/step_errors.ts";
import { Steps } from "../steps/steps.ts";
import type { DeliveryListener } from "../waits/delivery_queue.ts";
import { WaitFunctions } from "../waits/wait_functions.ts";
import { never } from "../waits/watched.ts";
import { cut, reportOf } from "./error_report.ts";
import { failureOf } from "./failure.ts";
import { encodeJson, encodeValue } from "./json.ts";
import { boundedLog } from "./log.ts";
import { GRACE_MS } from "./outcomes.ts";
import type { AttemptFacts, ContextParts } from "./parts.ts";
import { Date, JSON, Object, Promise } from "./primordials.ts";
import { StatusReports } from "./status.ts";
import { afterRealTime } from "./real_timer.ts";

/** How long a replay with an idle timeout drops its progress, ms. */
const MUTED_MS_MAX = 1_000;
/** The longest backoff of a step for which the job isn't suspended, ms. */
const IN_PLACE_MS_MAX = 5_000;
/** What `ctx.continueAsNew` returns. */
const CONTINUES = Object.freeze({ continues: "as new" });

/** A wrong use of `ctx.continueAsNew`. Not retried. */
class ContinueRefusedError extends Error {
  override readonly name = "ContinueRefusedError";
  readonly retryable = false;
}

/** Gives the result's JSON text, or throws. `lost` gets a line for the job's log. */
type Encode = (lost: (line: string) => void) => string;
type Failure = AttemptOutcome & { readonly kind: "error" };

export class Attempt implements StepHost, CheckpointHost {
  readonly steps: Steps;
  readonly after: StepHost["after"];
  /** Called when a stored step has raised the job's `maxAttempts`. */
  onRecovery: ((attempts: number) => void) | undefined;
  /** When it began, and when it last stored a step, a checkpoint, a cursor or its progress. */
  readonly #times: { readonly startMs: number; progressMs: number };
  readonly #facts: AttemptFacts;
  readonly #parts: ContextParts;
  readonly #write: (...parts: readonly unknown[]) => void;
  #checkpoints: Checkpoints | undefined;
  #waits: WaitFunctions | undefined;
  #guard: ReplayGuard | undefined;
  #begun: BegunSteps | undefined;
  #currentSteps: CurrentSteps | undefined;
  #emitter: Emitter | undefined;
  #status: StatusReports | undefined;
  #patches: Patches | undefined;
  /** The first call of `ctx.submit` that no earlier attempt has made. */
  #submitted: SubmitCall | undefined;
  /** Its job is to be held, whatever else its code does. */
  #isHeld = false;
  /** Its job is suspended, and its handler should call nothing more. */
  #watchesLateCalls = false;
  /** The outcome that the attempt is bound to have. */
  #fate: AttemptOutcome | undefined;
  /** The payload with which the job continues, as JSON text. */
  #next: string | undefined;
  #cooldowns: AttemptNews["cooldowns"];
  #warned: Set<string> | undefined;

  constructor(facts: AttemptFacts, parts: ContextParts) {
    const { sink, signal, spans, bigint, nextTurn } = parts;
    this.#facts = facts;
    this.#parts = parts;
    this.#write = boundedLog(sink.log);
    this.after = parts.after ?? afterRealTime;
    this.#times = { startMs: this.nowMs(), progressMs: 0 };
    this.steps = new Steps(facts.steps, {
      signal,
      spans,
      bigint,
      retry: parts.retry,
      unwind: parts.unwind,
      nextTurn,
      host: this,
      log: this.log,
      lost: this.#write,
      fail: (error) => this.endWith(failureOf(error)),
      keep: async (...step) => {
        const recovered = await sink.step(...step);
        if (recovered) this.onRecovery?.(recovered);
      },
      submit: sink.submit,
      waits: facts.waits,
    });
    this.steps.restoreSubmissions();
    if (facts.initialStatus !== undefined) this.status.repeat(facts.initialStatus);
    if (facts.checkpoint !== "null" || facts.waits?.cursors?.length) this.steps.noteAllReceived();
  }

  /** What the handler reported before it was suspended is not reported again. */
  get isRepeated(): boolean {
    return this.steps.deliveries.isReplaying && !this.isInStep;
  }

  /** A long replay needs its progress to outlast the idle timeout. */
  get mutesProgress(): boolean {
    if (!this.isRepeated) return false;
    const { idleTimeoutMs } = this.#facts;
    const tookMs = this.nowMs() - this.#times.startMs;
    return idleTimeoutMs === undefined || tookMs < Math.min(MUTED_MS_MAX, idleTimeoutMs / 10);
  }

  get valueBytesMax(): number | undefined {
    return this.#facts.valueBytesMax;
  }

  get graceMs(): number {
    return this.#facts.graceMs ?? GRACE_MS;
  }

  timeoutAtMs(): number {
    return timesOutAtMs(this.#facts, this.#times);
  }

  /** Its idle timeout begins anew. */
  noteProgress(): void {
    this.#times.progressMs = this.nowMs();
  }

  get neighbours(): Neighbours | undefined {
    return this.#parts.neighbours;
  }

  get isHeld(): boolean {
    return this.#isHeld;
  }

  /** `ctx.continueAsNew` was called. */
  get continues(): boolean {
    return this.#next !== undefined;
  }

  get signal(): AbortSignal {
    return this.#parts.signal();
  }

  get isInStep(): boolean {
    return this.steps.current !== undefined;
  }

  readonly log = (...parts: readonly unknown[]): void => {
    if (!this.isRepeated) this.#write(...parts);
  };

  readonly warn = (text: string): void => {
    if (!this.steps.deliveries.isOver && this.#isFirst(text)) this.#write(REPLAY_WARNING + text);
  };

  /** Logs once for each `path` that `value` is taken as ms, if it is so small that seconds may be meant. */
  warnOfUnit(path: string, value: unknown): void {
    const [warning] = unitWarnings(path, value, TIMEOUT_UNIT);
    if (warning !== undefined && this.#isFirst(path)) this.log(warning);
  }

  /** The same for the options of a job that `method` creates. */
  warnOfUnits(
    method: string,
    options: { readonly timeout?: unknown; readonly sla?: unknown } | undefined,
  ): void {
    this.warnOfUnit(`the timeout of ${method}`, options?.timeout);
    if (options?.sla === undefined) return;
    const warnings = slaWarnings(options.sla);
    if (warnings.length === 0 || !this.#isFirst(`the sla of ${method}`)) return;
    for (const warning of warnings) this.log(`${method}: ${warning}`);
  }

  /** Logs once that a step can never get the time of its own timeout. */
  checkStepTimeout(name: string, ms: number): void {
    const attemptMs = this.#facts.timeoutMs ?? Infinity;
    if (ms <= attemptMs || !this.#isFirst("the timeout of a step")) return;
    this.#write(
      `the step ${JSON.stringify(name)} has a timeout of ${ms} ms, but its attempt's timeout of ` +
        `${attemptMs} ms ends it sooner. Give the handler or the job a longer \`timeout\``,
    );
  }

  #isFirst(topic: string): boolean {
    const warned = this.#warned ??= new Set();
    return !warned.has(topic) && Boolean(warned.add(topic));
  }

  /** Calls the handler of a job that has waited before. */
  replay<Result>(run: () => Result): Result {
    return watchingSignals(run, () => {
      if (this.isRepeated && this.#isFirst(RESENT_SIGNAL)) this.#write(RESENT_SIGNAL);
    });
  }

  /** `ctx.status`. */
  setStatus(value: unknown): void {
    const isOld = this.isRepeated || this.#hasHistory && !this.isInStep && this.guard.isRepeating;
    try {
      const status = encodeJson(value, { charsMax: STATUS_CHARS_MAX, what: "it" });
      this.steps.scope?.noteStatus(status);
      if (!isOld) this.status.set(status);
      else if (this.#hasJustResumed) this.status.defer(status);
      else this.status.repeat(status);
    } catch (error) {
      if (!isOld && this.#isFirst("status")) {
        this.log(`the status is ignored: ${reportOf(error).message}`);
      }
    }
  }

  /** The handler is beyond where its job was suspended, and no attempt has stored a step since. */
  get #hasJustResumed(): boolean {
    const { tries, deliveries } = this.steps;
    return !deliveries.isReplaying &&
      (tries.at(-1)?.step.position ?? -1) < (this.#facts.waits?.resumeAt ?? -1);
  }

  get status(): StatusReports {
    return this.#status ??= new StatusReports(
      this.#parts.sink.news,
      this.#facts.restoresStatus === true,
    );
  }

  get #hasHistory(): boolean {
    return this.steps.tries.length > 0 || this.#facts.waits !== undefined;
  }

  get begun(): BegunSteps {
    return this.#begun ??= new BegunSteps({
      nowMs: () => this.nowMs(),
      after: this.after,
      news: this.#parts.sink.news,
    });
  }

  get emitter(): Emitter {
    return this.#emitter ??= new Emitter({
      ask: this.#parts.sink.wait,
      after: this.after,
      fail: (error) => this.endWith(this.#fate ?? failureOf(error)),
    });
  }

  get checkpoints(): Checkpoints {
    const { sink, bigint } = this.#parts;
    return this.#checkpoints ??= new Checkpoints(this.#facts, { host: this, sink, bigint });
  }

  get guard(): ReplayGuard {
    if (this.#guard !== undefined) return this.#guard;
    const { steps: { tries, deliveries }, after, hold } = this;
    const { waits, name: handler } = this.#facts;
    const { signal, sink, neighbours } = this.#parts;
    const parts: GuardParts = {
      tries,
      waits,
      deliveries,
      signal,
      after,
      hold,
      handler,
      neighbours,
      hasRunningSteps: () => this.steps.areRunning,
      nowMs: () => this.nowMs(),
      timeoutAtMs: this.timeoutAtMs(),
      patches: !waits?.isTrial && tries.some(isPatchMarker) ? this.patches : undefined,
    };
    return this.#guard = waits?.isTrial ? new TrialGuard(parts, sink.end) : new ReplayGuard(parts);
  }

  get patches(): Patches {
    const { begun = [], waits: { cursors = [] } = {} } = this.#facts;
    return this.#patches ??= new Patches({ host: this, begun, cursors, log: this.#write });
  }

  get waits(): WaitFunctions {
    const { sink, signal, bigint } = this.#parts;
    const { steps, guard, hold, after, log, warn } = this;
    return this.#waits ??= new WaitFunctions(this.#facts.waits, {
      deliveries: steps.deliveries,
      steps,
      guard,
      hold,
      noteLateCall: (name) => this.noteLateCall(name),
      valueBytesMax: this.valueBytesMax,
      signal,
      bigint,
      log,
      warn,
      warnOfUnit: (path, value) => this.warnOfUnit(path, value),
      warnOfUnits: (method, options) => this.warnOfUnits(method, options),
      after,
      ask: sink.wait,
      end: (outcome) => {
        this.#logSubmitted(outcome);
        this.#watchLateCalls(outcome);
        sink.end(outcome);
      },
      fail: (outcome) => this.endWith(this.#fate ?? outcome),
      fate: () => this.#fate,
    });
  }

  get waitsListener(): DeliveryListener | undefined {
    return this.#waits?.listener;
  }

  onGiven(position: number): void {
    this.#guard?.onGiven(position);
  }

  /** A handler that unwinds may rightly call further steps, in `catch` or `finally`. */
  #watchLateCalls(outcome: AttemptOutcome): void {
    if (outcome.kind !== "interrupted" || !outcome.waits || this.#parts.unwind === "always") return;
    this.#watchesLateCalls = true;
  }

  noteLateCall(name: string): void {
    if (!this.#watchesLateCalls) return;
    const { jobId, name: handler } = this.#facts;
    this.#parts.lateCalls?.note({ jobId, handler, name }, this.nowMs());
  }

  /** A job may be waiting for what it has submitted. */
  #logSubmitted(outcome: AttemptOutcome): void {
    if (this.#submitted?.kind !== "submit" || outcome.kind !== "interrupted") return;
    if (!outcome.waits?.awaited.some((id) => !id.startsWith("sleep:"))) return;
    const job = JSON.stringify(JSON.parse(this.#submitted.request).name);
    this.#write(
      `the job waits, but ${job} from ctx.submit is only created when the job completes. To start ` +
        "it now, use ctx.call, with detached if you don't need its result",
    );
  }

  /** The attempt ends with `outcome`, however its code ends. */
  endWith(outcome: AttemptOutcome): void {
    if (!this.#isHeld) this.#parts.sink.postpone(this.#fate = outcome);
  }

  readonly hold = (mismatch: ReplayMismatchError): void => {
    this.steps.scope?.fail(mismatch);
    if (this.#isHeld) return;
    const { change } = mismatch;
    const failure = failureOf(mismatch);
    const error = { ...failure.error, ...(change && { details: { change } }) };
    void this.#halt({ ...failure, error });
    this.#isHeld = true;
  };

  /** `ctx.submit`. */
  submit(call: SubmitCall): Promise<string> {
    const { steps } = this;
    if (!this.#guard?.needsKeys || this.isInStep) {
      if (!this.isRepeated) this.#submitted ??= call;
      return steps.deliveries.request(() => steps.submit(call));
    }
    this.hold(skippedSubmission("checkpoint"));
    return never();
  }

  /** `ctx.currentStep`. */
  currentStep(): CurrentStep {
    const { scope } = this.steps;
    if (scope === undefined) throw new TypeError("ctx.currentStep: call it inside a step");
    const { jobId, idempotencyKey = jobId, waits, stepKeys = [], otherStepsKey } = this.#facts;
    const { sink, signal, bigint } = this.#parts;
    this.#currentSteps ??= new CurrentSteps(waits?.cursors ?? [], {
      idempotencyKey: otherStepsKey ?? idempotencyKey,
      stepKeys,
      sha256: this.#parts.sha256 ?? sha256,
      signal,
      bigint,
      ask: sink.wait,
      hold: this.hold,
      late: this.steps.late,
    });
    return this.#currentSteps.of(scope);
  }

  /** `ctx.patched`. */
  patched(id: string): boolean {
    if (this.isInStep) throw new TypeError("ctx.patched: call it outside of steps");
    const { patches } = this;
    if (!patches.isAnswered(id) && this.guard.needsKeys) this.hold(patchAfterCheckpoint(id));
    return patches.answer(id);
  }

  stepCompleted(scope: StepScope): Promise<unknown> | undefined {
    return this.#currentSteps?.completed(scope);
  }

  /** A suspension lets the timeouts begin anew. Without one, the next try has half of the timeout, and nearly all of the idle one. */
  isShort(delayMs: number): boolean {
    if (this.#facts.waits?.isTrial) return false;
    const { timeoutMs, idleTimeoutMs = Infinity } = this.#facts;
    const parts = { timeoutMs: (timeoutMs ?? Infinity) / 2, idleTimeoutMs: idleTimeoutMs / 10 };
    return delayMs <= IN_PLACE_MS_MAX &&
      this.nowMs() + delayMs <= timesOutAtMs(parts, this.#times);
  }

  /** The attempt ends now. Its last reports are made here. */
  close(): void {
    if (this.#status?.isDue && !this.guard.isRepeating) this.status.caughtUp();
    this.#begun?.close();
    this.#emitter?.close();
    this.steps.close();
    this.steps.deliveries.isOver = true;
  }

  isEnding(): boolean {
    return this.#fate !== undefined || this.signal.aborted;
  }

  backOff(backoff: Backoff): Promise<void> {
    return this.waits.backOff(backoff);
  }

  async keepUndo(undo: WaitRequest): Promise<void> {
    const { refusal } = await this.#parts.sink.wait(undo);
    if (refusal !== undefined) throw new Error(refusal.message);
  }

  restart(): void {
    const error = postponedReport(RESTART_AT_MS);
    void this.#halt({ kind: "interrupted", error, postponedToMs: RESTART_AT_MS });
  }

  /** `ctx.continueAsNew`. */
  continueAsNew(payload: unknown): unknown {
    try {
      if (this.steps.current !== undefined) throw new Error("a step can't call it");
      if (this.#next !== undefined) throw new Error(`it was called twice: ${RETURN_IT}`);
      this.#next = encodeValue(payload, this, { what: "the payload" });
      return CONTINUES;
    } catch (cause) {
      throw this.#refuseToContinue(reportOf(cause).message);
    }
  }

  /** The handler has returned `value`. */
  returned(value: unknown, encode: Encode): AttemptOutcome | Promise<AttemptOutcome> {
    this.#waits?.returned({ continues: this.continues });
    const fits = this.#guardEnd({ kind: "end" });
    if (fits !== undefined) return fits.then(() => this.returned(value, encode));
    const { steps } = this;
    steps.unwinding.end();
    // (handler.AT1)
    const running = this.#fate === undefined ? steps.finishUndoable() : steps.finish(undefined);
    if (running === undefined) return this.#complete(value, encode);
    steps.deliveries.isClosed = true;
    return running.then(() => this.#isHeld ? never() : this.#complete(value, encode));
  }

  #complete(value: unknown, encode: Encode): AttemptOutcome | Promise<AttemptOutcome> {
    if (this.#facts.begun && this.steps.haveRun && !this.isEnding()) this.patches.logReplaced();
    return this.#waits?.finish().then(() => this.#success(value, encode)) ??
      this.#success(value, encode);
  }

  /** The handler has thrown `error`, which makes `failure`. */
  async threw(error: unknown, failure: Failure): Promise<AttemptOutcome> {
    const { steps } = this;
    const fits = this.#guardEnd({ kind: "end", cause: error });
    if (fits !== undefined) await fits;
    steps.deliveries.isClosed = true;
    steps.unwinding.end();
    const running = steps.finish(error); // (handler.AT1, handler.AT2)
    if (running !== undefined) await running;
    return this.#judged(error, failure);
  }

  #guardEnd(end: Work): Promise<void> | undefined {
    if (this.#isHeld) return never();
    const isGuarded = this.#hasHistory && !this.isEnding() && !this.steps.deliveries.isOver;
    return isGuarded ? this.guard.before(end) : undefined;
  }

  #success(value: unknown, encode: Encode): AttemptOutcome {
    if (this.#fate === undefined) this.#status?.caughtUp();
    const unread = this.steps.deliveries.signals?.unread() ?? [];
    if (this.#next === undefined) {
      if (this.#fate !== undefined) return this.#judged(undefined, this.#fate);
      const result = encode(this.#write);
      if (unread.length === 0) return { kind: "ok", result };
      const byKey = unread.filter((one) => one.byKey);
      const others = unread.filter((one) => !one.byKey);
      if (others.length > 0) {
        const names = [...new Set(others.map(({ name }) => JSON.stringify(name)))].join(", ");
        this.#write(
          `the job ends with unread signals, which a waitFor took that nobody awaited: ${names}`,
        );
      }
      return byKey.length === 0 ? { kind: "ok", result } : { kind: "ok", result, unread: byKey };
    }
    if (value !== CONTINUES && value !== undefined) {
      throw this.#refuseToContinue(`the handler then returned another value: ${RETURN_IT}`);
    }
    return { kind: "ok", result: this.#next, continues: { unread } };
  }

  /** The attempt's end, with what it means for the steps that have thrown. */
  #judged(error: unknown, reached: AttemptOutcome): AttemptOutcome {
    let outcome = this.#fate ?? reached;
    if (this.signal.aborted && this.#fate === undefined) return outcome;
    const decision = this.steps.judge(error, { isPostponed: outcome.kind === "interrupted" });
    if (decision === undefined || outcome.kind !== "error" && outcome.kind !== "interrupted") {
      return outcome;
    }
    const { rerun, mayRetry, note, staying } = decision;
    if (note !== undefined) this.#write(note);
    if (staying !== undefined && outcome.kind === "error") this.#write(notRunAgain(staying));
    if (rerun.length > 0) outcome = { ...outcome, rerun };
    if (!mayRetry && outcome.kind === "error" && outcome.retryable) {
      const message = cut(
        outcome.error.message + (note ?? staying ? " (not retried: see the job's log)" : ""),
      );
      outcome = { ...outcome, retryable: false, error: { ...outcome.error, message } };
    }
    if (this.#fate !== undefined) this.endWith(outcome);
    return outcome;
  }

  /** Ends the attempt when its running steps have. Meanwhile the handler begins nothing new. */
  async #halt(outcome: AttemptOutcome): Promise<void> {
    const { steps } = this;
    steps.deliveries.isClosed = true;
    this.endWith(this.#fate ?? outcome);
    await Promise.allSettled([steps.settled()]);
    steps.deliveries.isHalted = true;
    this.#parts.sink.end(outcome);
  }

  #refuseToContinue(why: string): Error {
    const error = new ContinueRefusedError(`ctx.continueAsNew: ${why}`);
    this.endWith(failureOf(error));
    return error;
  }

  /** Pauses the job's queue or key now, because the attempt's end may be far. */
  coolDown(scope: PauseScope, untilMs: number): void {
    if (this.signal.aborted || untilMs <= (this.#cooldowns?.[scope] ?? 0)) return;
    this.#cooldowns = { ...this.#cooldowns, [scope]: untilMs };
    this.#parts.sink.news({ cooldowns: this.#cooldowns });
  }

  nowMs(): number {
    return (this.#parts.now ?? Date.now)();
  }
}

const RETURN_IT = "write `return ctx.continueAsNew(payload)`";
