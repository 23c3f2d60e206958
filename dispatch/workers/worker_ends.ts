/**
 * Worker ends: what the start and the end of an attempt show about the worker that ran it. Nodes send these to each other.
 * @module
 */
import { WAITING } from "../../actors/job/attempt/suspension.ts";
import { laneOf } from "../../actors/job/codec.ts";
import type { JobEvent } from "../../actors/job/events.ts";
import type { JobState } from "../../actors/job/state.ts";
import { isInStepBackoff } from "../../actors/job/waits/step_backoff.ts";

export interface LaneEnd {
  readonly lane: string;
  readonly failed: boolean;
  /**
   * How far the handler has come, as the number of waits that its job has begun. It is absent if the handler has
   * returned.
   */
  readonly waits?: number;
}

export interface WorkerEnd extends LaneEnd {
  readonly workerId: string;
  readonly name: string;
  /** The attempt was a retry, and its job has failed for good. */
  readonly wasLastRetry?: boolean;
}

export type WorkerStart = Pick<WorkerEnd, "workerId" | "name" | "lane">;

/** Returns undefined unless a worker has just taken the job. */
export function workerStartOf({ before, after }: JobEvent): WorkerStart | undefined {
  const { worker, token } = after.running ?? {};
  if (worker === undefined || token === before.running?.token) return undefined;
  const { name, queue, concurrencyKey } = after.spec;
  return { workerId: worker.id, name, lane: laneOf(queue, concurrencyKey) };
}

/** Returns undefined if no worker's attempt has ended, or if it shows nothing, as when it was lost, postponed or held. */
export function workerEndOf({ before, after }: JobEvent): WorkerEnd | undefined {
  const { worker, cancelling } = before.running ?? {};
  if (worker === undefined || cancelling || after.attempts === before.attempts) return undefined;
  const { name, queue, concurrencyKey } = after.spec;
  const result = resultOf(after, before);
  const wasLastRetry = after.state === "failed" && before.counted > 0;
  return result &&
    { workerId: worker.id, name, lane: laneOf(queue, concurrencyKey), wasLastRetry, ...result };
}

function resultOf(job: JobState, before: JobState): Omit<LaneEnd, "lane"> | undefined {
  const { outcome, error } = job.attempts.at(-1) ?? {};
  if (outcome === "ok") return { failed: false };
  const { begun = 0, backoffs = 0 } = job.waits ?? {};
  const waits = begun - backoffs;
  if (outcome === "error" || outcome === "timeout") return { failed: true, waits };
  if (outcome !== "interrupted") return undefined;
  if (error?.name === WAITING.name) return { failed: isInStepBackoff(job), waits };
  return job.run === before.run ? undefined : { failed: false }; // It continues as new.
}

/** Tells whether the attempt has got past the place where others have failed after so many waits. */
export function hasPassed(
  { failed, waits = Infinity }: LaneEnd,
  failedAfterWaits: number,
): boolean {
  return !failed && waits > failedAfterWaits;
}
