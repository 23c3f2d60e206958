/**
 * Failure: turns a thrown value into the attempt's outcome: whether to retry, and when.
 *
 * Intuition: `retryAfter` may be milliseconds, `"30s"`, a date, or the text of a `Retry-After` header, which is seconds
 * or an HTTP date. Each form has one meaning; for an ambiguous or invalid value the job's log says how it was taken.
 *
 * Not here: the report of the error (error_report.ts).
 * @module
 */
import { firstChars } from "../../runtime/cut.ts";
import { parseDelay } from "../../runtime/duration.ts";
import { parseRetryAfter, RETRY_NO_SOONER } from "../../actors/job/retry_after.ts";
import type { AttemptOutcome } from "../../actors/job/attempt/attempt.ts";
import { ERROR_BASES_MAX } from "../../actors/job/attempt/error.ts";
import type { RetryWithClasses } from "../define.ts";
import { classesOf } from "./error_classes.ts";
import { read, reportOf } from "./error_report.ts";
import { handlerMarksOf } from "./retry_classes.ts";

/** The engines' messages for arithmetic with a number, for `Math`, and for `JSON.stringify`. */
const MISUSED_BIGINT = /(mix|convert a|serialize( a)?) BigInt/;
const BIGINT_ADVICE = "an integer that a number would round arrives as a BigInt: convert it with " +
  "String() or Number(), or set `bigint: false` on the handler to accept the rounding";

/**
 * The outcome of an attempt whose handler threw `thrown`; honours `retryable: false` and `retryAfter`. `log` gets a
 * line if the latter is ambiguous.
 */
export function failureOf(
  thrown: unknown,
  { log, nowMs = Date.now(), retry }: {
    readonly log?: ((line: string) => void) | undefined;
    readonly nowMs?: number;
    /** The handler's rules. */
    readonly retry?: RetryWithClasses | undefined;
  } = {},
): AttemptOutcome & { kind: "error" } {
  const bound = read(thrown, RETRY_NO_SOONER);
  const { ms, note } = typeof bound === "number"
    ? { ms: bound }
    : readRetryAfter(read(thrown, "retryAfter"), nowMs);
  if (note !== undefined) log?.(note);
  const error = reportOf(thrown);
  if (error.name === "TypeError" && MISUSED_BIGINT.test(error.message)) log?.(BIGINT_ADVICE);
  const marks = handlerMarksOf(thrown, retry) ?? [];
  const bases = marks.concat(classesOf(thrown)).filter((name) => name !== error.name).slice(
    0,
    ERROR_BASES_MAX,
  );
  return {
    kind: "error",
    error: bases.length > 0 ? { ...error, bases } : error,
    retryable: read(thrown, "retryable") !== false,
    ...(ms !== undefined && { retryAfterMs: ms }),
    ...(typeof bound === "number" && { retryNoSooner: true }),
  };
}

/** A parsed `retryAfter`. */
export interface RetryAfter {
  /** Absent: the value was invalid. */
  readonly ms?: number;
  /** A line for the job's log. */
  readonly note?: string;
}

/** `Retry-After` headers have numbers up to here, so such a value may be meant as seconds. */
const SECONDS_LIKELY_MAX = 3_600;
/** `Wed, 21 Oct 2026 07:28:00 GMT`, `2026-10-21T07:28:00Z`. */
const MOMENT = /^\s*([A-Za-z]{3,9},? \d|\d{4}-\d\d-\d\d)/;

/** Parses `value`, of any type, at `nowMs` (wall clock). */
export function readRetryAfter(value: unknown, nowMs: number): RetryAfter {
  if (value === undefined || value === null) return {};
  const ms = parseDelay(value) ?? headerMs(value, nowMs);
  if (ms !== undefined) {
    if (typeof value !== "number" || value <= 0 || value > SECONDS_LIKELY_MAX) return { ms };
    const note = `\`retryAfter: ${value}\` is read as ${ms} ms; for seconds write "${value}s"`;
    return { ms, note };
  }
  const shown = typeof value === "object"
    ? "an object"
    : JSON.stringify(firstChars(String(value), 100));
  return {
    note: `\`retryAfter\` is ${shown}, which is not a valid time: the job's normal backoff applies`,
  };
}

/**
 * The pause in a `Retry-After` header or until a date, ms from `nowMs`; undefined when it is neither. A past date means
 * now.
 */
function headerMs(value: unknown, nowMs: number): number | undefined {
  const ms = typeof value === "string" ? parseRetryAfter(value, nowMs) : undefined;
  if (ms !== undefined) return ms;
  const isMoment = value instanceof Date || typeof value === "string" && MOMENT.test(value);
  const atMs = isMoment ? new Date(value).getTime() : NaN;
  return Number.isNaN(atMs) ? undefined : Math.max(0, atMs - nowMs);
}
