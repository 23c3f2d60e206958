/**
 * SqliteStore: the store in one file, for one machine. Its calls run in a thread of their own,
 * because SQLite blocks while the disk writes; this side only packs, sends and unpacks.
 *
 * Keeps store.S4 by the engine's commits (sqlite.D3), store.S5 because one thread serves one call after another.
 * @module
 */
import type { ActorId, ShardId } from "../../ids.ts";
import type { Snapshot } from "../../snapshot.ts";
import type {
  AcquireOutcome,
  Claimant,
  FindQuery,
  FoundPage,
  LoadOptions,
  Renewal,
  RenewOptions,
  Reservation,
  Store,
  StoreBackup,
  Write,
  WriteOutcome,
} from "../port.ts";
import { ThreadClient, type ThreadPort } from "./thread_client.ts";
import type { DatabaseOptions } from "./engine/database.ts";
import type { Engine } from "./engine/engine.ts";
import {
  type EngineOp,
  type Flat,
  packWrites,
  unpackOutcomes,
  unpackSnapshots,
} from "./protocol.ts";

type SqliteOptions = DatabaseOptions & {
  /** Told why a backup failed: its reader only sees it break off. */
  readonly warn?: (message: string) => void;
};

/** One per file and machine: a second one is refused with `unavailable`. */
export class SqliteStore implements Store {
  readonly labelCounts = this.#remote("labelCounts");
  readonly tallies = this.#remote("tallies");
  readonly journal = this.#remote("journal");
  readonly lanes = this.#remote("lanes");
  readonly dueInLane = this.#remote("dueInLane");
  readonly keyedLanes = this.#remote("keyedLanes");
  readonly dueInLanes = this.#remote("dueInLanes");
  readonly dueBetween = this.#remote("dueBetween");
  readonly sweep = this.#remote("sweep");
  readonly leave = this.#remote("leave");
  readonly sessions = this.#remote("sessions");
  readonly fences = this.#remote("fences");
  readonly backup: Store["backup"];
  readonly eraseOldData: Store["eraseOldData"];
  readonly #channel: ThreadClient;
  #closing: Promise<void> | undefined;

  private constructor(channel: ThreadClient, { path, warn }: SqliteOptions) {
    this.#channel = channel;
    this.backup = path === ":memory:" ? undefined : () => this.#backup(warn);
    this.eraseOldData = path === ":memory:" ? undefined : this.#remote("eraseOldData");
  }

  /** Opens or creates the store; rejects with a `Fault` that names the problem. */
  static async open(
    options: SqliteOptions,
    startThread: () => ThreadPort = startWorker,
  ): Promise<SqliteStore> {
    const channel = new ThreadClient(startThread());
    try {
      await channel.call("open", { ...options, warn: undefined });
      return new SqliteStore(channel, options);
    } catch (error) {
      channel.end("the store could not be opened");
      throw error;
    }
  }

  async apply(batch: readonly Write[]): Promise<readonly WriteOutcome[]> {
    return unpackOutcomes(await this.#channel.call("apply", packWrites(batch)) as number[]);
  }

  async load(
    ids: readonly ActorId[],
    options?: LoadOptions,
  ): Promise<readonly (Snapshot | undefined)[]> {
    const op = options?.indexOnly ? "loadIndex" : options?.withoutLarge ? "loadSmall" : "load";
    return unpackSnapshots(await this.#channel.call(op, ids) as Flat);
  }

  async find(query: FindQuery): Promise<FoundPage> {
    const page = await this.#channel.call("find", query) as {
      snapshots: Flat;
      cursor: string | null;
    };
    return { snapshots: unpackSnapshots(page.snapshots) as Snapshot[], cursor: page.cursor };
  }

  renew(claimant: Claimant, options: RenewOptions): Promise<Renewal> {
    return this.#call("renew", { claimant, ...options });
  }

  acquire(claimant: Claimant, shards: readonly ShardId[]): Promise<readonly AcquireOutcome[]> {
    return this.#call("acquire", { claimant, shards });
  }

  release(
    claimant: Claimant,
    shards: readonly ShardId[],
    reservation?: Reservation,
  ): Promise<void> {
    return this.#call("release", { claimant, shards, ...(reservation ? { reservation } : {}) });
  }

  async #backup(warn: SqliteOptions["warn"]): Promise<StoreBackup | null> {
    const begun = await this.#call("beginBackup");
    if (begun === null) return null;
    const { id, atMs, bytes } = begun;
    const end = () => this.#call("endBackup", id).catch(() => {});
    let left = bytes;
    const content = new ReadableStream<Uint8Array>({
      pull: async (stream) => {
        const piece = await this.#call("readBackup", id).catch(async (error) => {
          warn?.(error.message);
          await end();
          throw error;
        });
        left -= piece.length;
        const isLast = left <= 0 || piece.length === 0;
        if (isLast) await end();
        stream.enqueue(piece);
        if (isLast) stream.close();
      },
      cancel: end,
    });
    return { atMs, bytes, content };
  }

  /** Calls sent before are answered first; then the file is closed. */
  close(): Promise<void> {
    return this.#closing ??= this.#close();
  }

  async #close(): Promise<void> {
    const closed = this.#channel.call("close", null);
    this.#channel.refuse("the store is closed");
    try {
      await closed;
    } finally {
      this.#channel.end("the store is closed");
    }
  }

  /** A method of the engine whose argument and answer need no packing. */
  #remote<O extends EngineOp>(op: O) {
    return (...argument: Parameters<Engine[O]>) => this.#call(op, ...argument);
  }

  async #call<O extends EngineOp>(
    op: O,
    ...argument: Parameters<Engine[O]>
  ): Promise<ReturnType<Engine[O]>> {
    return await this.#channel.call(op, argument[0]) as ReturnType<Engine[O]>;
  }
}

function startWorker(): ThreadPort {
  return new Worker(new URL("./thread.ts", import.meta.url), { type: "module", name: "store" });
}
