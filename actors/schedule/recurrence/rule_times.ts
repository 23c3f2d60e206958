/**
 * RuleTimes: the times of a spec's rules.
 *
 * Intuition: a cron and an rrule have local times, and so has an `every` within a part of the day. An `every` alone has
 * instants, which no clock change moves.
 *
 * Without a `startAtMs` an rrule begins with the day of the schedule's creation, at midnight, and an `every` begins one
 * interval after it.
 * @module
 */
import type { ScheduleRule, ScheduleSpec } from "../spec.ts";
import { cronTimes } from "./cron.ts";
import { legacyCronTimes } from "./cron/legacy_cron.ts";
import { everyWithin, timesWithin } from "./daily.ts";
import { everyTimes } from "./every.ts";
import type { RuleTimes } from "./occurrence.ts";
import { parseRrule } from "./rrule.ts";
import { DAY_MS, instantBeforeChange, OFFSET_MS_MAX, type TimeZone } from "./zone.ts";

/** The context of a rule's times. */
export interface RuleContext
  extends Pick<ScheduleSpec, "reading" | "startAtMs" | "startLocalMs" | "daily"> {
  readonly zone: TimeZone;
  /** When the schedule was created, ms. */
  readonly anchorMs: number;
}

/** The times of a rule, `local` ones or instants. */
export interface NamedTimes {
  readonly times: RuleTimes;
  readonly local: boolean;
}

/** The times of each rule in `rule`. Throws InvalidRuleError. */
export function ruleTimes(rule: ScheduleRule, context: RuleContext): readonly NamedTimes[] {
  const { reading, startAtMs, anchorMs, daily } = context;
  if (rule.kind === "every") {
    const { everyMs } = rule;
    if (daily !== undefined) return [{ times: everyWithin(everyMs, daily), local: true }];
    const firstMs = startAtMs === null ? anchorMs + everyMs : intervalStart(startAtMs, context);
    return [{ times: everyTimes({ firstMs, everyMs }), local: false }];
  }
  const within = (times: RuleTimes): NamedTimes => ({
    times: daily === undefined ? times : timesWithin(times, daily),
    local: true,
  });
  if (reading === undefined) return [within(legacyTimes(rule, context))];
  return rule.text.split(rule.kind === "cron" ? /[;\n]/ : "\n")
    .filter((line, _, { length }) => length === 1 || line.trim() !== "")
    .map((line) =>
      within(rule.kind === "cron" ? cronTimes(line, rule.dialect) : rruleTimes(line, context))
    );
}

/** An interval that starts in a skipped hour counts as if the clock had not changed yet: 02:30 is 03:30. */
function intervalStart(startAtMs: number, { startLocalMs, zone }: RuleContext): number {
  return startLocalMs === undefined ? startAtMs : instantBeforeChange(startLocalMs, zone);
}

/** For schedules stored without a reading. */
function legacyTimes(
  { kind, text }: Exclude<ScheduleRule, { kind: "every" }>,
  { zone, startAtMs, anchorMs }: RuleContext,
): RuleTimes {
  if (kind === "cron") return legacyCronTimes(text);
  return parseRrule(text, {
    startLocalMs: zone.localOf(startAtMs ?? anchorMs),
    untilLocalMsOf: (utcMs) => zone.localOf(utcMs),
  });
}

/** An UNTIL in UTC is an instant, with which the last local time is compared. */
function rruleTimes(text: string, context: RuleContext): RuleTimes {
  const { zone, startAtMs, startLocalMs, anchorMs } = context;
  const fromLocalMs = startLocalMs ?? zone.localOf(startAtMs ?? anchorMs);
  let lastMs = Infinity;
  const times = parseRrule(text, {
    startLocalMs: startAtMs === null ? Math.floor(fromLocalMs / DAY_MS) * DAY_MS : fromLocalMs,
    fromLocalMs,
    untilLocalMsOf: (utcMs) => (lastMs = utcMs) + OFFSET_MS_MAX,
  });
  return { ...times, lastMs };
}
