/**
 * Recurrences: a cache of specs' recurrences.
 *
 * Intuition: parsing a rule costs as much as twenty of its steps, and many schedules share few rules.
 * @module
 */
import type { ScheduleSpec } from "../spec.ts";
import { InvalidRuleError, type Recurrence } from "./occurrence.ts";
import { recurrenceOf } from "./recurrence.ts";

/** Cached recurrences; the least recently used are dropped first. */
export const RECURRENCES_KEPT_MAX = 5_000;

/** Tells whether a calendar excludes a local date (`2027-12-25`). Throws `InvalidRuleError` if it is missing or can't be read. */
export type IsExcluded = (calendar: string, localDate: string) => boolean;

/** At most `RECURRENCES_KEPT_MAX`; the least recently used go first. */
export class Recurrences {
  readonly #kept = new Map<string, Recurrence>();

  constructor(private readonly isExcluded: IsExcluded) {}

  /** The recurrence of `spec`, of a schedule created at `anchorMs`. Throws `InvalidRuleError`. */
  of(spec: ScheduleSpec, anchorMs: number): Recurrence {
    // Without one of its calendars, no time of the schedule is known.
    for (const name of spec.exclude.calendars) this.isExcluded(name, "");
    const key = keyOf(spec, anchorMs);
    const recurrence = this.#kept.get(key) ?? this.#read(spec, anchorMs);
    this.#kept.delete(key);
    this.#kept.set(key, recurrence);
    if (this.#kept.size > RECURRENCES_KEPT_MAX) {
      const [oldest] = this.#kept.keys();
      if (oldest !== undefined) this.#kept.delete(oldest);
    }
    return recurrence;
  }

  /** The same; null when its rule is invalid here: another version stored it, or a machine with other time zones. */
  ifReadable(spec: ScheduleSpec, anchorMs: number): Recurrence | null {
    try {
      return this.of(spec, anchorMs);
    } catch (error) {
      if (error instanceof InvalidRuleError) return null;
      throw error;
    }
  }

  #read(spec: ScheduleSpec, anchorMs: number): Recurrence {
    const { calendars } = spec.exclude;
    const excluded = (date: string) => calendars.some((name) => this.isExcluded(name, date));
    return recurrenceOf(spec, { anchorMs, excluded });
  }
}

/** All fields that determine a recurrence; cron texts don't depend on the schedule's creation. */
function keyOf(spec: ScheduleSpec, anchorMs: number): string {
  const { reading, rule, timezone, startAtMs, endAtMs, daily, dst, exclude } = spec;
  const anchor = rule.kind === "cron" ? 0 : startAtMs ?? anchorMs;
  const bounds = [startAtMs, endAtMs, spec.startLocalMs, spec.endLocalMs];
  return JSON.stringify([reading, rule, timezone, bounds, daily, dst, exclude, anchor]);
}
