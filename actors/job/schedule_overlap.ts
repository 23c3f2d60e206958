/**
 * ScheduleOverlap: a schedule's job that has ended and is to run again waits until its schedule lets it. So do
 * its children, and the new jobs of its retried flow.
 *
 * Intuition: the job asks by itself, so it doesn't matter who has retried it. It asks when it is due, so a retry for later
 * holds up no fire.
 *
 * Invariant: job.SO1. While such a job has a time, the outbox has an entry for that time, or its schedule lists it.
 * Not here: the schedule's side (actors/schedule/run/retries.ts).
 * @module
 */
import type { ReducerContext } from "../../runtime/actor/behaviour.ts";
import type { ActorId } from "../../runtime/ids.ts";
import { scheduleActorId } from "../schedule/ids.ts";
import { observe } from "./commands/shared_key.ts";
import type { JobState } from "./state.ts";
import {
  type JobChange,
  type JobStep,
  transitionTo,
  unchanged,
  withInserts,
  withState,
} from "./step.ts";
import { draftOfRetried } from "./waits/outbox.ts";
import { NEVER_MS } from "./waits/state.ts";
import { isWindingDown } from "./waits/winding_down.ts";

export interface OverlapTerms {
  /** False while the version gate is closed. */
  readonly mayAwaitSchedule: () => boolean;
}

/** Begins the wait, ends it with the job, and adds the entries (job.SO1). */
export function awaitSchedule(step: JobStep, change: JobChange, terms: OverlapTerms): JobStep {
  const { before, context: { id, nowMs, nextVersion: version } } = change;
  const job = step.state;
  if (job.finishedAtMs !== null) return job.awaitsSchedule ? withState(step, freed(job)) : step;
  const root = job.awaitsSchedule && job.runAtMs !== before.runAtMs
    ? job.awaitsSchedule
    : rootOfRetry(change, terms);
  if (root === undefined) return step;
  const waiting = withState(step, { ...job, awaitsSchedule: root });
  const { runAtMs } = job;
  if (runAtMs === NEVER_MS) return waiting;
  return withInserts(waiting, [draftOfRetried({ jobId: id, runAtMs }, { nowMs, version })]);
}

/** A job that is winding down has never left its run, and may hold a key that the next run waits for. */
function rootOfRetry(
  { before, message, context }: JobChange,
  terms: OverlapTerms,
): ActorId | undefined {
  if (before.finishedAtMs === null || isWindingDown(before)) return undefined;
  const named = "scheduledRoot" in message ? message.scheduledRoot : undefined;
  const root = before.spec.scheduleId === undefined ? named : context.id;
  return root && terms.mayAwaitSchedule() ? root : undefined;
}

/** `schedule-free`: ends the wait. The schedule hears of the job's end, because the next retry may wait for that. */
export function scheduleFree(job: JobState, context: ReducerContext): JobStep {
  if (!job.awaitsSchedule) return unchanged(job);
  const { observer, scheduleId } = job.spec;
  const step = observer === undefined && scheduleId !== undefined
    ? observe(job, scheduleActorId(scheduleId), context)
    : transitionTo(job, {}, context);
  return withState(step, freed(step.state));
}

function freed({ awaitsSchedule: _, ...job }: JobState): JobState {
  return job;
}
