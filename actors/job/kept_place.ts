/**
 * KeptPlace: a delayed job that, once due, waits in its lane as if it had been due since its creation.
 *
 * Intuition: a lane is ordered by wake time, so such a job gets its creation as its wake time when it becomes pending.
 * Behind a long backlog, nothing would look at it to make it pending, so its deadline actor tells it that it is due
 * (actors/deadline). Its priority, its key and all limits apply as to any other job.
 * @module
 */
import type { JobSpec } from "./spec.ts";
import type { JobState } from "./state.ts";

/** The label of a job whose wake time is its creation, and so says nothing of how long it has been due. */
export const LABEL_KEPT_PLACE = "place=kept";

/** Tells whether the job keeps its place for the time that it waits for, also if it is run early. A retry or a postponement has none. */
export function keepsPlace({ spec, runAtMs, createdAtMs, startedAtMs }: JobState): boolean {
  if (spec.keepsPlace !== true || runAtMs <= createdAtMs) return false;
  return runAtMs === spec.runAtMs || runAtMs < spec.runAtMs && startedAtMs === null;
}

/** `spec` for a retry that gives the job a new time. */
export function withoutKeptPlace({ keepsPlace: _, ...spec }: JobSpec): JobSpec {
  return spec;
}

/** Tells whether the job waits in that place now. */
export function isInKeptPlace(job: JobState): boolean {
  return job.state === "pending" && keepsPlace(job);
}
