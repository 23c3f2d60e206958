/**
 * Steps: `ctx.step`: runs each piece of work once in a job's life, with its own retries, and notes what undoes it.
 *
 * Intuition: where the order of a name's uses is not certain, results cannot be assigned. So two uses at once hold the
 * job, whether or not the handler waits for them: otherwise work would be skipped.
 *
 * A later attempt skips a completed step's code, so the step is stored with its effects: the jobs that it submitted,
 * which every later attempt submits again at its start, and the steps that it used, whose numbers are then passed over.
 * A step that throws leaves its effects to the step around it.
 * Its error is stored only if the handler goes on to another step or wait, or if it has retries of its own.
 *
 * Invariants: handler.C1. A use that succeeded, in this attempt or an earlier one, is not run again unless it was undone,
 * and none gets the result of another. handler.C2. No step begins after the signal aborted. handler.ST1. A step is
 * stored only if all its submissions were accepted, and with them. handler.ST2. What undoes a step is stored before it.
 * Not here: stored results (step_history.ts), storing new ones (step_writer.ts), which steps a retry runs again
 * (step_errors.ts).
 * @module
 */
import { JOURNAL_LINES_MAX } from "../../runtime/limits.ts";
import type {
  CallPlace,
  JobRequestCall,
  SubmitCall,
} from "../../actors/job/submitting/submit_call.ts";
import { placeOf } from "../../actors/job/submitting/submit_order.ts";
import type { StepOptions } from "../define.ts";
import { type KeptStep } from "../../actors/job/attempt/attempt.ts";
import type { CallOrder, StepUse } from "../../actors/job/attempt/step_starts.ts";
import { waitId } from "../../actors/job/attempt/waits.ts";
import { mayHaveMarkedDigits, nonFiniteJson, parseValue } from "../../runtime/json/values.ts";
import { reportOf } from "../attempt/error_report.ts";
import { encodeValue } from "../attempt/json.ts";
import { JSON, Promise } from "../attempt/primordials.ts";
import { keyOf } from "../../actors/job/attempt/keys.ts";
import {
  concurrentName,
  gapInTurns,
  keyInStep,
  repeatedKey,
  ReplayMismatchError,
  testedClass,
} from "../replay/mismatches.ts";
import { DeliveryQueue } from "../waits/delivery_queue.ts";
import { Listeners, never, Watched } from "../waits/watched.ts";
import { afterLostError, endedBefore, Unwinding } from "./ended.ts";
import { copyOf } from "./error_copies.ts";
import {
  isOver,
  StepHistory,
  type StepUses,
  type StoredStep,
  type StoredTry,
} from "./step_history.ts";
import { LateResults } from "./late_results.ts";
import { rulesOf, StepRefusedError, type StepRules } from "./options.ts";
import type { StepParts } from "./parts.ts";
import { countsTimeout, RunningSteps } from "./running.ts";
import { StepScope, StepTimeoutError } from "./scope.ts";
import {
  type RerunDecision,
  StepErrors,
  type StepUnderWay,
  type ThrownStep,
} from "./step_errors.ts";
import { StepWriter } from "./step_writer.ts";

/** Longest name of a step. */
const NAME_CHARS_MAX = 200;

/** One call of `ctx.step`. */
interface StepCall extends StepRules {
  readonly uses: StepUses;
  readonly fn: () => unknown;
  readonly outer: StepScope | undefined;
  readonly listeners: Listeners;
  readonly order: CallOrder;
  item?: ThrownStep["item"];
}

/** How a try ended, unless with the step's final error. */
type TryEnd = { readonly result: string } | { readonly backoffMs: number };

/** The steps of one attempt. */
export class Steps {
  readonly deliveries: DeliveryQueue;
  readonly unwinding: Unwinding;
  /** A step has run that may have passed over stored inner steps. */
  haveResumed = false;
  readonly #parts: StepParts;
  readonly #history: StepHistory;
  #errors: StepErrors | undefined;
  #late: LateResults | undefined;
  #writer: StepWriter | undefined;
  #running: RunningSteps | undefined;
  /** Counts the calls of `ctx.submit` outside of steps. */
  #calls = 0;
  /** Of all its calls of `ctx.submit`, in their order. */
  readonly #places: CallPlace[] = [];

  constructor(kept: Iterable<KeptStep>, parts: StepParts) {
    const { ended = [], resumeAt } = parts.waits ?? {};
    this.#parts = parts;
    this.#history = new StepHistory(kept, ended);
    this.deliveries = new DeliveryQueue(this.#history.length + ended.length, {
      host: parts.host,
      resumeAt,
      nextTurn: parts.nextTurn,
    });
    this.unwinding = new Unwinding(parts.unwind, this.deliveries.nextTurn);
  }

  /** Submits again what earlier attempts have submitted and stored. */
  restoreSubmissions(): void {
    if (this.tries.length === 0) return;
    const { submit, host } = this.#parts;
    for (const call of [...host.checkpoints.batches?.calls ?? [], ...this.#history.submitted]) {
      // A refusal fails the attempt at the node (executor.SU2).
      submit({ ...call, restored: true }).catch(() => {});
    }
  }

  /** The name of the step that the running code belongs to; undefined: none. */
  get current(): string | undefined {
    return this.scope?.name;
  }

  get scope(): StepScope | undefined {
    return this.#history.isUnused ? undefined : StepScope.of(this);
  }

  /** What earlier attempts have stored. */
  get tries(): readonly StoredTry[] {
    return this.#history.tries;
  }

  get errors(): StepErrors {
    return this.#errors ??= new StepErrors();
  }

  get late(): LateResults {
    return this.#late ??= new LateResults(this.#parts);
  }

  get writer(): StepWriter {
    return this.#writer ??= new StepWriter(this.#parts, {
      history: this.#history,
      deliveries: this.deliveries,
      places: this.#places,
    });
  }

  /** Tells whether a step outside of others may begin. */
  get mayBegin(): boolean {
    return !this.unwinding.hasEnded && !this.deliveries.isClosed;
  }

  /** Tells whether a step's function was called in this attempt, and whether one is running. */
  get haveRun(): boolean {
    return this.#running !== undefined;
  }

  get areRunning(): boolean {
    return this.#running?.isEmpty === false;
  }

  /** Tells whether this use is inside a finished step, so that it doesn't come again. */
  isSkipped({ name, turn }: StepUse): boolean {
    return this.#history.usesOf(name).skipped.has(turn);
  }

  lastTryOf({ name, turn }: StepUse): StoredStep | undefined {
    return this.#history.usesOf(name).kept.get(turn);
  }

  /** {@link RunningSteps.settled} for all steps. */
  settled(): Promise<unknown> | undefined {
    return this.#running?.settled("all");
  }

  /** See {@link RunningSteps.finishUndoable}. */
  finishUndoable(): Promise<unknown> | undefined {
    return this.#running?.finishUndoable();
  }

  /** It has thrown `thrown`. Resolves when the steps that are running are stored. Undefined: there are none. */
  finish(thrown: unknown): Promise<unknown> | undefined {
    this.#errors?.close();
    const isRethrown = this.#errors?.isRethrown(thrown) === true;
    // Their last errors are noted when they are delivered.
    return this.#running?.finish({ isRethrown })?.then(() => this.deliveries.delivered());
  }

  /** The attempt has ended. */
  close(): void {
    this.#running?.close();
    this.unwinding.close();
  }

  /** The handler gets an error from the step or call of this name. */
  noteFailure(name: string): void {
    const { host } = this.#parts;
    host.guard.thrown(name);
    host.status.noteError();
    this.#running?.noteFailure();
  }

  /** The handler has ended with `thrown`. Undefined: that means nothing for its steps. */
  judge(
    thrown: unknown,
    { isPostponed }: { readonly isPostponed: boolean },
  ): RerunDecision | undefined {
    // No number of attempts bounds these repetitions, so even inner steps and the losers of races are named.
    if (isPostponed) this.#running?.logLeftBehind();
    // Keys may come in another order.
    const isEarly = (name: string) =>
      keyOf(name) === undefined &&
      (this.deliveries.isReplaying || this.#history.usesOf(name).hasUnusedResults);
    const decision = this.#errors?.judge(thrown, isEarly);
    if (decision === undefined || decision.rerun.length === 0) return decision;
    return {
      ...decision,
      rerun: [...this.#history.toRerun(), ...decision.rerun].slice(0, JOURNAL_LINES_MAX),
    };
  }

  /** Sends a call of `ctx.submit` to the node, and notes it for the step in which it is made. */
  submit(asked: SubmitCall): Promise<string> {
    const { scope } = this;
    if (scope?.failure !== undefined) return Promise.reject(scope.failure);
    try {
      if (scope !== undefined) this.late.judgeSaving(scope, "submits a job");
    } catch (reason) {
      return Promise.reject(reason);
    }
    const call = asked.kind === "unfit" ? asked : this.#placed(asked, scope);
    if (call instanceof ReplayMismatchError) return this.#hold(call);
    if (call.kind === "submit") this.#places.push(placeOf(call));
    const accepted = this.#parts.submit(call);
    scope?.submitted.push({ call, accepted });
    return accepted;
  }

  /** Adds the call's number, within its step or outside of steps. */
  #placed(
    asked: JobRequestCall,
    scope: StepScope | undefined,
  ): JobRequestCall | ReplayMismatchError {
    const next = (): JobRequestCall =>
      scope === undefined
        ? { ...asked, number: ++this.#calls }
        : { ...asked, step: [scope.name, scope.turn, ++scope.calls] };
    const { host } = this.#parts;
    const { batches, hasResumed } = host.checkpoints;
    return batches?.place(next, { hasResumed, accepts: (one) => host.guard.accepts(one) }) ??
      next();
  }

  /** A checkpoint or cursor may be built on any stored result, and lets the handler skip it. */
  noteAllReceived(): void {
    for (const { name, turn, step: { position } } of this.tries.slice(-1)) {
      this.deliveries.noteReceived({ position, id: waitId({ kind: "step", name, turn }) });
    }
    const outcome = this.#parts.waits?.ended.findLast(({ id }) => id !== "");
    if (outcome !== undefined) this.deliveries.noteReceived(outcome);
  }

  /** For a step or wait that the handler calls now. */
  orderOfCall(outer?: StepScope): CallOrder {
    const { after } = this.deliveries;
    if (outer === undefined) return { after };
    const afterError = outer.withOuter.some(({ hasInnerError }) => hasInnerError);
    return { after, outer: [outer.name, outer.turn], ...(afterError && { afterError }) };
  }

  /** Stores a step of the library's own, before any later one. If that fails, so does the attempt. */
  mark(name: string, { result, tries }: { result: string; tries: number }): Promise<void> {
    if (this.deliveries.isHalted) return never();
    this.writer.assertRoom();
    const scope = new StepScope({
      owner: this,
      outer: undefined,
      name,
      turn: 1,
      tries,
      order: this.orderOfCall(),
    });
    const stored = this.writer.store(scope, result, { stored() {} });
    stored.catch(this.#parts.fail);
    return stored;
  }

  /** `ctx.step`: the result of the next use of `name` (handler.C1). */
  use(name: string, fn: () => unknown, options?: StepOptions<never>): Promise<unknown> {
    if (typeof name !== "string" || name === "" || name.length > NAME_CHARS_MAX) {
      const rule = `a step's name must be a string of 1 to ${NAME_CHARS_MAX} characters`;
      return Promise.reject(new TypeError(rule));
    }
    if (typeof fn !== "function") {
      return Promise.reject(new TypeError("a step needs a function"));
    }
    const { deliveries, unwinding, scope: outer } = this;
    if (deliveries.isHalted || outer === undefined && !this.mayBegin) {
      if (outer === undefined) this.#parts.host.noteLateCall(name);
      return Watched.of(unwinding.unlessEnded(name));
    }
    if (outer === undefined) deliveries.used();
    const listeners = new Listeners(outer === undefined ? deliveries : undefined);
    const result = this.#checked(
      { name, fn, outer, listeners, order: this.orderOfCall(outer) },
      options,
    );
    // A caller that doesn't wait for a step doesn't fail with it.
    return Watched.of(unwinding.unlessOver(name, result), listeners);
  }

  #checked(asked: Omit<StepCall, "uses">, options?: StepOptions<never>): Promise<unknown> {
    if (asked.outer?.failure !== undefined) {
      this.late.noteStepError(asked.outer);
      return Promise.reject(asked.outer.failure);
    }
    let call = asked;
    try {
      if (options !== undefined) call = { ...asked, ...rulesOf(asked.name, options) };
    } catch (error) {
      return this.#refuse(asked.name, `has a wrong option: ${reportOf(error).message}`);
    }
    const { name } = call;
    const uses = this.#history.usesOf(name);
    if (uses.busy) {
      const use = { kind: "step", name, turn: 2 } as const;
      return this.#hold(keyOf(name) === undefined ? concurrentName(use) : repeatedKey(use));
    }
    if (call.outer === undefined || (call.retry ?? call.undo) === undefined) {
      // V8 is slow to add fields to an object that begins with a spread.
      return this.#take({ uses, item: undefined, ...call });
    }
    const why =
      `is inside the step ${JSON.stringify(call.outer.name)}, so it can have neither retry ` +
      "nor undo: give the option to the outer step";
    return this.#refuse(name, why);
  }

  #refuse(name: string, why: string): Promise<never> {
    const error = new StepRefusedError(`the step ${JSON.stringify(name)} ${why}`);
    this.#parts.fail(error);
    return Promise.reject(error);
  }

  /** The function of a step gets the error, so that it ends and cleans up. */
  #hold(error: ReplayMismatchError): Promise<never> {
    this.#parts.host.hold(error);
    return this.scope === undefined ? never() : Promise.reject(error);
  }

  async #take(call: StepCall): Promise<unknown> {
    const { name, uses, outer } = call;
    let underWay: StepUnderWay | undefined;
    uses.busy = true;
    try {
      const turn = uses.nextTurn();
      const use = { kind: "step", name, turn } as const;
      const isInStep = outer !== undefined;
      const around = keyOf(name) === undefined ? outer?.needingKeys : undefined;
      const { guard } = this.#parts.host;
      const broken = around === undefined ? guard.reach(use, { isInStep }) : keyInStep(use, around);
      // The rules that nobody can accept come first, so that nobody accepts a repeated name in vain.
      if (uses.hasGapAt(turn) && (broken === undefined || broken.change !== undefined)) {
        return await this.#hold(keyOf(name) === undefined ? gapInTurns(use) : repeatedKey(use));
      }
      if (broken !== undefined) return await this.#hold(broken);
      for (let scope = outer; scope !== undefined; scope = scope.outer) {
        scope.inner.push([name, turn]);
      }
      const kept = uses.kept.get(turn);
      const isStored = kept !== undefined && isOver(kept);
      if (!isInStep) underWay = this.errors.stepBegins(name, call.listeners);
      call.item = underWay?.item;
      const text = await (isStored ? this.#replay(call, turn, kept) : this.#run(call, turn, kept));
      underWay?.ended("completed");
      return parseValue(text, this.#parts.bigint);
    } catch (error) {
      underWay?.ended("failed");
      this.late.noteStepError(outer);
      if (outer === undefined) this.noteFailure(name);
      else for (const around of outer.withOuter) around.hasInnerError = true;
      throw error;
    } finally {
      uses.busy = false;
    }
  }

  async #replay(
    { uses, listeners, retry, item, outer }: StepCall,
    turn: number,
    kept: StoredStep,
  ): Promise<string> {
    await this.deliveries.turnOf(kept.position, waitId({ kind: "step", name: uses.name, turn }));
    if (kept.status !== undefined) {
      outer?.noteStatus(kept.status);
      this.#parts.host.status.repeat(kept.status);
    }
    if (kept.emitted !== undefined) outer?.noteChunks();
    if (kept.error === undefined) return kept.result;
    const error = copyOf(kept.error, {
      step: uses.name,
      retryable: kept.retryable === true,
      warn: this.#parts.host.warn,
      onClassTested: () => this.#doubtClass(uses.name),
    });
    this.#parts.host.guard.thrownAgain(kept.position);
    const use = [uses.name, turn, kept.tries] as const;
    const isSpent = retry !== undefined;
    this.errors.add({ use, error, listeners, item, stored: "replayed", isSpent });
    throw error;
  }

  /** Holds the job. The function of a step doesn't go on with the answer. */
  #doubtClass(step: string): void {
    const { host } = this.#parts;
    const mismatch = testedClass(step);
    if (this.unwinding.hasEnded || this.deliveries.isOver || host.guard.accepts(mismatch)) return;
    host.hold(mismatch);
    if (this.scope !== undefined) throw mismatch;
  }

  /** Runs the tries that follow `kept`. */
  async #run(call: StepCall, turn: number, kept: StoredStep | undefined): Promise<string> {
    const { name, uses, outer, listeners } = call;
    const { host, spans } = this.#parts;
    let { tries = 0, failures = 0, backoffMs: delayMs } = kept ?? {};
    for (let hadEffects = false;; failures++) {
      if (delayMs !== undefined) {
        const isInPlace = !hadEffects && host.isShort(delayMs);
        const backoff = { name, turn: uses.backoffs, delayMs, isInPlace, listeners };
        await this.unwinding.unlessEnded(name, this.mayBegin ? host.backOff(backoff) : undefined);
      }
      // Only a replay forgets what the failed try has submitted, and counts its inner steps anew.
      if (hadEffects) host.restart();
      const fits = outer === undefined ? host.guard.before({ kind: "step", name }) : undefined;
      if (fits !== undefined) await this.unwinding.unlessEnded(name, fits);
      if (outer === undefined && this.writer.hasErrorsToStore) await this.#storeErrorsFirst();
      if (outer === undefined && !this.mayBegin) return await this.unwinding.unlessEnded(name);
      const scope = new StepScope({
        owner: this,
        outer,
        name,
        turn,
        tries: ++tries,
        order: call.order,
        isLastTry: call.retry && failures + 1 >= call.retry.policy.attempts,
        keepsLateResult: call.keepsLateResult,
        listeners,
      });
      const perform = () => this.#perform(call, scope, failures + 1);
      const end = await (spans === undefined ? perform() : spans.step(name, perform));
      if ("result" in end) return end.result;
      delayMs = end.backoffMs;
      hadEffects = scope.submitted.length + scope.inner.length > 0;
    }
  }

  /** The next step may build on an error, so a replay must throw that again. */
  async #storeErrorsFirst(): Promise<void> {
    const { deliveries } = this;
    const { host } = this.#parts;
    deliveries.working++;
    try {
      await deliveries.exclusively(async () =>
        void (this.writer.hasErrorsToStore && !host.isEnding() && await this.writer.storeErrors())
      );
    } finally {
      deliveries.working--;
    }
  }

  async #perform(call: StepCall, scope: StepScope, failures: number): Promise<TryEnd> {
    const { signal, host } = this.#parts;
    const { deliveries } = this;
    signal().throwIfAborted(); // (handler.C2)
    if (scope.outer === undefined && this.writer.losesError) throw afterLostError(scope.name);
    this.writer.assertRoom();
    const { retry, undo, timeoutMs, listeners, item } = call;
    if (timeoutMs !== undefined) host.checkStepTimeout(scope.name, timeoutMs);
    const running = this.#running ??= this.#newRunning();
    const ended = running.add(scope, {
      listeners,
      hasUndo: undo !== undefined,
      storeTimeout: retry && countsTimeout(retry)
        ? (error, stored) => this.writer.storeFailure(scope, error, { retry, failures, stored })
        : undefined,
    });
    let working: Promise<string>;
    let result: string | undefined;
    const work = () => working = this.#resultOf(call, scope);
    const onTimeout = () => {
      if (undo === undefined) return;
      running.toldToStop(scope);
      deliveries.working++;
      void running.awaitLate(working).then(() => {
        deliveries.working--;
        deliveries.schedule();
      });
    };
    deliveries.working++;
    host.status.caughtUp();
    host.begun.began(scope);
    try {
      result = await (timeoutMs === undefined ? work() : scope.within(
        { ms: timeoutMs, graceMs: host.graceMs, after: host.after, onTimeout },
        work,
      ));
      if (scope.emitted !== undefined) {
        await host.emitter.stored(scope.emitted);
      }
      await this.writer.store(scope, result, {
        stored: () => {
          running.noteStored(scope);
          ended();
        },
      });
      return { result };
    } catch (error) {
      const { name, turn, tries, outer } = scope;
      scope.hasThrown = true;
      if (scope.emitted !== undefined) host.emitter.discard(scope);
      if (deliveries.isOver && result !== undefined) throw endedBefore(name, error);
      host.begun.failed(scope, error);
      const thrown = { use: [name, turn, tries] as const, error, listeners, item };
      if (retry !== undefined && !host.isEnding()) {
        const backoffMs = await this.writer.storeFailure(scope, error, {
          retry,
          failures,
          stored: ended,
        });
        if (backoffMs !== undefined) return call.uses.backoffs++, { backoffMs };
        this.errors.add({ ...thrown, stored: "yes", isSpent: true });
        throw error;
      }
      // This error may end the attempt, so the steps that were called before, and wait for the replay, begin first.
      if (outer === undefined && deliveries.isReplayAwaited) await deliveries.replayed();
      ended();
      this.scope?.submitted.push(...scope.submitted);
      const position = await deliveries.afterAll(outer === undefined ? scope.id : undefined);
      if (outer === undefined) {
        const unstored: ThrownStep = { ...thrown, stored: "no", isSpent: false };
        this.errors.add(unstored);
        this.writer.noteError({ scope, thrown: unstored, position });
      }
      throw error;
    } finally {
      ended();
      this.haveResumed ||= scope.resumes || scope.inner.length > 0;
      deliveries.working--;
    }
  }

  #newRunning(): RunningSteps {
    const { signal, lost: log, host } = this.#parts;
    const { after, graceMs, neighbours } = host;
    const running = new RunningSteps({
      signal: signal(),
      log,
      after,
      graceMs,
      timeoutAtMs: () => host.timeoutAtMs(),
      nowMs: () => host.nowMs(),
      neighbours,
    });
    if (this.deliveries.isOver) running.close();
    return running;
  }

  /** Calls the step's function, and stores what undoes it (handler.ST2). */
  async #resultOf({ fn, undo }: StepCall, scope: StepScope): Promise<string> {
    const { bigint, lost } = this.#parts;
    const value = await scope.run(fn);
    const abort = this.late.cutShortBy(scope);
    // A try that its timeout has left behind runs beside the next one, so each may have an effect of its own.
    const isReplaced = abort !== undefined && (scope.hasChunks || !scope.hasFailed);
    this.#parts.host.begun.returned(scope);
    const what = `the result of step ${JSON.stringify(scope.name)}`;
    let result: string | undefined;
    try {
      result = encodeValue(value, this.#parts.host, {
        what,
        readBack: { bigint },
        isReturned: true,
        lost,
      });
    } finally {
      // A step whose result can't be stored has had its effect all the same.
      const given = () => result === undefined ? value : parseValue(result, bigint);
      if (undo !== undefined) await this.#storeUndo(scope, undo, { result, given, isReplaced });
    }
    if (abort !== undefined) { // (handler.LR1)
      this.late.logDropped(scope, { isUndoReplaced: isReplaced && undo !== undefined });
      throw scope.hasFailed ? scope.failure : abort.reason;
    }
    if (!scope.hasFailed) return result;
    if (scope.failure instanceof StepTimeoutError && undo === undefined) {
      lost(
        `${what} came after its timeout, and is dropped, so a retry repeats the step's effect. ` +
          "To end the step in time, pass ctx.currentStep().signal to the calls that it makes" +
          (scope.keepsLateResult
            ? ""
            : ". To wait for its result, give it the option keepLateResult"),
      );
    }
    throw scope.failure;
  }

  async #storeUndo(
    { name, turn, tries }: StepScope,
    { request, payloadOf }: NonNullable<StepRules["undo"]>,
    { result, given, isReplaced }: {
      readonly result: string | undefined;
      readonly given: () => unknown;
      readonly isReplaced: boolean;
    },
  ): Promise<void> {
    const { host } = this.#parts;
    try {
      const isAsStored = payloadOf === undefined && result !== undefined &&
        !mayHaveMarkedDigits(result);
      const payload = isAsStored ? result : encodeValue(
        payloadOf === undefined ? given() : await payloadOf(given() as never),
        host,
        { what: "its payload", nonFinite: nonFiniteJson },
      );
      const mark = isReplaced && { dropped: true } as const;
      await host.keepUndo({ kind: "undo", name, turn, try: tries, request, payload, ...mark });
    } catch (error) {
      await this.#refuse(name, `has run, but can't be undone: ${reportOf(error).message}`);
    }
  }
}
