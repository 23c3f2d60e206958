/**
 * Search: one page of actors, in the order of their serials.
 *
 * A page walks the index of one label, and checks the other conditions on each actor. To bound its work (store.S7), it
 * first asks how far a fixed number of entries reach in each label's index, and takes the label that reaches furthest,
 * which is the rarest. The page also ends after a few large actors.
 * @module
 */
import { PAGE_BYTES_MAX } from "../../limits.ts";
import { LARGE_LABEL, type Snapshot } from "../../snapshot.ts";
import { bytesOfDraft } from "../batch.ts";
import { encodeCursor } from "../cursor.ts";
import type { FindQuery, FoundPage } from "../port.ts";
import type { Reader } from "./connection.ts";
import type { Document } from "./deps.ts";
import { type ActorDocument, ANY_LABEL, snapshotOf, WITHOUT_TEXTS } from "./documents.ts";
import { LARGE_VISITS_MAX, SEARCH_VISITS_MAX, TEXT_VISITS_MAX } from "./limits.ts";
import { type SerialRange, serialsBetween } from "./serials.ts";

/** An actor must have one of these labels. */
type Term = readonly (string | typeof ANY_LABEL)[];

/** The term whose index is walked, and the serial at which the page ends; null: at the end of the range. */
interface Walk {
  readonly term: Term;
  readonly end: number | null;
}

/** See `Store.find`. `passed` is the serial in its cursor. */
export async function find(
  reader: Reader,
  query: FindQuery,
  passed: number | null,
): Promise<FoundPage> {
  if (query.anyOf?.length === 0) return { snapshots: [], cursor: null };
  const range = afterCursor(await serialsBetween(reader, query), passed, query);
  const terms: Term[] = query.labels.map((label) => [label]);
  if (query.anyOf !== undefined) terms.push(query.anyOf);
  if (terms.length === 0) terms.push([ANY_LABEL]);
  const conditions = conditionsOf(query);
  // Without their texts, the size of the answer doesn't bound the actors that the server reads.
  const isShort = !query.indexOnly || query.limit <= LARGE_VISITS_MAX.search;
  const { term, end } = terms.length === 1 && conditions.length === 0 && isShort
    ? { term: terms[0] as Term, end: null }
    : await boundedWalk(reader, { query, range, terms });

  // As expressions, the other terms can't be taken for the bounds of the index.
  for (const other of terms.filter((one) => one !== term)) {
    const shared = { $setIntersection: ["$a", { $literal: other }] };
    conditions.push({ $expr: { $gt: [{ $size: shared }, 0] } });
  }
  const walked = end === null
    ? range
    : { ...range, [query.order === "newest" ? "min" : "max"]: end };
  const found = reader.collections.actors.find(
    { $and: [entriesOf(query, term, walked), ...conditions] },
    {
      ...reader.options,
      ...inOrder(query),
      ...(query.indexOnly && { projection: WITHOUT_TEXTS }),
      limit: query.limit + 1,
      batchSize: query.limit + 2,
    },
  );
  return await pageOf(found, { limit: query.limit, end });
}

function afterCursor(
  { min, max }: SerialRange,
  passed: number | null,
  { order }: FindQuery,
): SerialRange {
  if (passed === null) return { min, max };
  return order === "newest"
    ? { min, max: Math.min(max, passed - 1) }
    : { min: Math.max(min, passed + 1), max };
}

/** The conditions that no index answers. */
function conditionsOf({ fromMs, toMs, text }: FindQuery): Document[] {
  const conditions: Document[] = [];
  if (fromMs !== undefined) conditions.push({ c: { $gte: fromMs } });
  if (toMs !== undefined) conditions.push({ c: { $lt: toMs } });
  if (text !== undefined) {
    const $regex = text.replace(/[^a-z0-9]/g, (char) => `\\x{${char.charCodeAt(0).toString(16)}}`);
    conditions.push({
      $or: ["_id", "h", "b"].map((field) => ({ [field]: { $regex, $options: "i" } })),
    });
  }
  return conditions;
}

function entriesOf({ kind }: FindQuery, term: Term, { min, max }: SerialRange): Document {
  return { k: kind, a: { $in: term }, n: { $gte: min, $lte: max } };
}

function inOrder({ order }: FindQuery) {
  return { hint: "labels", sort: { n: order === "newest" ? -1 : 1 } } as const;
}

interface WalkQuery {
  readonly query: FindQuery;
  readonly range: SerialRange;
  readonly terms: readonly Term[];
}

async function boundedWalk(reader: Reader, asked: WalkQuery): Promise<Walk> {
  const hasText = asked.query.text !== undefined;
  const { term, end } = await furthestWalk(
    reader,
    asked,
    hasText ? TEXT_VISITS_MAX : SEARCH_VISITS_MAX,
  );
  const large = await furthestWalk(
    reader,
    { ...asked, terms: [[LARGE_LABEL]] },
    hasText ? LARGE_VISITS_MAX.text : LARGE_VISITS_MAX.search,
  );
  if (end === null || large.end === null) return { term, end: end ?? large.end };
  return { term, end: (asked.query.order === "newest" ? Math.max : Math.min)(end, large.end) };
}

/** Of the term whose first `visits` entries reach furthest. */
async function furthestWalk(
  { collections, options }: Reader,
  { query, range, terms }: WalkQuery,
  visits: number,
): Promise<Walk> {
  const direction = inOrder(query).sort.n;
  let best = { term: terms[0] as Term, end: -direction * Infinity };
  for (const term of terms) {
    const last = await collections.actors.findOne(entriesOf(query, term, range), {
      ...options,
      ...inOrder(query),
      projection: { _id: 0, n: 1 },
      skip: visits,
    });
    if (last === null) return { term, end: null };
    if (direction * last.n > direction * best.end) best = { term, end: last.n };
  }
  return best;
}

async function pageOf(
  found: AsyncIterable<ActorDocument>,
  { limit, end }: { readonly limit: number; readonly end: number | null },
): Promise<FoundPage> {
  const snapshots: Snapshot[] = [];
  let [bytes, passed] = [0, 0];
  for await (const actor of found) {
    if (snapshots.length === limit || bytes >= PAGE_BYTES_MAX) {
      return { snapshots, cursor: encodeCursor(passed) };
    }
    const snapshot = snapshotOf(actor);
    snapshots.push(snapshot);
    bytes += bytesOfDraft(snapshot);
    passed = actor.n;
  }
  return { snapshots, cursor: end === null ? null : encodeCursor(end) };
}
