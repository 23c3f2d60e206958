/**
 * Aside: the jobs whose events a receiver refuses while it takes others. Each is retried by itself.
 *
 * Invariant: webhook.WH5. An event is set aside only if the receiver took another in the same turn, or if an earlier
 * event of its job is aside. So a receiver that is down holds up all events, and gets few requests.
 * @module
 */
import type { DeliveryResult, Unsent } from "./messages.ts";
import { ASIDE_EVENTS_MAX, ASIDE_JOBS_MAX, type AsideJob, type WebhookState } from "./state.ts";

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
    const fitting = mayJoin ? added.slice(0, ASIDE_EVENTS_MAX - events) : [];
    if (fitting.length < added.length) blocking.push(one);
    if (known === undefined && fitting.length === 0) continue;
    events += fitting.length;
    const retry = isRefused && { tries: job.tries + 1, dueAtMs: retryAtMs(job.tries + 1) };
    const overdue = isRefused && nowMs - job.sinceMs >= pauseAfterMs &&
      { isOverdue: true } as const;
    jobs.set(jobId, { ...job, sequences: [...job.sequences, ...fitting], ...retry, ...overdue });
  }
  return { aside: [...jobs.values()].filter(({ sequences }) => sequences.length > 0), blocking };
}

/** Tells whether all events wait, because a turn has failed while no more can be set aside. */
export function isStalled({ aside, tries }: Pick<WebhookState, "aside" | "tries">): boolean {
  return tries > 0 &&
    (aside.length >= ASIDE_JOBS_MAX || sequencesOf(aside).length >= ASIDE_EVENTS_MAX);
}

/** The numbers of all events of these jobs. */
export function sequencesOf(aside: readonly Pick<AsideJob, "sequences">[]): number[] {
  return aside.flatMap(({ sequences }) => sequences);
}
