/**
 * FirstPlaces: gives different places to work that became due in the same millisecond, as the jobs of one list do.
 *
 * Intuition: workflows with the same place advance in step, and all finish last. So they get the milliseconds before
 * their due time, in the order in which they ask. Those are few, so later ones share theirs in ever larger groups. A
 * group is small beside all that are before it, so none finishes much later than it would alone.
 *
 * Invariant: place.KP7. A first place is before its due time, by at most `LEAD_MS_MAX`, and not before an earlier one for
 * that time. The counts are not stored: without them, only the order of work that came together changes.
 * @module
 */

const LEAD_MS_MAX = 40;
/** The due times that are remembered. */
const TIMES_MAX = 1_000;

export class FirstPlaces {
  readonly #countByTime = new Map<number, number>();

  /** The time in the place of the next work that was due at `dueMs` (place.KP7). */
  take(dueMs: number): number {
    const counts = this.#countByTime;
    const earlier = counts.get(dueMs) ?? 0;
    counts.delete(dueMs);
    if (counts.size >= TIMES_MAX) counts.delete(counts.keys().next().value!);
    counts.set(dueMs, earlier + 1);
    const group = Math.floor(5 * Math.log2(1 + earlier / 6));
    return dueMs - Math.max(1, LEAD_MS_MAX - group);
  }
}
