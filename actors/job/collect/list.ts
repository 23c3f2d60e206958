/**
 * List: the payload of a collected job, which takes items until the job starts or is full.
 *
 * Invariants: collect.L1. Items are only appended, and an id is in a list at most once. collect.L2. A list has at most
 * `size` items, and no more bytes than a payload may have. collect.L3. A list that has closed never opens again.
 * Not here: how the items are stored (additions.ts), and which job gets them (services/jobs/submit/collector.ts).
 * @module
 */
import { utf8Bytes } from "../../../runtime/json/text.ts";
import type { ItemList, JobSpec } from "../spec.ts";

/** Each addition may take a line of a journal, which keeps no more than this. */
export const LIST_ITEMS_MAX = 1_000;

/** What is open of a list before its first item. */
export const NO_ITEMS: Required<ItemList>["open"] = { ids: "", lines: 0, bytes: "[".length };

/** One event on its way into a list. */
export interface Item {
  /** JSON text. */
  readonly payload: string;
  /** A hash by which a repetition is recognised (receipts_driver.ts); absent: its sender has given it no name. */
  readonly id?: string | undefined;
}

/** A job, or a submission, whose list takes items. */
export type OpenSpec<Spec = JobSpec> = Spec & {
  readonly collect: ItemList & Required<Pick<ItemList, "open">>;
};

type Collecting = Partial<Pick<JobSpec, "collect">>;

export function isOpen<Spec extends Collecting>(spec: Spec): spec is OpenSpec<Spec> {
  return spec.collect !== undefined && spec.collect !== false && spec.collect.open !== undefined;
}

/** Tells whether this is a submission whose payload is one item. No such spec is stored as a job. */
export function isItem<Spec extends Collecting>(spec: Spec): spec is OpenSpec<Spec> {
  return isOpen(spec) && spec.collect.count === 0;
}

/** The spec of an item that becomes a job by itself, such as a failed one. Its handler gets a list of one. */
export function uncollected(spec: JobSpec): JobSpec {
  const { collect: _, ...plain } = spec;
  return isItem(spec) ? plain : spec;
}

/** Tells whether the job's payload is a list of items. A user may have replaced it with something else. */
export function hasList({ collect, payload }: Pick<JobSpec, "collect" | "payload">): boolean {
  return collect !== undefined && payload.startsWith("[");
}

/** Tells whether the job's handler declares `collect`. */
export type Collects = (job: Pick<JobSpec, "name" | "queue">) => boolean;

/**
 * The spec of a job that continues as new with this payload. A handler that collects has got a list, even if the job is
 * from before its declaration, so the list that it passes on is a whole one.
 */
export function withContinuedList(spec: JobSpec, collects: Collects): JobSpec {
  const isUnmarked = spec.collect === undefined && spec.payload.startsWith("[");
  return isUnmarked && collects(spec) ? { ...spec, collect: false } : spec;
}

/** What came of offering items to a list. */
export interface Offer {
  /** The first items, as far as they fit and are new. */
  readonly taken: readonly Item[];
  /** The item behind those is in the list already. */
  readonly isNextKnown: boolean;
  /** The list can't take the item behind those, or any other. */
  readonly isFull: boolean;
}

/** (collect.L1, collect.L2) An empty list takes its first item whatever its size, which was checked when it came. */
export function offer({ collect }: OpenSpec, items: readonly Item[]): Offer {
  const { count, size, bytesMax, open } = collect;
  let { bytes } = open;
  for (const [at, { id, payload }] of items.entries()) {
    const isNextKnown = id !== undefined && open.ids.includes(id);
    bytes += utf8Bytes(payload) + 1;
    if (isNextKnown || count + at === size || count + at > 0 && bytes > bytesMax) {
      return { taken: items.slice(0, at), isNextKnown, isFull: !isNextKnown };
    }
  }
  return { taken: items, isNextKnown: false, isFull: count + items.length === size };
}

/** Some items as they are appended to a list. */
export interface Addition {
  readonly count: number;
  /** Without separators: they have one length, and are too long to match by chance. */
  readonly ids: string;
  /** With commas between them. */
  readonly payloads: string;
}

export function additionOf(items: readonly Item[]): Addition {
  return {
    count: items.length,
    ids: items.map(({ id = "" }) => id).join(""),
    payloads: items.map(({ payload }) => payload).join(),
  };
}

/** `lines`: how many lines of the list's journal the result includes. */
export function withAddition(spec: OpenSpec, addition: Addition, lines: number): OpenSpec {
  const { payload, collect } = spec;
  const before = collect.count === 0 ? "[" : `${payload.slice(0, -1)},`;
  const bytes = collect.open.bytes + utf8Bytes(addition.payloads) + 1;
  const open = { ids: collect.open.ids + addition.ids, lines, bytes };
  return {
    ...spec,
    payload: `${before}${addition.payloads}]`,
    collect: { ...collect, count: collect.count + addition.count, open },
  };
}

/** (collect.L3) */
export function closed({ collect: { open: _, ...collect }, ...spec }: OpenSpec): JobSpec {
  return { ...spec, collect };
}

/** What to do for a job that must not be an item. */
export const AS_LIST = "send a list as the payload, with collect: false";

/** Why a job of `place` can't be an item. */
export function notCollected(name: string, place: string): string {
  return `the job of ${place} can't be collected, as this request or the handler ${name} asks. ` +
    `To run it alone, ${AS_LIST}. To collect it, run a handler that passes it to ctx.submit`;
}

/** Why the job can't get this payload; undefined: it can. */
export function whyNotReplaced(spec: JobSpec, payload = spec.payload): string | undefined {
  if (!isOpen(spec) || payload === spec.payload) return undefined;
  return "its list still takes items, and a new payload would drop those that have come since you " +
    "read it: cancel the job, read its list again, and retry it with your payload";
}
