/**
 * SharedKey: how the jobs of a unique key follow one another (actors/unique/behaviour.ts).
 *
 * Intuition: a job that was submitted while another one of its key ran waits without a wake-up. The unique key's actor
 * observes the other one's end, and then notifies this one.
 *
 * Invariant: job.J18. A job that waits for its key does not start, whatever wakes it.
 * @module
 */
import { isBlockedBy } from "../blockers.ts";
import type { ReducerContext } from "../../../runtime/actor/behaviour.ts";
import type { ActorId } from "../../../runtime/ids.ts";
import type { RetryWish } from "../messages.ts";
import { withBody } from "./respec.ts";
import { type JobStep, refused, transitionTo, unchanged } from "../step.ts";
import type { JobState } from "../state.ts";
import { isWindingDown } from "../waits/winding_down.ts";

/** `observe`: from now on that actor is notified when the job ends; refused if it has ended and wound down. An existing observer stays. */
export function observe(job: JobState, observer: ActorId, { nowMs }: ReducerContext): JobStep {
  const hasEnded = job.finishedAtMs !== null;
  if (hasEnded && !isWindingDown(job)) return refused(job, `the job is already ${job.state}`);
  if (job.spec.observer !== undefined) return unchanged(job);
  const observed = { ...job, spec: { ...job.spec, observer } };
  return withBody(hasEnded ? unchanged(observed) : transitionTo(observed, {}, { nowMs }));
}

/** `key-free`: a job that waited for its key is due, now or at its time. */
export function keyFree(job: JobState, { nowMs }: ReducerContext): JobStep {
  if (!isBlockedBy(job, "unique-key")) return unchanged(job);
  const isDue = job.runAtMs <= nowMs;
  const patch = isDue ? { state: "pending", runAtMs: nowMs } as const : {};
  return transitionTo(job, { waiting: null, ...patch }, { nowMs });
}

/** Refuses the retry of a finished job if its key was taken for another version (unique.Q7). */
export function outdatedRetry(
  job: JobState,
  { ifVersion }: RetryWish,
  { nextVersion }: ReducerContext,
): JobStep | undefined {
  if (ifVersion === undefined || job.finishedAtMs === null || ifVersion + 1 === nextVersion) {
    return undefined;
  }
  return refused(job, "the job has changed while its unique key was checked: retry it again");
}
