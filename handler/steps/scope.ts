/**
 * StepScope: one try of a step whose function was called: what it does through `ctx`, its signal and its timeout.
 *
 * The async context tells which step a call belongs to.
 * @module
 */
import type { StepEffects } from "../../actors/job/attempt/attempt.ts";
import type { CallOrder } from "../../actors/job/attempt/step_starts.ts";
import { waitId } from "../../actors/job/attempt/waits.ts";
import type { JobRequestCall, SubmitCall } from "../../actors/job/submitting/submit_call.ts";
import { JOURNAL_LINES_MAX } from "../../runtime/limits.ts";
import { AsyncStorage } from "../attempt/async_storage.ts";
import { AbortController, Error, JSON, Promise } from "../attempt/primordials.ts";
import type { Listeners } from "../waits/watched.ts";
import { keyOf } from "../../actors/job/attempt/keys.ts";

export class StepTimeoutError extends Error {
  override readonly name = "StepTimeoutError";
}

interface Place {
  /** The steps of its attempt. */
  readonly owner: object;
  readonly outer: StepScope | undefined;
  readonly name: string;
  readonly turn: number;
  readonly tries: number;
  readonly order: CallOrder;
  /** Only for a step with its own retries. */
  readonly isLastTry?: boolean | undefined;
  readonly keepsLateResult?: boolean | undefined;
  /** Of the step's promise. */
  readonly listeners?: Listeners;
}

/** What a step's try, or a handler's code outside of steps, can know of a stop (late_results.ts). */
export class Hearing {
  /** It has read its signal, and so the steps inside it may have that too. */
  hasSignal = false;
  /** A step inside it has failed after the stop. */
  hasLostStep = false;
  /** The job's log says that something it saved or submitted was refused. */
  wasRefused = false;
}

/** A call of `ctx.submit`, and the node's answer. */
export interface SentCall {
  readonly call: SubmitCall;
  readonly accepted: Promise<string>;
}

interface Timeout {
  readonly ms: number;
  readonly after: (ms: number, run: () => void) => () => void;
  /** How much longer a step that keeps its late result is waited for. */
  readonly graceMs: number;
  readonly onTimeout: () => void;
}

const current = new AsyncStorage<StepScope>();

/** Tells whether the calling code is in a step that holds up its handler for as long as it takes (deadlock.DL3). */
export function isInAwaitedStep(): boolean {
  return current.getStore()?.withOuter.every((scope) => scope.isAwaitedWithoutLimit) ?? false;
}

export class StepScope {
  readonly #listeners: Listeners | undefined;
  readonly outer: StepScope | undefined;
  readonly name: string;
  readonly turn: number;
  tries: number;
  readonly order: CallOrder;
  /** A step inside it has thrown. */
  hasInnerError = false;
  /** As in `StepEffects`. */
  status: string | undefined;
  /** When its function was called, and when that ended or timed out, ms. */
  startedAtMs: number | undefined;
  endedAtMs: number | undefined;
  /** False once its function has ended: later calls belong to the step around it. */
  isOpen = true;
  /** It has ended with an error. */
  hasThrown = false;
  /** As in `StepEffects`. */
  emitted: number | undefined;
  /** It, or a step inside it, has emitted. An inner step may have done so in an earlier attempt. */
  hasChunks = false;
  readonly hearing = new Hearing();
  /** Undefined: neither it nor a step around it has its own retries. */
  readonly isLastTry: boolean | undefined;
  readonly keepsLateResult: boolean;
  /** It has read where an earlier try stopped. */
  resumes = false;
  hasReadCheckpoint = false;
  /** Its own calls of `ctx.submit` so far. */
  calls = 0;
  readonly submitted: SentCall[] = [];
  readonly inner: [name: string, turn: number][] = [];
  readonly #owner: object;
  #failure: Error | undefined;
  /** Only with a timeout. */
  #controller: AbortController | undefined;
  #signal: AbortSignal | undefined;

  constructor(
    { owner, outer, name, turn, tries, order, listeners, isLastTry, keepsLateResult = false }:
      Place,
  ) {
    this.keepsLateResult = keepsLateResult;
    this.isLastTry = isLastTry ?? outer?.isLastTry;
    this.order = order;
    this.#owner = owner;
    this.outer = outer;
    this.#listeners = listeners;
    this.name = name;
    this.turn = turn;
    this.tries = tries;
  }

  /** The innermost step of `owner` that the running code belongs to, and whose function has not ended. */
  static of(owner: object): StepScope | undefined {
    let scope = current.getStore();
    while (scope?.isOpen === false) scope = scope.outer;
    return scope !== undefined && scope.#owner === owner ? scope : undefined;
  }

  /** The step of `owner` that has started the running code, also if its function has ended. */
  static latestOf(owner: object): StepScope | undefined {
    const scope = current.getStore();
    return scope !== undefined && scope.#owner === owner ? scope : undefined;
  }

  get id(): string {
    return waitId({ kind: "step", name: this.name, turn: this.turn });
  }

  /** Notes the status for this step, and those around it. */
  noteStatus(status: string): void {
    this.status = status;
    this.outer?.noteStatus(status);
  }

  noteChunks(): void {
    this.hasChunks = true;
    this.outer?.noteChunks();
  }

  /** Its result doesn't count, whatever its function returns. */
  get hasFailed(): boolean {
    return this.#failure !== undefined;
  }

  /** Why it, or a step around it, has failed. Its function's further calls of `ctx` get that error. */
  get failure(): Error | undefined {
    return this.#failure ?? this.outer?.failure;
  }

  /** The name of the step, this one or one around it, in which order doesn't identify a step. */
  get needingKeys(): string | undefined {
    return this.resumes || keyOf(this.name) !== undefined ? this.name : this.outer?.needingKeys;
  }

  /** This step, and those around it. */
  get withOuter(): StepScope[] {
    return [this, ...this.outer?.withOuter ?? []];
  }

  /** Also fails the steps around it, whatever they catch. */
  fail(error: Error): void {
    this.#failure ??= error;
    this.outer?.fail(error);
  }

  signal(attempt: AbortSignal): AbortSignal {
    const around = this.outer?.signal(attempt) ?? attempt;
    if (this.#controller === undefined) return around;
    return this.#signal ??= AbortSignal.any([around, this.#controller.signal]);
  }

  /** Which of the signals that make up its own has aborted. Unlike `signal`, this creates none. */
  abortOf(attempt: AbortSignal): AbortSignal | undefined {
    const own = this.#controller?.signal;
    if (own?.aborted) return own;
    if (this.outer !== undefined) return this.outer.abortOf(attempt);
    return attempt.aborted ? attempt : undefined;
  }

  get isAwaitedWithoutLimit(): boolean {
    return this.#controller === undefined && (this.#listeners?.awaits ?? 0) > 0;
  }

  async run(fn: () => unknown): Promise<unknown> {
    try {
      return await current.run(this, async function awaitStep() {
        return await fn();
      });
    } finally {
      this.isOpen = false;
    }
  }

  /** Rejects if its function, which `work` calls, is still running at the timeout. That function is left behind. */
  within<Result>(timeout: Timeout, work: () => Promise<Result>): Promise<Result> {
    const { ms, graceMs, after, onTimeout } = timeout;
    const controller = this.#controller = new AbortController();
    return new Promise((resolve, reject) => {
      const giveUp = (error: Error) => {
        if (!this.isOpen) return;
        reject(this.#failure ??= error);
        onTimeout();
      };
      let cancel = after(ms, () => {
        if (!this.isOpen) return;
        const message = `the step ${JSON.stringify(this.name)} exceeded its timeout of ${ms} ms`;
        const error = this.#failure ?? new StepTimeoutError(message);
        if (this.keepsLateResult) cancel = after(graceMs, () => giveUp(error));
        else giveUp(error);
        controller.abort(error);
      });
      work().then(resolve, (error) => reject(controller.signal.reason ?? error)).then(() =>
        cancel()
      );
    });
  }

  /** What every try stores. */
  get record(): Pick<StepEffects, keyof CallOrder | "status"> {
    const { order, status } = this;
    return status === undefined ? order : { status, ...order };
  }

  /** Rejects if a submission was refused (handler.ST1). */
  async effects(): Promise<StepEffects> {
    const { tries } = this;
    const submitted: JobRequestCall[] = [];
    for (const { call, accepted } of this.submitted) {
      await accepted;
      if (call.kind === "submit") submitted.push(call);
    }
    // A job has no more steps; only uses that failed can be beyond this.
    const inner = this.inner.slice(0, JOURNAL_LINES_MAX);
    return { submitted, inner, ...this.record, ...(tries > 1 && { try: tries }) };
  }
}
