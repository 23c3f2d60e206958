/**
 * Occurrence: one time at which a schedule fires, or would have.
 * @module
 */

/** Why an occurrence may not fire: daylight saving time, or an exclusion. */
export type SkipReason = "dst-gap" | "dst-overlap" | "excluded";
/** A remark about an occurrence. */
export type OccurrenceNote = SkipReason | "moved";

/** One nominal time of a schedule. There is one per instant. */
export interface Occurrence {
  /** The instant, ms. */
  readonly atMs: number;
  /** The local time named by the rule, as ms since the epoch of a wall clock in UTC. */
  readonly localMs: number;
  /**
   * `dst-gap`: the local time does not exist; `dst-overlap`: it comes twice; `moved`: from an excluded day; null: no
   * remark.
   */
  readonly note: OccurrenceNote | null;
  /** Of one that is moved: how much later than the rule's time it is, in local time; below 0: earlier. */
  readonly movedByMs?: number;
  /** False: it does not fire, for the reason in `note`. */
  readonly fires: boolean;
}

/** The nominal times of one schedule, in order. */
export interface Recurrence {
  /** The first occurrence after `afterMs`, exclusive, whether it fires or not; null: there is none. */
  after(afterMs: number): Occurrence | null;
  /** The recurrences that it unites; absent: it has one rule. */
  readonly parts?: readonly Recurrence[];
}

/** The times of a rule, in order: local ones for a rule with a calendar, else instants. */
export interface RuleTimes {
  /** True: they mean an interval of at most an hour, which a clock change must not stretch. */
  readonly steady?: boolean;
  /** The last instant, ms, of any of these local times; absent: unbounded. */
  readonly lastMs?: number;
  /** The first one after `afterMs`, exclusive; null: there is none. */
  after(afterMs: number): number | null;
}

/** The invalid field of a spec. */
export type InvalidField = "cron" | "rrule" | "timezone" | "exclude.calendars";

/** Raised for an invalid rule or zone; the message is for its author. */
export class InvalidRuleError extends Error {
  override readonly name = "InvalidRuleError";
  readonly field: InvalidField;

  constructor(field: InvalidField, message: string) {
    super(message);
    this.field = field;
  }
}
