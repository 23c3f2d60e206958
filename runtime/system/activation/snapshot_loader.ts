/**
 * SnapshotLoader: reads the snapshots of actors that are being activated, many per call.
 *
 * Intuition: a worker with one slot wakes one actor at a time. So a small load reads ahead in its actors' lanes, and
 * actors that another node has inserted together are read together.
 *
 * Invariants: system.L1. Each cell is answered once, with `loaded` or `loadFailed`; loads asked for in one turn of the
 * event loop go out together, `LOAD_IDS_MAX` per call.
 * system.L2. A snapshot is only cached if no actor of this node was given it since its insert or read was sent, or
 *   by the actor itself when it leaves.
 * @module
 */
import { fallBackTo, reportIfBug } from "../../caught_bug.ts";
import type { ActorId } from "../../ids.ts";
import { FRESH_CHARS_MAX, LOAD_IDS_MAX } from "../../limits.ts";
import { ChurnMap } from "../../memory/churn_map.ts";
import type { Snapshot } from "../../snapshot.ts";
import type { Store } from "../../store/port.ts";
import type { HostedCell } from "../cell_host.ts";
import type { InsertNotice } from "../remote_nodes.ts";
import { IdleActors } from "./idle_actors.ts";
import type { ReadKeeper } from "./kept_reads.ts";
import { charsOf, SnapshotCache } from "./snapshot_cache.ts";

/** A load of more actors is cheap enough as it is. */
const SMALL_LOAD_MAX = 8;
/** What is read ahead in one lane at most, if its snapshots are as large as the last one. */
const READ_AHEAD = { actors: 32, chars: 64 * 1024 } as const;
/**
 * Nothing is read early while the cache has this much: it would be dropped before it is taken. New actors are last in
 * their lanes, so they leave room for those that are next.
 */
const CACHED_CHARS_MAX = { next: FRESH_CHARS_MAX / 4, new: FRESH_CHARS_MAX / 8 } as const;

/** The actors of a lane that are woken next, without those in memory. */
export type NextInLane = (lane: string, most: number) => readonly ActorId[];

/** Batches loads, and caches the snapshots of recent inserts and of actors that will be woken soon. */
export class SnapshotLoader {
  readonly idle = new IdleActors();
  #asked: HostedCell[] = [];
  readonly #fresh = new SnapshotCache(FRESH_CHARS_MAX);
  /** Actors that were not loaded since their insert was sent, or since this read ahead was. */
  readonly #expected = new ChurnMap<ActorId, "insert" | readonly ActorId[]>();
  #prefetchingChars = 0;

  constructor(
    private readonly store: Pick<Store, "load">,
    private readonly nextInLane: NextInLane,
    readonly kept: ReadKeeper,
  ) {}

  /** Answers `cell` soon (system.L1). A cached snapshot answers at once, and is then dropped. */
  load(cell: HostedCell): void {
    this.#expected.delete(cell.id);
    const idle = this.idle.take(cell.id);
    const kept = this.kept.take(cell.id);
    const cached = this.#fresh.take(cell.id) ?? kept;
    if (idle) return cell.loaded(idle.snapshot, idle.state);
    if (cached) return cell.loaded(cached);
    if (this.#asked.push(cell) === 1) queueMicrotask(() => this.#flush());
  }

  /** An insert of `id` is under way: its snapshot may be cached soon. */
  expect(id: ActorId): void {
    this.#expected.set(id, "insert");
  }

  /** The insert failed. */
  unexpect(id: ActorId): void {
    this.#expected.delete(id);
  }

  /**
   * Caches the snapshot of an expected insert that will be woken soon, to save its load. One that was loaded before its
   * insert was answered is not cached: the actor may have changed since (system.L2). At least the newest half of
   * `FRESH_CHARS_MAX` is kept; the rest is dropped, since those actors wait in a queue that is paused or long.
   */
  remember(snapshot: Snapshot): void {
    if (this.#expected.get(snapshot.id) !== "insert") return;
    this.#expected.delete(snapshot.id);
    this.#fresh.put(snapshot);
  }

  /** Reads new actors that wait for their turn. They must be this node's, and not in memory. */
  prefetch(actors: readonly Pick<InsertNotice, "id" | "chars">[]): void {
    if (actors.length <= SMALL_LOAD_MAX) return;
    const room = CACHED_CHARS_MAX.new - this.#fresh.chars - this.#prefetchingChars;
    const ids: ActorId[] = [];
    let total = 0;
    for (const { id, chars = Infinity } of actors) {
      if (total + chars > room || ids.length === LOAD_IDS_MAX) break;
      total += chars;
      this.#addUnknown(id, ids);
    }
    this.#prefetchingChars += total;
    void this.#cache(ids).finally(() => this.#prefetchingChars -= total);
  }

  /** Caches the snapshot of an actor that leaves memory, and will be woken soon. */
  keep(snapshot: Snapshot): void {
    if (snapshot.version > 1) this.#fresh.put(snapshot);
  }

  /** Drops the cache, because other nodes may change these actors from now on, or have done so. */
  forgetAll(): void {
    this.idle.clear();
    this.kept.clear();
    this.#expected.clear();
    this.#fresh.clear();
  }

  /** The actor has changed, or may have. */
  forget(id: ActorId): void {
    this.#expected.delete(id);
    this.#fresh.take(id);
    this.kept.take(id);
  }

  #flush(): void {
    const asked = this.#asked;
    this.#asked = [];
    for (let at = 0; at < asked.length; at += LOAD_IDS_MAX) {
      void this.#read(asked.slice(at, at + LOAD_IDS_MAX));
    }
  }

  async #read(cells: readonly HostedCell[]): Promise<void> {
    let snapshots: readonly (Snapshot | undefined)[];
    try {
      snapshots = await this.store.load(cells.map((cell) => cell.id));
    } catch (error) {
      reportIfBug(error);
      for (const cell of cells) cell.loadFailed();
      return;
    }
    for (const [at, cell] of cells.entries()) {
      const snapshot = snapshots[at];
      // Its insert may have been sent after this read, and be answered before or after it (system.L2).
      if (snapshot !== undefined) this.forget(cell.id);
      cell.loaded(snapshot);
    }
    const hasRoom = this.#fresh.chars < CACHED_CHARS_MAX.next;
    if (cells.length <= SMALL_LOAD_MAX && hasRoom) await this.#readAhead(snapshots);
  }

  async #readAhead(loaded: readonly (Snapshot | undefined)[]): Promise<void> {
    const ids: ActorId[] = [];
    for (const snapshot of loaded) {
      if (snapshot === undefined || snapshot.index.wakeAtMs === null) continue;
      const most = Math.min(READ_AHEAD.actors, Math.floor(READ_AHEAD.chars / charsOf(snapshot)));
      for (const id of this.nextInLane(snapshot.index.lane, most)) this.#addUnknown(id, ids);
    }
    await this.#cache(ids);
  }

  #addUnknown(id: ActorId, ids: ActorId[]): void {
    if (this.#expected.has(id) || this.#fresh.has(id)) return;
    this.#expected.set(id, ids);
    ids.push(id);
  }

  async #cache(ids: readonly ActorId[]): Promise<void> {
    if (ids.length === 0) return;
    // After a failure each is loaded when it is woken.
    const snapshots = await this.store.load(ids).catch(fallBackTo([]));
    for (const [at, id] of ids.entries()) {
      if (this.#expected.get(id) !== ids) continue; // (system.L2)
      this.#expected.delete(id);
      const snapshot = snapshots[at];
      if (snapshot !== undefined) this.#fresh.put(snapshot);
    }
  }
}
