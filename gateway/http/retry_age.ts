/**
 * RetryAge: the header by which a client says that it repeats a submission whose answer was lost.
 *
 * Intuition: an id protects against a second job only while the first is kept. If that may have ended and been deleted
 * since the first try, finding no job proves nothing. Such a repetition may find its job, but never creates one.
 * @module
 */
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
    "not created again: check whether it has run";
  return new Problem("unknown-outcome", detail, { members: { repeatable: false } });
}

/** The warning for a repeated signal that was new to its job, unless that job was there before the first try. */
export function repeatedSignalWarning(
  createdAtMs: number | undefined,
  { ageS, nowMs }: { readonly ageS: number; readonly nowMs: number },
): string | undefined {
  // A second more, for the way of the repetition.
  if (createdAtMs !== undefined && createdAtMs < nowMs - 1_000 * (ageS + 1)) return undefined;
  return "an earlier try of this call got no answer, and the job may be newer than that try. If " +
    "another job had this id before, it may have got the signal too: check that, or give each job " +
    "an id of its own";
}
