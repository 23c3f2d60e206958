/**
 * Warnings: problems of a schedule that show in its coming times, its calendars or the alert rules. They can appear
 * long after it was saved, so they are worked out whenever it is read.
 * @module
 */
import { type AlertRule, concerns } from "../../actors/alert/rule.ts";
import { scheduleSubject } from "../../actors/alert/schedule_alert_events.ts";
import type { JobTemplate } from "../../actors/job/spec.ts";
import { isWeekend } from "../../actors/schedule/recurrence/settled_days.ts";
import type { Occurrence, Recurrence } from "../../actors/schedule/recurrence/occurrence.ts";
import { timeZone } from "../../actors/schedule/recurrence/zone.ts";
import type { ScheduleSpec } from "../../actors/schedule/spec.ts";

/** Coming times that are looked at: enough for a monthly rule to meet a weekend. */
const TIMES_CHECKED = 30;

/** A preview may have no job. */
type Spec = Omit<ScheduleSpec, "job"> & { readonly job?: JobTemplate };

export interface WarningContext {
  readonly id: string;
  readonly nowMs: number;
  readonly recurrence: Recurrence;
  /** A calendar's last date; null: it has none; undefined: there is no such calendar. */
  readonly lastDateOf: (calendar: string) => string | null | undefined;
  readonly rules: readonly AlertRule[];
}

/** Each warning begins with the field that it is about. */
export function scheduleWarnings(spec: Spec, context: WarningContext): readonly string[] {
  const movesOnlyHolidays = spec.exclude.move !== undefined && spec.exclude.weekends === undefined;
  const fires = movesOnlyHolidays || spec.jitterMs > 0 ? comingFires(context) : [];
  return [
    ...calendarWarnings(spec, context),
    ...movesOnlyHolidays ? weekendWarnings(fires) : [],
    ...jitterWarnings(spec, fires),
    ...alertWarnings(spec, context),
  ];
}

function comingFires({ recurrence, nowMs }: WarningContext): readonly Occurrence[] {
  const times: Occurrence[] = [];
  while (times.length < TIMES_CHECKED) {
    const next = recurrence.after(times.at(-1)?.atMs ?? nowMs);
    if (next === null) break;
    times.push(next);
  }
  return times.filter(({ fires }) => fires);
}

function calendarWarnings({ exclude, timezone }: Spec, { lastDateOf, nowMs }: WarningContext) {
  const today = dateOf(timeZone(timezone).localOf(nowMs));
  return exclude.calendars.flatMap((name) => {
    const last = lastDateOf(name);
    if (last != null && last >= today) return [];
    const problem = last == null ? "has no dates" : `has no dates after ${last}`;
    return `exclude.calendars: the calendar ${name} ${problem}, so it excludes nothing; add the coming dates`;
  });
}

function weekendWarnings(fires: readonly Occurrence[]): readonly string[] {
  const fire = fires.find(({ localMs }) => isWeekend(localMs));
  return fire === undefined ? [] : [
    `exclude.move: only excluded dates are moved, so it fires on ${
      dateOf(fire.localMs)
    }, a weekend day; ` +
    "set exclude.weekends to true to move weekends too, or to false to keep them",
  ];
}

function jitterWarnings({ jitterMs, overlap }: Spec, fires: readonly Occurrence[]) {
  const gapMs = Math.min(...fires.slice(1).map(({ atMs }, at) => atMs - fires[at]!.atMs));
  if (jitterMs <= gapMs) return [];
  const effect = overlap === "allow"
    ? "runs may start out of order"
    : "runs will count as overlapping and may be skipped";
  return [
    `jitter: ${jitterMs / 1_000} s is more than the ${
      gapMs / 1_000
    } s between two fires, so ${effect}; use less jitter`,
  ];
}

function alertWarnings(spec: Spec, { id, rules }: WarningContext): readonly string[] {
  const { job } = spec;
  const needs = [
    ["succeedBy", spec.succeedByMinute, "schedule.missed"],
    ["alertAfterFailures", spec.alertAfterFailures, "schedule.failing"],
  ] as const;
  return needs.flatMap(([field, value, kind]) => {
    const isHeard = (rule: AlertRule) =>
      job === undefined
        ? rule.on.includes(kind)
        : concerns(rule, { kind, ...scheduleSubject({ scheduleId: id, job }) });
    if (value === undefined || rules.some(isHeard)) return [];
    return `${field}: no alert rule for ${kind} matches this schedule, so nobody would be notified; add one`;
  });
}

function dateOf(localMs: number): string {
  return new Date(localMs).toISOString().slice(0, "yyyy-mm-dd".length);
}
