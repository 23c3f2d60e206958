/**
 * LateResults: decides about what a handler's code returns or saves after it was told to stop.
 *
 * Intuition: a loop may end at an abort without an error, and so do the streams of the libraries for models. Nothing
 * tells what they return from a whole result. But code that can't have heard of the stop has run to its end, and may
 * be a payment, which must not be repeated.
 *
 * Invariant: handler.LR1. No result, cursor, checkpoint or submission is stored of code that was told to stop and can
 * have heard that, unless it asks for that.
 * @module
 */
import { JSON } from "../attempt/primordials.ts";
import type { StepParts } from "./parts.ts";
import { Hearing, type StepScope } from "./scope.ts";

export type Deed = "saves a cursor" | "saves a checkpoint" | "submits a job";

/** Those of one attempt. In its methods, a `scope` of undefined is the handler's code outside of steps. */
export class LateResults {
  readonly #parts: Pick<StepParts, "signal" | "lost">;
  readonly #handler = new Hearing();

  constructor(parts: Pick<StepParts, "signal" | "lost">) {
    this.#parts = parts;
  }

  /** The signal of this step is read, or the attempt's. If the step has ended, any code may have it. */
  noteSignalRead(scope?: StepScope): void {
    (scope?.isOpen ? scope.hearing : this.#handler).hasSignal = true;
  }

  /** The code of `scope` gets an error from a step. */
  noteStepError(scope: StepScope | undefined): void {
    if (this.#abortOf(scope) !== undefined) (scope?.hearing ?? this.#handler).hasLostStep = true;
  }

  /** The aborted signal that may have cut this code short. Undefined: its work counts. */
  cutShortBy(scope: StepScope | undefined): AbortSignal | undefined {
    const abort = scope?.keepsLateResult ? undefined : this.#abortOf(scope);
    return abort !== undefined && this.#canHear(scope) ? abort : undefined;
  }

  /** Comes before the code does that. Throws the reason for the stop if that is refused (handler.LR1). */
  judgeSaving(scope: StepScope | undefined, deed: Deed): void {
    const abort = this.cutShortBy(scope);
    if (abort === undefined) return;
    const hearing = scope?.hearing ?? this.#handler;
    if (!hearing.wasRefused) {
      const [who, cure] = scope === undefined
        ? ["the handler", "pass { keepLate: true } to ctx.checkpoint"]
        : [`the step ${JSON.stringify(scope.name)}`, KEEP];
      this.#parts.lost(
        `${who} ${deed} after it was told to stop. The work before that may be incomplete, so it ` +
          `is refused. To accept it, ${cure}`,
      );
    }
    hearing.wasRefused = true;
    throw abort.reason;
  }

  /** The line promises no repetition, because the handler may catch the error, or a checkpoint may skip the step. */
  logDropped({ name, inner }: StepScope, { isUndoReplaced }: { isUndoReplaced: boolean }): void {
    this.#parts.lost(
      `the step ${JSON.stringify(name)} returned after it was told to stop. Its result may be ` +
        "incomplete, so it is dropped, and this try of the step fails" +
        (inner.length > 0 ? ", but the steps inside it that are stored stay" : "") +
        (isUndoReplaced ? ". If the step returns again, only its latest result is undone" : "") +
        `. To store such a result, ${KEEP}`,
    );
  }

  #abortOf(scope: StepScope | undefined): AbortSignal | undefined {
    const attempt = this.#parts.signal();
    if (scope !== undefined) return scope.abortOf(attempt);
    return attempt.aborted ? attempt : undefined;
  }

  #canHear(scope: StepScope | undefined): boolean {
    if (this.#handler.hasSignal && this.#parts.signal().aborted) return true;
    if (scope === undefined) return this.#handler.hasLostStep;
    return scope.hasChunks || scope.hearing.hasLostStep ||
      scope.withOuter.some(({ hearing }) => hearing.hasSignal);
  }
}

const KEEP = "give the step the option keepLateResult";
