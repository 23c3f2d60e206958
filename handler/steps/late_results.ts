/**
 * LateResults: whether the result of a step that returns after its signal has aborted is stored, and what the log says.
 *
 * Intuition: the libraries for models end a stream without an error at an abort, so such a result may be half an
 * answer. But it may also be that of a payment, which must not be repeated, or the text that a stop button keeps.
 * Chunks are only a hint, because a payment may emit its progress, so an option decides.
 *
 * Invariant: handler.LR1. With `dropLateResults`, a late result isn't stored if its step, or a step inside it, has
 * emitted.
 * @module
 */
import { JSON } from "../attempt/primordials.ts";
import type { StepScope } from "./scope.ts";

/** `line` is for the job's log. There is none if the program has asked for the result to be stored. */
type LateResult =
  | { readonly isStored: true; readonly line?: string }
  | { readonly isStored: false; readonly line: string };

export function judgeLateResult(
  { name, hasChunks, inner }: StepScope,
  dropLateResults: boolean | undefined,
): LateResult {
  if (!hasChunks) return { isStored: true, line: lateResultStored(name) };
  if (dropLateResults === undefined) return { isStored: true, line: halfAnswerStored(name) };
  if (!dropLateResults) return { isStored: true };
  return { isStored: false, line: lateResultDropped(name, inner.length > 0) }; // (handler.LR1)
}

function halfAnswerStored(step: string): string {
  return `the step ${JSON.stringify(step)} has emitted, and returned after it was told to stop. ` +
    "Its result may be half an answer, but it is stored, so a retry doesn't run the step again. " +
    "To drop such results, set dropLateResults to true, on the worker or in the node's " +
    "`handlers`. To keep them without this warning, set it to false";
}

function lateResultDropped(step: string, hasInner: boolean): string {
  return `the step ${JSON.stringify(step)} has emitted, and returned after it was told to stop. ` +
    "Its result may be half an answer, so dropLateResults drops it, and a retry runs the step again" +
    (hasInner ? ", but not those steps inside it that are stored" : "");
}

function lateResultStored(step: string): string {
  return `the step ${JSON.stringify(step)} returned after it was told to stop, and its result is ` +
    "stored, so a retry doesn't run it again. If the result may be incomplete, use orrery retry " +
    "with --from-step, and end the step with ctx.currentStep().signal.throwIfAborted()";
}
