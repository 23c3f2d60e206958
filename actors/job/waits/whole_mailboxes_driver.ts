/**
 * WholeMailboxes: a store whose jobs have the pages of their mailboxes behind their heads (../stored/pages.ts).
 *
 * Intuition: pages don't change, so a node keeps those that it has read or written lately, and reads only the others.
 *
 * Invariants: waits.PG4. With these reads, a job has all the signals that its version has. Its head has a digest of
 * its pages, so none is taken from memory that the store has lost or deleted. waits.PG5. Pages count towards the size of a
 * search's answer.
 * @module
 */
import type { ActorId } from "../../../runtime/ids.ts";
import { PAGE_BYTES_MAX } from "../../../runtime/limits.ts";
import type { CacheSection, SpareCache } from "../../../runtime/memory/spare_cache_driver.ts";
import type { Snapshot } from "../../../runtime/snapshot.ts";
import type { FindQuery, FoundPage, Store, Write } from "../../../runtime/store/port.ts";
import { JOB_KIND } from "../codec.ts";
import { digestWith, markIn, PAGE_BREAK, pagesStream } from "../stored/pages.ts";
import type { PageMark } from "./state.ts";

/** What a cached page takes beside its text. */
const PAGE_BYTES = 100;

/** The first pages of a journal, each with the digest up to it. */
interface KnownPages {
  readonly series: number;
  readonly lines: readonly { readonly text: string; readonly digest: number }[];
}

export function withWholeMailboxes(store: Store, cache: SpareCache): Store {
  const pages = new PageCache(store, cache.section(bytesOf));
  return {
    ...store,
    apply: (batch) =>
      store.apply(batch.some(hasPagesBehind) ? batch.map((one) => pages.asStored(one)) : batch),
    load: (ids, options) =>
      store.load(ids, options).then((found) => found.some(lacksPages) ? pages.all(found) : found),
    find: (query) => pages.find(query),
  };
}

function hasPagesBehind(write: Write): write is Extract<Write, { readonly kind: "transition" }> {
  return write.kind === "transition" && write.head.includes(PAGE_BREAK);
}

function lacksPages(snapshot: Snapshot | undefined): snapshot is Snapshot {
  return snapshot?.kind === JOB_KIND && markIn(snapshot.head) !== undefined;
}

function withLines(first: KnownPages["lines"], texts: readonly string[]): KnownPages["lines"] {
  let digest = first.at(-1)?.digest ?? 0;
  return first.concat(texts.map((text) => ({ text, digest: digest = digestWith(digest, text) })));
}

function bytesOf({ lines }: KnownPages): number {
  return lines.reduce((sum, { text }) => sum + text.length + PAGE_BYTES, 0);
}

class PageCache {
  constructor(private readonly store: Store, private readonly known: CacheSection<KnownPages>) {}

  /** The write without the pages behind its head. A page that it adds is kept, even if it then fails (waits.PG4). */
  asStored(write: Write): Write {
    if (!hasPagesBehind(write)) return write;
    const head = write.head.slice(0, write.head.indexOf(PAGE_BREAK));
    const mark = markIn(head)!;
    const { stream, texts = [] } = write.carries?.lines ?? {};
    const lines = mark.count === 1 ? [] : this.known.get(write.id)?.lines;
    if (stream === pagesStream(mark) && lines?.length === mark.count - 1) {
      this.known.set(write.id, { series: mark.series, lines: withLines(lines, texts) });
    }
    return { ...write, head };
  }

  all(found: readonly (Snapshot | undefined)[]): Promise<(Snapshot | undefined)[]> {
    return Promise.all(found.map((one) => lacksPages(one) ? this.#whole(one) : one));
  }

  async find(query: FindQuery): Promise<FoundPage> {
    const page = await this.store.find(query);
    if (!page.snapshots.some(lacksPages)) return page;
    let chars = 0;
    const fitting = page.snapshots.findIndex((one) => {
      chars += one.head.length + one.body.length + (markIn(one.head)?.chars ?? 0);
      return chars > PAGE_BYTES_MAX;
    }) + 1;
    if (fitting > 0 && fitting < page.snapshots.length) { // (waits.PG5)
      return await this.find({ ...query, limit: fitting });
    }
    const snapshots = await this.all(page.snapshots);
    return { ...page, snapshots: snapshots.filter((one) => one !== undefined) };
  }

  /**
   * Undefined: the job was deleted meanwhile. If pages are missing for good, its body is empty, so that it counts as
   * unreadable and doesn't go on with a part of its signals.
   */
  async #whole(snapshot: Snapshot): Promise<Snapshot | undefined> {
    const { id, head, version } = snapshot;
    const mark = markIn(head)!;
    const known = this.known.get(id);
    const text = known?.series === mark.series && await this.#read(id, mark, known.lines) ||
      await this.#read(id, mark, []);
    if (text !== undefined) return { ...snapshot, head: head + text };
    // A later version has other pages, or none.
    const [later] = await this.store.load([id]);
    if (later?.version === version) return { ...snapshot, body: "" };
    return lacksPages(later) ? await this.#whole(later) : later;
  }

  /** Undefined: `first` and the journal's later lines are not the pages of `mark` (waits.PG4). */
  async #read(
    id: ActorId,
    mark: PageMark,
    first: KnownPages["lines"],
  ): Promise<string | undefined> {
    let lines = first;
    while (lines.length < mark.count) {
      const [after, limit] = [lines.length, mark.count - lines.length];
      const read = await this.store.journal({ id, stream: pagesStream(mark), after, limit });
      if (read.length === 0) return undefined;
      lines = withLines(lines, read.map(({ text }) => text));
    }
    if (lines[mark.count - 1]?.digest !== mark.digest) return undefined;
    this.known.set(id, { series: mark.series, lines });
    return lines.slice(0, mark.count).map(({ text }) => PAGE_BREAK + text).join("");
  }
}
