/**
 * MemoryStore: a store in plain data structures: the reference that drivers are compared with, and the store of the
 * simulator and of tests. Nothing survives the process.
 *
 * Every call takes effect at once, before its promise resolves, so that runs repeat exactly.
 * Invariants store.S1 to store.S7 (port.ts) hold by the shape of the code: one write at a time, each checked
 * first, and one place (`#index`, `#unindex`) that keeps everything derived from a snapshot (store.S6).
 * @module
 */
import type { Clock } from "../clock.ts";
import { Fault } from "../fault.ts";
import type { ActorId, ShardId } from "../ids.ts";
import { FIND_VISITS_MAX, JOURNAL_LINES_MAX, PAGE_BYTES_MAX, SWEEP_ACTORS_MAX } from "../limits.ts";
import type { Draft, DueEntry, Snapshot } from "../snapshot.ts";
import {
  asRead,
  bytesOfDraft,
  checkBatch,
  checkFind,
  checkLimit,
  checkLoad,
  claimOf,
  insertedBy,
  limitedCounts,
  linesWithin,
} from "./batch.ts";
import { decodeCursor, encodeCursor } from "./cursor.ts";
import { DueIndex, type DueKey, type IsMine } from "./memory_due.ts";
import { FenceTable, reservedFrom } from "./fence_table.ts";
import type {
  AcquireOutcome,
  Append,
  Claimant,
  DueRange,
  Fence,
  FindQuery,
  FoundPage,
  JournalLine,
  JournalQuery,
  KeyedLanesQuery,
  LabelsQuery,
  LaneQuery,
  LanesPage,
  LanesQuery,
  LoadOptions,
  ManyLanesQuery,
  RangeQuery,
  Renewal,
  RenewOptions,
  Reservation,
  Session,
  Store,
  StoreParameters,
  Transition,
  Write,
  WriteOutcome,
} from "./port.ts";

/** One stored actor. */
interface Kept {
  readonly serial: number;
  snapshot: Snapshot;
  readonly journals: Map<string, JournalLine[]>;
}

const APPLIED: WriteOutcome = { kind: "applied" };
const MISSING: WriteOutcome = { kind: "missing" };

/** Uses only the wall clock of `clock`, for sessions. */
export class MemoryStore implements Store {
  readonly pipelineDepth = () => Infinity;
  readonly #actors = new Map<ActorId, Kept>();
  /** By serial; deleted actors leave holes. */
  readonly #bySerial: (Kept | undefined)[] = [];
  readonly #due = new DueIndex();
  readonly #expiring = new DueIndex();
  readonly #tallies = new Map<string, Map<string, number>>();
  readonly #ownership = new FenceTable();
  readonly #shards: number;
  #closed = false;

  constructor(private readonly clock: Pick<Clock, "wallMs">, parameters: StoreParameters) {
    this.#shards = parameters.shards;
  }

  apply(batch: readonly Write[]): Promise<readonly WriteOutcome[]> {
    return this.#answer("apply", () => {
      checkBatch(batch, this.#shards);
      return batch.map((write) => this.#write(write));
    });
  }

  load(
    ids: readonly ActorId[],
    options: LoadOptions = {},
  ): Promise<readonly (Snapshot | undefined)[]> {
    return this.#answer("load", () => {
      checkLoad(ids);
      return ids.map((id) => this.#actors.get(id)?.snapshot).map((one) =>
        one && asRead(one, options)
      );
    });
  }

  find(query: FindQuery): Promise<FoundPage> {
    return this.#answer("find", () => this.#find(query));
  }

  labelCounts(query: LabelsQuery): Promise<ReadonlyMap<string, number>> {
    const snapshots = Array.from(this.#actors.values(), ({ snapshot }) => snapshot);
    return this.#answer("labelCounts", () => countLabels(snapshots, query));
  }

  tallies(kind: string): Promise<ReadonlyMap<string, number>> {
    return this.#answer("tallies", () => new Map(this.#tallies.get(kind)));
  }

  journal(
    query: JournalQuery,
  ): Promise<readonly JournalLine[]> {
    return this.#answer("journal", () => {
      checkLimit(query.limit, JOURNAL_LINES_MAX);
      const lines = this.#actors.get(query.id)?.journals.get(query.stream) ?? [];
      const later = lines.filter((line) => line.n > query.after);
      return linesWithin(later.slice(0, query.limit), query.bytesMax);
    });
  }

  lanes(query: LanesQuery): Promise<LanesPage> {
    return this.#answer("lanes", () => this.#due.lanes(query));
  }

  dueInLane(query: LaneQuery): Promise<readonly DueEntry[]> {
    return this.#answer(
      "dueInLane",
      () => this.#entries(this.#due.inLane(query, this.#mineOf(query))),
    );
  }

  keyedLanes(query: KeyedLanesQuery): Promise<LanesPage> {
    return this.#answer("keyedLanes", () => this.#due.keyedLanes(query, this.#mineOf(query)));
  }

  dueInLanes({ lanes, ...due }: ManyLanesQuery): Promise<readonly (readonly DueEntry[])[]> {
    const mine = this.#mineOf(due);
    return this.#answer(
      "dueInLanes",
      () => lanes.map((one) => this.#entries(this.#due.inLane({ ...one, ...due }, mine))),
    );
  }

  dueBetween(query: RangeQuery): Promise<DueRange> {
    return this.#answer("dueBetween", () => {
      const keys = this.#due.between({ ...query, limit: query.limit + 1 }, this.#mineOf(query));
      const cut = keys.length > query.limit;
      const entries = this.#entries(keys.slice(0, query.limit));
      return { entries, completeToMs: cut ? keys[query.limit]!.wakeAtMs : query.untilMs };
    });
  }

  #mineOf({ shards }: { readonly shards?: readonly ShardId[] }): IsMine {
    if (shards === undefined) return () => true;
    const ours = new Set(shards);
    return ({ serial }) => ours.has((this.#bySerial[serial] as Kept).snapshot.shard);
  }

  sweep(query: { nowMs: number; limit: number }): Promise<number> {
    return this.#answer("sweep", () => {
      checkLimit(query.limit, SWEEP_ACTORS_MAX);
      const expired = this.#expiring.between({
        fromMs: -Infinity,
        untilMs: query.nowMs + 1,
        limit: query.limit,
      }, () => true);
      for (const { serial } of expired) {
        const kept = this.#bySerial[serial] as Kept;
        this.#unindex(kept);
        this.#actors.delete(kept.snapshot.id);
        this.#bySerial[serial] = undefined;
      }
      return expired.length;
    });
  }

  renew(claimant: Claimant, options: RenewOptions): Promise<Renewal> {
    return this.#answer("renew", () => {
      const nowMs = this.clock.wallMs();
      return {
        kind: this.#ownership.renew(claimant, { ...options, nowMs }),
        storeNowMs: nowMs,
      };
    });
  }

  leave(claimant: Claimant): Promise<void> {
    return this.#answer("leave", () => void this.#ownership.leave(claimant));
  }

  echo(text: string): Promise<string> {
    return this.#answer("echo", () => text);
  }

  sessions(): Promise<readonly Session[]> {
    return this.#answer("sessions", () => this.#ownership.sessions(this.clock.wallMs()));
  }

  acquire(claimant: Claimant, shards: readonly ShardId[]): Promise<readonly AcquireOutcome[]> {
    return this.#answer("acquire", () => {
      return this.#ownership.acquire(claimant, { shards, nowMs: this.clock.wallMs() });
    });
  }

  release(
    claimant: Claimant,
    shards: readonly ShardId[],
    reservation?: Reservation,
  ): Promise<void> {
    return this.#answer("release", () => {
      const reserved = reservedFrom(this.clock.wallMs(), reservation);
      this.#ownership.release(claimant, shards, reserved);
    });
  }

  fences(): Promise<readonly Fence[]> {
    return this.#answer("fences", () => this.#ownership.fences());
  }

  close(): Promise<void> {
    this.#closed = true;
    return Promise.resolve();
  }

  #write(write: Write): WriteOutcome {
    const claim = claimOf(write);
    if (claim !== undefined) {
      const epoch = this.#ownership.epochOf(claim.shard);
      if (epoch !== claim.epoch) return { kind: "fenced", epoch }; // (store.S1)
    }
    if (write.kind === "insert") {
      const { draft, version } = insertedBy(write);
      return this.#insert(draft, version);
    }
    const kept = this.#actors.get(write.id);
    if (kept === undefined) return MISSING;
    if (write.kind === "transition") return this.#move(kept, write);
    addLines(kept, write);
    return APPLIED;
  }

  #insert(draft: Draft, version = 1): WriteOutcome {
    if (this.#actors.has(draft.id)) return { kind: "exists" }; // (store.S3)
    const serial = this.#bySerial.length;
    const kept: Kept = { serial, snapshot: { ...draft, version }, journals: new Map() };
    this.#actors.set(draft.id, kept);
    this.#bySerial.push(kept);
    this.#index(kept);
    return APPLIED;
  }

  #move(kept: Kept, write: Transition): WriteOutcome {
    const { version } = kept.snapshot;
    if (version !== write.expectedVersion) return { kind: "conflict", version }; // (store.S2)
    this.#unindex(kept);
    const { head, index, carries = {}, skippedVersions = 0 } = write;
    const { body = kept.snapshot.body, inserts = [], lines, droppedJournals = [] } = carries;
    kept.snapshot = { ...kept.snapshot, version: version + 1 + skippedVersions, head, index, body };
    this.#index(kept);
    for (const draft of inserts) this.#insert(draft); // (store.S8)
    if (lines !== undefined) addLines(kept, { stream: lines.stream, lines: lines.texts });
    for (const stream of droppedJournals) kept.journals.delete(stream);
    return APPLIED;
  }

  #index({ serial, snapshot: { kind, index } }: Kept): void {
    if (index.wakeAtMs !== null) this.#due.add(dueKey(serial, index.wakeAtMs, index));
    if (index.expireAtMs !== null) this.#expiring.add(expiryKey(serial, index.expireAtMs));
    this.#count(kind, { tally: index.tally, delta: 1 });
  }

  #unindex({ serial, snapshot: { kind, index } }: Kept): void {
    if (index.wakeAtMs !== null) this.#due.remove(dueKey(serial, index.wakeAtMs, index));
    if (index.expireAtMs !== null) this.#expiring.remove(expiryKey(serial, index.expireAtMs));
    this.#count(kind, { tally: index.tally, delta: -1 });
  }

  #count(kind: string, change: { tally: string; delta: number }): void {
    let tallies = this.#tallies.get(kind);
    if (tallies === undefined) this.#tallies.set(kind, tallies = new Map());
    const count = (tallies.get(change.tally) ?? 0) + change.delta;
    if (count === 0) tallies.delete(change.tally);
    else tallies.set(change.tally, count);
  }

  #find(query: FindQuery): FoundPage {
    checkFind(query);
    const step = query.order === "newest" ? -1 : 1;
    const first = step < 0 ? this.#bySerial.length - 1 : 0;
    const snapshots: Snapshot[] = [];
    let at = query.cursor === undefined ? first : decodeCursor(query.cursor) + step;
    if (step < 0) at = Math.min(at, first);
    for (let visits = 0, bytes = 0; at >= 0 && at < this.#bySerial.length; at += step) {
      if (++visits > FIND_VISITS_MAX) break; // (store.S7)
      const snapshot = this.#bySerial[at]?.snapshot;
      if (snapshot === undefined || !matches(snapshot, query)) continue;
      if (snapshots.length === query.limit || bytes >= PAGE_BYTES_MAX) break;
      const found = asRead(snapshot, query);
      snapshots.push(found);
      bytes += bytesOfDraft(found);
    }
    const ended = at < 0 || at >= this.#bySerial.length;
    return { snapshots, cursor: ended ? null : encodeCursor(at - step) };
  }

  #entries(keys: readonly DueKey[]): DueEntry[] {
    return keys.map(({ serial, wakeAtMs, lane, rank }) => {
      return { id: (this.#bySerial[serial] as Kept).snapshot.id, wakeAtMs, lane, rank };
    });
  }

  #answer<T>(op: string, work: () => T): Promise<T> {
    if (this.#closed) {
      return Promise.reject(new Fault(`store.${op}`, "unavailable", { message: "closed" }));
    }
    return new Promise((resolve) => resolve(work()));
  }
}

/** `Store.labelCounts` of `snapshots`. */
export function countLabels(
  snapshots: Iterable<Snapshot>,
  query: LabelsQuery,
): ReadonlyMap<string, number> {
  const { kind, prefix } = query;
  const counts = new Map<string, number>();
  for (const snapshot of snapshots) {
    for (const label of snapshot.kind === kind ? snapshot.index.labels : []) {
      if (label.startsWith(prefix)) counts.set(label, (counts.get(label) ?? 0) + 1);
    }
  }
  return limitedCounts(counts, query);
}

function addLines({ journals }: Kept, write: Pick<Append, "stream" | "lines">): void {
  const lines = journals.get(write.stream) ?? [];
  for (const text of write.lines) lines.push({ n: (lines.at(-1)?.n ?? 0) + 1, text });
  lines.splice(0, Math.max(0, lines.length - JOURNAL_LINES_MAX));
  journals.set(write.stream, lines);
}

function matches(snapshot: Snapshot, query: FindQuery): boolean {
  return snapshot.kind === query.kind &&
    snapshot.createdAtMs >= (query.fromMs ?? -Infinity) &&
    snapshot.createdAtMs < (query.toMs ?? Infinity) &&
    (query.text === undefined ||
      (snapshot.id + snapshot.head + snapshot.body).toLowerCase().includes(query.text)) &&
    query.labels.every((label) => snapshot.index.labels.includes(label)) &&
    (query.anyOf?.some((label) => snapshot.index.labels.includes(label)) ?? true);
}

function dueKey(serial: number, wakeAtMs: number, place: { lane: string; rank: number }): DueKey {
  return { serial, wakeAtMs, lane: place.lane, rank: place.rank };
}

function expiryKey(serial: number, expireAtMs: number): DueKey {
  return { serial, wakeAtMs: expireAtMs, lane: "", rank: 0 };
}
