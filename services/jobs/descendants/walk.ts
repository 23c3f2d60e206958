/**
 * Walk: purges the jobs of a filter with their descendants, depth first, or makes a dry run of that.
 *
 * Intuition: the matching jobs are level 0, and each job's offspring are the next level. The way back up is in the jobs
 * themselves, so a cursor names only the deepest one, however long the line is.
 *
 * Invariants: services.PD1. A job is deleted only after all of its descendants, so whatever breaks off, the same
 * request finds the rest. services.PD2. A job that stays keeps its ancestors, and nothing below it is deleted.
 * Bounds: a call begins no further page after `WORK_MAX`, `BYTES_MAX` or `CALL_MS`.
 * @module
 */
import { Fault } from "../../../runtime/fault.ts";
import { type ActorId, actorId } from "../../../runtime/ids.ts";
import { type BulkDeps, type BulkResult, CALL_MS } from "../bulk/bulk.ts";
import { DryRun } from "../bulk/dry_run.ts";
import { unknownAfter } from "../bulk/refusals.ts";
import { findJobs } from "../find/find_jobs.ts";
import { Removal } from "../removal/removal.ts";
import { selectedJob } from "../removal/surroundings.ts";
import type { BulkRequest } from "../requests.ts";
import { isJobId } from "../submit/job_ids.ts";
import { Judge, type Purgeable, refusal, type Verdict } from "./judge.ts";
import { Listing, type ListingPage, PAGE_JOBS, type Position } from "./listing.ts";
import { mayHaveOffspring, offspringOf } from "./offspring.ts";
import { Tally } from "./tally.ts";

/** Jobs that one call reads. A page counts for `PAGE_WORK` at least. */
const WORK_MAX = 1_000;
const PAGE_WORK = 5;
const BYTES_MAX = 16 * 1024 * 1024;
/** Searches that are under way above a job: a cursor has room for their positions. */
const TRAIL_MAX = 40;

const KEEPS_DESCENDANT = refusal("a descendant stays, and is found only through this job");
const TOO_DEEP = refusal("its descendants lie too deep for one purge: purge it by its id first");

export interface WalkDeps extends Pick<BulkDeps, "clock" | "receipts"> {
  readonly system:
    & BulkDeps["system"]
    & Parameters<typeof offspringOf>[0];
}

/** Where a walk is, between two pages. A cursor is this as JSON. */
interface Place {
  depth: number;
  /** The job whose offspring are at that depth, and its ancestor at level 0; absent at depth 0. */
  parentId?: ActorId | undefined;
  rootId?: ActorId | undefined;
  /** Of the next page; null: the level is done. */
  next?: Position | null;
  /** The parents of the levels down to this one stay (services.PD2). */
  keptTo: number;
  /** By depth, for the levels above that are searched: the cursor of the page that the walk is in. */
  trail: Record<number, string>;
}

/** A level of which this call has read a page. */
interface Level {
  readonly depth: number;
  /** Undefined at depth 0. */
  readonly parent: Purgeable | undefined;
  readonly listing: Listing;
  readonly page: Pick<ListingPage, "start" | "next">;
  /** The jobs of the page that are still to come, and those that are to be deleted now. */
  readonly coming: Verdict[];
  readonly ready: Purgeable[];
}

/** One bounded call. Rejects with `Fault` if nothing was changed (services.BK1). */
export function purgeWithDescendants(deps: WalkDeps, request: BulkRequest): Promise<BulkResult> {
  return new Walk(deps, request).run();
}

class Walk {
  readonly #removal: Removal;
  readonly #judge: Judge;
  readonly #tally: Tally;
  #place: Place;
  /** By depth; those above the one at which the call began are missing until it returns to them. */
  readonly #levels = new Map<number, Level>();
  /** The job that the walk has just gone below. */
  #entered: Purgeable | undefined;
  #work = 0;
  #bytes = 0;

  constructor(private readonly deps: WalkDeps, private readonly request: BulkRequest) {
    const { system, clock } = deps;
    const { cursor, dryRun } = request;
    this.#removal = new Removal(deps, request);
    this.#judge = new Judge(system, request, this.#removal);
    this.#tally = new Tally(
      dryRun ? new DryRun(system, request, clock.wallMs()) : undefined,
      this.#removal,
    );
    this.#place = cursor === undefined ? { depth: 0, keptTo: 0, trail: {} } : JSON.parse(cursor);
  }

  async run(): Promise<BulkResult> {
    const { clock } = this.deps;
    const endMs = clock.wallMs() + CALL_MS;
    let level = await this.#nextLevel();
    for (;;) {
      if (level !== undefined) await this.#visit(level);
      if (this.#place.depth === 0 && this.#place.next === null) return this.#tally.resultUpTo(null);
      if (this.#work >= WORK_MAX || this.#bytes >= BYTES_MAX || clock.wallMs() >= endMs) break;
      try {
        level = await this.#nextLevel();
      } catch (error) {
        if (!(error instanceof Fault)) throw error;
        break; // (services.BK1)
      }
    }
    for (const level of this.#levels.values()) await this.#purgeReady(level);
    return this.#tally.resultUpTo(JSON.stringify(this.#place));
  }

  /** Goes through the rest of a page, or up to a job that has offspring. */
  async #visit(level: Level): Promise<void> {
    const place = this.#place;
    for (let one = level.coming.shift(); one !== undefined; one = level.coming.shift()) {
      if ("isSpared" in one) this.#tally.spared++;
      else if ("unmet" in one) this.#keep(level, one);
      else if (!mayHaveOffspring(one.job)) level.ready.push(one);
      else if (Object.keys(place.trail).length >= TRAIL_MAX) {
        this.#keep(level, { ...one, unmet: TOO_DEEP });
      } else return this.#enter(level, one);
    }
    await this.#purgeReady(level);
    place.next = level.page.next;
  }

  #enter({ depth, page: { start } }: Level, job: Purgeable): void {
    const { keptTo, trail, rootId = job.id } = this.#place;
    this.#entered = job;
    this.#place = {
      depth: depth + 1,
      parentId: job.id,
      rootId,
      keptTo,
      trail: typeof start === "string" ? { ...trail, [depth]: start } : trail,
    };
  }

  /**
   * The level with the jobs that come next; undefined: the place has changed, and it has to be asked again. If it
   * rejects, the place is unchanged.
   */
  async #nextLevel(): Promise<Level | undefined> {
    const { depth, parentId, next } = this.#place;
    const known = this.#levels.get(depth);
    const parent = known?.parent ?? this.#entered ??
      (parentId && await this.#judge.reread(parentId));
    if (depth > 0 && parent === undefined) return this.#startOver();
    if (next === null) return parent && await this.#leave(parent);
    const listing = known?.listing ?? await this.#listingOf(parent);
    const level = await this.#load({ depth, parent, listing }, await listing.page(next));
    this.#entered = undefined;
    return level;
  }

  /** Returns to the level of a job whose offspring are done (services.PD1). */
  async #leave(job: Purgeable): Promise<Level | undefined> {
    const { keptTo, rootId, trail: { [this.#place.depth - 1]: start, ...trail } } = this.#place;
    const depth = this.#place.depth - 1;
    let level = this.#levels.get(depth);
    if (level === undefined) {
      const parentId = depth > 0 ? job.job.spec.submittedBy : undefined;
      const parent = parentId && await this.#judge.reread(parentId);
      if (depth > 0 && parent === undefined) return this.#startOver();
      const listing = await this.#listingOf(parent);
      level = await this.#load({ depth, parent, listing }, await listing.pageAfter(job.id, start));
    }
    this.#levels.delete(depth + 1);
    const below = level.parent && { parentId: level.parent.id, rootId };
    this.#place = { depth, ...below, keptTo: Math.min(keptTo, depth), trail };
    if (keptTo > depth) this.#keep(level, { ...job, unmet: KEEPS_DESCENDANT });
    else level.ready.push(job);
    return level;
  }

  /** A job above has gone or runs again. What is left of its line is found from the page of its root. */
  #startOver(): undefined {
    this.#levels.clear();
    this.#place = { depth: 0, next: this.#place.trail[0], keptTo: 0, trail: {} };
  }

  async #listingOf(parent: Purgeable | undefined): Promise<Listing> {
    const { system } = this.deps;
    if (parent !== undefined) return await offspringOf(system, parent);
    const { ids, filter, onBehalfOf } = this.request;
    if (ids !== undefined) {
      const ranges = [...new Set(ids)].filter(isJobId).map((id) => ({ id: actorId(id) }));
      return new Listing(system, { ranges });
    }
    const within = onBehalfOf?.namespaces;
    const query = { filter, ...(within && { within }), order: "oldest", limit: PAGE_JOBS } as const;
    return new Listing(system, {
      search: (cursor) => findJobs(system, { ...query, ...(cursor !== undefined && { cursor }) }),
    });
  }

  async #load(
    where: Pick<Level, "depth" | "parent" | "listing">,
    { snapshots, hasGaps, ...page }: ListingPage,
  ): Promise<Level> {
    const { depth, parent } = where;
    if (hasGaps && parent !== undefined) this.#tally.hasGaps = true;
    const coming: Verdict[] = [];
    for (const snapshot of snapshots) {
      this.#bytes += snapshot.head.length + snapshot.body.length;
      // Jobs that have submitted each other's ids may form a circle, which then has the root in it.
      if (parent !== undefined && snapshot.id === this.#place.rootId) continue;
      const verdict = parent === undefined
        ? await this.#judge.ofMatch(snapshot)
        : await this.#judge.ofOffspring(snapshot, parent.id);
      if (verdict !== undefined) coming.push(verdict);
    }
    this.#work += page.next === null ? Math.max(PAGE_WORK, snapshots.length) : PAGE_JOBS;
    const level = { ...where, page, coming, ready: [] };
    this.#levels.set(depth, level);
    return level;
  }

  async #purgeReady(level: Level): Promise<void> {
    const jobs = level.ready.splice(0);
    const outcomes = await this.#removal.apply(jobs.map(({ id, job }) => selectedJob(id, job)))
      .catch((error) => {
        if (this.request.dryRun) throw error;
        return new Map(jobs.map(({ id }) => [id, unknownAfter(error)]));
      });
    jobs.forEach((job) => {
      const outcome = outcomes.get(job.id);
      if (outcome === undefined) this.#tally.purged(job);
      // A job that has expired meanwhile keeps no ancestor.
      else if (outcome.kind === "missing") this.#tally.stays({ ...job, unmet: outcome });
      else this.#keep(level, { ...job, unmet: outcome });
    });
  }

  /** (services.PD2) */
  #keep({ depth }: Level, job: Parameters<Tally["stays"]>[0]): void {
    this.#tally.stays(job);
    this.#place.keptTo = Math.max(this.#place.keptTo, depth);
  }
}
