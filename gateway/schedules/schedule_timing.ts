/**
 * ScheduleTiming: when a schedule fires, and what becomes of fires that are late or overlap: what a user
 * may send about it, and the part of the spec that it becomes.
 *
 * Not here: whether a rule or a zone can be read, which only those who follow it know (ScheduleService.preview);
 * the schedule's job and id (schedule_request.ts).
 * @module
 */
import {
  firstInstantOf,
  instantBeforeChange,
  namedZone,
} from "../../actors/schedule/recurrence/zone.ts";
import {
  CATCH_UP_MAX,
  DST_AUTO,
  EVERY_MS_MIN,
  EXCLUDED_CALENDARS_MAX,
  EXCLUDED_DATES_MAX,
  FAILURES_MAX,
  READING,
  SCHEDULE_DEFAULTS,
  type ScheduleRule,
  type ScheduleSpec,
} from "../../actors/schedule/spec.ts";
import { z } from "../../deps.ts";
import { invariant } from "../../runtime/fault.ts";
import { parseInstant } from "../../runtime/instant.ts";
import { FIRES_MAX, JITTER_MS_MAX, RULE_CHARS_MAX, ZONE_CHARS_MAX } from "../limits.ts";
import { duration, simpleName, whole } from "../schemas/fields.ts";

const { misfire } = SCHEDULE_DEFAULTS;

/** Text that somebody else will read, of `charsMax` characters at most. */
function ruleText(charsMax: number) {
  const rule = `must be a string of 1 to ${charsMax} characters`;
  return z.string(rule).min(1, rule).max(charsMax, rule);
}

/** One of some words, the first of which is the default. */
function oneOf<const Words extends readonly [string, ...string[]]>(words: Words) {
  return z.enum(words, `must be one of ${words.join(", ")}`).optional()
    .meta({ default: words[0] });
}

/** How the rule is read. */
const reading = z.union([z.literal(1), z.literal(READING)], `must be 1 or ${READING}`).optional()
  .meta({
    description:
      "The version of the rule semantics. Use 1 for the behaviour of schedules created " +
      "before this field existed.",
    default: READING,
  });

/** A local time without a zone, ms of a wall clock in UTC. */
interface LocalMoment {
  readonly localMs: number;
  /** Its instant, if it was written with an offset after all. */
  readonly atMs?: number;
}

const MOMENT_RULE =
  "must be a valid date and time from 1970 to 2199, like 2027-01-01T08:00 in the schedule's " +
  "zone, or with a zone like 2027-01-01T08:00:00Z";
/** A moment, in the schedule's zone unless it names one. */
const zonedMoment = z.string(MOMENT_RULE).transform((text, context): number | LocalMoment => {
  const atMs = parseInstant(text);
  if (atMs !== undefined) {
    const localMs = parseInstant(text.replace(/[+-]\d\d:\d\d$/, "Z")) ?? atMs;
    return /[+-]\d\d:\d\d$/.test(text) ? { localMs, atMs } : atMs;
  }
  const localMs = parseInstant(`${text}Z`);
  if (localMs !== undefined) return { localMs };
  context.addIssue({ code: "custom", message: MOMENT_RULE });
  return z.NEVER;
}).meta({ id: "ZonedMoment", description: MOMENT_RULE });

const TIME_RULE = "must be a time of day like 09:30";
/** A time of day; comes out in minutes since midnight. */
const timeOfDay = z.string(TIME_RULE).regex(/^([01]\d|2[0-3]):[0-5]\d$/, TIME_RULE)
  .transform((text) => Number(text.slice(0, 2)) * 60 + Number(text.slice(3)));

const DATE_RULE = "must be a valid date like 2027-12-25, or a date and time like 2027-12-25T09:00";
const localDateOrTime = z.string(DATE_RULE)
  .refine(
    (text) =>
      parseInstant(`${/^[\d-]{10}$/.test(text) ? `${text}T00:00` : text}Z`) !== undefined &&
      text.length <= "yyyy-mm-ddThh:mm".length,
    DATE_RULE,
  )
  // Fires are compared with the text.
  .transform((text) => text.replace(/[ t]/, "T"));

/** The fields, for a schedule of its own and for the `schedule` of a job. */
export const timingShape = {
  reading,
  cron: ruleText(RULE_CHARS_MAX).optional().meta({
    description: "5 or 6 fields, with names, L, # and W, or a macro such as @daily.",
    examples: ["0 2 * * *"],
  }),
  dialect: oneOf(["crontab", "quartz", "eventbridge"])
    .describe(
      "The syntax of the cron expression. Dialects differ in their fields and weekday numbers.",
    ),
  every: duration({ minMs: EVERY_MS_MIN }).optional(),
  rrule: ruleText(RULE_CHARS_MAX).optional()
    .meta({ description: "RFC 5545.", examples: ["FREQ=MONTHLY;BYDAY=-1FR"] }),
  timezone: ruleText(ZONE_CHARS_MAX).optional()
    .meta({
      description: "IANA time zone name, such as Europe/Berlin.",
      default: SCHEDULE_DEFAULTS.timezone,
    }),
  startAt: zonedMoment.optional().meta({ description: "No runs before this time." }),
  endAt: zonedMoment.optional().meta({ description: "No runs after this time." }),
  count: whole(1, FIRES_MAX).optional().meta({ description: "The total number of runs." }),
  succeedBy: timeOfDay.optional().meta({
    description:
      "A local time of day by which each run must succeed: its first occurrence after the " +
      "run's scheduled time.",
    examples: ["06:00"],
  }),
  pauseAfterFailures: whole(1, FAILURES_MAX).optional()
    .meta({
      description:
        "Pause the schedule after this many consecutive failures. Resuming resets the count.",
    }),
  alertAfterFailures: whole(1, FAILURES_MAX).optional().meta({
    description:
      "Raise `schedule.failing` after this many consecutive failures. The next success " +
      "resolves it.",
  }),
  jitter: duration({ maxMs: JITTER_MS_MAX }).optional()
    .meta({
      description:
        "Delays each run by a random time up to this long, at most a day. A given run always " +
        "gets the same delay.",
    }),
  daily: z.strictObject({ from: timeOfDay, to: timeOfDay }).optional().meta({
    description:
      "The daily window in which the schedule runs, including both ends. An `every` interval " +
      "restarts with each window.",
    examples: [{ from: "09:30", to: "12:00" }],
  }),
  overlap: oneOf(["skip", "queue-one", "queue-all", "allow", "cancel-previous", "skip-unstarted"]),
  misfire: z.strictObject({
    policy: oneOf(["fire-once", "skip", "catch-up"]),
    window: duration({ minMs: 1 }).optional()
      .meta({ description: "Missed runs older than this are ignored." }),
    max: whole(1, CATCH_UP_MAX).optional()
      .meta({
        description: "The maximum number of missed runs to catch up.",
        default: misfire.max,
      }),
  }).optional(),
  dst: z.strictObject({
    // No `default`: it depends on `reading`.
    gap: oneOf(["auto", "run-after", "skip"])
      .meta({ default: undefined, description: "If omitted: auto, or run-after with reading 1." }),
    overlap: oneOf(["auto", "first", "last", "both"])
      .meta({ default: undefined, description: "If omitted: auto, or first with reading 1." }),
  }).optional(),
  exclude: z.strictObject({
    dates: z.array(localDateOrTime)
      .max(EXCLUDED_DATES_MAX, `must be at most ${EXCLUDED_DATES_MAX} dates`).optional()
      .meta({
        description: "Local dates to skip, or single times such as 2027-12-25T09:00.",
      }),
    calendars: z.array(simpleName)
      .max(EXCLUDED_CALENDARS_MAX, `must be at most ${EXCLUDED_CALENDARS_MAX} calendars`)
      .optional().meta({ description: "Names of calendars whose dates are skipped." }),
    weekends: z.boolean("must be true or false").optional()
      .meta({ description: "If true, Saturdays and Sundays are excluded too." }),
    move: z.enum(["next-workday", "previous-workday"], "must be next-workday or previous-workday")
      .optional().meta({
        description:
          "Moves runs on excluded dates to the next or previous weekday (Monday to Friday) " +
          "that is not excluded.",
      }),
  }).optional(),
};

/** What a schedule's fields are once they are validated: durations and moments are ms. */
export type TimingRequest = z.output<z.ZodObject<typeof timingShape>>;

/** All of a spec but its job. */
export type ScheduleTiming = Omit<ScheduleSpec, "job">;

const RULES = ["cron", "every", "rrule"] as const;

/** Says what no single field shows: that there must be one rule, and an end after its start. */
export function checkTiming(timing: TimingRequest, context: z.core.$RefinementCtx): void {
  const [first, second] = RULES.filter((rule) => timing[rule] !== undefined);
  const refuse = (path: string[], message: string) =>
    context.addIssue({ code: "custom", path, message });
  if (first === undefined) refuse([], "set exactly one of cron, every and rrule");
  else if (second !== undefined) refuse([second], `${first} and ${second} can't be used together`);
  // Generated clients send the default dialect with every kind of rule.
  if ((timing.dialect ?? "crontab") !== "crontab") {
    if (timing.cron === undefined) refuse(["dialect"], "only applies to cron");
    if (timing.reading === 1) refuse(["dialect"], "requires reading 2");
  }
  const { startAtMs, endAtMs } = boundsOf(timing);
  if (startAtMs !== null && endAtMs !== null && endAtMs < startAtMs) {
    refuse(["endAt"], "must not be before startAt");
  }
  if (
    timing.exclude?.move !== undefined && timing.every !== undefined && timing.daily === undefined
  ) {
    refuse(["exclude", "move"], "only applies to rules with times of day, not to an interval");
  }
  const hasDst = Object.values(timing.dst ?? {}).some((value) => (value ?? "auto") !== "auto");
  // A schedule of the first reading is shown with other defaults, and may be sent back.
  if (hasDst && timing.every !== undefined && timing.daily === undefined && timing.reading !== 1) {
    refuse(
      ["dst"],
      "doesn't apply to every, which follows real time: remove it, use cron, or add daily",
    );
  }
}

/** The `schedule` of a job request. */
export const scheduleTimingSchema = z.strictObject(timingShape).superRefine(checkTiming)
  .meta({ id: "ScheduleTiming" });

/** Fills in every default. */
export function scheduleTiming(timing: TimingRequest): ScheduleTiming {
  const { exclude, daily, pauseAfterFailures, alertAfterFailures } = timing;
  const dst = timing.reading === 1 ? SCHEDULE_DEFAULTS.dst : DST_AUTO;
  return {
    ...(timing.reading !== 1 && { reading: READING }),
    rule: ruleOf(timing),
    timezone: timing.timezone ?? SCHEDULE_DEFAULTS.timezone,
    ...boundsOf(timing),
    count: timing.count ?? SCHEDULE_DEFAULTS.count,
    jitterMs: timing.jitter ?? SCHEDULE_DEFAULTS.jitterMs,
    overlap: timing.overlap ?? SCHEDULE_DEFAULTS.overlap,
    misfire: {
      policy: timing.misfire?.policy ?? misfire.policy,
      windowMs: timing.misfire?.window ?? misfire.windowMs,
      max: timing.misfire?.max ?? misfire.max,
    },
    dst: { gap: timing.dst?.gap ?? dst.gap, overlap: timing.dst?.overlap ?? dst.overlap },
    ...(timing.succeedBy !== undefined && { succeedByMinute: timing.succeedBy }),
    ...(pauseAfterFailures !== undefined && { pauseAfterFailures }),
    ...(alertAfterFailures !== undefined && { alertAfterFailures }),
    ...(daily !== undefined && { daily: { fromMinute: daily.from, toMinute: daily.to } }),
    exclude: {
      dates: exclude?.dates ?? [],
      calendars: exclude?.calendars ?? [],
      ...(exclude?.weekends !== undefined && { weekends: exclude.weekends }),
      ...(exclude?.move !== undefined && { move: exclude.move }),
    },
  };
}

/**
 * A local time that comes twice is the earlier one as a start, the later one as an end. One that the clock skips becomes
 * the end of the gap, and is also kept as it was written, because rules take their time of day from it.
 */
function boundsOf(
  { startAt, endAt, reading, timezone = SCHEDULE_DEFAULTS.timezone }: TimingRequest,
): Pick<ScheduleSpec, "startAtMs" | "endAtMs" | "startLocalMs" | "endLocalMs"> {
  const read = (
    moment: number | LocalMoment | undefined,
    which: 0 | -1,
  ): { atMs: number | null; skippedMs?: number } => {
    if (moment === undefined || typeof moment === "number") return { atMs: moment ?? null };
    const { localMs } = moment;
    try {
      const zone = namedZone(timezone);
      const atMs = zone.instantsOf(localMs).at(which);
      if (atMs !== undefined) return { atMs: moment.atMs ?? atMs };
      // Responses show a skipped time with the offset from before the change.
      const isSkipped = reading !== 1 && moment.atMs === instantBeforeChange(localMs, zone);
      if (moment.atMs !== undefined && !isSkipped) return { atMs: moment.atMs };
      return { atMs: firstInstantOf(localMs, zone), ...(reading !== 1 && { skippedMs: localMs }) };
    } catch {
      return { atMs: moment.atMs ?? localMs }; // The zone is refused when its rule is read.
    }
  };
  const [start, end] = [read(startAt, 0), read(endAt, -1)];
  return {
    startAtMs: start.atMs,
    endAtMs: end.atMs,
    ...(start.skippedMs !== undefined && { startLocalMs: start.skippedMs }),
    ...(end.skippedMs !== undefined && { endLocalMs: end.skippedMs }),
  };
}

function ruleOf({ cron, dialect = "crontab", every, rrule }: TimingRequest): ScheduleRule {
  if (cron !== undefined) {
    return { kind: "cron", text: cron, ...(dialect !== "crontab" && { dialect }) };
  }
  if (every !== undefined) return { kind: "every", everyMs: every };
  invariant(rrule !== undefined, "a validated schedule has a rule");
  return { kind: "rrule", text: rrule };
}
