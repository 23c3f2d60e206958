/**
 * LateResults: whether the result of a step that returns after its signal has aborted is stored, and what the log says.
 *
 * Intuition: the libraries for models end a stream without an error at an abort, so such a result may be half an
 * answer. But it may also be that of a payment, which must not be repeated, or the text that a stop button keeps.
 * Chunks are only a hint, because a payment may emit its progress, so an option decides.
 *
 * Invariant: handler.LR1. With `dropLateResults`, a late result isn't stored if its step, or a step inside it, has
 * emitted. Neither are the cursors, checkpoints and submissions of such a step after its signal has aborted.
 * @module
 */
import { JSON } from "../attempt/primordials.ts";
import type { StepParts } from "./parts.ts";
import type { StepScope } from "./scope.ts";

/** For a late result that is stored. There is no line if the program has asked for that. */
export function lineOfStored(
  { name, hasChunks }: StepScope,
  dropLateResults: boolean | undefined,
): string | undefined {
  if (!hasChunks) return lateResultStored(name);
  if (dropLateResults === false) return undefined;
  return `${toldToStop(name, "returned")}. Its result may be half an answer, but it is stored, ` +
    `so a retry doesn't run the step again. To drop such results, ${SET_THE_OPTION}`;
}

/** It promises no repetition, because the handler may catch the error, or a checkpoint may skip the step. */
export function lineOfDropped(
  { name, inner }: StepScope,
  { hasUndo }: { hasUndo: boolean },
): string {
  return `${toldToStop(name, "returned")}. Its result may be half an answer, so dropLateResults ` +
    "drops it, and this try of the step fails" +
    (inner.length > 0 ? ", but the steps inside it that are stored stay" : "") +
    (hasUndo ? ". If the step returns again, only its latest result is undone" : "");
}

/** Comes before the step does that. Throws the reason for the stop if that is refused (handler.LR1). */
export function judgeSaving(
  scope: StepScope,
  deed: "saves a cursor" | "saves a checkpoint" | "submits a job",
  { signal, lost, dropLateResults }: Pick<StepParts, "signal" | "lost" | "dropLateResults">,
): void {
  const emitter = scope.withOuter.find((one) => one.hasChunks);
  const abort = emitter?.abortOf(signal());
  if (emitter === undefined || abort === undefined || dropLateResults === false) return;
  if (!emitter.hasSavedLate) {
    const fate = dropLateResults
      ? "so dropLateResults refuses it"
      : `but it is accepted. To refuse it, ${SET_THE_OPTION}`;
    lost(`${toldToStop(emitter.name, deed)}. That may be half an answer, ${fate}`);
  }
  emitter.hasSavedLate = true;
  if (dropLateResults) throw abort.reason;
}

const SET_THE_OPTION = "set dropLateResults to true, on the worker or in the node's `handlers`. " +
  "To do without this warning, set it to false";

function toldToStop(step: string, deed: string): string {
  return `the step ${JSON.stringify(step)} has emitted, and ${deed} after it was told to stop`;
}

function lateResultStored(step: string): string {
  return `the step ${JSON.stringify(step)} returned after it was told to stop, and its result is ` +
    "stored, so a retry doesn't run it again. If the result may be incomplete, use orrery retry " +
    "with --from-step, and end the step with ctx.currentStep().signal.throwIfAborted()";
}
