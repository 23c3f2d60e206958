/**
 * ReindexMarks: one record for each shard, which says that its owner of some epoch has no actors left to reindex.
 *
 * Intuition: a new owner that finds the mark of the epoch before its own needn't search, and only renews the mark. Older
 * versions take shards without renewing it. So after a rollback, as in an old or copied store, the search runs again.
 *
 * Invariant: system.RM1. A shard counts as done only if every owner since its last search has renewed its mark. A mark
 * that can't be read or written costs one more search.
 * @module
 */
import { reportIfBug } from "../caught_bug.ts";
import type { Clock } from "../clock.ts";
import { type ActorId, actorId, type ShardId, shardOf } from "../ids.ts";
import { BATCH_WRITES_MAX, LOAD_IDS_MAX } from "../limits.ts";
import { passiveIndexing, type Snapshot } from "../snapshot.ts";
import type { Fence, Store, Write } from "../store/port.ts";

/** Those of records that older versions keep, and that no actor uses. A new search needs a new `idPrefix`. */
export interface MarkNames {
  readonly kind: string;
  readonly idPrefix: string;
}

export interface ReindexMarksOptions extends MarkNames {
  readonly clock: Pick<Clock, "wallMs">;
  readonly store: Pick<Store, "load" | "apply">;
  readonly shards: number;
  /** Undefined: this node doesn't own the shard. */
  readonly epochOf: (shard: ShardId) => number | undefined;
}

/** A shard's mark, as read by its owner of `epoch`. */
export interface Mark {
  readonly shard: ShardId;
  readonly epoch: number;
  readonly isDone: boolean;
  readonly stored: Snapshot | undefined;
}

/** The tally of marks. */
export const REINDEX_MARK = "reindex-mark";

const MARKS_AT_ONCE = Math.min(BATCH_WRITES_MAX, LOAD_IDS_MAX);

export class ReindexMarks {
  /** For each shard, the first id that lies in it: only there can its owner write. */
  readonly #ids = new Map<ShardId, ActorId>();
  readonly #takeovers = new Map<
    ShardId,
    { readonly from: number; readonly to: number | undefined }
  >();

  constructor(private readonly options: ReindexMarksOptions) {
    for (let n = 0; this.#ids.size < options.shards; n++) {
      const id = actorId(options.idPrefix + n);
      const shard = shardOf(id, options.shards);
      if (!this.#ids.has(shard)) this.#ids.set(shard, id);
    }
  }

  /** This node has just acquired the shards that had these fences. */
  tookOver(fences: readonly Fence[]): void {
    for (const { shard, epoch } of fences) {
      this.#takeovers.set(shard, { from: epoch, to: this.options.epochOf(shard) });
    }
  }

  /** The marks of those of `shards` that are still this node's (system.RM1). Rejects with `Fault`. */
  async read(shards: readonly ShardId[]): Promise<Mark[]> {
    const marks: Mark[] = [];
    for (let at = 0; at < shards.length; at += MARKS_AT_ONCE) {
      const some = shards.slice(at, at + MARKS_AT_ONCE);
      const found = await this.options.store.load(some.map((shard) => this.#ids.get(shard)!));
      some.forEach((shard, index) => {
        const [epoch, stored] = [this.options.epochOf(shard), found[index]];
        if (epoch === undefined) return;
        const { from, to } = this.#takeovers.get(shard) ?? {};
        const isDone = stored?.head === `${epoch}` || to === epoch && stored?.head === `${from}`;
        marks.push({ shard, epoch, isDone, stored });
      });
    }
    return marks;
  }

  /** Notes that these shards are done. Never rejects (system.RM1). */
  async renew(marks: readonly Mark[]): Promise<void> {
    const writes = marks.filter(({ epoch, stored }) => stored?.head !== `${epoch}`)
      .map((mark) => this.#writeOf(mark));
    for (let at = 0; at < writes.length; at += MARKS_AT_ONCE) {
      await this.options.store.apply(writes.slice(at, at + MARKS_AT_ONCE)).catch(reportIfBug);
    }
  }

  #writeOf({ shard, epoch, stored }: Mark): Write {
    const { kind, clock } = this.options;
    const record = {
      id: this.#ids.get(shard)!,
      shard,
      head: `${epoch}`,
      index: { ...passiveIndexing(kind), tally: REINDEX_MARK },
    };
    if (stored !== undefined) {
      return { kind: "transition", ...record, epoch, expectedVersion: stored.version };
    }
    return {
      kind: "insert",
      draft: { ...record, kind, body: "", createdAtMs: Math.floor(clock.wallMs()) },
    };
  }
}
