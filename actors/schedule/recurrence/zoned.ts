/**
 * Zoned: converts local times to the instants at which they occur in a time zone.
 *
 * Intuition: within a span of constant offset, local times become instants by addition. Special cases only occur
 * between two spans: local times there were skipped (a gap), or belong to both (an overlap). So the search goes span by
 * span, and checks each boundary once.
 *
 * Invariants:
 *   recurrence.O1. One occurrence per instant. Local times in a gap are one occurrence at its end, the instant that the
 *       clock is put forward; if the rule also includes that instant, it is one occurrence.
 *   recurrence.O2. The occurrence at an instant does not depend on where the search began.
 *   recurrence.O3. Nothing fires on an excluded date, neither by the date in the rule nor by that of the wall clock.
 *     Times in a gap have one date, so the first one represents all.
 *   recurrence.O4. Of a local time that comes twice, the instant that does not count is an occurrence that does not
 *       fire.
 * @module
 */
import type { Occurrence, Recurrence, RuleTimes } from "./occurrence.ts";
import { OFFSET_MS_MAX, type Stretch, type TimeZone } from "./zone.ts";

/** A local time and its instant, or those of two spans, are never farther apart than this, ms. */
const SLACK_MS = 2 * OFFSET_MS_MAX;

/** The zone of a rule, and its policy for gaps and overlaps (`DstPolicy`). */
export interface ZonedOptions {
  readonly zone: TimeZone;
  readonly dst: {
    readonly gap: "run-after" | "skip";
    readonly overlap: "first" | "last" | "both";
  };
  /** Tells whether the date of a local time is excluded. */
  readonly excluded: (localMs: number) => boolean;
}

/** The occurrences of the local times `times`. An `after` costs one or two of theirs, and some µs. */
export function zonedRecurrence(times: RuleTimes, options: ZonedOptions): Recurrence {
  return new ZonedRecurrence(times, options);
}

class ZonedRecurrence implements Recurrence {
  readonly #times: RuleTimes;
  readonly #options: ZonedOptions;

  constructor(times: RuleTimes, options: ZonedOptions) {
    this.#times = times;
    this.#options = options;
  }

  after(afterMs: number): Occurrence | null {
    for (let fromMs = afterMs + 1;;) {
      const stretch = this.#options.zone.stretchAt(fromMs);
      const regular = this.#within(stretch, fromMs);
      if (regular?.atMs === fromMs) return regular;
      const found = (fromMs === stretch.fromMs ? this.#inGap(stretch) : null) ?? regular;
      if (found !== null || stretch.toMs === Infinity) return found;
      // Local times before the span's end may occur again, hence the slack.
      const localMs = this.#times.after(stretch.toMs + stretch.offsetMs - SLACK_MS);
      if (localMs === null) return null;
      fromMs = Math.max(stretch.toMs, localMs - SLACK_MS);
    }
  }

  /** The first occurrence in `stretch` from `fromMs` on that has a local time of its own. */
  #within({ toMs, offsetMs }: Stretch, fromMs: number): Occurrence | null {
    const { zone, dst, excluded } = this.#options;
    const localMs = this.#times.after(fromMs + offsetMs - 1);
    if (localMs === null || localMs >= toMs + offsetMs) return null;
    const atMs = localMs - offsetMs;
    if (excluded(localMs)) return { atMs, localMs, note: "excluded", fires: false };
    const instants = zone.instantsOf(localMs);
    if (instants.length < 2) return { atMs, localMs, note: null, fires: true };
    const fires = dst.overlap === "both" || instants.at(dst.overlap === "first" ? 0 : -1) === atMs;
    return { atMs, localMs, note: "dst-overlap", fires };
  }

  /** The occurrence for local times that the clock skipped at the start of `stretch` (recurrence.O1, recurrence.O3). */
  #inGap({ fromMs, offsetMs }: Stretch): Occurrence | null {
    const { zone, dst, excluded } = this.#options;
    const endMs = fromMs + offsetMs;
    const localMs = this.#times.after(fromMs + zone.stretchAt(fromMs - 1).offsetMs - 1);
    if (localMs === null || localMs >= endMs) return null;
    if (excluded(localMs) || excluded(endMs)) {
      return { atMs: fromMs, localMs, note: "excluded", fires: false };
    }
    return { atMs: fromMs, localMs, note: "dst-gap", fires: dst.gap === "run-after" };
  }
}
