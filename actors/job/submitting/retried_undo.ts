/**
 * RetriedUndo: no key waits for an undo that has failed. So if it is retried, it needs a place of its own: in its own
 * ordered key, or else in that of its nearest caller.
 * Not here: a unique key (services/jobs/unique_retry.ts), and further ordered keys (services/jobs/moved_key.ts).
 * @module
 */
import { withBody } from "../commands/respec.ts";
import type { JobSpec } from "../spec.ts";
import { type JobChange, type JobStep, withState } from "../step.ts";
import { callersOrderedKeys, turnOf } from "./callers_turns.ts";
import { isUndoId } from "./child_ids.ts";

/** `step`, in which an undo that runs again, or is moved afterwards, no longer counts on its caller's turn. */
export function outOfCallersTurn(
  step: JobStep,
  { before, context }: JobChange,
  isOrdered: (queue: string) => boolean,
): JobStep {
  const job = step.state;
  if (job.finishedAtMs !== null || job.spec.callersTurns === undefined) return step;
  const isMoved = before.spec.retakesTurn && turnOf(before.spec) !== turnOf(job.spec);
  if (before.finishedAtMs === null && !isMoved || !isUndoId(context.id)) return step;
  // One that is winding down still has its place.
  if (before.turn !== undefined && !isMoved) return step;
  const spec = specOfRetriedUndo(job.spec, isOrdered(job.spec.queue));
  return withBody(withState(step, { ...job, spec }));
}

/** `isOrdered` is about the undo's own queue. */
export function specOfRetriedUndo(spec: JobSpec, isOrdered: boolean): JobSpec {
  const { retakesTurn: _, ...own } = spec;
  const { keyOrigin, ...placed } = own;
  if (spec.callersTurns?.includes(turnOf(spec))) return keyOrigin === "caller" ? placed : own;
  const hasOwnPlace = isOrdered && spec.concurrencyKey !== null && keyOrigin !== "caller";
  return hasOwnPlace || callersOrderedKeys(spec).length === 0 ? own : { ...own, retakesTurn: true };
}
