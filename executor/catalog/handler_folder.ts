/**
 * HandlerFolder: the handlers folder as last read, and the files that have to be read again.
 *
 * Intuition: editors write in steps, several files change together, and a reload may come in between. So the folder is
 * scanned until it is stable: a file written while it was read is read again, and one counts as deleted only when it is
 * missing twice. A reload does not wait long for a slow file, which is added later by itself.
 *
 * Invariants: executor.B1. A result counts only if none of its modules was written since the reading began, or if that
 * never ends. executor.B2. Of two readings of a file the later one counts. executor.B3. A folder that cannot be read
 * changes nothing.
 * Not here: the disk and the processes (FolderSource), the use of the files (catalog.ts).
 * @module
 */
import { delay } from "../../runtime/async.ts";
import type { Clock } from "../../runtime/clock.ts";
import type { FoundModule } from "./catalog.ts";
import { type HandlerCode, isSameCode, NO_CODE } from "./handler_code.ts";
import type { ReadListener, ReadResult } from "./describe_files.ts";
import type { FileStamp, HandlerFile } from "./discovery.ts";

/** The disk, and the reader of handler files. */
export interface FolderSource {
  readonly clock: Pick<Clock, "after">;
  /** The handler files; rejects when the folder cannot be read. */
  list(): Promise<readonly HandlerFile[]>;
  stampOf(url: string): Promise<FileStamp>;
  /** Changes with the packages that handlers can import. */
  packages(): Promise<string>;
  /** Reads `files`; rejects when reading has to stop. */
  read(files: readonly HandlerFile[], listener: ReadListener): Promise<void>;
  /** The problem of a file that could not be read. */
  explain(
    file: HandlerFile,
    result: Exclude<ReadResult, { kind: "described" }>,
  ): Promise<FoundModule["outcome"]>;
}

/** The folder's contents, as far as they were read. */
export interface FolderState {
  readonly found: readonly FoundModule[];
  /** Files that are still being read; `found` has their previous results. */
  readonly loading: readonly string[];
}

/** The result of a scan. */
export interface FolderScan extends FolderState {
  /** Null: the folder could be read. */
  readonly problem: string | null;
  /** Packages were installed, removed or replaced since the last scan. */
  readonly packagesChanged: boolean;
}

/** Scans of a folder that keeps changing, before it is used as it is. */
const ROUNDS_MAX = 6;
/** The pause between two of them when there was nothing to read, ms. */
const ROUND_MS = 100;
/** After this long without a result the machine is busy, and the remaining files come later, ms. */
const QUIET_MS = 30_000;
/** The precision of file times, ms. */
const WRITE_TIME_MS = 10;

/** One file. */
interface FileEntry {
  readonly file: HandlerFile;
  /** The latest reading (executor.B2). */
  reading: object | null;
  begunAtMs: number;
  outcome: FoundModule["outcome"] | null;
  /** The stamps of its modules when they were read; null: they have to be read again. */
  stamps: ReadonlyMap<string, string> | null;
  /** It has not changed, but could not be read, and is tried again. */
  again: boolean;
  /** The scan in which it was last read, and how often it was written meanwhile. */
  look: number;
  disturbed: number;
}

export class HandlerFolder {
  readonly #source: FolderSource;
  readonly #arrived: () => void;
  #entries = new Map<string, FileEntry>();
  #scans = 0;
  #reads = 0;
  #packages = "";

  /** `arrived` is called when a slow file was read after its scan had ended. */
  constructor(world: FolderSource, arrived: () => void) {
    this.#source = world;
    this.#arrived = arrived;
  }

  /** The present state, without a scan. */
  get state(): FolderState {
    const entries = [...this.#entries.values()];
    return {
      found: entries.flatMap(({ file, outcome }) => outcome ? [{ ...file, outcome }] : []),
      loading: entries.filter(({ reading, again }) => reading && !again)
        .map(({ file }) => file.file),
    };
  }

  /** Reads new and changed files, and those that could not be read before. One scan at a time. */
  async scan(): Promise<FolderScan> {
    const reads = this.#reads;
    const packages = await this.#source.packages();
    const packagesChanged = this.#scans++ > 0 && packages !== this.#packages;
    if (packagesChanged) {
      for (const entry of this.#entries.values()) entry.stamps = entry.reading = null;
    }
    let problem: string | null = null;
    try {
      await this.#settle();
    } catch (error) { // (executor.B3)
      problem = `the handlers folder cannot be read: ${messageOf(error)}`;
    }
    // Reading files may have installed packages.
    this.#packages = this.#reads === reads ? packages : await this.#source.packages();
    return { ...this.state, problem, packagesChanged };
  }

  /** These files turned out to be unusable, for the given reasons. */
  refuse(problems: ReadonlyMap<string, string>): void {
    for (const [file, problem] of problems) {
      const entry = this.#entries.get(file);
      if (entry) entry.outcome = { kind: "failed", problem, names: [] };
    }
  }

  /** Reads until no file is left to read or to wait for. */
  async #settle(): Promise<void> {
    let missing = new Set<string>();
    for (let round = 0; round < ROUNDS_MAX; round++) {
      const listed = await this.#source.list();
      const names = new Set(listed.map(({ file }) => file));
      const gone = [...this.#entries.keys()].filter((file) => !names.has(file));
      for (const file of gone) if (missing.has(file)) this.#entries.delete(file);
      const hasNewGaps = gone.some((file) => !missing.has(file));
      missing = new Set(gone);
      const unread: HandlerFile[] = [];
      const tried: HandlerFile[] = [];
      for (const file of listed) {
        const need = await this.#needOf(file);
        if (need === "read") unread.push(file);
        else if (need === "try again") tried.push(file);
      }
      // Files that could not be read before delay no others.
      if (unread.length > 0) await this.#read([...unread, ...tried], new Set(unread));
      else if (tried.length > 0) await this.#read(tried, new Set(tried));
      else if (!hasNewGaps) return;
      else await delay(ROUND_MS, { clock: this.#source.clock });
    }
  }

  async #needOf(file: HandlerFile): Promise<"read" | "try again" | null> {
    const entry = this.#entries.get(file.file);
    if (entry === undefined) return "read";
    if (entry.reading) {
      // It is being read, with its text from the beginning of the reading.
      const { writtenAtMs } = await this.#source.stampOf(file.url);
      return writtenAtMs > entry.begunAtMs + WRITE_TIME_MS ? "read" : null;
    }
    if (entry.stamps === null) return "read";
    const isOpen = entry.outcome?.kind === "described" && entry.outcome.code.open === true;
    if (isOpen && entry.look < this.#scans) return "read";
    for (const [url, text] of entry.stamps) {
      if ((await this.#source.stampOf(url)).text === text) continue;
      entry.stamps = null;
      return "read";
    }
    return entry.outcome?.kind === "failed" && entry.look < this.#scans ? "try again" : null;
  }

  /** Resolves when all `awaited` files are read or late; the others are added when they are read. */
  #read(files: readonly HandlerFile[], awaited: Set<HandlerFile>): Promise<void> {
    const reading = {};
    this.#reads++;
    for (const file of files) this.#begin(file, reading);
    return new Promise((resolve) => {
      const enough = () => {
        awaited.clear();
        timer.cancel();
        resolve();
      };
      let timer = this.#source.clock.after(QUIET_MS, enough);
      const settle = (file: HandlerFile) => {
        if (awaited.delete(file) && awaited.size === 0) enough();
      };
      const entryOf = ({ file }: HandlerFile) => {
        const entry = this.#entries.get(file);
        return entry?.reading === reading ? entry : undefined; // (executor.B2)
      };
      const listener: ReadListener = {
        begun: (file, atMs) => {
          const entry = entryOf(file);
          if (entry) entry.begunAtMs = atMs;
        },
        late: settle,
        read: async (file, result) => {
          const entry = entryOf(file);
          if (entry) await this.#keep(entry, result);
          if (!awaited.has(file)) return entry && this.#arrive(entry);
          timer.cancel();
          timer = this.#source.clock.after(QUIET_MS, enough);
          settle(file);
        },
      };
      if (awaited.size === 0) enough();
      this.#source.read(files, listener).catch((error) => {
        for (const file of files) listener.read(file, { kind: "lost", why: messageOf(error) });
      });
    });
  }

  #begin(file: HandlerFile, reading: object): void {
    const { outcome = null, stamps = null, look, disturbed = 0 } = this.#entries.get(file.file) ??
      {};
    this.#entries.set(file.file, {
      file,
      reading,
      outcome,
      begunAtMs: Infinity,
      stamps: null,
      look: this.#scans,
      again: stamps !== null,
      disturbed: look === this.#scans ? disturbed : 0,
    });
  }

  /** A slow file was read; if it was written meanwhile, it has to be read again (executor.B1). */
  #arrive(entry: FileEntry): void {
    if (entry.reading !== null || this.#entries.get(entry.file.file) !== entry) return;
    if (entry.stamps === null && entry.disturbed < ROUNDS_MAX) {
      void this.#read([entry.file], new Set());
    } else this.#arrived();
  }

  /** Stores a result, with the stamps that its modules had then (executor.B1). */
  async #keep(entry: FileEntry, result: ReadResult): Promise<void> {
    const { file, reading, begunAtMs } = entry;
    const code = "code" in result ? result.code : NO_CODE;
    const own = new Set([file.url, ...Object.keys(code.texts)]);
    const stamps = await Promise.all(
      Array.from(
        own.union(new Set(filesOf(code))),
        async (url) => [url, await this.#source.stampOf(url)] as const,
      ),
    );
    const version = code.open
      ? `scan ${entry.look}`
      : stamps.filter(([url]) => !own.has(url)).map(([, { text }]) => text).join("|");
    const outcome: FoundModule["outcome"] = result.kind === "described"
      ? { ...result, code: this.#shared(entry, version === "" ? code : { ...code, version }) }
      : await this.#source.explain(file, result);
    if (entry.reading !== reading) return; // (executor.B2)
    entry.reading = null;
    // Packages may have been installed only now.
    const written = stamps.some(([url, { writtenAtMs }]) =>
      own.has(url) && writtenAtMs >= begunAtMs - WRITE_TIME_MS
    );
    entry.stamps = written ? null : new Map(stamps.map(([url, { text }]) => [url, text]));
    if (written && ++entry.disturbed < ROUNDS_MAX) return; // (executor.B1)
    entry.outcome = outcome;
  }

  /** `code` with texts shared with other files, once in memory; the identical object as before, if nothing changed. */
  #shared({ outcome }: FileEntry, code: HandlerCode): HandlerCode {
    if (outcome?.kind === "described" && isSameCode(outcome.code, code)) return outcome.code;
    const texts = { ...code.texts };
    for (const { outcome } of this.#entries.values()) {
      if (outcome?.kind !== "described") continue;
      for (const url in texts) {
        const text = outcome.code.texts[url];
        if (text !== undefined && text === texts[url]) texts[url] = text;
      }
    }
    return { ...code, texts };
  }
}

/** Files that are part of the code but not stored as text. */
function filesOf(code: HandlerCode): string[] {
  return code.imports.filter((url) => url.startsWith("file:"));
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
