/**
 * CalendarState: the dates of one named calendar, kept by an actor of their own.
 *
 * Intuition: schedules name calendars and don't hold their dates, so that next year's holidays are added in one place
 * and apply to all.
 * @module
 */

export interface CalendarState {
  readonly name: string;
  /** Local dates, `2027-12-25`: in order, none twice; at most `CALENDAR_DATES_MAX`. */
  readonly dates: readonly string[];
  /** When it was deleted, ms; null: it was not. */
  readonly deletedAtMs: number | null;
}

/** A calendar's messages. A `set` restores a deleted one. */
export type CalendarMessage =
  | { readonly kind: "set"; readonly dates: readonly string[] }
  | { readonly kind: "delete" };

/** A calendar's answers. */
export type CalendarReply = { readonly kind: "done" };

/** Dates of one calendar: more than ten years of weekends and holidays, some 60 KB. */
export const CALENDAR_DATES_MAX = 5_000;

/** Tells whether `text` is a date that exists, like `2027-12-25`. A year below 100 counts as a typing error. */
export function isDate(text: string): boolean {
  return existsInAnyYear(text) && !text.startsWith("00");
}

/** The same for the years 0000 to 9999. */
export function existsInAnyYear(text: unknown): boolean {
  if (typeof text !== "string" || !/^\d{4}-\d{2}-\d{2}$/.test(text)) return false;
  const ms = Date.parse(text);
  return !Number.isNaN(ms) && new Date(ms).toISOString().startsWith(text);
}

/** The dates in order, each once. */
export function inOrder(dates: Iterable<string>): readonly string[] {
  return [...new Set(dates)].sort();
}

/** Stored calendars, about: every node holds them all, at most 30 MB. */
export const CALENDARS_MAX = 500;
