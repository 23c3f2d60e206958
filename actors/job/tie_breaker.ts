/**
 * TieBreaker: gives different places to work that became due in the same millisecond, as the jobs of one list do.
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
/** Of due times, and of queues. */
const REMEMBERED_MAX = 1_000;

export class TieBreaker {
  readonly #countByTime = new Map<number, number>();
  /** A busy queue soon displaces the due time of a slow one's list. */
  readonly #latestByQueue = new Map<string, { readonly dueMs: number; readonly count: number }>();

  /** The time in the place of the next work that was due at `dueMs` (place.KP7). */
  take(dueMs: number, queue: string): number {
    const latest = this.#latestByQueue.get(queue);
    const earlier = this.#countByTime.get(dueMs) ?? (latest?.dueMs === dueMs ? latest.count : 0);
    remember(this.#countByTime, dueMs, earlier + 1);
    remember(this.#latestByQueue, queue, { dueMs, count: earlier + 1 });
    const group = Math.floor(5 * Math.log2(1 + earlier / 6));
    return dueMs - Math.max(1, LEAD_MS_MAX - group);
  }
}

function remember<Key, Value>(map: Map<Key, Value>, key: Key, value: Value): void {
  map.delete(key);
  if (map.size >= REMEMBERED_MAX) map.delete(map.keys().next().value!);
  map.set(key, value);
}
