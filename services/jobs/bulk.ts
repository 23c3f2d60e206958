/**
 * Bulk: one command on every job of a filter, page by page.
 *
 * Bounds: as many jobs as the request says, `BULK_COMMANDS_IN_FLIGHT_MAX` commands at once (enough to fill the
 * store's commits), `BULK_PAGES_MAX` pages of search; the cursor goes on from there.
 * @module
 */
import { ownJob } from "../../actors/job/ownership.ts";
import type { ActorId } from "../../runtime/ids.ts";
import { FIND_LIMIT_MAX } from "../../runtime/limits.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import { AUDIT_IDS_MAX } from "../limits.ts";
import { readEach } from "./read_each.ts";
import { findJobs, isOfFilter } from "./find/find_jobs.ts";
import type { BulkRequest, JobListQuery } from "./requests.ts";
import { isJobId } from "./submit/job_ids.ts";

/** Commands of one bulk request that wait for their commit. */
export const BULK_COMMANDS_IN_FLIGHT_MAX = 128;
/** Pages of one bulk request: each may be five time slices of the store (~100 ms) without a match. */
const BULK_PAGES_MAX = 10;

const DONE: ReadonlySet<string> = new Set(["done", "stopping", "purged"]);

/** What a bulk request came to; `refused` counts every job that was not, or not surely, changed. */
export interface BulkResult {
  readonly matched: number;
  readonly done: number;
  readonly refused: number;
  readonly cursor: string | null;
  /** The first of those that matched: `AUDIT_IDS_MAX` at most. */
  readonly first: readonly string[];
}

/** Has `act` do it to up to `limit` jobs of `filter`, page by page. Rejects with `Fault` when a page can't be read. */
export async function applyToAll(
  system: Pick<ActorSystem, "find" | "tallies" | "labelCounts" | "readAll">,
  request: BulkRequest,
  act: (ids: readonly ActorId[]) => Promise<readonly { readonly kind: string }[]>,
): Promise<BulkResult> {
  let matched = 0;
  let done = 0;
  const first: string[] = [];
  let cursor: string | null | undefined = request.cursor;
  for (let pages = 0; pages < BULK_PAGES_MAX && matched < request.limit; pages++) {
    const page: IdPage = request.ids ? await named(system, request) : await found(system, {
      filter: request.filter,
      order: "oldest",
      limit: Math.min(FIND_LIMIT_MAX, request.limit - matched),
      ...(cursor === undefined ? {} : { cursor }),
    });
    const { ids } = page;
    matched += ids.length;
    first.push(...ids.slice(0, AUDIT_IDS_MAX - first.length));
    const outcomes = await act(ids);
    done += outcomes.filter(({ kind }) => DONE.has(kind)).length;
    cursor = page.cursor;
    if (cursor === null) break;
  }
  return { matched, done, refused: matched - done, cursor: cursor ?? null, first };
}

interface IdPage {
  readonly ids: readonly ActorId[];
  readonly cursor: string | null;
}

async function found(
  system: Pick<ActorSystem, "find" | "tallies" | "labelCounts">,
  query: JobListQuery,
): Promise<IdPage> {
  const { snapshots, cursor } = await findJobs(system, { ...query, indexOnly: true });
  return { ids: snapshots.map(({ id }) => id), cursor };
}

/** Those of `ids` that exist, are of the filter, and are the caller's. */
async function named(
  system: Pick<ActorSystem, "readAll">,
  { ids, filter, onBehalfOf }: BulkRequest,
): Promise<IdPage> {
  const meant: ActorId[] = [];
  for await (const one of readEach(system, [...new Set(ids)].filter(isJobId))) {
    const isOwn = onBehalfOf === undefined || ownJob(one, onBehalfOf) !== undefined;
    if (isOwn && isOfFilter(one, filter)) meant.push(one.id);
  }
  return { ids: meant, cursor: null };
}

/** Does `work` for each of `items`, a bounded number at a time; the results are in their order. */
export async function mapConcurrently<Item, Result>(
  items: readonly Item[],
  work: (item: Item) => Promise<Result>,
): Promise<readonly Result[]> {
  const results: Result[] = [];
  const queue = items.entries();
  const lane = async () => {
    for (const [at, item] of queue) results[at] = await work(item);
  };
  const lanes = Math.min(BULK_COMMANDS_IN_FLIGHT_MAX, items.length);
  await Promise.all(Array.from({ length: lanes }, lane));
  return results;
}
