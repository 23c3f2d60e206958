/**
 * Fields: the building blocks of every request: names, ids, durations, moments.
 *
 * They validate, and OpenAPI is derived from them: what cannot be said in JSON Schema (a date that
 * exists, a duration in bounds) is said in the description and checked in a transform.
 * @module
 */
import type { Expiry } from "../../actors/job/spec.ts";
import { isDate } from "../../actors/calendar/state.ts";
import { JOB_STATES } from "../../actors/job/state.ts";
import { z } from "../../deps.ts";
import { DURATION_FORMS, DURATION_MS_MAX, parseDuration } from "../../runtime/duration.ts";
import { ID_CHARS_MAX, isActorId } from "../../runtime/ids.ts";
import { parseInstant } from "../../runtime/instant.ts";

/** Characters of a job's name, its queue and each of its tags. */
const NAME_CHARS_MAX = 100;

const NAME_RULE =
  "must be 1 to 100 characters from A-Z a-z 0-9 . _ : - and start with a letter or digit";
/** A job's or queue's name: fit for labels, file names and URLs. */
export const simpleName = z.string()
  .max(NAME_CHARS_MAX, NAME_RULE)
  .regex(/^[A-Za-z0-9][A-Za-z0-9._:-]*$/, NAME_RULE);

const OWN_RULE = "names that begin with orrery. are reserved";
/** A name of what users make; `orrery.…` is the program's own. */
export const userDefinedName = simpleName.refine((text) => !text.startsWith("orrery."), OWN_RULE);

const TAG_RULE = "must be 1 to 100 characters from A-Z a-z 0-9 . _ : @ / ~ + = -";
/** A tag or a concurrency key. */
export const tagText = z.string()
  .max(NAME_CHARS_MAX, TAG_RULE)
  .regex(/^[A-Za-z0-9._:@/~+=-]+$/, TAG_RULE);

const ID_RULE =
  `must be 1 to ${ID_CHARS_MAX} characters from A-Z a-z 0-9 . _ : @ / ~ + = - and not "." or ".."`;
/** A job's id. `.` and `..` would vanish from a URL's path. */
export const jobId = z.string()
  .max(ID_CHARS_MAX, ID_RULE)
  .regex(/^[A-Za-z0-9._:@/~+=-]+$/, ID_RULE)
  .refine((text) => isActorId(text) && text !== "." && text !== "..", ID_RULE)
  .meta({ id: "JobId", description: "In a path, write `/` as `,` or `%2F`." });

/** A state's name. */
export const jobStateName = z.enum(JOB_STATES, `must be one of ${JOB_STATES.join(", ")}`)
  .meta({ id: "JobStateName" });

const INSTANT_RULE =
  "must be a valid date, time and zone from 1970 to 2199, like 2027-01-01T00:00:00Z";
/** A moment: ISO 8601 text in, ms out. */
export const instant = z.string(INSTANT_RULE).transform((text, context) => {
  const ms = parseInstant(text);
  if (ms !== undefined) return ms;
  context.addIssue({ code: "custom", message: INSTANT_RULE });
  return z.NEVER;
}).meta({ id: "Instant", format: "date-time", description: "ISO 8601 with a zone, 1970 to 2199." });

const DATE_RULE = "must be a valid date like 2027-12-25";

/** A day: 2027-12-25. */
export const localDate = z.iso.date(DATE_RULE).refine(isDate, {
  message: DATE_RULE,
  when: ({ issues }) => issues.length === 0,
});

/** A span of time from `minMs` to `maxMs`: a number or text in, ms out; `about`: what it is, for people. */
export function duration({ minMs = 0, maxMs = DURATION_MS_MAX, about = "" } = {}) {
  const rule = `must be a duration (${DURATION_FORMS}) from ${minMs} ms to ${maxMs} ms`;
  return z.union([z.number(), z.string()], rule).transform((value, context) => {
    const ms = parseDuration(value);
    if (ms !== undefined && ms >= minMs && ms <= maxMs) return ms;
    context.addIssue({ code: "custom", message: rule });
    return z.NEVER;
  }).meta({
    description: `${about}${about && ". "}${DURATION_FORMS}; ${minMs} ms to ${maxMs} ms.`,
  });
}

/** A span of time from `minMs` to `maxMs`, written in a query string, where digits alone are milliseconds. */
export function durationText(bounds: { readonly minMs?: number; readonly maxMs?: number } = {}) {
  return z.string().transform((text) => /^\d+$/.test(text) ? Number(text) : text)
    .pipe(duration(bounds));
}

/** A whole number from `min` to `max`. */
export function whole(min: number, max: number) {
  const rule = `must be a whole number from ${min} to ${max}`;
  return z.int(rule).min(min, rule).max(max, rule);
}

/** A whole number from `min` to `max`, written in a query string. */
export function wholeText(min: number, max: number) {
  const rule = `must be a whole number from ${min} to ${max}`;
  return z.string(rule).regex(/^[0-9]{1,16}$/, rule).transform(Number)
    .refine((value) => value >= min && value <= max, rule)
    // OpenAPI describes the value of a parameter, not its text.
    .meta({
      description: `A whole number from ${min} to ${max}.`,
      type: "integer",
      minimum: min,
      maximum: max,
      pattern: undefined,
    });
}

/** `true` or `false`, written in a query string. */
export const booleanText = z.enum(["true", "false"], "must be true or false")
  .transform((text) => text === "true").meta({ type: "boolean", enum: undefined });

const EXPIRES_RULE =
  'must be a duration of at least 1 ms, like "10m", or a time like 2027-01-01T00:00:00Z';
const AFTER_RUN_AT_RULE = "must be later than runAt, or the job would never run";
const OF_EACH_FIRE_RULE = "must be a duration, because each run has a different time";

/** The field `expires`. */
export const expires = z.union([z.number(), z.string()], EXPIRES_RULE)
  .transform((value, context): Expiry => {
    const afterMs = parseDuration(value);
    if (afterMs !== undefined && afterMs > 0) return { afterMs };
    const atMs = typeof value === "string" ? parseInstant(value) : undefined;
    if (atMs !== undefined) return { atMs };
    context.addIssue({ code: "custom", message: EXPIRES_RULE });
    return z.NEVER;
  }).meta({
    description:
      "Cancel the job if it has not started by then: a time, or a duration from when it is " +
      "due. Once started, it is retried as usual.",
    examples: ["10m"],
  });

/** What it is in a schedule's job. */
export const expiresOfEachFire = expires
  .refine((expiry) => !("atMs" in expiry), OF_EACH_FIRE_RULE);

/** Says what no single field shows. */
export function checkExpires(
  { expires, runAt, schedule }: {
    readonly expires?: Expiry | null | undefined;
    readonly runAt?: number | undefined;
    readonly schedule?: unknown;
  },
  refuse: (path: string, message: string) => void,
): void {
  if (expires == null || !("atMs" in expires)) return;
  if (schedule !== undefined) refuse("expires", OF_EACH_FIRE_RULE);
  if (runAt !== undefined && expires.atMs <= runAt) refuse("expires", AFTER_RUN_AT_RULE);
}
