/**
 * Numbered: a search among the jobs whose ids are a prefix and a number, such as the children of a fan-out. It reads
 * them by their ids, so its cost doesn't depend on the store's other jobs.
 *
 * A job's number, counted from 1, takes the place of its serial in a cursor.
 * @module
 */
import { decodeJob, isPurged } from "../../../actors/job/codec.ts";
import { isActorId } from "../../../runtime/ids.ts";
import { LOAD_IDS_MAX, PAGE_BYTES_MAX } from "../../../runtime/limits.ts";
import type { Snapshot } from "../../../runtime/snapshot.ts";
import { decodeCursor, encodeCursor } from "../../../runtime/store/cursor.ts";
import type { FindQuery, FoundPage } from "../../../runtime/store/port.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import { ifReadable } from "../../../runtime/unreadable.ts";
import { readEach } from "../read_each.ts";
import type { JobFilter } from "../requests.ts";

type Searching = Pick<ActorSystem, "find" | "tallies" | "labelCounts">;

/** What searches for the jobs of `filter`: `system` itself, unless they are numbered. */
export function searching(system: ActorSystem, { idPrefix = "", idCount }: JobFilter): Searching {
  if (idCount === undefined) return system;
  return {
    find: (query) => findNumbered(system, query, { idPrefix, idCount }),
    tallies: (kind) => system.tallies(kind),
    labelCounts: (query) => system.labelCounts(query),
  };
}

async function findNumbered(
  system: Pick<ActorSystem, "readAll">,
  query: FindQuery,
  { idPrefix, idCount }: { readonly idPrefix: string; readonly idCount: number },
): Promise<FoundPage> {
  const passed = query.cursor === undefined ? undefined : decodeCursor(query.cursor);
  const [first, step] = query.order === "oldest"
    ? [passed ?? 0, 1]
    : [Math.min(idCount, (passed ?? Infinity) - 1) - 1, -1];
  const left = Math.max(0, step > 0 ? idCount - first : first + 1);
  const length = Math.min(left, LOAD_IDS_MAX);
  const ids = Array.from({ length }, (_, at) => `${idPrefix}${first + at * step}`);
  const indexed = await system.readAll(ids.filter(isActorId), { indexOnly: true });
  const isMeant = (one: Snapshot | undefined): one is Snapshot => !!one && meets(one, query);
  const meant = indexed.filter(isMeant).map(({ id }) => id);
  const cursorBehind = (at: number) => at + 1 < left ? encodeCursor(first + at * step + 1) : null;
  const snapshots: Snapshot[] = [];
  let chars = 0;
  for await (const one of readEach(system, meant.slice(0, query.limit))) {
    if (isMeant(one) && ifReadable(() => decodeJob(one))) snapshots.push(one);
    chars += one.head.length + one.body.length;
    if (chars >= PAGE_BYTES_MAX) return { snapshots, cursor: cursorBehind(ids.indexOf(one.id)) };
  }
  const end = meant.length > query.limit ? ids.indexOf(meant[query.limit]!) : length;
  return { snapshots, cursor: cursorBehind(end - 1) };
}

function meets(snapshot: Snapshot, query: FindQuery): boolean {
  const { kind, labels, anyOf, fromMs = -Infinity, toMs = Infinity } = query;
  const has = (label: string) => snapshot.index.labels.includes(label);
  return snapshot.kind === kind && !isPurged(snapshot) && labels.every(has) &&
    (anyOf?.some(has) ?? true) && snapshot.createdAtMs >= fromMs && snapshot.createdAtMs < toMs;
}
