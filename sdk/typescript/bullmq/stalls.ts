/**
 * Stalls: the attempts of a job whose worker died, fell silent or was closed by force.
 *
 * Intuition: as in BullMQ, the next worker that gets such a job decides whether it may run again. So a job that has
 * stalled too often fails in a worker, whose listeners hear of it.
 * @module
 */
import type { Job as StoredJob } from "../client.ts";
import type { WorkerOptions } from "./options.ts";

type Attempt = NonNullable<StoredJob["attempts"]>[number];

export function isStall({ outcome, error }: Attempt): boolean {
  return outcome === "lost" || outcome === "interrupted" && error?.name === "Interrupted";
}

/** Why the processor must not be called, in BullMQ's words. `attempts` are the job's earlier ones. */
export function whyNoStart(
  job: {
    readonly stalledCounter: number;
    readonly attemptsStarted: number;
    readonly repeatJobKey?: string;
  },
  { attempts, opts }: { readonly attempts: readonly Attempt[]; readonly opts: WorkerOptions },
): string | undefined {
  // A job that has failed since its last stall was retried by hand.
  const last = attempts.filter((one) => isStall(one) || one.outcome !== "interrupted").at(-1);
  const isJudged = last !== undefined && isStall(last) && job.repeatJobKey === undefined;
  if (isJudged && job.stalledCounter > opts.maxStalledCount!) {
    return "job stalled more than allowable limit";
  }
  const startsMax = Number(opts.maxStartedAttempts) || Infinity;
  return job.attemptsStarted > startsMax ? "job started more than allowable limit" : undefined;
}
