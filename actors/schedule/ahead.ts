/**
 * Ahead: a schedule that has decided times which are still to come, because a clock was wrong.
 *
 * Intuition: either the earlier clock was ahead, and the schedule must go back; or the present one is behind, and going
 * back would repeat runs. The ledger tells them apart: a clock that leaps ahead leaves missed times behind it. Without
 * those, a person decides.
 *
 * Invariant: schedule.H8. A time that got its run early gets no second one, also when that run has been deleted.
 * Not here: finding such schedules (services/schedules/ahead_search.ts).
 * @module
 */
import { STORED_AHEAD_MS_MAX } from "../../runtime/limits.ts";
import type { LedgerEntry } from "./ledger.ts";
import type { ScheduleState } from "./state.ts";
import { DUE_MAX, type Timetable } from "./timetable.ts";

/** What a schedule can't read itself. */
export interface AheadFinding {
  /** The schedule's when this was read. */
  readonly decidedToMs: number;
  /** The first of the coming times in its ledger was missed. */
  readonly hasLeapt: boolean;
  /** The coming times that have a run. */
  readonly ranEarlyMs: readonly number[];
  /** Those of these runs that wait for a time of the wrong clock, and would block it until then. */
  readonly sleeping: readonly string[];
}

type Patch = Partial<Omit<ScheduleState, "spec">>;

/** A paused schedule counts once it is resumed. */
export function isAhead({ state, decidedToMs }: ScheduleState, nowMs: number): boolean {
  return (state === "active" || state === "ended") && decidedToMs > nowMs + STORED_AHEAD_MS_MAX;
}

/** What a ledger, oldest first, says about the times after `nowMs`. */
export function comingInLedger(
  ledger: readonly LedgerEntry[],
  nowMs: number,
): Pick<AheadFinding, "hasLeapt" | "ranEarlyMs"> {
  const hasRun = ({ decision }: LedgerEntry) => decision === "fired" || decision === "backfilled";
  const coming = ledger.filter(({ nominalAtMs }) => nominalAtMs > nowMs);
  return {
    hasLeapt:
      coming.find((one) => hasRun(one) || one.decision === "misfired")?.decision === "misfired",
    ranEarlyMs: coming.filter(hasRun).map(({ nominalAtMs }) => nominalAtMs),
  };
}

/** Goes back to the present, or marks the schedule as blocked if that is not safe and it would lose a run. */
export function afterFinding(
  schedule: ScheduleState,
  finding: AheadFinding,
  { timetable, nowMs }: { readonly timetable: Timetable; readonly nowMs: number },
): Patch {
  const { blockage, createdAtMs, decidedToMs, fired, ranEarlyMs: known = [] } = schedule;
  const isMarked = blockage?.cause === "clock";
  if (!isAhead(schedule, nowMs)) return isMarked ? { blockage: null } : {};
  if (finding.decidedToMs !== decidedToMs) return {};
  const ranEarlyMs = [...new Set([...known, ...finding.ranEarlyMs])];
  const open = schedule.open.filter((id) => !finding.sleeping.includes(id));
  const existed = createdAtMs <= nowMs;
  if (finding.hasLeapt && existed) return { ranEarlyMs, open, ...backTo(nowMs, schedule) };
  if (isMarked || schedule.state !== "active") return {};
  const passed = timetable.due({ fromMs: nowMs, untilMs: decidedToMs, by: "nominal" });
  const losesRuns = !existed || passed.length >= DUE_MAX ||
    passed.some(({ fires, atMs }) => fires && !ranEarlyMs.includes(atMs));
  if (!losesRuns) return {};
  return {
    ranEarlyMs,
    blockage: { cause: "clock", times: 0, sinceMs: nowMs, fired, isProblem: true },
  };
}

/** The times after `nowMs` are to be decided again. */
export function backTo(nowMs: number, { createdAtMs, decidedToMs, waiting }: ScheduleState): Patch {
  return {
    state: "active",
    createdAtMs: Math.min(createdAtMs, nowMs),
    decidedToMs: Math.min(decidedToMs, nowMs),
    waiting: waiting.filter(({ nominalAtMs }) => nominalAtMs <= nowMs),
    catchUpFromMs: null,
    blockage: null,
  };
}
