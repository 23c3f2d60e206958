/**
 * Duration: reads the ways in which people write a span of time, as milliseconds.
 *
 * Intuition: numbers are milliseconds; text carries its units (`250ms 30s 1h30m 7d`, `90 min`, `2 weeks`) or is ISO
 * 8601 (`PT30S`, `P1DT12H`, `P2W`). Text without a unit is refused, because nobody can tell what it means, and so are
 * months and years, whose length depends on the calendar. A day is 24 hours.
 *
 * Invariants: runtime.D1. A result is an integer from 0 to {@link DURATION_MS_MAX}.
 * @module
 */

/** Longest duration: ten years, so that the sum of a date and a duration stays far within the dates we accept. */
export const DURATION_MS_MAX = 3_653 * 86_400_000;

/** The accepted forms, for messages to users. */
export const DURATION_FORMS =
  'ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"';

/** The units, the longest first, with the names that people give them. A capital M would be months. */
const UNITS: readonly (readonly [names: string, ms: number])[] = [
  ["w|weeks?", 604_800_000],
  ["d|days?", 86_400_000],
  ["h|hrs?|hours?", 3_600_000],
  ["m|mins?|minutes?", 60_000],
  ["s|secs?|seconds?", 1_000],
  ["ms|msecs?|milliseconds?", 1],
];
const NUMBER = "(\\d{1,15}(?:\\.\\d{1,9})?)";
/** Each unit at most once, in this order: anything else would be ambiguous. */
const WORDS = new RegExp(
  `^${UNITS.map(([names]) => `(?:${NUMBER} ?(?:${names})(?![a-z]),? ?)?`).join("")}$`,
);
const ISO = new RegExp(
  `^P(?:${NUMBER}W)?(?:${NUMBER}D)?(?:T(?=\\d)(?:${NUMBER}H)?(?:${NUMBER}M)?(?:${NUMBER}S)?)?$`,
);
/** Longer text is no duration; the bound also protects the patterns from long input. */
const TEXT_CHARS_MAX = 64;

/** Spans with a name, as in "10 per minute", ms. */
export const NAMED_SPANS = {
  second: 1_000,
  minute: 60_000,
  hour: 3_600_000,
  day: 86_400_000,
} as const;

/** `value` in milliseconds, fractions rounded; undefined when it is no duration or too long (runtime.D1). */
export function parseDuration(value: unknown): number | undefined {
  if (typeof value === "number") return Number.isInteger(value) ? bounded(value) : undefined;
  if (typeof value !== "string" || value.length > TEXT_CHARS_MAX) return undefined;
  const text = value.trim();
  const numbers = (WORDS.exec(text) ?? ISO.exec(text))?.slice(1) ?? [];
  // Both patterns take an empty text: some unit has to be there.
  if (numbers.every((number) => number === undefined)) return undefined;
  return bounded(
    numbers.reduce((sum, number, at) => sum + Number(number ?? 0) * (UNITS[at]?.[1] ?? NaN), 0),
  );
}

/** The same for a span that code has computed, such as `dueAt - Date.now()`: a number is rounded, and below 0 it is 0. */
export function parseDelay(value: unknown): number | undefined {
  if (typeof value !== "number" || !Number.isFinite(value)) return parseDuration(value);
  return bounded(Math.max(0, value));
}

function bounded(ms: number): number | undefined {
  const whole = Math.round(ms);
  return whole >= 0 && whole <= DURATION_MS_MAX ? whole : undefined;
}

/** A whole number of ms above 0 as people write it, such as `7d` or `1m30s`. {@link parseDuration} reads it back. */
export function writtenDuration(ms: number): string {
  // People write "14d" more often than "2w".
  return UNITS.slice(1).map(([names, unitMs], at) => {
    const count = Math.floor((at === 0 ? ms : ms % UNITS[at]![1]) / unitMs);
    return count === 0 ? "" : `${count}${names.split("|")[0]}`;
  }).join("");
}

/** The unit that people usually mean when they write none: a number below `leastMs` hardly means ms there. */
export interface MeantUnit {
  readonly leastMs: number;
  readonly unit: "second" | "day";
}

/** For the time-outs of attempts, and for delays. */
export const TIMEOUT_UNIT: MeantUnit = { leastMs: 100, unit: "second" };
/** For the retention of jobs. */
export const RETENTION_UNIT: MeantUnit = { leastMs: 1_000, unit: "day" };

/**
 * Warns whoever wrote `value` at `path` that it is taken as ms, and says how to write what may be meant; empty when it
 * is plausible.
 */
export function unitWarnings(
  path: string,
  value: unknown,
  { leastMs, unit }: MeantUnit,
): readonly string[] {
  if (typeof value !== "number" || value <= 0 || value >= leastMs) return [];
  const counted = (unit: string) => `${value} ${unit}${value === 1 ? "" : "s"}`;
  const other = `"${value}${unit.charAt(0)}" is ${counted(unit)}`;
  return [`${path}: ${value} is ${counted("millisecond")}; ${other}`];
}

/** 2 to 30 minutes, as people write them in seconds. */
const USUAL_MINUTES_S = [120, 180, 300, 600, 900, 1_200, 1_800];
const HOUR_S = 3_600;
const WEEK_S = 604_800;
const ANY_SECONDS: MeantUnit = { leastMs: Infinity, unit: "second" };

/** For spans that usually last minutes or more: it also warns of a number that is round only as seconds. */
export function spanWarnings(path: string, value: unknown, unit = TIMEOUT_UNIT): readonly string[] {
  const isSeconds = typeof value === "number" && value % 1_000 !== 0 &&
    (USUAL_MINUTES_S.includes(value) || value % HOUR_S === 0 && value <= WEEK_S);
  return unitWarnings(path, value, isSeconds ? ANY_SECONDS : unit);
}

/** For the deadlines in the option `sla`, which may not be validated yet. */
export function slaWarnings(sla: unknown): readonly string[] {
  return Object.entries(Object(sla)).flatMap(([name, span]) => spanWarnings(`sla.${name}`, span));
}

/** For `retry.max`, which in other systems is a number of attempts. */
export function retryMaxWarnings(path: string, value: unknown): readonly string[] {
  return unitWarnings(path, value, TIMEOUT_UNIT).map((warning) =>
    `${warning}. It is the longest delay between attempts; their number is retry.attempts`
  );
}
