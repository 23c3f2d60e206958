/**
 * UnusedSpace: overwrites the bytes of the store's file that hold no data, and so whatever was deleted or replaced.
 *
 * SQLite leaves old rows in free pages, between the rows of a page, and in its write-ahead log. `VACUUM` would clear
 * them, but Deno allows it only with all permissions, which a node doesn't have. So the file is changed directly, by
 * the layout in https://www.sqlite.org/fileformat.html.
 *
 * Invariant: sqlite.Z1. Only bytes that SQLite never reads are changed, so it can be interrupted at any point.
 * @module
 */
import { Fault } from "../../fault.ts";
import type { Database } from "./engine/database.ts";

/** The row of `meta` that says that it was done. */
const ERASED = "erased";
const FILE_HEADER_BYTES = 100;
/** Where the file's header has the number of bytes reserved in each page, and the first page of the free list. */
const RESERVED_AT = 20;
const FREE_LIST_AT = 32;
/** The length of a b-tree page's header, by its first byte: interior and leaf pages of indexes and tables. */
const HEADER_BYTES: Readonly<Record<number, number>> = { 2: 12, 5: 12, 10: 8, 13: 8 };

/** From, and up to. */
type Span = readonly [number, number];

/** One for each open database. */
export class UnusedSpace {
  #file: Deno.FsFile | undefined;

  constructor(private readonly database: Database, private readonly path: string) {}

  /** Tells whether {@link erase} has ever been completed for this store. */
  wasErased(): boolean {
    return this.database.prepare("SELECT 1 FROM meta WHERE key = ?").get(ERASED) !== undefined;
  }

  /** Reads the whole file. Not while a backup is read. */
  erase(): void {
    const { database } = this;
    const run = (sql: string) => database.prepare(sql).all();
    database.transaction("erase", () => run(`DELETE FROM meta WHERE key = '${ERASED}'`));
    database.read("erase", () => {
      if (run("PRAGMA wal_checkpoint(TRUNCATE)")[0]?.[0] !== 0) throw damaged("its log");
      const file = this.#file ??= Deno.openSync(this.path, { read: true, write: true });
      const used = run("SELECT pageno, pagetype, unused FROM dbstat") as unknown as UsedPage[];
      erasePages(new Pages(file, run("PRAGMA page_size")[0]?.[0] as number), used);
      file.syncSync();
      // Cached pages still have the old bytes, and would be written back with them.
      run("PRAGMA shrink_memory");
    });
    database.transaction("erase", () => run(`INSERT INTO meta VALUES('${ERASED}', 1)`));
  }

  /** After the database was closed (sqlite.K3). */
  close(): void {
    this.#file?.close();
    this.#file = undefined;
  }
}

type UsedPage = readonly [number: number, type: string, unusedBytes: number];

/** (sqlite.Z1) Stops at a page that is not as it should be. */
function erasePages(pages: Pages, used: readonly UsedPage[]): void {
  const header = pages.read(1);
  if (header.getUint8(RESERVED_AT) !== 0) throw damaged("page 1");
  const seen = new Uint8Array(pages.count + 1);
  const visit = (number: number) => {
    if (seen[number] !== 0) throw damaged(`page ${number}`);
    seen[number] = 1;
  };
  for (const [number] of used) visit(number);
  for (const [number, type, unused] of used) {
    if (unused === 0) continue;
    if (type === "overflow") pages.zero(number, () => [[pages.size - unused, pages.size]]);
    else pages.zero(number, (page) => gapsOf(page, number));
  }
  for (let trunk = header.getUint32(FREE_LIST_AT); trunk !== 0;) {
    visit(trunk);
    const list = pages.read(trunk);
    const end = 8 + 4 * list.getUint32(4);
    pages.zero(trunk, () => [[end, pages.size]]);
    for (let at = 8; at < end; at += 4) {
      visit(list.getUint32(at));
      pages.zero(list.getUint32(at), () => [[0, pages.size]]);
    }
    trunk = list.getUint32(0);
  }
}

/** The space between a b-tree page's pointers and its cells, and the free blocks among the cells. */
function gapsOf(page: DataView, number: number): Span[] {
  const start = number === 1 ? FILE_HEADER_BYTES : 0;
  const headerBytes = HEADER_BYTES[page.getUint8(start)];
  if (headerBytes === undefined) throw damaged(`page ${number}`);
  let end = page.getUint16(start + 5) || 65_536;
  const gaps: Span[] = [[start + headerBytes + 2 * page.getUint16(start + 3), end]];
  for (let at = page.getUint16(start + 1); at !== 0; at = page.getUint16(at)) {
    if (at < end) throw damaged(`page ${number}`);
    end = at + Math.max(4, page.getUint16(at + 2));
    gaps.push([at + 4, end]);
  }
  return gaps;
}

/** The file, by pages, whose numbers begin with 1. */
class Pages {
  readonly count: number;

  constructor(private readonly file: Deno.FsFile, readonly size: number) {
    this.count = Math.floor(file.statSync().size / size);
  }

  read(number: number): DataView {
    const bytes = new Uint8Array(this.size);
    this.file.seekSync((number - 1) * this.size, Deno.SeekMode.Start);
    if (this.file.readSync(bytes) !== this.size) throw damaged(`page ${number}`);
    return new DataView(bytes.buffer);
  }

  /** Writes zeros over those spans of a page that have anything else. */
  zero(number: number, spansOf: (page: DataView) => readonly Span[]): void {
    const page = this.read(number);
    const spans = spansOf(page);
    if (spans.some(([from, to]) => from < 0 || from > to || to > this.size)) {
      throw damaged(`page ${number}`);
    }
    for (const [from, to] of spans) {
      const bytes = new Uint8Array(page.buffer, from, to - from);
      if (!bytes.some((byte) => byte !== 0)) continue;
      bytes.fill(0);
      this.file.seekSync((number - 1) * this.size + from, Deno.SeekMode.Start);
      for (let at = 0; at < bytes.length;) at += this.file.writeSync(bytes.subarray(at));
    }
  }
}

function damaged(part: string): Fault {
  return new Fault("store.erase", "corrupt", { message: `${part} of the store's file is damaged` });
}
