/**
 * Recurrences: a cache of specs' recurrences.
 *
 * Intuition: parsing a rule costs as much as twenty of its steps, and many schedules share few rules.
 * @module
 */
import type { ScheduleSpec } from "../spec.ts";
import { InvalidRuleError, type Recurrence } from "./occurrence.ts";
import { overriding, recurrenceOf } from "./recurrence.ts";
import type { SettledSpan } from "./settled_days.ts";

/** Cached recurrences; the least recently used are dropped first. */
export const RECURRENCES_KEPT_MAX = 5_000;

/** Tells whether a calendar excludes a local date (`2027-12-25`). Throws `InvalidRuleError` if it is missing or can't be read. */
export type IsExcluded = (calendar: string, localDate: string) => boolean;

/** At most `RECURRENCES_KEPT_MAX`; the least recently used go first. */
export class Recurrences {
  readonly #kept = new Map<string, Recurrence>();

  constructor(private readonly isExcluded: IsExcluded) {}

  /** The recurrence of `spec`, of a schedule created at `anchorMs` that has these `spans`. Throws `InvalidRuleError`. */
  of(spec: ScheduleSpec, anchorMs: number, spans: readonly SettledSpan[] = []): Recurrence {
    const { calendars } = spec.exclude;
    // Without one of its calendars, no time of the schedule is known.
    for (const name of calendars) this.isExcluded(name, "");
    const excluded = (date: string) => calendars.some((name) => this.isExcluded(name, date));
    const settled = overriding(spans, spec, { excluded });
    const key = `${keyOf(spec, anchorMs)}${settled}`;
    const recurrence = this.#kept.get(key) ?? recurrenceOf(spec, { anchorMs, excluded, settled });
    this.#kept.delete(key);
    this.#kept.set(key, recurrence);
    if (this.#kept.size > RECURRENCES_KEPT_MAX) {
      const [oldest] = this.#kept.keys();
      if (oldest !== undefined) this.#kept.delete(oldest);
    }
    return recurrence;
  }

  /** The same; null when its rule is invalid here: another version stored it, or a machine with other time zones. */
  ifReadable(...schedule: Parameters<Recurrences["of"]>): Recurrence | null {
    try {
      return this.of(...schedule);
    } catch (error) {
      if (error instanceof InvalidRuleError) return null;
      throw error;
    }
  }
}

/** All fields that determine a recurrence; cron texts don't depend on the schedule's creation. */
function keyOf(spec: ScheduleSpec, anchorMs: number): string {
  const { reading, rule, timezone, startAtMs, endAtMs, daily, dst, exclude } = spec;
  const anchor = rule.kind === "cron" ? 0 : startAtMs ?? anchorMs;
  const bounds = [startAtMs, endAtMs, spec.startLocalMs, spec.endLocalMs];
  return JSON.stringify([reading, rule, timezone, bounds, daily, dst, exclude, anchor]);
}
