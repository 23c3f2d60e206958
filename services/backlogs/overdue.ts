/**
 * Overdue jobs: those that are due, but still stored as scheduled or retrying.
 *
 * A job becomes pending only when it gets near the front of its lane, so the tallies can miss most of a long backlog.
 * A delayed job behind an ordered key does so only when its turn comes, and only its head has its time.
 * The rest is counted in the index. That is dear, so a count is shared, and kept for many times as long as it took.
 * @module
 */
import { isBlockedBy } from "../../actors/job/blockers.ts";
import { decodeJob, JOB_KIND, label } from "../../actors/job/codec.ts";
import type { JobStateName } from "../../actors/job/state.ts";
import type { Clock } from "../../runtime/clock.ts";
import { FIND_LIMIT_MAX } from "../../runtime/limits.ts";
import { hasKey, isLarge, type Snapshot } from "../../runtime/snapshot.ts";
import type { FindQuery, Store } from "../../runtime/store/port.ts";
import { ifReadable } from "../../runtime/unreadable.ts";

/** A count gives up after this long, ms. */
const COUNT_MS_MAX = 4_000;
/** A count is kept for so many times as long as it took. */
const KEPT_FACTOR = 10;
/** For so long after that, it stands in for the next one while that is under way, ms. */
const STANDS_IN_MS = 120_000;

export interface Overdue {
  /** For how long each had been due when it was counted. */
  readonly agesMs: readonly number[];
  /** When the oldest of those that wait for their turn was due; Infinity: there is none. */
  readonly oldestMs: number;
  /** The same for the others, which are in the due index. */
  readonly oldestIndexedMs: number;
  /** There may be more. */
  readonly isPartial: boolean;
}

interface Count {
  readonly count: Promise<Overdue>;
  untilMs: number;
  /** Its result, or until it has one, that of the count before it. */
  latest: Overdue | undefined;
}

export class OverdueCounter {
  readonly #counts = new Map<string, Count>();

  constructor(
    private readonly store: Pick<Store, "find" | "load">,
    private readonly clock: Pick<Clock, "wallMs" | "monotonicMs">,
  ) {}

  /** `withHeld`: also the jobs that wait for their turn, which have to be read. */
  async count(queue: string, state: JobStateName, { withHeld = false } = {}): Promise<Overdue> {
    const beganMs = this.clock.monotonicMs();
    for (const [key, { untilMs }] of this.#counts) {
      if (untilMs + STANDS_IN_MS <= beganMs) this.#counts.delete(key);
    }
    const labels = labelsOf(queue, state);
    const known = this.#counts.get(labels.join());
    if (known !== undefined && beganMs < known.untilMs) return await known.count;
    const count = this.#read(labels, { untilMs: beganMs + COUNT_MS_MAX, withHeld });
    const kept: Count = { count, untilMs: Infinity, latest: known?.latest };
    this.#counts.set(labels.join(), kept);
    try {
      kept.latest = await count;
      kept.untilMs = beganMs + (this.clock.monotonicMs() - beganMs) * KEPT_FACTOR;
      return kept.latest;
    } catch (error) {
      kept.untilMs = beganMs;
      throw error;
    }
  }

  /** The latest finished count, unless it is long ago. */
  latest(queue: string, state: JobStateName): Overdue | undefined {
    return this.#counts.get(labelsOf(queue, state).join())?.latest;
  }

  async #read(
    labels: readonly string[],
    { untilMs, withHeld }: { readonly untilMs: number; readonly withHeld: boolean },
  ): Promise<Overdue> {
    const nowMs = this.clock.wallMs();
    const agesMs: number[] = [];
    let oldestMs = Infinity;
    let oldestIndexedMs = Infinity;
    let isPartial = false;
    let query: FindQuery = {
      kind: JOB_KIND,
      labels,
      order: "oldest",
      limit: FIND_LIMIT_MAX,
      indexOnly: true,
    };
    do {
      const { snapshots, cursor } = await this.store.find(query);
      for (const { index: { wakeAtMs }, createdAtMs } of snapshots) {
        if (wakeAtMs === null || wakeAtMs > nowMs) continue;
        agesMs.push(nowMs - wakeAtMs);
        oldestIndexedMs = Math.min(oldestIndexedMs, Math.max(wakeAtMs, createdAtMs));
      }
      const held = snapshots.filter(({ index }) =>
        withHeld && index.wakeAtMs === null && hasKey(index.lane)
      );
      // Large ones aren't read: a page of them could fill the memory.
      isPartial ||= held.some(isLarge);
      for (const dueMs of await this.#timesOfHeld(held.filter((one) => !isLarge(one)))) {
        if (dueMs > nowMs) continue;
        agesMs.push(nowMs - dueMs);
        oldestMs = Math.min(oldestMs, dueMs);
      }
      if (cursor === null) return { agesMs, oldestMs, oldestIndexedMs, isPartial };
      query = { ...query, cursor };
    } while (this.clock.monotonicMs() < untilMs);
    return { agesMs, oldestMs, oldestIndexedMs, isPartial: true };
  }

  /** When those of these jobs that wait for their turn are due. */
  async #timesOfHeld(page: readonly Snapshot[]): Promise<number[]> {
    const ids = page.map(({ id }) => id);
    if (ids.length === 0) return [];
    return (await this.store.load(ids, { withoutLarge: true })).flatMap((snapshot) => {
      const job = snapshot && ifReadable(() => decodeJob(snapshot));
      return job !== undefined && isBlockedBy(job, "turn") ? [job.runAtMs] : [];
    });
  }
}

function labelsOf(queue: string, state: JobStateName): string[] {
  return [label.state(state), label.queue(queue)];
}
