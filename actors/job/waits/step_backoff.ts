/**
 * Step backoff: a job whose step waits for its next try is shown, counted and started like one that waits for its own.
 *
 * The backoff is a sleep that has the step's error. While the job is suspended for one, that is the job's error too.
 * @module
 */
import type { ErrorReport } from "../attempt/error.ts";
import type { JobState } from "../state.ts";
import { awaitedOf, type JobWaits, NO_WAITS, type OpenWait } from "./state.ts";

/** The error of the first step that waits for its next try; null: none does. */
export function backoffErrorOf(waits: JobWaits): ErrorReport | null {
  return awaitedOf(waits).find(({ failure }) => failure !== undefined)?.failure ?? null;
}

/** Tells whether the job is suspended, or due again, and a step of it waits for its next try. */
export function isInStepBackoff({ state, error, waits }: JobState): boolean {
  return (state === "scheduled" || state === "pending") && error !== null && waits !== undefined &&
    backoffErrorOf(waits) !== null;
}

/** The waits with every backoff ending at `atMs` at the latest. */
export function withBackoffsEndingBy(waits: JobWaits, atMs: number): JobWaits {
  const shortened = (wait: OpenWait) =>
    wait.failure === undefined ? wait : { ...wait, untilMs: Math.min(wait.untilMs!, atMs) };
  return { ...waits, open: waits.open.map(shortened) };
}

/** How many backoffs of steps have begun with a change of a job. */
export function stepRetriesIn({ before, after }: Record<"before" | "after", JobState>): number {
  if (before.waits === after.waits) return 0;
  const [{ backoffs: from = 0 }, { backoffs: to = 0 }] = [
    before.waits ?? NO_WAITS,
    after.waits ?? NO_WAITS,
  ];
  return Math.max(0, to - from);
}
