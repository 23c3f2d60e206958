/**
 * Overdue jobs: those that are due, but still stored as scheduled or retrying.
 *
 * A job becomes pending only when it gets near the front of its lane, so the tallies can miss most of a long backlog.
 * The rest is counted in the index. That is dear, so a count is shared, and kept for many times as long as it took.
 * @module
 */
import { JOB_KIND, label } from "../../actors/job/codec.ts";
import type { JobStateName } from "../../actors/job/state.ts";
import type { Clock } from "../../runtime/clock.ts";
import { FIND_LIMIT_MAX } from "../../runtime/limits.ts";
import type { FindQuery, Store } from "../../runtime/store/port.ts";

/** A count gives up after this long, ms. */
const COUNT_MS_MAX = 4_000;
/** A count is kept for so many times as long as it took. */
const KEPT_FACTOR = 10;

export interface Overdue {
  /** For how long each had been due when it was counted. */
  readonly agesMs: readonly number[];
  /** There may be more. */
  readonly isPartial: boolean;
}

export class OverdueCounter {
  readonly #counts = new Map<string, { readonly count: Promise<Overdue>; untilMs: number }>();

  constructor(
    private readonly store: Pick<Store, "find">,
    private readonly clock: Pick<Clock, "wallMs" | "monotonicMs">,
  ) {}

  async count(queue: string, state: JobStateName): Promise<Overdue> {
    const beganMs = this.clock.monotonicMs();
    for (const [key, { untilMs }] of this.#counts) if (untilMs <= beganMs) this.#counts.delete(key);
    const labels = [label.state(state), label.queue(queue)];
    const known = this.#counts.get(labels.join());
    if (known !== undefined) return await known.count;
    const kept = { count: this.#read(labels, beganMs + COUNT_MS_MAX), untilMs: Infinity };
    this.#counts.set(labels.join(), kept);
    kept.untilMs = await kept.count.then(
      () => beganMs + (this.clock.monotonicMs() - beganMs) * KEPT_FACTOR,
      () => beganMs,
    );
    return await kept.count;
  }

  async #read(labels: readonly string[], untilMs: number): Promise<Overdue> {
    const nowMs = this.clock.wallMs();
    const agesMs: number[] = [];
    let query: FindQuery = {
      kind: JOB_KIND,
      labels,
      order: "oldest",
      limit: FIND_LIMIT_MAX,
      indexOnly: true,
    };
    do {
      const { snapshots, cursor } = await this.store.find(query);
      for (const { index: { wakeAtMs } } of snapshots) {
        if (wakeAtMs !== null && wakeAtMs <= nowMs) agesMs.push(nowMs - wakeAtMs);
      }
      if (cursor === null) return { agesMs, isPartial: false };
      query = { ...query, cursor };
    } while (this.clock.monotonicMs() < untilMs);
    return { agesMs, isPartial: true };
  }
}
