/**
 * KeptPlace: a due job that waits in its lane as if it had been due earlier. A delayed job with `keepPlace` has the place
 * of its creation, and a job of work that has begun has the place of that work (started_first.ts).
 *
 * Intuition: a lane is ordered by wake time, so such a job gets its place as its wake time when it becomes pending.
 * Behind a long backlog, nothing would look at it to make it pending, so its deadline actor tells it that it is due
 * (actors/deadline). Its priority, its key and all limits apply as to any other job.
 * @module
 */
import type { JobSpec } from "./spec.ts";
import type { JobState, Place } from "./state.ts";

/** The label of a job whose wake time is its place, and so says nothing of how long it has been due. */
export const LABEL_KEPT_PLACE = "place=kept";

/** The starts in its place that a workflow or flow has, together with all its children. */
export const KEPT_STARTS_MAX = 50;
/** The longest wait of any kind through which a workflow keeps its place, ms. */
const KEPT_WAIT_MS_MAX = 60_000;

/** Tells whether the job keeps its place for the time that it waits for, also if it is run early. A retry or a postponement has none. */
export function keepsPlace({ spec, runAtMs, createdAtMs, startedAtMs }: JobState): boolean {
  if (spec.keepsPlace !== true || runAtMs <= createdAtMs) return false;
  return runAtMs === spec.runAtMs || runAtMs < spec.runAtMs && startedAtMs === null;
}

/** Tells whether a job that waits for a time or a signal still has the place of its work if it is due at `atMs`. */
export function resumesInPlace(job: JobState, atMs: number): boolean {
  return job.place !== undefined && job.place.starts > 0 && isShortWait(job, atMs);
}

/** Tells whether the job's wait is short enough to keep a place, if it ends at `atMs` (place.KP2). */
function isShortWait({ attempts, createdAtMs }: JobState, atMs: number): boolean {
  return atMs - (attempts.at(-1)?.finishedAtMs ?? createdAtMs) <= KEPT_WAIT_MS_MAX;
}

/** Tells whether the job waits for a time or a signal. */
export function isPaused({ state }: JobState): boolean {
  return state === "scheduled" || state === "retrying";
}

/** Tells whether the job will be due in an earlier place at its time, and so needs a deadline that tells it. */
export function returnsToPlace(job: JobState): boolean {
  return isPaused(job) && resumesInPlace(job, job.runAtMs) && job.place!.atMs < job.runAtMs;
}

/** `spec` for a retry that gives the job a new time. */
export function withoutKeptPlace({ keepsPlace: _, ...spec }: JobSpec): JobSpec {
  return spec;
}

/** The wake time of a job that waits in a kept place now; null for any other. */
export function keptPlaceOf(job: JobState): number | null {
  if (job.state !== "pending") return null;
  if (keepsPlace(job)) return job.createdAtMs;
  const { place, runAtMs } = job;
  if (place === undefined || place.starts === 0 || place.atMs >= runAtMs) return null;
  // Work that was due at time 0 moves to before it, and stores refuse such times.
  return Math.max(0, place.atMs);
}

/** The place of each job of a flow that has so many; undefined: they are too many to keep one (place.KP1). */
export function placeInFlow(atMs: number, jobs: number): Place | undefined {
  const starts = Math.floor(KEPT_STARTS_MAX / jobs);
  return starts === 0 ? undefined : { atMs, starts };
}

/**
 * The time in the place of a flow's later jobs, once a job has ended with `endedMs` in its own; undefined: they go to
 * the back. They stay behind the jobs that are still open (place.KP4).
 */
export function placeAfterEnd(
  { placeMs, createdAtMs }: { readonly placeMs?: number | undefined; readonly createdAtMs: number },
  endedMs: number | undefined,
  { hasOpenJobs, nowMs }: { readonly hasOpenJobs: () => boolean; readonly nowMs: number },
): number | undefined {
  if ((endedMs ?? placeMs) === undefined || !hasOpenJobs()) return endedMs;
  return Math.max(endedMs ?? nowMs, placeMs ?? createdAtMs) + 1;
}
