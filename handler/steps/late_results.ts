/**
 * LateResults: what the job's log says of a step that returns after its signal has aborted.
 *
 * Intuition: the libraries for models end a stream without an error at an abort, so such a result may be half an
 * answer. But it may also be that of a payment, which must not be repeated. Only chunks tell the two apart.
 *
 * Invariant: handler.LR1. A late result isn't stored if its step, or a step inside it, has emitted.
 * @module
 */
import { JSON } from "../attempt/primordials.ts";

export function lateResultDropped(step: string): string {
  return `the step ${JSON.stringify(step)} has emitted, and returned after it was told to stop. ` +
    "Its result may be incomplete, so it is not stored, and a retry runs the step again";
}

export function lateResultStored(step: string): string {
  return `the step ${JSON.stringify(step)} returned after it was told to stop, and its result is ` +
    "stored, so a retry doesn't run it again. If the result may be incomplete, use orrery retry " +
    "with --from-step, and end the step with ctx.currentStep().signal.throwIfAborted()";
}
