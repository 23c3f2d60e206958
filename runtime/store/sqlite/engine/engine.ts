/**
 * Engine: the store over one database, with synchronous calls: it runs in the driver's thread.
 *
 * Intuition: the parts know their tables (writes, search, due, expiry); this file decides what is one transaction, and
 * what must be read again when one fails (sqlite.D2).
 *
 * Sessions are kept in memory only: no other process can have the file open (sqlite.D1), so a session that was open
 * when a process died has ended with it, and its shards are free at once. A full disk doesn't end a session either.
 * Reservations are kept in memory, too: after the process no other node could use one. Fences are stored, because
 * epochs must survive everything (store.S1).
 * @module
 */
import {
  type ActorId,
  type InstanceId,
  type NodeName,
  type ShardId,
  shardOf,
} from "../../../ids.ts";
import { JOURNAL_LINES_MAX, SWEEP_ACTORS_MAX } from "../../../limits.ts";
import { type DueEntry, isLarge, type Snapshot } from "../../../snapshot.ts";
import { checkBatch, checkLimit, checkLoad, linesWithin } from "../../batch.ts";
import { FenceTable, reservedFrom } from "../../fence_table.ts";
import type {
  AcquireOutcome,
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
  ManyLanesQuery,
  RangeQuery,
  Renewal,
  RenewOptions,
  Reservation,
  Session,
  Write,
  WriteOutcome,
} from "../../port.ts";
import { BackupSource, type BackupStart } from "../backup_source.ts";
import { UnusedSpace } from "../unused_space.ts";
import { Database, type DatabaseOptions, type Statement } from "./database.ts";
import { DueReads, type IsMine } from "./due.ts";
import { KeyedLanes } from "./keyed_lanes.ts";
import { TimeIndex } from "./time_index.ts";
import { Postings } from "./postings.ts";
import { Search } from "./search.ts";
import { INDEX_COLUMNS, readSnapshot, SNAPSHOT_COLUMNS } from "./snapshots.ts";
import { ExpiryDeletion } from "./expiry_deletion.ts";
import { fromColumn, SPACE, Terms } from "./terms.ts";
import { Writer } from "./writes.ts";

const LINES_PER_READ = 16;

/** One open store. Throws only `Fault`s and broken invariants. */
export class Engine {
  readonly #database: Database;
  readonly #shards: number;
  readonly #ownership: FenceTable;
  readonly #terms: Terms;
  readonly #marks: TimeIndex;
  readonly #postings: Postings;
  readonly #writer: Writer;
  readonly #search: Search;
  readonly #keyed: KeyedLanes;
  readonly #due: DueReads;
  readonly #sweeper: ExpiryDeletion;
  readonly #backups: BackupSource;
  readonly #unused: UnusedSpace;
  readonly #snapshot: Statement;
  readonly #index: Statement;
  readonly #lines: Statement;
  readonly #putFence: Statement;
  readonly #fences: Statement;

  /** Opens the store. `ownership`: that of a broken engine which this one replaces. */
  constructor(options: DatabaseOptions, ownership = new FenceTable()) {
    const database = this.#database = Database.open(options);
    this.#shards = options.shards;
    this.#ownership = ownership;
    const terms = this.#terms = new Terms(database);
    const marks = this.#marks = new TimeIndex(database);
    const postings = this.#postings = new Postings(database);
    const epochOf = (shard: ShardId) => ownership.epochOf(shard);
    this.#writer = new Writer(database, { terms, marks, postings, epochOf });
    this.#search = new Search(database, { terms, marks, shards: options.shards });
    this.#due = new DueReads(database, terms);
    this.#keyed = new KeyedLanes(database);
    this.#sweeper = new ExpiryDeletion(database, { terms, marks, postings });
    this.#backups = new BackupSource(database, options.path);
    this.#unused = new UnusedSpace(database, options.path);
    this.#index = database.prepare(`SELECT ${INDEX_COLUMNS} FROM actor WHERE id = ?`);
    this.#snapshot = database.prepare(
      `SELECT ${SNAPSHOT_COLUMNS} FROM actor WHERE id = ?`,
    );
    this.#lines = database.prepare(
      `SELECT n, line FROM journal
       WHERE seq = (SELECT seq FROM actor WHERE id = ?) AND stream = ? AND n > ?
       ORDER BY n LIMIT ?`,
    );
    this.#putFence = database.prepare(
      `INSERT INTO fence VALUES(?, ?, ?, ?)
       ON CONFLICT DO UPDATE SET epoch = excluded.epoch, node = excluded.node, boot = excluded.boot`,
    );
    this.#fences = database.prepare("SELECT shard, epoch, node, boot FROM fence");
    this.#ownership.restore(this.#storedFences());
    database.onRollback = () => this.#reload();
  }

  /** True when this engine must be replaced before the next call. */
  get broken(): boolean {
    return this.#database.broken;
  }

  /** The part of a broken engine that its successor takes over. */
  get ownership(): FenceTable {
    return this.#ownership;
  }

  apply(batch: readonly Write[]): readonly WriteOutcome[] {
    checkBatch(batch, this.#shards);
    if (batch.length === 0) return [];
    this.#backups.enforceLimits(Date.now());
    return this.#database.transaction("apply", () => this.#writer.apply(batch));
  }

  load(ids: readonly ActorId[]): readonly (Snapshot | undefined)[] {
    return this.#load(ids, this.#snapshot);
  }

  /** `load` with `indexOnly`. */
  loadIndex(ids: readonly ActorId[]): readonly (Snapshot | undefined)[] {
    return this.#load(ids, this.#index);
  }

  /** `load` with `withoutLarge`. */
  loadSmall(ids: readonly ActorId[]): readonly (Snapshot | undefined)[] {
    return this.loadIndex(ids).map((one) => one && !isLarge(one) ? this.load([one.id])[0] : one);
  }

  #load(ids: readonly ActorId[], select: Statement): readonly (Snapshot | undefined)[] {
    checkLoad(ids);
    return this.#database.read("load", () =>
      ids.map((id) => {
        const row = select.get(id);
        return row && readSnapshot(row, { terms: this.#terms, shards: this.#shards });
      }));
  }

  find(query: FindQuery): FoundPage {
    return this.#database.read("find", () => this.#search.find(query));
  }

  tallies(kind: string): ReadonlyMap<string, number> {
    return this.#database.read("tallies", () => {
      const scope = this.#terms.find(kind, { space: SPACE.kind, scope: 0 });
      return scope === undefined ? new Map() : this.#terms.list({ space: SPACE.tally, scope });
    });
  }

  /** See `Store.labelCounts`. */
  labelCounts(query: LabelsQuery): ReadonlyMap<string, number> {
    return this.#database.read("labelCounts", () => {
      const scope = this.#terms.find(query.kind, { space: SPACE.kind, scope: 0 });
      return scope === undefined
        ? new Map()
        : this.#terms.listPrefixed({ space: SPACE.label, scope }, query);
    });
  }

  journal(
    query: JournalQuery,
  ): readonly JournalLine[] {
    checkLimit(query.limit, JOURNAL_LINES_MAX);
    return this.#database.read("journal", () => linesWithin(this.#linesOf(query), query.bytesMax));
  }

  /** Reads a few lines at a time: each may be large. */
  *#linesOf({ id, stream, after, limit }: JournalQuery): Generator<JournalLine> {
    for (let left = limit, last = after; left > 0; left -= LINES_PER_READ) {
      const rows = this.#lines.all(id, stream, last, Math.min(left, LINES_PER_READ));
      for (const [n, line] of rows) {
        last = n as number;
        yield { n: last, text: fromColumn(line) };
      }
      if (rows.length < LINES_PER_READ) return;
    }
  }

  lanes(query: LanesQuery): LanesPage {
    const { after, limit } = query;
    return this.#database.read(
      "lanes",
      () => after === null ? this.#due.lanes(query) : this.#keyed.groups(after, limit),
    );
  }

  keyedLanes(query: KeyedLanesQuery): LanesPage {
    return this.#database.read("keyedLanes", () => this.#keyed.of(query));
  }

  /** A file belongs to one node, which asks for all shards; entries of other shards are skipped. */
  #mineOf({ shards }: { readonly shards?: readonly ShardId[] }): IsMine | null {
    if (shards === undefined) return null;
    const ours = new Set(shards);
    return (id) => ours.has(shardOf(id, this.#shards));
  }

  dueInLane(query: LaneQuery): readonly DueEntry[] {
    return this.#database.read("dueInLane", () => this.#due.inLane(query, this.#mineOf(query)));
  }

  dueInLanes({ lanes, ...due }: ManyLanesQuery): readonly (readonly DueEntry[])[] {
    const mine = this.#mineOf(due);
    return this.#database.read(
      "dueInLanes",
      () => lanes.map((one) => this.#due.inLane({ ...one, ...due }, mine)),
    );
  }

  dueBetween(query: RangeQuery): DueRange {
    return this.#database.read("dueBetween", () => this.#due.between(query, this.#mineOf(query)));
  }

  sweep(query: { nowMs: number; limit: number }): number {
    checkLimit(query.limit, SWEEP_ACTORS_MAX);
    this.#backups.enforceLimits(query.nowMs);
    if (!this.#database.read("sweep", () => this.#sweeper.due(query.nowMs))) return 0;
    return this.#database.transaction(
      "sweep",
      () => this.#sweeper.sweep({ ...query, lastSeq: this.#writer.lastSeq }),
    );
  }

  renew(request: { claimant: Claimant } & RenewOptions): Renewal {
    const nowMs = Date.now();
    const { claimant, ...options } = request;
    return {
      kind: this.#ownership.renew(claimant, { ...options, nowMs }),
      storeNowMs: nowMs,
    };
  }

  leave(claimant: Claimant): void {
    this.#database.transaction("leave", () => this.#save(this.#ownership.leave(claimant)));
  }

  sessions(): readonly Session[] {
    return this.#ownership.sessions(Date.now());
  }

  acquire(
    request: { claimant: Claimant; shards: readonly ShardId[] },
  ): readonly AcquireOutcome[] {
    const { claimant, shards } = request;
    return this.#database.transaction("acquire", () => {
      const outcomes = this.#ownership.acquire(claimant, { shards, nowMs: Date.now() });
      for (const outcome of outcomes) {
        if (outcome.kind === "held") continue;
        this.#save([{ shard: outcome.shard, epoch: outcome.epoch, owner: claimant }]);
      }
      return outcomes;
    });
  }

  release(
    request: { claimant: Claimant; shards: readonly ShardId[]; reservation?: Reservation },
  ): void {
    const { claimant, shards } = request;
    const reserved = reservedFrom(Date.now(), request.reservation);
    this.#database.transaction(
      "release",
      () => this.#save(this.#ownership.release(claimant, shards, reserved)),
    );
  }

  fences(): readonly Fence[] {
    return this.#ownership.fences();
  }

  beginBackup(): BackupStart | null {
    return this.#backups.begin();
  }

  readBackup(id: string): Uint8Array {
    return this.#backups.read(id);
  }

  endBackup(id: string): void {
    this.#backups.end(id);
  }

  eraseOldData({ again }: { readonly again: boolean }): void {
    if (!again && this.#unused.wasErased()) return;
    this.#backups.giveUp("it has secrets that are now encrypted; start a new one");
    this.#unused.erase();
  }

  close(): void {
    this.#database.close();
    this.#unused.close();
    this.#backups.close();
  }

  #save(fences: readonly Fence[]): void {
    for (const { shard, epoch, owner } of fences) {
      this.#putFence.run(shard, epoch, owner?.node ?? null, owner?.boot ?? null);
    }
  }

  #storedFences(): Fence[] {
    return this.#fences.all().map(([shard, epoch, node, boot]) => ({
      shard: shard as ShardId,
      epoch: epoch as number,
      owner: node === null ? null : { node: node as NodeName, boot: boot as InstanceId },
    }));
  }

  #reload(): void {
    this.#backups.giveUp("a commit failed; is the disk full?");
    this.#terms.reload();
    this.#postings.reload();
    this.#marks.reload();
    this.#writer.reload();
    this.#ownership.restore(this.#storedFences());
  }
}
