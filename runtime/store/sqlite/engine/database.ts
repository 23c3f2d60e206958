/**
 * Database: one exclusive connection to one file: how it is opened, and how a transaction ends.
 *
 * Invariants:
 *   sqlite.D1. While it is open, no other process can open the same file: the lock is taken first.
 *   sqlite.D2. A failed transaction leaves no trace, and the next one may succeed: everything that is kept in memory
 *     beside the tables is read again (`onRollback`).
 *   sqlite.D3. With `full` synchronisation, a commit that returned is on the disk.
 * @module
 */
import { DatabaseSync, type StatementSync } from "node:sqlite";
import { Fault, invariant } from "../../../fault.ts";
import { breaksConnection, faultOf, isLocked } from "../faults.ts";
import { fileProblem, makeFolder, makePrivate } from "./files.ts";
import { SCHEMA, SCHEMA_VERSION } from "./schema.ts";

export interface DatabaseOptions {
  /** A file's path, or `:memory:`. Missing folders are created. */
  readonly path: string;
  /** The cluster's number of shards: set when the store is created, and compared ever after. */
  readonly shards: number;
  /** `full` (default): a commit survives a power failure. `normal`: it survives only the end of the process. */
  readonly synchronous?: "full" | "normal";
  /** The file never grows beyond so many pages of 4 KiB; at the bound, writes fail as `full`. */
  readonly pagesMax?: number;
}

/** SQLite's page cache, KiB: the upper levels of the indexes of a few million jobs. */
const CACHE_KIB = 16 * 1024;
/**
 * Pages in the write-ahead log before they are moved to the file, ~8 MB: a compromise between the length and the number
 * of pauses.
 */
const CHECKPOINT_PAGES = 2_000;
/** The write-ahead log is cut to this size after a checkpoint, bytes. */
const LOG_BYTES_KEPT = 64 * 1024 * 1024;

/** A row as SQLite returns it: values by position. */
export type Row = readonly (string | number | null | Uint8Array)[];

/** Deno's types lack this method. */
type ArrayStatement = StatementSync & { setReturnArrays(enabled: boolean): void };

/** One prepared statement, whose rows come as {@link Row}s. */
export class Statement {
  readonly #statement: StatementSync;

  constructor(statement: StatementSync) {
    (statement as ArrayStatement).setReturnArrays(true);
    this.#statement = statement;
  }

  /** Runs it; returns how many rows changed. */
  run(...values: (string | number | null | Uint8Array)[]): number {
    return Number(this.#statement.run(...values).changes);
  }

  get(...values: (string | number | null | Uint8Array)[]): Row | undefined {
    return this.#statement.get(...values) as unknown as Row | undefined;
  }

  all(...values: (string | number | null | Uint8Array)[]): readonly Row[] {
    return this.#statement.all(...values) as unknown as readonly Row[];
  }
}

/** The connection. Every method is synchronous and may block on the disk. */
export class Database {
  /** Called after a rollback, to read again what is kept in memory (sqlite.D2). */
  onRollback: () => void = () => {};
  readonly #db: DatabaseSync;
  readonly #begin: Statement;
  readonly #commit: Statement;
  #broken = false;

  private constructor(db: DatabaseSync) {
    this.#db = db;
    this.#begin = this.prepare("BEGIN IMMEDIATE");
    this.#commit = this.prepare("COMMIT");
  }

  /** Opens or creates a store; throws a `Fault` when it can't or when the file belongs to another program. */
  static open(options: DatabaseOptions): Database {
    let db: DatabaseSync | undefined;
    try {
      db = connect(options.path);
      configure(db, options);
      const database = new Database(db);
      database.transaction("open", () => admit(database, options.shards));
      return database;
    } catch (error) {
      db?.close();
      throw openingFault(error, options.path);
    }
  }

  /** True after an error that makes this connection unreliable: open another one. */
  get broken(): boolean {
    return this.#broken;
  }

  prepare(sql: string): Statement {
    // With a bare parameter as its limit, SQLite would plan the statement again for each call.
    return new Statement(this.#db.prepare(sql.replaceAll("LIMIT ?", "LIMIT 0 + ?")));
  }

  /** Runs `work` as one durable commit (sqlite.D3); throws a `Fault` with nothing applied, or `timeout` (sqlite.D2). */
  transaction<T>(op: string, work: () => T): T {
    let committing = false;
    try {
      this.#begin.run();
      const result = work();
      committing = true;
      this.#commit.run();
      return result;
    } catch (error) {
      this.#broken ||= breaksConnection(error);
      this.#undo();
      throw faultOf(error, { op, committing });
    }
  }

  /** Runs `work`, which only reads. */
  read<T>(op: string, work: () => T): T {
    try {
      return work();
    } catch (error) {
      this.#broken ||= breaksConnection(error);
      throw faultOf(error, { op, committing: false });
    }
  }

  /** Moves every commit into the file, which then stays as it is until {@link resumeCheckpoints} or `close`. */
  suspendCheckpoints(): void {
    this.read("backup", () => {
      const [busy, logged, moved] = this.prepare("PRAGMA wal_checkpoint(FULL)").get() ?? [];
      invariant(busy === 0 && logged === moved, "the only connection can complete a checkpoint");
      this.prepare("PRAGMA wal_autocheckpoint = 0").all();
    });
  }

  resumeCheckpoints(): void {
    this.prepare(`PRAGMA wal_autocheckpoint = ${CHECKPOINT_PAGES}`).all();
    try {
      // At once: if the log has filled the disk, no commit would succeed and cause one.
      this.prepare("PRAGMA wal_checkpoint(FULL)").all();
    } catch {
      // The log keeps everything, and the next commit reports what is wrong with the disk.
    }
  }

  close(): void {
    this.#db.close();
  }

  #undo(): void {
    try {
      // After some errors SQLite has already rolled back.
      if (this.#db.isTransaction) this.#db.exec("ROLLBACK");
      this.onRollback();
    } catch {
      this.#broken = true;
    }
  }
}

/** Opening fails without a code of SQLite's: the file is not accessible. */
function connect(path: string): DatabaseSync {
  try {
    if (path !== ":memory:") {
      makeFolder(path);
      makePrivate(path);
    }
    return new DatabaseSync(path);
  } catch (error) {
    const message = `the store's file can't be opened: ${(error as Error).message}`;
    throw new Fault("store.open", "unavailable", { message, cause: error });
  }
}

/** The fault of a failed opening; where SQLite is vague, the file system is asked. */
function openingFault(error: unknown, path: string): Error {
  const fault = faultOf(error, { op: "open", committing: false });
  const vague = fault instanceof Fault && fault.code === "unavailable" && !isLocked(error);
  const problem = vague && path !== ":memory:" ? fileProblem(path) : undefined;
  if (problem === undefined) return fault;
  const message = `the store's file can't be used: ${problem.message}`;
  return new Fault("store.open", problem.code, { message, cause: error });
}

/** One by one, because `exec` throws errors without a code. */
function configure(db: DatabaseSync, options: DatabaseOptions): void {
  const isFull = options.synchronous !== "normal";
  const settings = [
    "locking_mode = EXCLUSIVE",
    "page_size = 4096",
    "journal_mode = WAL",
    `synchronous = ${isFull ? "FULL" : "NORMAL"}`,
    // On macOS a sync alone leaves data in the disk's own cache; elsewhere these settings do nothing.
    `fullfsync = ${Number(isFull)}`,
    `checkpoint_fullfsync = ${Number(isFull)}`,
    `cache_size = -${CACHE_KIB}`,
    `wal_autocheckpoint = ${CHECKPOINT_PAGES}`,
    `journal_size_limit = ${LOG_BYTES_KEPT}`,
    "temp_store = MEMORY",
    // Clears replaced rows within pages that are written anyway, such as a secret that is now encrypted.
    "secure_delete = FAST",
  ];
  if (options.pagesMax !== undefined) settings.push(`max_page_count = ${options.pagesMax}`);
  for (const setting of settings) db.prepare(`PRAGMA ${setting}`).all();
}

/** Creates the tables in an empty file, or checks that they are there. */
function admit(database: Database, shards: number): void {
  const table = database.prepare("SELECT count(*), sum(name = 'meta') FROM sqlite_master").get();
  if (table?.[0] === 0) {
    for (const statement of SCHEMA) database.prepare(statement).run();
    const put = database.prepare("INSERT INTO meta VALUES(?, ?)");
    put.run("schema", SCHEMA_VERSION);
    put.run("shards", shards);
    return;
  }
  if (table?.[1] !== 1) refuse("the file contains another program's tables");
  const read = database.prepare("SELECT value FROM meta WHERE key = ?");
  const schema = read.get("schema")?.[0];
  if (schema !== SCHEMA_VERSION) {
    refuse(`the store has format ${schema}, this program reads and writes ${SCHEMA_VERSION}`);
  }
  const born = read.get("shards")?.[0];
  if (born !== shards) {
    refuse(
      `the store was created with ${born} shards and is now opened with ${shards}: set ` +
        `"shards" to ${born}; it can't be changed later`,
    );
  }
}

function refuse(message: string): never {
  throw new Fault("store.open", "mismatch", { message });
}
