/**
 * KeptDue: since when the oldest pending job is due, in a queue whose front is full of kept places.
 *
 * Those jobs are sorted by their due times in a label. The others have no such label, because plain jobs shall cost
 * nothing more, so they are found by passing the kept ones in the order of their creation. The position is remembered,
 * and a later read begins there. It also goes over a few of the passed pages again, for jobs that became pending since.
 * @module
 */
import { FIND_LIMIT_MAX } from "../../runtime/limits.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import type { Store } from "../../runtime/store/port.ts";
import { JOB_KIND, label } from "./codec.ts";
import { LABEL_KEPT_PLACE } from "./kept_place.ts";
import { KEPT_DUE_TICK_MS } from "./stored/indexing.ts";

/** The pages of kept places that one read passes for the first time, and those that it passes again. */
const PAGES_MAX = { first: 200, again: 2 } as const;
/** Queues whose positions are remembered. */
const QUEUES_MAX = 10_000;

/** A job that was created more than this after its due time is no punctual one, ms. */
const BELATED_MS = 1_000;

/** Where a search goes on; undefined: at its start. */
type Cursor = string | undefined;

interface Walk {
  /** The page at which it has stopped. */
  readonly cursor: Cursor;
  readonly oldestMs: number;
  /** It has stopped only because it had read enough. */
  readonly isCut: boolean;
}

export class KeptDue {
  readonly #positions = new Map<string, { readonly first: Cursor; readonly again: Cursor }>();

  constructor(private readonly store: Pick<Store, "find" | "labelCounts">) {}

  /** Of the jobs in kept places; Infinity: there is none. */
  async oldestKept(queue: string): Promise<number> {
    const prefix = label.keptDue(queue);
    const [first] = (await this.store.labelCounts({ kind: JOB_KIND, prefix, limit: 1 })).keys();
    return first === undefined ? Infinity : Number(first.slice(prefix.length)) * KEPT_DUE_TICK_MS;
  }

  /** Of the other pending jobs, if that is before `beforeMs`; otherwise that time. */
  async oldestBehind(queue: string, beforeMs: number): Promise<number> {
    const known = this.#positions.get(queue);
    const walk = (cursor: Cursor, pages: number) => this.#walk(queue, { cursor, pages, beforeMs });
    const again = known?.first === undefined ? undefined : await walk(known.again, PAGES_MAX.again);
    const first = again?.isCut === false ? again : await walk(known?.first, PAGES_MAX.first);
    if (known === undefined && this.#positions.size >= QUEUES_MAX) this.#positions.clear();
    this.#positions.set(queue, {
      first: first.cursor,
      again: again?.isCut ? again.cursor : undefined,
    });
    return first.oldestMs;
  }

  async #walk(
    queue: string,
    { cursor, pages, beforeMs }: { cursor: Cursor; pages: number; beforeMs: number },
  ): Promise<Walk> {
    for (let left = pages; left > 0; left--) {
      const page = await this.store.find({
        kind: JOB_KIND,
        labels: [label.state("pending"), label.queue(queue)],
        order: "oldest",
        limit: FIND_LIMIT_MAX,
        indexOnly: true,
        ...(cursor !== undefined && { cursor }),
      });
      const others = page.snapshots.filter((job) => !hasKeptPlace(job));
      const oldestMs = Math.min(
        beforeMs,
        ...others.map((job) => waitingSince(job, job.index.wakeAtMs ?? Infinity)),
      );
      // No job has waited since before its creation.
      const isPast = (page.snapshots.at(-1)?.createdAtMs ?? -Infinity) >= beforeMs;
      if (oldestMs < beforeMs || isPast || page.cursor === null) {
        return { cursor, oldestMs, isCut: false };
      }
      cursor = page.cursor;
    }
    return { cursor, oldestMs: beforeMs, isCut: true };
  }
}

export function hasKeptPlace(job: Snapshot | undefined): boolean {
  return job?.index.labels.includes(LABEL_KEPT_PLACE) === true;
}

/** A job that was created after its due time, as in a backfill or an import, has waited since its creation. */
export function waitingSince(job: Snapshot | undefined, dueMs: number): number {
  return job === undefined || job.createdAtMs - dueMs <= BELATED_MS ? dueMs : job.createdAtMs;
}
