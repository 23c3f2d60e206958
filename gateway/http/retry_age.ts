/**
 * RetryAge: the header by which a client says that it repeats a submission whose answer was lost.
 *
 * Intuition: an id protects against a second job only while the first is kept. If that may have ended and been deleted
 * since the first try, finding no job proves nothing. Such a repetition may find its job, but never creates one.
 * @module
 */
import { TOMBSTONE_KEPT_MS } from "../../actors/job/tombstone.ts";
import type { Clock } from "../../runtime/clock.ts";
import { invalid, Problem } from "./problem.ts";
import type { RequestHeader } from "./request_headers.ts";

/** How long a request may take from its sender to the store, ms: as long as the clients wait for an answer. */
export const UNDER_WAY_MS_MAX = 30_000;

const INVALID = invalid([{
  path: "Retry-Age",
  message: "must be whole seconds, or a list of them with commas",
}]);

/** The seconds since the first try of the request's job at `index`; 0: it is no repetition. */
export type RetryAges = (index: number) => number;

const NONE: RetryAges = () => 0;

/** How long ago a request was first sent. */
export const RETRY_AGE: RequestHeader<RetryAges> = {
  description: "When you repeat a request whose outcome is unknown: the seconds since that try " +
    "began, rounded up. If what it created may have been deleted since, nothing is created, and " +
    "the answer is a 504 with `repeatable: false`. For several jobs, one number for all, or a " +
    "list with commas that has 0 for a first try",
  read(headers) {
    const ages = headers.get("retry-age")?.split(",");
    if (ages === undefined) return NONE;
    if (!ages.every((age) => /^\s*\d{1,10}\s*$/.test(age))) return INVALID;
    return (index) => Number(ages[index] ?? ages.at(-1));
  },
};

/** An age at which a repetition creates nothing, s. */
const ANY_AGE_S = 1e9;

/**
 * For submissions. The first try's `Arrive-By` was no later than its repetition's. If that lets it arrive after the
 * repetition's job has given up its id (job.TS2), the repetition creates none.
 */
export function retryAgeOfJobs(clock: Pick<Clock, "wallMs">): RequestHeader<RetryAges> {
  return {
    ...RETRY_AGE,
    read(headers) {
      const ageOf = RETRY_AGE.read(headers);
      if (ageOf === NONE || ageOf instanceof Problem) return ageOf;
      const leftMs = Number(headers.get("arrive-by")) - clock.wallMs();
      const isBounded = leftMs <= TOMBSTONE_KEPT_MS - UNDER_WAY_MS_MAX;
      return isBounded ? ageOf : (index) => ageOf(index) && ANY_AGE_S;
    },
  };
}

/** Tells whether what was created `ageS` ago may be deleted by now, if it runs for no time after `dueInMs`. */
export function mayBeDeleted(
  { completedMs, failedMs }: { readonly completedMs: number; readonly failedMs: number },
  { ageS = 0, dueInMs = 0 }: { readonly ageS: number | undefined; readonly dueInMs?: number },
): boolean {
  const keptMs = Math.min(failedMs, Math.max(0, dueInMs) + completedMs);
  return ageS > 0 && keptMs < ageS * 1_000 + UNDER_WAY_MS_MAX;
}

/** The answer to a repetition that finds nothing, and may not create it. */
export function untraceable(thing: "job" | "flow", id: string): Problem {
  const detail = `there is no ${thing} ${id}, but an earlier try of this request may have ` +
    "created it, and it may have been purged since, or deleted after a short retention. It was " +
    `not created again: check whether it has run, and if not, submit it as a new ${thing}. If ` +
    "that try was a moment ago, also check that the client's clock isn't minutes ahead";
  return new Problem("unknown-outcome", detail, { members: { repeatable: false } });
}

const NEWER_JOB = new Problem(
  "unknown-outcome",
  "the job with this id is newer than an earlier try of this signal, which an earlier job may " +
    "have got. It was not sent again: if it is meant for the new job, send it as a new signal",
  { members: { repeatable: false } },
);

/**
 * For a repeated signal: the refusal if its job is newer than the first try, and a warning if they are too close in time
 * to tell, as when a program submits a job and signals it at once.
 */
export function objectionToRepeatedSignal(
  createdAtMs: number | undefined,
  { ageS, nowMs }: { readonly ageS: number; readonly nowMs: number },
): Problem | string | undefined {
  if (createdAtMs === undefined) return undefined;
  // A second for the rounding of the age, and two for the clocks of the nodes.
  if (createdAtMs > nowMs - 1_000 * (ageS - 3)) return NEWER_JOB;
  // A second more, for the way of the repetition.
  if (createdAtMs < nowMs - 1_000 * (ageS + 1)) return undefined;
  return "an earlier try of this call got no answer, and the job may be newer than that try. If " +
    "another job had this id before, it may have got the signal too: check that, or give each job " +
    "an id of its own";
}
