/**
 * Streak: counts the failed runs of a schedule in a row.
 *
 * A run counts when it has ended. One that a user has cancelled, or that is missing, is neither a failure nor a success.
 * @module
 */

/** Runs since the schedule was created, resumed, or told to count them. */
export interface Streak {
  readonly failures: number;
  /** Runs whose end is still to be counted, oldest first. */
  readonly running: readonly string[];
}

/** How the checked runs ended. */
export interface RunEnds {
  /** These have ended, or are missing. */
  readonly over: readonly string[];
  readonly failed?: readonly string[];
  readonly completed?: readonly string[];
}

/** No runs yet. */
export const NO_STREAK: Streak = { failures: 0, running: [] };

/** Runs that are tracked; beyond it the oldest are not counted. */
const RUNNING_MAX = 100;

/** The run `id` has begun. */
export function withRun({ failures, running }: Streak, id: string): Streak {
  return { failures, running: [...running, id].slice(-RUNNING_MAX) };
}

/** These runs ended; they count in the order in which they began. */
export function withEnds(streak: Streak, { over, failed = [], completed = [] }: RunEnds): Streak {
  const ended = streak.running.filter((id) => over.includes(id));
  if (ended.length === 0) return streak;
  let { failures } = streak;
  for (const id of ended) {
    if (failed.includes(id)) failures++;
    else if (completed.includes(id)) failures = 0;
  }
  return { failures, running: streak.running.filter((id) => !over.includes(id)) };
}
