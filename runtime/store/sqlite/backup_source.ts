/**
 * BackupSource: reads the store's file for a backup, piece by piece, between commits.
 *
 * Intuition: commits go to the write-ahead log, and only checkpoints change the file. After one checkpoint, and without
 * further ones, the file is the store as it was at that moment, however long it takes to read.
 *
 * Invariants: sqlite.K1. A piece is only returned if the file has not changed since its backup began.
 * sqlite.K2. Jobs come first: a backup ends when a commit fails, the log grows too long, or nobody reads it.
 * sqlite.K3. The file is closed only after the database: closing it drops all of this process's locks on it.
 * @module
 */
import { builtinModule } from "../../builtin_module_driver.ts";
import { Fault } from "../../fault.ts";
import type { Database } from "./engine/database.ts";

/** Read at once, bytes: a commit waits for at most one piece. */
const PIECE_BYTES = 512 * 1024;
/** A reader that asks for nothing for this long has gone, ms. */
export const BACKUP_IDLE_MS = 60_000;
/** The longest write-ahead log, bytes: every read searches its index. */
const LOG_BYTES_MAX = 4 * 1024 ** 3;

/** A backup that has begun. */
export interface BackupStart {
  readonly id: string;
  readonly bytes: number;
  readonly atMs: number;
}

/** One for each open database; one backup at a time. */
export class BackupSource {
  #file: Deno.FsFile | undefined;
  #current: string | undefined;
  #readAtMs = 0;
  #logBytesAtStart = 0;
  #endedBecause = "the store was opened again";

  constructor(private readonly database: Database, private readonly path: string) {}

  /** Null while another backup is under way. */
  begin(): BackupStart | null {
    if (this.#current !== undefined) return null;
    const file = this.#file ??= Deno.openSync(this.path);
    file.seekSync(0, Deno.SeekMode.Start);
    this.#logBytesAtStart = this.#logBytes();
    this.database.suspendCheckpoints();
    this.#current = crypto.randomUUID();
    this.#readAtMs = Date.now();
    return { id: this.#current, bytes: file.statSync().size, atMs: this.#readAtMs };
  }

  /** The next piece; throws a `Fault` when the backup was given up (sqlite.K1). */
  read(id: string): Uint8Array {
    if (id !== this.#current || this.#file === undefined) {
      const message = `the backup was aborted: ${this.#endedBecause}`;
      throw new Fault("store.backup", "unavailable", { message });
    }
    this.#readAtMs = Date.now();
    const piece = new Uint8Array(PIECE_BYTES);
    return piece.subarray(0, this.#file.readSync(piece) ?? 0);
  }

  /** Ends this backup, if it is still under way. */
  end(id: string): void {
    if (id === this.#current) this.giveUp("it has ended");
  }

  /** To be called before commits, and now and then (sqlite.K2). */
  enforceLimits(nowMs: number): void {
    try {
      if (this.#current !== undefined) this.#enforceLimits(nowMs);
    } catch (error) {
      this.giveUp(String(error));
    }
  }

  #enforceLimits(nowMs: number): void {
    const bytes = this.#logBytes();
    const { bavail, bsize } = builtinModule("node:fs").statfsSync(this.path);
    if (nowMs - this.#readAtMs > BACKUP_IDLE_MS) this.giveUp("it was not read for a minute");
    else if (bytes > LOG_BYTES_MAX) {
      this.giveUp("4 GiB were written during the download; use a faster connection");
    } else if (bytes > this.#logBytesAtStart && bavail * bsize < 2 * bytes) {
      // The next checkpoint may need as much space as the log, which can't shrink before.
      this.giveUp("the disk has too little space for the writes made during the download");
    }
  }

  #logBytes(): number {
    const { statSync, realpathSync } = builtinModule("node:fs");
    return statSync(`${realpathSync(this.path)}-wal`, { throwIfNoEntry: false })?.size ?? 0;
  }

  /** Ends the backup that is under way, if any. */
  giveUp(because: string): void {
    if (this.#current === undefined) return;
    this.#current = undefined;
    this.#endedBecause = because;
    this.database.resumeCheckpoints();
  }

  /** After the database was closed (sqlite.K3). */
  close(): void {
    this.#file?.close();
    this.#file = undefined;
  }
}
