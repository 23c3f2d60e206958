/**
 * HeldQueue: during a hold, somebody removes jobs of the queue. So none of them can stand for a new submission.
 * @module
 */
import type { TimedPausesInForce } from "../../../actors/timed_pause/in_force.ts";
import { Refused } from "../../refused.ts";
import type { SubmitAnswer } from "../service.ts";

type Result = Parameters<SubmitAnswer>[1];

/** `result`, or a refusal that lets the client try again. */
export function unlessHeld(result: Result, queue: string, pauses: TimedPausesInForce): Result {
  if (result instanceof Error) return result;
  const isCovered = result.kind === "taken" || result.kind === "kept" || result.kind === "key-held";
  return isCovered && pauses.hasHold(queue) ? refusalByHold(queue) : result;
}

export function refusalByHold(queue: string): Refused {
  return new Refused(
    "busy",
    `another job has this id or key, but jobs of queue "${queue}" are being removed: try again shortly`,
  );
}
