/**
 * ScheduleState: everything about one schedule, as its actor holds it.
 * @module
 */
import type { SettledSpan } from "./recurrence/settled_days.ts";
import type { Streak } from "./run/streak.ts";
import type { ScheduleSpec } from "./spec.ts";

/** A decided fire whose job is still to be created. */
export interface WaitingFire {
  readonly nominalAtMs: number;
  readonly dueAtMs: number;
}

/** A job that waits to run again, and the run to which it belongs. */
export interface WaitingRetry {
  readonly jobId: string;
  readonly runId: string;
}

/**
 * `active`: it fires; `paused`: by a user, by its declaration, or after failures; `ended`: there are no more occurrences; `deleted`: users
 * don't see it any more.
 */
export type ScheduleStateName = typeof SCHEDULE_STATES[number];

/** Every state, for schemas. */
export const SCHEDULE_STATES = ["active", "paused", "ended", "deleted"] as const;

/** Times in a row that got no run, because an earlier run had not ended, a quota was used up, or a clock was wrong. */
export interface Blockage {
  readonly cause: "overlap" | "quota" | "clock";
  readonly times: number;
  /** The first of them, ms. */
  readonly sinceMs: number;
  /** The schedule's `fired` meanwhile: the next fire ends it. */
  readonly fired: number;
  /** False while it may be a slow run or a deploy. */
  readonly isProblem: boolean;
}

/** The finding that no code has declared a schedule for a while. */
export interface Undeclared {
  /** `removed`: its handler runs without it. */
  readonly cause: "removed" | "handler-gone";
  readonly sinceMs: number;
  /** Of the declaration that made the schedule. */
  readonly revision: number;
}

/** A schedule: its spec and all that changes. */
export interface ScheduleState {
  readonly spec: ScheduleSpec;
  /** When it was created, or restored after it was deleted, ms. */
  readonly createdAtMs: number;
  readonly state: ScheduleStateName;
  /** Why it is paused, for users. */
  readonly pauseNote: string | null;
  readonly deletedAtMs: number | null;
  /** Every occurrence up to here is decided, ms. */
  readonly decidedToMs: number;
  /** When it must check itself again, ms; null: only after a message. */
  readonly wakeAtMs: number | null;
  /** Fires so far, without those of triggers and backfills. */
  readonly fired: number;
  /** The latest job that it created. */
  readonly last: { readonly nominalAtMs: number; readonly jobId: string } | null;
  /** Its jobs that had not ended (`skip-unstarted`: started) at the last check, oldest first; empty when overlaps are allowed. */
  readonly open: readonly string[];
  /** Oldest first. */
  readonly waiting: readonly WaitingFire[];
  /** Jobs that wait to run again, oldest first (run/retries.ts); absent: none. */
  readonly retries?: readonly WaitingRetry[];
  /** The run of the job that it has released last; absent: none. */
  readonly lastRetried?: string;
  /** The first fire of a catch-up, until all its fires and those behind them have ended; absent or null: none. */
  readonly catchUpFromMs?: number | null;
  /** How its runs ended, if failures can pause it or raise an alert; absent: nothing was counted. Above 0 while paused: they did. */
  readonly streak?: Streak;
  /** See problems.ts for both; absent or null: none. */
  readonly blockage?: Blockage | null;
  readonly undeclared?: Undeclared | null;
  /** Its times are unknown, for lack of its rule or a calendar. `isProblem` as in a blockage. Absent or null: they are known. */
  readonly unreadable?: Pick<Blockage, "sinceMs" | "isProblem"> | null;
  /** Times that got their run from a clock that was ahead (ahead.ts); absent: none. */
  readonly ranEarlyMs?: readonly number[];
  /** Of one that moves fires: what it took its recent days for; absent: nothing. */
  readonly settled?: readonly SettledSpan[];
  /** As in `CreatesJobs` (actors/order/turns.ts). */
  readonly lastJoin?: string;
}

/** The note of a pause that a declaration has begun, and that a later one ends. */
export const DECLARED_PAUSE_NOTE = "its handler declares it as paused";
/** The note of a pause that lasts until code declares the schedule again. */
export const UNDECLARED_PAUSE_NOTE = "no handler declares it any more";

/** Open jobs that one schedule tracks; beyond it the oldest count as ended. */
export const OPEN_MAX = 100;
/** Fires that may wait behind a catch-up, besides its own, so that one without progress ends. */
export const BEHIND_MAX = 100;
/** Fires that may wait, and retries; further fires are skipped, and further retries ask again. */
export const WAITING_MAX = 1_000;

/** How often open jobs are checked while fires wait for them, ms, in case their notification was lost in a crash. */
export const LOOK_EVERY_MS = 5_000;
/** How often a schedule that moves fires looks at its calendars, ms: a change can bring its next fire forward. */
export const CALENDARS_LOOK_EVERY_MS = 3_600_000;
/** When a schedule with unknown times tries again, ms: a new calendar arrives at once, and another node may read its rule. */
export const READ_AGAIN_MS = { min: 1_000, max: 60_000 } as const;
/** Unknown times are a problem after this, ms: by then, its node has read all calendars again. */
export const UNREADABLE_PROBLEM_MS = 30_000;
/** Alert outbox entries in one transition. */
export const REPORTS_MAX = 1;

/** Tells whether two states are equal. */
export function sameState(one: ScheduleState, other: ScheduleState): boolean {
  return (Object.keys(one) as (keyof ScheduleState)[]).every((key) => one[key] === other[key]);
}
