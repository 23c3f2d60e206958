/**
 * Aside: the jobs whose events a receiver refuses while it takes others. Each is retried by itself.
 *
 * Invariant: webhook.WH5. An event is set aside only if the receiver took another in the same turn, or if an earlier
 * event of its job is aside. So a receiver that is down holds up all events, and gets few requests.
 * @module
 */
import type { DeliveryResult, Unsent } from "./messages.ts";
import { ASIDE_EVENTS_MAX, ASIDE_JOBS_MAX, type AsideJob } from "./state.ts";

interface Sorted {
  readonly aside: readonly AsideJob[];
  /** What was not aside, and could not be put there. */
  readonly blocking: readonly Unsent[];
}

/** What is aside after a turn; `retryAtMs` gives the time that follows so many failures. */
export function asideAfter(
  before: readonly AsideJob[],
  { done, expired, unsent }: DeliveryResult,
  { nowMs, pauseAfterMs, retryAtMs }: {
    readonly nowMs: number;
    readonly pauseAfterMs: number;
    readonly retryAtMs: (tries: number) => number;
  },
): Sorted {
  const jobs = new Map(before.map((one) => [one.jobId, {
    ...one,
    sequences: one.sequences.filter((sequence) => !done.includes(sequence)),
  }]));
  let events = sequencesOf([...jobs.values()]).length;
  const blocking: Unsent[] = [];
  for (const one of unsent) {
    const { jobId, isRefused } = one;
    const known = jobs.get(jobId);
    const job = known ?? { jobId, sequences: [], tries: 0, sinceMs: nowMs, dueAtMs: nowMs };
    const added = one.sequences.filter((sequence) => !job.sequences.includes(sequence));
    const mayJoin = known !== undefined || done.length > expired && jobs.size < ASIDE_JOBS_MAX;
    if (!mayJoin || events + added.length > ASIDE_EVENTS_MAX) {
      blocking.push(one);
      continue;
    }
    events += added.length;
    const retry = isRefused && { tries: job.tries + 1, dueAtMs: retryAtMs(job.tries + 1) };
    const overdue = isRefused && nowMs - job.sinceMs >= pauseAfterMs &&
      { isOverdue: true } as const;
    jobs.set(jobId, { ...job, sequences: [...job.sequences, ...added], ...retry, ...overdue });
  }
  return { aside: [...jobs.values()].filter(({ sequences }) => sequences.length > 0), blocking };
}

/** The numbers of all events of these jobs. */
export function sequencesOf(aside: readonly Pick<AsideJob, "sequences">[]): number[] {
  return aside.flatMap(({ sequences }) => sequences);
}
