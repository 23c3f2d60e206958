/**
 * SnapshotLoader: reads the snapshots of actors that are being activated, many per call.
 *
 * Invariants: system.L1. Each cell is answered once, with `loaded` or `loadFailed`; loads asked for in one turn of the
 * event loop go out together, `LOAD_IDS_MAX` per call.
 * system.L2. A snapshot is only cached if no actor of this node was given it since its insert was sent, or
 *   by the actor itself when it leaves.
 * @module
 */
import type { ActorId } from "../../ids.ts";
import { FRESH_CHARS_MAX, LOAD_IDS_MAX } from "../../limits.ts";
import { ChurnMap } from "../../memory/churn_map.ts";
import type { Snapshot } from "../../snapshot.ts";
import type { Store } from "../../store/port.ts";
import type { HostedCell } from "../cell_host.ts";
import { IdleActors } from "./idle_actors.ts";
import { SnapshotCache } from "./snapshot_cache.ts";

/** Batches loads, and caches the snapshots of recent inserts and of actors that will be woken soon. */
export class SnapshotLoader {
  readonly idle = new IdleActors();
  #asked: HostedCell[] = [];
  readonly #fresh = new SnapshotCache(FRESH_CHARS_MAX);
  /** Inserts under way whose actors were not read yet. */
  readonly #expected = new ChurnMap<ActorId, true>();

  constructor(private readonly store: Pick<Store, "load">) {}

  /** Answers `cell` soon (system.L1). A cached snapshot answers at once, and is then dropped. */
  load(cell: HostedCell): void {
    this.#expected.delete(cell.id);
    const idle = this.idle.take(cell.id);
    if (idle) return cell.loaded(idle.snapshot, idle.state);
    const cached = this.#fresh.take(cell.id);
    if (cached) return cell.loaded(cached);
    if (this.#asked.push(cell) === 1) queueMicrotask(() => this.#flush());
  }

  /** An insert of `id` is under way: its snapshot may be cached soon. */
  expect(id: ActorId): void {
    this.#expected.set(id, true);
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
    if (this.#expected.delete(snapshot.id)) this.#fresh.put(snapshot);
  }

  /** Caches the snapshot of an actor that leaves memory, and will be woken soon. */
  keep(snapshot: Snapshot): void {
    if (snapshot.version > 1) this.#fresh.put(snapshot);
  }

  /** Drops the cache, because other nodes may change these actors from now on, or have done so. */
  forgetAll(): void {
    this.idle.clear();
    this.#expected.clear();
    this.#fresh.clear();
  }

  /** The actor has changed, or may have. */
  forget(id: ActorId): void {
    this.#expected.delete(id);
    this.#fresh.take(id);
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
    } catch {
      for (const cell of cells) cell.loadFailed();
      return;
    }
    for (const [at, cell] of cells.entries()) {
      const snapshot = snapshots[at];
      // Its insert may have been sent after this read, and be answered before or after it (system.L2).
      if (snapshot !== undefined) this.forget(cell.id);
      cell.loaded(snapshot);
    }
  }
}
