/**
 * Timers: which of the sleeps and time-outs that stay get their time again, also if they have ended.
 *
 * Not here: why, and what becomes of them (actors/job/waits/renewal.ts).
 * @module
 */
import type { HistoryLine } from "../../../actors/job/attempt/step_journal.ts";
import { waitId } from "../../../actors/job/attempt/waits.ts";
import type { JobState } from "../../../actors/job/state.ts";
import {
  type EndedWait,
  isLost,
  NO_WAITS,
  type OpenWait,
} from "../../../actors/job/waits/state.ts";
import type { Cut } from "./cut.ts";

/** By their ids. */
export function renewedTimersOf(
  { job, lines, cut }: { job: JobState; lines: readonly HistoryLine[]; cut: Cut },
  nowMs: number,
): Map<string, OpenWait> {
  const { open, dropped = [] } = job.waits ?? NO_WAITS;
  const all = [...lines.flatMap((line) => "wait" in line ? line.wait : []), ...open];
  const renewed = new Map<string, OpenWait>();
  for (const [id, wait] of new Map(all.map((wait) => [waitId(wait), wait]))) {
    if (!cut.beside.has(id) || dropped.includes(id) || wait.untilMs === undefined) continue;
    if ("number" in wait && wait.result !== undefined) continue;
    const dueMs = oldTimeOf(wait, job);
    // An older history doesn't tell whether the handler gave a date.
    const mayBeDate = wait.isDate || wait.after === undefined && dueMs !== undefined;
    if (mayBeDate && !wait.renewal && (dueMs ?? wait.untilMs) > nowMs) continue;
    const spanMs = wait.renewal?.spanMs ?? Math.max(0, wait.untilMs - wait.sinceMs);
    const renewal = { spanMs, dueMs, isPending: true } as const;
    renewed.set(id, { ...reopened(wait), untilMs: nowMs + spanMs, dormant: true, renewal });
  }
  return renewed;
}

/** Tells whether the handler has gone on without this wait. */
export function hasLost(wait: OpenWait, { state }: JobState): boolean {
  return state === "completed" || isLost(wait);
}

/** Undefined: it has lost. */
function oldTimeOf(wait: OpenWait | EndedWait, job: JobState): number | undefined {
  if ("number" in wait) return Math.min(wait.untilMs!, wait.endedAtMs);
  if (hasLost(wait, job)) return undefined;
  return wait.renewal ? wait.renewal.dueMs : wait.untilMs;
}

function reopened(wait: OpenWait | EndedWait): OpenWait {
  if (!("number" in wait)) return wait;
  const { number: _number, endedAtMs: _endedAtMs, ...terms } = wait;
  return { ...terms, round: 0 };
}
