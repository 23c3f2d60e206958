/**
 * Standing: finds out what has joined an ordered key after a certain list: nothing, only other lists, or a plain job.
 *
 * Intuition: a job may join twice, so the key's last place doesn't tell. It takes the job's first place, and a mark from
 * before the job was created says in which pages that can be.
 *
 * Invariants: order.ST1. A list counts as followed by a plain job if one that still waits had joined after it when the
 * call began, and also in doubt. order.ST2. The cost doesn't grow with the key's backlog.
 * @module
 */
import type { ActorId } from "../../runtime/ids.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import { ifReadable } from "../../runtime/unreadable.ts";
import { decodeJob, JOB_KIND } from "../job/codec.ts";
import { isListId } from "../job/collect/list_ids.ts";
import { decodeOrderedKey, listPagesFrom, type OrderedKeyState } from "./behaviour.ts";
import { pageId } from "./ids.ts";
import { decodePage, type Place } from "./page.ts";

/** The most pages and later jobs that are read (order.ST2). */
const PAGES_MAX = 4;
const LATER_JOBS_MAX = 16;

type System = Pick<ActorSystem, "read" | "readAll">;

/** How far a key's pages had come at some moment. Whatever joins later is in none before `nextPage`. */
export type PageMark = readonly [series: string, nextPage: number];

/** "absent": it has no place, or not yet. */
export type Standing = "last" | "absent" | "followed-by-lists" | "followed-by-job";

/** The key's mark now; undefined: it has had no pages. Rejects with `Fault`. */
export async function readPageMark(system: System, key: ActorId): Promise<PageMark | undefined> {
  const state = await readKey(system, key);
  return state?.series ? [state.series, state.nextPage] : undefined;
}

/** (order.ST1) `since` is the key's mark from before the job was created. Rejects with `Fault`. */
export async function readStanding(
  system: System,
  { key, jobId, since }: {
    readonly key: ActorId;
    readonly jobId: ActorId;
    readonly since: PageMark | undefined;
  },
): Promise<Standing> {
  const read = await readPlaces(system, key, since);
  if (read === undefined) return "followed-by-job";
  const { places, skippedAt } = read;
  const at = places.findIndex(([id]) => id === jobId);
  // Its first place may be in a page that was skipped.
  if (skippedAt !== undefined && (at < 0 || at >= skippedAt)) return "followed-by-job";
  if (at < 0) return "absent";
  const earlier = new Set(places.slice(0, at + 1).map(String));
  const later = places.slice(at + 1).filter((place) => !earlier.has(String(place)));
  const jobs = later.filter(([id]) => !isListId(id));
  if (jobs.length > LATER_JOBS_MAX || await countsAny(system, jobs)) return "followed-by-job";
  return later.length > jobs.length || skippedAt !== undefined ? "followed-by-lists" : "last";
}

/** A place counts only while its job has that ticket. */
async function countsAny(system: System, places: readonly Place[]): Promise<boolean> {
  const found = places.length === 0 ? [] : await system.readAll(places.map(([id]) => id));
  return found.some((one, at) =>
    one?.kind === JOB_KIND && ifReadable(() => decodeJob(one))?.turn?.ticket === places[at]![1]
  );
}

/**
 * The key's places in their order, without older pages. `skippedAt`: pages with only lists are left out before that
 * index. Undefined: too many other pages have come since, or a page is gone.
 */
async function readPlaces(
  system: System,
  key: ActorId,
  since: PageMark | undefined,
): Promise<{ readonly places: Place[]; readonly skippedAt?: number } | undefined> {
  const state = await readKey(system, key);
  if (state === undefined) return { places: [] };
  const { front, back, series, firstPage, nextPage } = state;
  // The page before the mark shows which jobs only join again.
  const from = Math.max(firstPage, since?.[0] === series ? since[1] - 1 : 0);
  const to = Math.min(nextPage, from + PAGES_MAX);
  if (listPagesFrom(state) > to) return undefined;
  const ids = Array.from({ length: to - from }, (_, at) => pageId(key, series, from + at));
  const found = ids.length === 0 ? [] : await system.readAll(ids);
  const pages = found.map((page) => page && ifReadable(() => decodePage(page)));
  if (pages.includes(undefined)) return undefined;
  const first = [...front, ...pages.flatMap((page) => page!.places)];
  return { places: [...first, ...back], ...(to < nextPage && { skippedAt: first.length }) };
}

/** No job can join a key that can't be read, so it counts as missing. */
async function readKey(system: System, key: ActorId): Promise<OrderedKeyState | undefined> {
  const stored = await system.read(key);
  return stored && ifReadable(() => decodeOrderedKey(stored));
}
