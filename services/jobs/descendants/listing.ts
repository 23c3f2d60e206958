/**
 * Listing: some jobs, a bounded page at a time: those that a search finds, and then those with known ids.
 * @module
 */
import { itemId, itemIndexOf } from "../../../actors/job/submitting/child_ids.ts";
import type { ActorId } from "../../../runtime/ids.ts";
import type { Snapshot } from "../../../runtime/snapshot.ts";
import type { FoundPage } from "../../../runtime/store/port.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import { readEach } from "../read_each.ts";

/** Jobs of one page. All are in memory together. */
export const PAGE_JOBS = 100;
/** Pages in which a job is looked for that was in the first: a store may make its pages shorter than before. */
const SEEK_PAGES_MAX = 10;

/** Where a page begins: at the start, at a cursor of the search, or after so many of the ids. */
export type Position = undefined | string | number;

/** One id, or with `items`, those of a fan-out's children. */
export interface IdRange {
  readonly id: ActorId;
  readonly items?: number;
}

export interface ListingPage {
  readonly start: Position;
  readonly snapshots: readonly Snapshot[];
  /** True: some of its known ids have no job. */
  readonly hasGaps?: boolean;
  /** Null: it is the last. */
  readonly next: Position | null;
}

export interface ListingParts {
  readonly search?: ((cursor: string | undefined) => Promise<FoundPage>) | undefined;
  /** No two have the same id. */
  readonly ranges?: readonly IdRange[];
}

export class Listing {
  constructor(
    private readonly system: Pick<ActorSystem, "readAll">,
    private readonly parts: ListingParts,
  ) {}

  /** Rejects with `Fault`. */
  async page(start: Position): Promise<ListingPage> {
    const { search, ranges = [] } = this.parts;
    if (search !== undefined && (typeof start !== "number" || ranges.length === 0)) {
      const { snapshots, cursor } = await search(typeof start === "string" ? start : undefined);
      return { start, snapshots, next: cursor ?? (ranges.length > 0 ? 0 : null) };
    }
    const offset = typeof start === "number" ? start : 0;
    const ids = this.#idsFrom(offset);
    const snapshots: Snapshot[] = [];
    for await (const one of readEach(this.system, ids.slice(0, PAGE_JOBS))) snapshots.push(one);
    const hasGaps = snapshots.length < Math.min(ids.length, PAGE_JOBS);
    return { start, snapshots, hasGaps, next: ids.length > PAGE_JOBS ? offset + PAGE_JOBS : null };
  }

  /** What follows a job of the page at `start`; all of that page if the job is no longer listed. Rejects with `Fault`. */
  async pageAfter(id: ActorId, start: Position): Promise<ListingPage> {
    const offset = this.#offsetOf(id);
    if (offset !== undefined) return await this.page(offset + 1);
    const first = await this.page(start);
    for (let page = first, pages = 1;; page = await this.page(page.next!), pages++) {
      const at = page.snapshots.findIndex((one) => one.id === id);
      if (at >= 0) return { ...page, snapshots: page.snapshots.slice(at + 1) };
      if (typeof page.next !== "string" || pages === SEEK_PAGES_MAX) return first;
    }
  }

  /** Those of a page, and one more if there is one. */
  #idsFrom(offset: number): ActorId[] {
    const ids: ActorId[] = [];
    let skipped = offset;
    for (const { id, items } of this.parts.ranges ?? []) {
      for (let at = skipped; at < (items ?? 1) && ids.length <= PAGE_JOBS; at++) {
        ids.push(items === undefined ? id : itemId(id, at));
      }
      skipped = Math.max(0, skipped - (items ?? 1));
    }
    return ids;
  }

  #offsetOf(wanted: ActorId): number | undefined {
    let before = 0;
    for (const { id, items } of this.parts.ranges ?? []) {
      if (items === undefined && id === wanted) return before;
      const index = itemIndexOf(wanted, id);
      if (index !== undefined && index < (items ?? 0)) return before + index;
      before += items ?? 1;
    }
  }
}
