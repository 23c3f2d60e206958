/**
 * ScheduleSpec: a user's request for a recurring schedule, with every default filled in.
 *
 * Not here: how requests are validated (gateway/schemas), its times (recurrence/), its fires (behaviour.ts).
 * @module
 */
import type { FlowPlan } from "../flow/spec.ts";
import type { JobTemplate } from "../job/spec.ts";

/** The format of a cron text (recurrence/cron/dialects.ts). */
export type CronDialect = "crontab" | "quartz" | "eventbridge";

/** When a schedule fires: exactly one kind of rule. */
export type ScheduleRule =
  /** In the schedule's time zone; several are separated by semicolons or lines. `dialect` absent: crontab's. */
  | { readonly kind: "cron"; readonly text: string; readonly dialect?: CronDialect }
  /** Every so many ms from the anchor on: `startAtMs`, or the schedule's creation. Independent of the zone. */
  | { readonly kind: "every"; readonly everyMs: number }
  /** RFC 5545, in the schedule's time zone, one per line; their DTSTART is the anchor. */
  | { readonly kind: "rrule"; readonly text: string };

/** What happens when a fire is due while an earlier run has not ended. */
export type OverlapPolicy =
  | "skip"
  | "skip-unstarted"
  | "queue-one"
  | "queue-all"
  | "allow"
  | "cancel-previous";

/** What happens with fires that were missed during an outage. */
export interface MisfirePolicy {
  /**
   * `fire-once`: the latest one fires; `skip`: none does; `catch-up`: those within the window do, at most `max`, oldest
   * first.
   */
  readonly policy: "fire-once" | "skip" | "catch-up";
  /** Older ones are never made up for, ms; null: no limit. */
  readonly windowMs: number | null;
  /** How many fires a catch-up makes up for: the latest ones. 1 to 1000. */
  readonly max: number;
}

/** The effect of daylight saving time on fires. */
export interface DstPolicy {
  /** A local time that does not exist: fires at the first instant after the gap, or not at all. */
  readonly gap: "run-after" | "skip" | "auto";
  /** A local time that comes twice: fires the first time, the last, or both. */
  readonly overlap: "first" | "last" | "both" | "auto";
}

/** `auto`: rules that mean an interval of at most an hour follow real time: `skip`, `both`; others `run-after`, `first`. */
export const DST_AUTO: DstPolicy = { gap: "auto", overlap: "auto" };

/** A part of each day, in minutes since midnight, with both ends. It may run past midnight. */
export interface DailyWindow {
  readonly fromMinute: number;
  readonly toMinute: number;
}

/** The interpretation of new rules. Schedules stored without this field, which means 1, fire as before. */
export const READING = 2;

/** A schedule as accepted. */
export interface ScheduleSpec {
  /** Absent: 1. */
  readonly reading?: typeof READING;
  readonly rule: ScheduleRule;
  /** IANA name; `UTC` unless given. */
  readonly timezone: string;
  /** Nothing fires before; null: from its creation on. */
  readonly startAtMs: number | null;
  /** Nothing fires after; null: no end. */
  readonly endAtMs: number | null;
  /** `startAt` and `endAt` as local times, only if the clock skips them: no instant has such a time. */
  readonly startLocalMs?: number;
  readonly endLocalMs?: number;
  /** Fires in all; null: no bound. */
  readonly count: number | null;
  /** The maximum delay of each fire, ms: always the same for the same fire. */
  readonly jitterMs: number;
  readonly overlap: OverlapPolicy;
  readonly misfire: MisfirePolicy;
  readonly dst: DstPolicy;
  /** Nothing fires outside; absent: the whole day. An `every` starts again with it. */
  readonly daily?: DailyWindow;
  readonly exclude: {
    /** Local dates, `2027-12-25`, or single times, `2027-12-25T09:00`. */
    readonly dates: readonly string[];
    /** Names of calendars. */
    readonly calendars: readonly string[];
    /** True: Saturdays and Sundays are excluded dates. */
    readonly weekends?: boolean;
    /** Where times on excluded dates are moved; absent: nowhere. */
    readonly move?: "next-workday" | "previous-workday";
  };
  /**
   * By when a run must have succeeded, in minutes since midnight: the first such time after its own. Absent: no
   * deadline.
   */
  readonly succeedByMinute?: number;
  /** Number of failed runs in a row that pauses it; absent: none. */
  readonly pauseAfterFailures?: number;
  /** Number of failed runs in a row that raises `schedule.failing`; absent: none. */
  readonly alertAfterFailures?: number;
  readonly job: JobTemplate;
  /** What each fire creates instead of a job; `job` is then its first one, without payload. */
  readonly flow?: FlowPlan;
  /**
   * W3C traceparent of the request that created or changed it, to which its fires are linked; absent: that was not
   * traced.
   */
  readonly madeBy?: string;
  /** Absent: it was made through the API. */
  readonly declared?: {
    readonly handler: string;
    /** Of the handler's declaration. */
    readonly revision: number;
    /** That declaration switches it off. */
    readonly paused?: true;
  };
}

/** The defaults of schedules. */
export const SCHEDULE_DEFAULTS: Pick<
  ScheduleSpec,
  | "timezone"
  | "startAtMs"
  | "endAtMs"
  | "count"
  | "jitterMs"
  | "overlap"
  | "misfire"
  | "dst"
  | "exclude"
> = {
  timezone: "UTC",
  startAtMs: null,
  endAtMs: null,
  count: null,
  jitterMs: 0,
  overlap: "skip",
  misfire: { policy: "fire-once", windowMs: null, max: 10 },
  dst: { gap: "run-after", overlap: "first" },
  exclude: { dates: [], calendars: [] },
};

/** Shortest interval of `every`, ms. */
export const EVERY_MS_MIN = 1_000;
/** Largest `max` of a catch-up. */
export const CATCH_UP_MAX = 1_000;
/** Largest `pauseAfterFailures` and `alertAfterFailures`. */
export const FAILURES_MAX = 1_000;
/** Dates and calendars that one schedule may exclude. */
export const EXCLUDED_DATES_MAX = 1_000;
/** Calendars that one schedule may exclude. */
export const EXCLUDED_CALENDARS_MAX = 20;
/** Characters of a schedule's id: the remaining part of a job's id after a time and a mark are added. */
export const SCHEDULE_ID_CHARS_MAX = 150;

/** Tells whether the schedule counts its failed runs in a row. */
export function countsFailures({ pauseAfterFailures, alertAfterFailures }: ScheduleSpec): boolean {
  return pauseAfterFailures !== undefined || alertAfterFailures !== undefined;
}

/** Tells whether fires of this schedule may have to wait for earlier runs. */
export function mayWait({ overlap, misfire }: ScheduleSpec): boolean {
  const skips = overlap === "skip" || overlap === "skip-unstarted";
  return skips ? misfire.policy === "catch-up" : overlap !== "allow";
}
