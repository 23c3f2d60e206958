/**
 * StoreFile: what is done with a store's file while no node has it open: checking, restoring, shrinking.
 *
 * Invariant: sqlite.K4. A file appears under its name only when it is complete, checked and on the disk, and never
 * replaces another.
 * @module
 */
import { existsSync } from "node:fs";
import { dirname } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { makeFolder } from "./engine/files.ts";
import { SCHEMA_VERSION } from "./engine/schema.ts";
import { SPACE } from "./engine/terms.ts";
import { isLocked } from "./faults.ts";

/** Written between syncs, bytes: one sync of everything would hold up the commits of a node on the same disk. */
const SYNC_BYTES = 4 * 1024 * 1024;
const VACUUM_DENIED = "this needs all of Deno's permissions: put `vacuum` right after `orrery`, " +
  "or in a clone run: deno run -A gateway/cli.ts vacuum STORE";

/** What a store's file holds. */
export interface StoreSummary {
  readonly bytes: number;
  /** Of them, those that hold nothing. */
  readonly freeBytes: number;
  readonly shards: number;
  /** How many actors there are of each kind. */
  readonly actors: Readonly<Record<string, number>>;
}

/** The file is open in another process. */
export class StoreInUseError extends Error {
  override readonly name = "StoreInUseError";
}

/** Makes a new store of a backup (sqlite.K4). */
export async function restoreBackup(
  { from, to }: { readonly from: string; readonly to: string },
): Promise<StoreSummary> {
  if (existsSync(`${from}-wal`)) {
    throw new Error(
      `${from} is incomplete without ${from}-wal: run orrery vacuum to merge the two`,
    );
  }
  return await saveStoreFile(to, async () => (await Deno.open(from)).readable);
}

/** Gives the file's free space back to the file system. */
export function vacuum(path: string): Readonly<Record<"before" | "after", StoreSummary>> {
  return withStore(path, (db) => {
    const before = summaryOf(db);
    try {
      db.prepare("VACUUM").run();
    } catch (error) {
      throw /too many attached/.test(String(error)) ? new Error(VACUUM_DENIED) : error;
    }
    return { before, after: summaryOf(db) };
  });
}

/** Checks every page and index of a store. */
export function checkStoreFile(path: string): StoreSummary {
  return withStore(path, (db) => checked(db, path));
}

/** Writes a new file of what `source` opens (sqlite.K4). */
export async function saveStoreFile(
  path: string,
  source: () => Promise<AsyncIterable<Uint8Array>>,
): Promise<StoreSummary> {
  if (path.endsWith("/")) throw new Error(`name a file, such as ${path}orrery.db`);
  refuseTaken(path);
  makeFolder(path);
  const partial = `${path}.${crypto.randomUUID().slice(0, 8)}.partial`;
  try {
    {
      using file = await Deno.open(partial, { write: true, createNew: true, mode: 0o600 });
      await writeDurably(file, await source());
    }
    const summary = withStore(partial, (db) => {
      const summary = checked(db, partial);
      // Without a write-ahead log it can be read where nothing can be written.
      db.prepare("PRAGMA journal_mode = DELETE").all();
      return summary;
    });
    refuseTaken(path);
    await Deno.rename(partial, path);
    using folder = await Deno.open(dirname(path));
    await folder.sync();
    return summary;
  } finally {
    await Deno.remove(partial).catch(() => {});
  }
}

async function writeDurably(file: Deno.FsFile, content: AsyncIterable<Uint8Array>): Promise<void> {
  let unsynced = 0;
  for await (const piece of content) {
    for (let at = 0; at < piece.length;) at += await file.write(piece.subarray(at));
    if ((unsynced += piece.length) < SYNC_BYTES) continue;
    await file.syncData();
    unsynced = 0;
  }
  await file.sync();
}

/** SQLite would apply a log that another store has left to the new file. */
function refuseTaken(path: string): void {
  const taken = [path, `${path}-wal`, `${path}-journal`].find((one) => existsSync(one));
  if (taken !== undefined) throw new Error(`${taken} exists: move it away, or choose another name`);
}

function withStore<Result>(path: string, work: (db: DatabaseSync) => Result): Result {
  if (!existsSync(path)) throw new Error("there is no such file");
  const db = new DatabaseSync(path);
  try {
    db.prepare("PRAGMA locking_mode = EXCLUSIVE").all();
    const tables = "SELECT count(*) FROM sqlite_master WHERE name IN ('meta', 'actor', 'fence')";
    if (valueOf(db, tables) !== 3) throw new Error("the file is not an Orrery store");
    const format = valueOf(db, "SELECT value FROM meta WHERE key = 'schema'");
    if (format !== SCHEMA_VERSION) {
      throw new Error(`the store has format ${format}, this version reads ${SCHEMA_VERSION}`);
    }
    return work(db);
  } catch (error) {
    throw isLocked(error) ? new StoreInUseError("a node has the store open: stop it first") : error;
  } finally {
    db.close();
  }
}

function checked(db: DatabaseSync, path: string): StoreSummary {
  // SQLite would fill the last page with zeros.
  if (Deno.statSync(path).size % Number(valueOf(db, "PRAGMA page_size")) !== 0) {
    throw new Error("the file is damaged: it is truncated");
  }
  const verdict = String(valueOf(db, "PRAGMA integrity_check(1)"));
  if (verdict !== "ok") throw new Error(`the file is damaged: ${verdict.replaceAll("\n", " ")}`);
  return summaryOf(db);
}

function summaryOf(db: DatabaseSync): StoreSummary {
  const number = (sql: string) => Number(valueOf(db, sql));
  const pageBytes = number("PRAGMA page_size");
  const kinds = db.prepare(
    `SELECT kind.word AS kind, sum(tally.count) AS count
     FROM term tally JOIN term kind ON kind.n = tally.scope WHERE tally.space = ? GROUP BY 1`,
  ).all(SPACE.tally);
  return {
    bytes: number("PRAGMA page_count") * pageBytes,
    freeBytes: number("PRAGMA freelist_count") * pageBytes,
    shards: number("SELECT value FROM meta WHERE key = 'shards'"),
    actors: Object.fromEntries(kinds.map(({ kind, count }) => [kind, count])),
  };
}

function valueOf(db: DatabaseSync, sql: string): unknown {
  return Object.values(db.prepare(sql).get() ?? {})[0];
}
