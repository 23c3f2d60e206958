/**
 * Ranges: how far history goes back, in which steps, and how large it may become.
 * @module
 */

/** The shortest step, ms; all others are multiples of it. */
export const MINUTE_MS = 60_000;

/** The names of the ranges, shortest first. */
export const RANGE_NAMES = ["hour", "day", "week"] as const;
/** One of {@link RANGE_NAMES}. */
export type RangeName = (typeof RANGE_NAMES)[number];

/** Each range has so many whole steps, and the one under way. The store has one record for each step with work. */
export const RANGES: Readonly<
  Record<RangeName, { readonly stepMs: number; readonly steps: number }>
> = {
  hour: { stepMs: MINUTE_MS, steps: 60 },
  day: { stepMs: 30 * MINUTE_MS, steps: 48 },
  week: { stepMs: 180 * MINUTE_MS, steps: 56 },
};

/** Characters of one record. There are 167 at most, so all of them stay below 18.4 MB. */
export const RECORD_CHARS_MAX = 110_000;

/** The beginning of the step that contains `atMs`. */
export function stepStartMs(range: RangeName, atMs: number): number {
  return atMs - atMs % RANGES[range].stepMs;
}

/** When the step that contains `atMs` leaves its range. */
export function stepExpiryMs(range: RangeName, atMs: number): number {
  const { stepMs, steps } = RANGES[range];
  return stepStartMs(range, atMs) + (steps + 1) * stepMs;
}
