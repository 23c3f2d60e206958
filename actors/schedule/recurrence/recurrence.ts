/**
 * Recurrence: all the nominal times of a schedule, from its spec.
 *
 * The zone and the DST policy turn local times into instants; for instants the zone only determines the local date. The
 * times of several rules are united.
 *
 * Invariants:
 *   recurrence.T1. `after` is strictly after, and stepping from each result to the next gives the same occurrences from
 *     any beginning.
 *   recurrence.T2. Nothing before `startAtMs` or after `endAtMs`; both may be occurrences. Nothing before 1970
 *       or after the year 2999.
 *
 * Not here: the bound by `count`, jitter, and decisions about occurrences (the schedule's behaviour). Times before the
 * schedule's creation are included, for backfills; `every` and rrules without `startAtMs` begin at its creation.
 * @module
 */
import type { DstPolicy, ScheduleSpec } from "../spec.ts";
import { withMovedToWorkdays } from "./moved_to_workdays.ts";
import type { Occurrence, Recurrence, RuleTimes } from "./occurrence.ts";
import { type NamedTimes, ruleTimes } from "./rule_times.ts";
import { isWeekend, settledAt, type SettledSpan } from "./settled_days.ts";
import { namedZone, type TimeZone, timeZone } from "./zone.ts";
import { type ZonedOptions, zonedRecurrence } from "./zoned.ts";

/** The first instant that may be an occurrence, ms (recurrence.T2). */
const EARLIEST_MS = 0;
/** The last one, ms: the bound of searches in cron texts. */
const LATEST_MS = Date.UTC(3000, 0, 1) - 1;

/** The fields that determine the times. */
export type RecurrenceSpec = Pick<
  ScheduleSpec,
  | "reading"
  | "rule"
  | "timezone"
  | "startAtMs"
  | "endAtMs"
  | "startLocalMs"
  | "endLocalMs"
  | "daily"
  | "dst"
  | "exclude"
>;

/** The information that is not in the spec. */
export interface RecurrenceContext {
  /** When the schedule was created, ms: its beginning without a `startAtMs`. */
  readonly anchorMs: number;
  /** Tells whether one of the spec's calendars excludes the local date (`2027-12-25`). */
  readonly excluded: (localDate: string) => boolean;
  /** What {@link overriding} returns; absent: none. */
  readonly settled?: readonly SettledSpan[];
}

/** The exclusions, by local time. */
interface Exclusion {
  /** The whole date. */
  readonly date: (localMs: number) => boolean;
  /** The time, or its date. */
  readonly time: (localMs: number) => boolean;
  /** They come before `date`. */
  readonly settled: readonly SettledSpan[];
}

/** The nominal times of `spec`. Throws InvalidRuleError when its rule or zone is invalid. */
export function recurrenceOf(spec: RecurrenceSpec, context: RecurrenceContext): Recurrence {
  const zone = spec.reading === undefined ? timeZone(spec.timezone) : namedZone(spec.timezone);
  const exclusion = exclusionOf(spec, context);
  const { anchorMs } = context;
  const parts = ruleTimes(spec.rule, { ...spec, zone, anchorMs }).map((named) => {
    const recurrence = recurrenceBy(named, { spec, zone, exclusion });
    const lastMs = Math.min(spec.endAtMs ?? LATEST_MS, named.times.lastMs ?? Infinity);
    const lastLocalMs = spec.endLocalMs ?? Infinity;
    return bounded(recurrence, { firstMs: spec.startAtMs ?? EARLIEST_MS, lastMs, lastLocalMs });
  });
  const [first, ...others] = parts;
  return first !== undefined && others.length === 0 ? first : united(parts);
}

/** Those of a schedule's spans that its present exclusions contradict. Usually there are none. */
export function overriding(
  spans: readonly SettledSpan[],
  spec: Pick<RecurrenceSpec, "exclude">,
  context: Pick<RecurrenceContext, "excluded">,
): readonly SettledSpan[] {
  if (spec.exclude.move === undefined || spans.length === 0) return [];
  const { date } = exclusionOf(spec, context);
  return spans.filter(([fromMs, , isExcluded]) => date(fromMs) !== isExcluded);
}

function exclusionOf(
  { exclude }: Pick<RecurrenceSpec, "exclude">,
  context: Pick<RecurrenceContext, "excluded" | "settled">,
): Exclusion {
  const { settled = [] } = context;
  const dates = new Set(exclude.dates);
  const timed = exclude.dates.some((date) => date.includes("T"));
  const isOut = (localMs: number, text: string) => {
    if (exclude.weekends === true && isWeekend(localMs)) return true;
    const date = text.slice(0, "yyyy-mm-dd".length);
    return dates.has(date) || context.excluded(date);
  };
  return {
    date: (localMs) => isOut(localMs, new Date(localMs).toISOString()),
    time: (localMs) => {
      const text = new Date(localMs).toISOString();
      return (settledAt(settled, localMs) ?? isOut(localMs, text)) ||
        timed && dates.has(text.slice(0, "yyyy-mm-ddThh:mm".length));
    },
    settled,
  };
}

function recurrenceBy(
  { times, local }: NamedTimes,
  { spec, zone, exclusion }: {
    readonly spec: RecurrenceSpec;
    readonly zone: TimeZone;
    readonly exclusion: Exclusion;
  },
): Recurrence {
  if (!local) return steadyRecurrence(times, { zone, excluded: exclusion.time });
  const dst = dstOf(spec.dst, times);
  const recurrence = zonedRecurrence(times, { zone, dst, excluded: exclusion.time });
  const { move } = spec.exclude;
  if (move === undefined) return recurrence;
  const { date: excluded, settled } = exclusion;
  return withMovedToWorkdays(recurrence, { times, zone, to: move, excluded, settled });
}

/** The meaning of `auto` for these times (`DST_AUTO`). */
function dstOf({ gap, overlap }: DstPolicy, { steady = false }: RuleTimes): ZonedOptions["dst"] {
  return {
    gap: gap !== "auto" ? gap : steady ? "skip" : "run-after",
    overlap: overlap !== "auto" ? overlap : steady ? "both" : "first",
  };
}

/** The occurrences of `instants`. */
function steadyRecurrence(
  instants: RuleTimes,
  { zone, excluded }: {
    readonly zone: TimeZone;
    readonly excluded: (localMs: number) => boolean;
  },
): Recurrence {
  return {
    after(afterMs) {
      const atMs = instants.after(afterMs);
      if (atMs === null || atMs > LATEST_MS) return null;
      const localMs = zone.localOf(atMs);
      const out = excluded(localMs);
      return { atMs, localMs, note: out ? "excluded" : null, fires: !out };
    },
  };
}

/** All occurrences of `parts`; of several at one instant, one that fires is preferred. */
function united(parts: readonly Recurrence[]): Recurrence {
  return {
    parts,
    after(afterMs) {
      let first: Occurrence | null = null;
      for (const part of parts) {
        const next = part.after(afterMs);
        if (next === null || first !== null && next.atMs > first.atMs) continue;
        if (first === null || next.atMs < first.atMs || next.fires) first = next;
      }
      return first;
    },
  };
}

/** `recurrence` within these bounds and the general ones (recurrence.T2). */
function bounded(
  recurrence: Recurrence,
  bounds: { readonly firstMs: number; readonly lastMs: number; readonly lastLocalMs: number },
): Recurrence {
  const firstMs = Math.max(bounds.firstMs, EARLIEST_MS);
  const lastMs = Math.min(bounds.lastMs, LATEST_MS);
  return {
    after(afterMs) {
      const fromMs = Math.max(afterMs, firstMs - 1);
      if (fromMs >= lastMs) return null;
      const occurrence = recurrence.after(fromMs);
      if (occurrence === null || occurrence.atMs > lastMs) return null;
      return occurrence.localMs > bounds.lastLocalMs ? null : occurrence;
    },
  };
}
