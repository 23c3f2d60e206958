/**
 * Rewind: a job's history as it was at its last suspension.
 *
 * Code outside of steps runs in any replay. With this history, a handler stops at the waits where it stopped before, so
 * a trial replay only repeats code.
 * @module
 */
import { isBlockedBy } from "../../actors/job/blockers.ts";
import { isHeld } from "../../actors/job/failure/hold.ts";
import type { JobState } from "../../actors/job/state.ts";
import { summaryOf } from "../../actors/job/waits/state.ts";
import { type History, type NumberedLine, readHistory } from "../../dispatch/history.ts";

/** Undefined: the job was never suspended, or may have gone on since. Throws a `corrupt` fault. */
export function rewind(job: JobState, lines: readonly NumberedLine[]): History | undefined {
  if (job.waits?.seen === undefined) return undefined;
  const { steps, waits } = readHistory(lines, summaryOf(job.waits, job.begun));
  const { ended, open, resumeAt } = waits!;
  const { seen } = job.waits;
  const unseen = ended.slice(seen).map(({ id, check }) => ({ id, check }));
  if (steps.length + seen !== resumeAt || unseen.some(({ id }) => id === "")) return undefined;
  const isSuspended = isBlockedBy(job, "waits") && unseen.length === 0;
  if (!isSuspended && !hasOnlyWoken(job, lines)) return undefined;
  return {
    steps,
    waits: { ...waits, ended: ended.slice(0, seen), open: [...unseen, ...open], signals: 0 },
  };
}

/** Tells whether outcomes are all that has come since the suspension of a job without later steps. */
function hasOnlyWoken(job: JobState, lines: readonly NumberedLine[]): boolean {
  const { seen, open, rerun = [], dropped = [] } = job.waits!;
  const [first, ...later] = lines.flatMap(({ line }) => "wait" in line ? line.wait : [])
    .slice(seen);
  if (first === undefined || rerun.length + dropped.length > 0) return false;
  if (job.checkpoint !== "null" && !isHeld(job)) return false;
  return [...later, ...open].every(({ sinceMs }) => sinceMs < first.endedAtMs);
}
