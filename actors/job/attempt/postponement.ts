/**
 * Postponement: a handler has put its job off (`ctx.postpone`): it is scheduled again, and no attempt is spent.
 *
 * In the history the attempt is an interrupted one, by its handler's own wish, as its error says: whoever reads
 * histories knows that such an attempt is repeated under its number.
 * @module
 */
import type { AttemptOutcome } from "./attempt.ts";
import type { JobState } from "../state.ts";
import type { ErrorReport } from "./error.ts";
import { WAITING } from "./suspension.ts";

/** The error by which an interrupted attempt is known as a postponed one. */
export const POSTPONED_NAME = "Postponed";
/** The shortest postponement, ms: one of no length would be a loop that only commits. */
export const POSTPONED_MS_MIN = 1_000;
/** A library that needs a replay postpones the job to this time. That doesn't count as a postponement (job.PP1). */
export const RESTART_AT_MS = 0;

/** What a postponed job can pause: its queue, or its concurrency key there. */
export const PAUSE_SCOPES = ["queue", "key"] as const;
export type PauseScope = typeof PAUSE_SCOPES[number];

export function isPauseScope(value: unknown): value is PauseScope {
  return PAUSE_SCOPES.includes(value as PauseScope);
}

/** When a job that was put off to `askedMs` at `nowMs` runs again. */
export function resumesAtMs(askedMs: number, nowMs: number): number {
  return Math.max(askedMs, nowMs + POSTPONED_MS_MIN);
}

/** The error of an attempt that put its job off to `atMs`. */
export function postponedReport(atMs: number): ErrorReport {
  const message = `the handler postponed the job to ${new Date(atMs).toISOString()}`;
  return { name: POSTPONED_NAME, message };
}

/** The error by which an interrupted attempt is known as one that has continued its job as new. */
export const CONTINUED_NAME = "Continued";

/** The error of an attempt after which its job goes on as `run`. */
export function continuedReport(run: number): ErrorReport {
  return { name: CONTINUED_NAME, message: `the handler continued the job as new, with run ${run}` };
}

/** The `code` of the stored error of an attempt that a version up to 0.10.0 has put off for the sake of an older node. */
export const AWAITS_UPGRADE = "AWAITS_UPGRADE";

/** Tells whether the job's latest attempt put it off, was suspended, or continued it as new. */
export function wasPostponed({ attempts }: Pick<JobState, "attempts">): boolean {
  const last = attempts.at(-1);
  return last?.outcome === "interrupted" &&
    [POSTPONED_NAME, WAITING.name, CONTINUED_NAME].includes(last.error?.name ?? "");
}

/** Tells whether `outcome` is that of an attempt that postponed its job, or suspended it for a wait. */
export function isPostponed(outcome: AttemptOutcome): boolean {
  return outcome.kind === "interrupted" && (outcome.postponedToMs ?? outcome.waits) !== undefined;
}
