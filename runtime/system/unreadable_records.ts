/**
 * UnreadableRecords: keeps a record that can't be read from affecting any other, and replaces or deletes it.
 *
 * No actor can run on such a record, so it is written here, on any node. That is safe because each write names the
 * version that was found unreadable (store.S2).
 *
 * Invariants:
 *   system.UR1. Searches return readable records; the others are reported, and listed apart.
 *   system.UR2. An unreadable record that is due is put off by `QUARANTINE_MS`, and otherwise left as it is: it blocks no
 *     lane, and a version that can read it still wakes it.
 *   system.UR3. Its content is only replaced or deleted on request, unless its kind is disposable.
 *   system.UR4. Except for busy kinds, nothing is committed that can't be read back.
 * @module
 */
import { fallBackTo, reportIfBug } from "../caught_bug.ts";
import type { Stored } from "../actor/behaviour.ts";
import type { Clock } from "../clock.ts";
import { Fault, InvariantError } from "../fault.ts";
import type { ActorId, ShardId } from "../ids.ts";
import { QUARANTINE_MS, QUARANTINED_MAX, SWEEP_ACTORS_MAX } from "../limits.ts";
import { type Draft, passiveIndexing, type Snapshot } from "../snapshot.ts";
import type { FoundPage, Store } from "../store/port.ts";
import { type Content, faultOf, type ReadablePage, type StoredKinds } from "../unreadable.ts";

export interface UnreadableRecordsOptions {
  readonly clock: Pick<Clock, "wallMs" | "monotonicMs">;
  readonly store: Pick<Store, "load" | "apply" | "fences" | "sweep">;
  readonly kinds: StoredKinds;
  /** Called at most once in `QUARANTINE_MS` for each record. */
  readonly report: (snapshot: Snapshot, error: unknown) => void;
}

/** Nothing is left of a record with this content after the next sweep. */
const DELETED: Content = {
  head: "null",
  body: "null",
  index: passiveIndexing("deleted", { expireAtMs: 0 }),
};

export class UnreadableRecords {
  /** When records were last reported (monotonic ms), oldest first. */
  readonly #reported = new Map<ActorId, number>();

  constructor(private readonly options: UnreadableRecordsOptions) {}

  /** (system.UR1) */
  sorted(page: FoundPage): ReadablePage {
    const unreadable = page.snapshots.filter((snapshot) => {
      const fault = faultOf(this.options.kinds, snapshot);
      if (fault !== null) void this.#found(snapshot, fault);
      return fault !== null;
    });
    if (unreadable.length === 0) return page;
    const snapshots = page.snapshots.filter((snapshot) => !unreadable.includes(snapshot));
    return { ...page, snapshots, unreadable };
  }

  /** An actor could not be loaded (system.UR2). Resolves to true if its record was deleted; never rejects. */
  async setAside(snapshot: Snapshot, error: unknown): Promise<boolean> {
    if (await this.#found(snapshot, error)) return true;
    const { index } = snapshot;
    const nowMs = this.options.clock.wallMs();
    if (index.wakeAtMs !== null && index.wakeAtMs < nowMs + QUARANTINE_MS / 2) {
      const later = { ...index, wakeAtMs: nowMs + QUARANTINE_MS };
      await this.#write(snapshot, { head: snapshot.head, index: later }).catch(reportIfBug);
    }
    return false;
  }

  /** See `ActorSystem.repair`. */
  async repair(id: ActorId, content?: Content): Promise<Snapshot | "readable" | "missing"> {
    const { store, kinds, clock } = this.options;
    for (;;) {
      const [snapshot] = await store.load([id]);
      if (snapshot === undefined) return "missing";
      if (faultOf(kinds, snapshot) === null) return "readable";
      const { head, body, index } = content ??
        kinds[snapshot.kind]?.deleted?.(snapshot, clock.wallMs()) ?? DELETED;
      if (!await this.#write(snapshot, { head, body, index })) continue;
      this.#reported.delete(id);
      if (index === DELETED.index) await this.#sweep();
      return { ...snapshot, head, body, index, version: snapshot.version + 1 };
    }
  }

  /** Throws unless `record` with these changes, which is about to be committed, can be read (system.UR4). */
  assertReadable(record: Snapshot, changes?: Stored, body = record.body): void {
    if (this.options.kinds[record.kind]?.busy) return;
    const fault = faultOf(this.options.kinds, { ...record, ...changes, body });
    if (fault === null) return;
    throw new InvariantError(`not stored, because it could not be read back: ${fault.message}`);
  }

  /** The same for a new record. */
  assertInsertable(draft: Omit<Draft, "shard">, shard: ShardId): void {
    if (!this.options.kinds[draft.kind]?.busy) this.assertReadable({ ...draft, shard, version: 1 });
  }

  /** Reports it, and deletes it if it is disposable (system.UR3). Resolves to true if it was deleted. */
  async #found(snapshot: Snapshot, error: unknown): Promise<boolean> {
    const { clock, kinds, report } = this.options;
    const { id, kind } = snapshot;
    const nowMs = clock.monotonicMs();
    if (nowMs - (this.#reported.get(id) ?? -Infinity) >= QUARANTINE_MS) {
      this.#reported.delete(id);
      this.#reported.set(id, nowMs);
      const [oldest] = this.#reported.keys();
      if (oldest && this.#reported.size > QUARANTINED_MAX) this.#reported.delete(oldest);
      report(snapshot, error);
    }
    if (!kinds[kind]?.disposable) return false;
    return await this.repair(id).then((outcome) => outcome !== "readable", fallBackTo(false));
  }

  /** False: the record or the owner of its shard has changed meanwhile. */
  async #write(
    { id, shard, version }: Snapshot,
    { head, body, index }: Omit<Content, "body"> & Partial<Content>,
  ): Promise<boolean> {
    const { store } = this.options;
    const epoch = (await store.fences()).find((fence) => fence.shard === shard)?.epoch;
    if (epoch === undefined) {
      throw new Fault("record.repair", "overloaded", { message: "its shard has no owner yet" });
    }
    const write = { kind: "transition", id, shard, epoch, expectedVersion: version } as const;
    const carries = body === undefined ? {} : { carries: { body } };
    const [outcome] = await store.apply([{ ...write, head, index, ...carries }]);
    return outcome?.kind === "applied";
  }

  async #sweep(): Promise<void> {
    const query = { nowMs: 0, limit: SWEEP_ACTORS_MAX };
    while (await this.options.store.sweep(query) === SWEEP_ACTORS_MAX);
  }
}
