/**
 * RetriedUndo: no key waits for an undo that has failed. So if it is retried, it needs a place of its own.
 * @module
 */
import { withBody } from "../commands/respec.ts";
import { type JobChange, type JobStep, withState } from "../step.ts";
import { turnOf } from "../waits/winding_down.ts";
import { isUndoId } from "./child_ids.ts";

/** `step`, in which an undo that runs again no longer counts on its caller's turn in its own ordered key. */
export function outOfCallersTurn(step: JobStep, { before, context }: JobChange): JobStep {
  const job = step.state;
  if (before.finishedAtMs === null || job.finishedAtMs !== null) return step;
  const { keyOrigin, ...spec } = job.spec;
  const hadTurn = keyOrigin === "caller" && spec.callersTurns?.includes(turnOf(spec));
  return hadTurn && isUndoId(context.id) ? withBody(withState(step, { ...job, spec })) : step;
}
