/**
 * FindJobs: the stored jobs of a filter, for lists, counts and bulk commands alike.
 *
 * Bound: a call reads a few pages of the store, each a short time slice, and returns a cursor. Nothing goes on between
 * calls, so a search stops when its client stops asking.
 * @module
 */
import { JOB_KIND } from "../../../actors/job/codec.ts";
import { isControlTally } from "../../../actors/job/stored/indexing.ts";
import { isCommandName } from "../../../actors/queue/own_traffic.ts";
import { delay } from "../../../runtime/async.ts";
import type { Clock } from "../../../runtime/clock.ts";
import { utf8Bytes } from "../../../runtime/json/text.ts";
import { PAGE_BYTES_MAX } from "../../../runtime/limits.ts";
import type { Snapshot } from "../../../runtime/snapshot.ts";
import type { FoundPage, ReadOptions } from "../../../runtime/store/port.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import type { JobFilter, JobListQuery } from "../requests.ts";
import { queuesWithin, searchOf } from "../search.ts";
import { alternativesOf, comparisonOf, needsComparing, storedPartOfFilter } from "./compare.ts";
import { labelsFor, NOTHING } from "./waiting_for.ts";

/** Pages of the store for one call; those of a search for a text are shorter. */
const PAGES_MAX = 5;
const TEXT_PAGES_MAX = 25;
/** Jobs that are read at once to compare their texts: ~1 ms. */
const COMPARED_MAX = 100;
/** Characters that are parsed before other work gets a turn: ~10 ms. */
const SLICE_CHARS = 128 * 1024;
/** A call ends with the page that brings its jobs to so many bytes. */
const FOUND_BYTES_MAX = 2 * PAGE_BYTES_MAX;
/** The same for all that it has read, in characters: they are garbage afterwards. */
const READ_CHARS_MAX = 4 * PAGE_BYTES_MAX;

/**
 * Up to `limit` jobs; fewer, even none, before the end. A filter that needs comparing reads heads and
 * bodies even with `indexOnly`. With a `clock`, other work goes on between payloads that are parsed. Rejects with `Fault`.
 */
export async function findJobs(
  system: Pick<ActorSystem, "find" | "tallies" | "labelCounts">,
  { filter, order, limit, cursor, indexOnly, ...whose }: JobListQuery & ReadOptions,
  clock?: Pick<Clock, "after" | "wallMs">,
): Promise<FoundPage> {
  const awaited = await labelsFor(system, filter.waitingFor);
  const readsJobs = needsComparing(filter) || awaited.length > 1;
  let compares = readsJobs || filter.waitingFor === NOTHING;
  const search = searchOf(filter);
  const text = storedPartOfFilter(filter);
  const isHidden = ({ index }: Snapshot) => !namesControl(filter) && isControlTally(index.tally);
  const meetsFilter = comparisonOf(filter, clock?.wallMs());
  const isAlike = (snapshot: Snapshot) => !isHidden(snapshot) && meetsFilter(snapshot);
  const anyOf = awaited.length > 1 ? awaited : alternativesOf(filter);
  const query = {
    kind: JOB_KIND,
    order,
    ...search,
    ...(awaited.length === 1 && { labels: [...search.labels, ...awaited] }),
    ...(text !== undefined && { text }),
    ...(indexOnly && !readsJobs && { indexOnly }),
    ...(anyOf ? { anyOf } : await queuesWithin(system, JOB_KIND, whose)),
  };
  const snapshots: Snapshot[] = [];
  let next: string | null | undefined = cursor;
  let step = COMPARED_MAX;
  let pages = compares ? TEXT_PAGES_MAX : PAGES_MAX;
  let [bytes, readChars] = [0, 0];
  while (pages > 0 && bytes < FOUND_BYTES_MAX && snapshots.length < limit && next !== null) {
    const room = limit - snapshots.length;
    const page: FoundPage = await system.find({
      ...query,
      limit: compares ? step : room,
      ...(next !== undefined && { cursor: next }),
    });
    const found = clock && filter.where
      ? await filterInSlices(page.snapshots, { isAlike, clock })
      : page.snapshots.filter(isAlike);
    const surplus = found[room];
    // A cursor stands behind a whole page: one that ends in time is read instead.
    if (surplus !== undefined) step = page.snapshots.indexOf(surplus);
    else {
      snapshots.push(...found);
      bytes += found.reduce((sum, { head, body }) => sum + utf8Bytes(head) + utf8Bytes(body), 0);
      next = page.cursor;
      readChars += page.snapshots.reduce(
        (sum, { head, body }) => sum + head.length + body.length,
        0,
      );
      if (!compares && page.snapshots.some(isHidden)) {
        // Thousands of revocations may lie between two jobs of users.
        [compares, pages, step] = [true, TEXT_PAGES_MAX, Math.max(room, COMPARED_MAX)];
      }
      pages = readChars < READ_CHARS_MAX ? pages - 1 : 0;
    }
  }
  return { snapshots, cursor: next ?? null };
}

/** Celery's remote control is no user's work, so only a filter that asks for it finds it. */
function namesControl({ queue, tag, failure, name = "" }: JobFilter): boolean {
  return (queue ?? tag ?? failure) !== undefined || isCommandName(name);
}

async function filterInSlices(
  snapshots: readonly Snapshot[],
  { isAlike, clock }: { isAlike: (snapshot: Snapshot) => boolean; clock: Pick<Clock, "after"> },
): Promise<Snapshot[]> {
  const found: Snapshot[] = [];
  let chars = 0;
  for (const snapshot of snapshots) {
    if (chars >= SLICE_CHARS) {
      await delay(0, { clock });
      chars = 0;
    }
    chars += snapshot.body.length;
    if (isAlike(snapshot)) found.push(snapshot);
  }
  return found;
}

/** Tells whether an actor that was read by its id is a job of `filter`. */
export function isOfFilter(snapshot: Snapshot, filter: JobFilter): boolean {
  const { labels, fromMs = -Infinity, toMs = Infinity } = searchOf(filter);
  const { kind, createdAtMs, index } = snapshot;
  return kind === JOB_KIND && createdAtMs >= fromMs && createdAtMs < toMs &&
    labels.every((one) => index.labels.includes(one)) &&
    comparisonOf(filter)(snapshot);
}
