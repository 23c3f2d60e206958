/**
 * FreedKey: warns when a job's end lets the next job of its key start, although its undos or children are still at work.
 *
 * Intuition: a key is free as soon as its job has ended. Only then do its undos begin, and are its unfinished children
 * told to stop.
 * Not here: the warning for a job that is submitted after that end (services/jobs/submit/ending_holder.ts).
 * @module
 */
import { isFollowed } from "../order/turns.ts";
import type { JobState } from "./state.ts";
import { type JobChange, type JobStep, withLogLine, withNodeWarning } from "./step.ts";
import { isPassingOn } from "./waits/key_signal_state.ts";
import { attachedChildrenOf } from "./waits/outbox.ts";
import { isUndoing } from "./waits/state.ts";
import type { ActorId } from "../../runtime/ids.ts";

/** What such a warning says about undos. */
export const UNDO_ADVICE = "An undo can take back the later job's work, unless it checks that " +
  "what it undoes is still its own job's";
/** What it says about children. */
export const CHILD_ADVICE = "A child can overwrite the later job's work, unless its writes check " +
  "a version, or it stops at its abort signal";

/** The children that were unfinished when the job ended, such as one that has lost a race. */
export function childrenLeftBy({ finishedAtMs, waits }: JobState): ActorId[] {
  return finishedAtMs === null ? [] : attachedChildrenOf(waits);
}

/** For an ordered key, and for a unique key whose next job waits already or is the successor for its signals. */
export function warnOfFreedKey(step: JobStep, { before }: JobChange): JobStep {
  const job = step.state;
  if (job.finishedAtMs === null || before.finishedAtMs !== null || job.purged) return step;
  const hasNext = isFollowed(before) || isPassingOn(job);
  const kind = before.turn?.isHeld === false ? "ordered" : hasNext && "unique";
  if (!kind) return step;
  const rest = isUndoing(job)
    ? `its steps are undone. ${UNDO_ADVICE}`
    : childrenLeftBy(job).length > 0 && `its children have stopped. ${CHILD_ADVICE}`;
  if (!rest) return step;
  const text = `the job has ended, so the next job of its ${kind} key can start before ${rest}`;
  const logged = withLogLine(step, `${new Date(job.finishedAtMs).toISOString()} ${text}`);
  return withNodeWarning(logged, { event: "job.key-freed", text });
}
