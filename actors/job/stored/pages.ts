/**
 * Pages: the stored form of a long mailbox, and of the idempotency keys of its signals.
 *
 * Intuition: they are lines of a journal, and the head only says which of their entries still count. In memory, a head
 * is followed by these lines, so whoever decodes a job gets its whole mailbox (../waits/whole_mailboxes_driver.ts).
 *
 * Invariant: job.C4. Any mailbox can be written with any pages. What they lack in its order stays in the head.
 * Not here: when a page is written (../waits/paging.ts).
 * @module
 */
import { invariant } from "../../../runtime/fault.ts";
import { fnv1a } from "../../../runtime/ids.ts";
import { withFields } from "../../../runtime/unreadable.ts";
import {
  checkSignals,
  type JobWaits,
  NO_WAITS,
  type Page,
  type PageMark,
  type Pages,
} from "../waits/state.ts";

/** It begins each page in memory. JSON texts don't contain it. */
export const PAGE_BREAK = "\x1e";

/**
 * Where a list has its paged entries: how many of the head's come before them, how many entries of the pages are
 * skipped, and a bit for each later one that is gone, in hexadecimal.
 */
type Layout = readonly [front: number, skipped: number, gone: string];

/** The head's field. */
interface StoredPages extends PageMark {
  readonly mailbox: Layout;
  readonly keys: Layout;
}

/** A list, as parts of the head and of pages. */
export interface Split<Entry> {
  readonly front: readonly Entry[];
  readonly paged: readonly Entry[];
  readonly rear: readonly Entry[];
  readonly layout: Layout;
}

const NO_CONTENT = { text: "", mailbox: [], keys: [] } as const;

export function pagesStream({ series }: Pick<PageMark, "series">): string {
  return `signals-${series}`;
}

/** A journal without pages. */
export function noPages(series: number): Pages {
  return { series, count: 0, chars: 0, digest: 0, content: NO_CONTENT };
}

export function digestWith(digest: number, line: string): number {
  return fnv1a(`${digest} ${line}`) >>> 0;
}

/** The pages with one more, and its line. */
export function withPage(
  { series, count, chars, digest, content }: Pages,
  page: Page,
): { readonly pages: Pages; readonly line: string } {
  const line = JSON.stringify(page);
  const pages = {
    series,
    count: count + 1,
    chars: chars + line.length,
    digest: digestWith(digest, line),
    content: joined(`${content!.text}${PAGE_BREAK}${line}`, [content!, page]),
  };
  return { pages, line };
}

function joined(text: string, parts: readonly Page[]): NonNullable<Pages["content"]> {
  return {
    text,
    mailbox: ([] as Page["mailbox"]).concat(...parts.map(({ mailbox }) => mailbox)),
    keys: ([] as Page["keys"]).concat(...parts.map(({ keys }) => keys)),
  };
}

/** Signals are compared by identity: equal ones can come twice (job.C4). */
export function split<Entry>(list: readonly Entry[], entries: readonly Entry[]): Split<Entry> {
  const first = firstAmong(list, entries);
  if (first < 0) return { front: [], paged: [], rear: list, layout: [0, entries.length, ""] };
  const skipped = entries.indexOf(list[first]!);
  let [end, gone] = [first, 0n];
  for (let at = skipped; at < entries.length; at++) {
    if (entries[at] === list[end]) end++;
    else gone |= 1n << BigInt(at - skipped);
  }
  return {
    front: list.slice(0, first),
    paged: list.slice(first, end),
    rear: list.slice(end),
    layout: [first, skipped, gone === 0n ? "" : gone.toString(16)],
  };
}

/** The index of the list's first entry that is among `entries`, or -1. Mostly it is 0, which needs no set. */
function firstAmong<Entry>(list: readonly Entry[], entries: readonly Entry[]): number {
  if (entries.includes(list[0]!)) return 0;
  const known = new Set(entries);
  return list.findIndex((entry) => known.has(entry));
}

function merged<Entry>(
  own: readonly Entry[],
  entries: readonly Entry[],
  [front, skipped, gone]: Layout,
): Entry[] {
  const bits = BigInt(`0x0${gone}`).toString(2);
  const paged = entries.slice(skipped).filter((_, at) => bits[bits.length - 1 - at] !== "1");
  return own.slice(0, front).concat(paged, own.slice(front));
}

/** What the head has of these waits and pages, and the text that follows it in memory. */
export function encodePages(
  waits: JobWaits = NO_WAITS,
  { content, ...mark }: Pages,
): { readonly waits: JobWaits; readonly field: StoredPages; readonly text: string } {
  invariant(content !== undefined, "a job was read without the pages of its mailbox");
  const mailbox = split(waits.mailbox, content.mailbox);
  const keys = split(waits.keys, content.keys);
  return {
    waits: {
      ...waits,
      mailbox: [...mailbox.front, ...mailbox.rear],
      keys: [...keys.front, ...keys.rear],
    },
    field: { ...mark, mailbox: mailbox.layout, keys: keys.layout },
    text: content.text,
  };
}

/** Reverses {@link encodePages}. Without the text, the waits have only what the head has. Throws if they are damaged. */
export function decodePages(
  waits: JobWaits = NO_WAITS,
  { field, text }: { readonly field: unknown; readonly text: string },
): { readonly waits: JobWaits; readonly pages: Pages } {
  const { mailbox, keys, ...mark } = readField(field);
  if (text === "") return { waits, pages: mark };
  const content = contentOf(text);
  return {
    waits: {
      ...waits,
      mailbox: merged(waits.mailbox, content.mailbox, mailbox),
      keys: merged(waits.keys, content.keys, keys),
    },
    pages: { ...mark, content },
  };
}

/** The pages that a stored head names; undefined: none, or it can't be read. */
export function markIn(head: string): PageMark | undefined {
  if (!head.includes(',"J":{')) return undefined;
  try {
    return readField(JSON.parse(head).J);
  } catch {
    return undefined;
  }
}

function readField(field: unknown): StoredPages {
  return withFields(field as StoredPages, {
    series: "number",
    count: "number",
    chars: "number",
    digest: "number",
    mailbox: "array",
    keys: "array",
  });
}

/** A job is decoded several times for each signal, with the same pages or one more. */
let latest: NonNullable<Pages["content"]> = NO_CONTENT;

function contentOf(text: string): NonNullable<Pages["content"]> {
  const known = text.slice(0, latest.text.length) === latest.text ? latest : NO_CONTENT;
  if (known.text.length === text.length) return known;
  const pages = text.slice(known.text.length + 1).split(PAGE_BREAK).map((line) => {
    const page = withFields(JSON.parse(line) as Page, { mailbox: "array", keys: "array" });
    checkSignals(page.mailbox);
    return page;
  });
  return latest = joined(text, [known, ...pages]);
}
