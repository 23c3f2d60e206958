/**
 * Standing: finds out whether another job has joined an ordered key after a certain one.
 *
 * Intuition: a job may join twice, so the key's last place doesn't tell. It takes the job's first place, and a mark from
 * before the job was created says in which pages that can be.
 *
 * Invariants: order.ST1. A job is never called the last one if a job that still waits had joined after it when the call
 * began. In doubt, it counts as followed. order.ST2. The cost doesn't grow with the key's backlog.
 * @module
 */
import type { ActorId } from "../../runtime/ids.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import { ifReadable } from "../../runtime/unreadable.ts";
import { decodeJob, JOB_KIND } from "../job/codec.ts";
import type { JobState } from "../job/state.ts";
import { decodeOrderedKey, type OrderedKeyState } from "./behaviour.ts";
import { pageId } from "./ids.ts";
import { decodePage, type Place } from "./page.ts";

/** The most pages and later jobs that are read (order.ST2). */
const PAGES_MAX = 4;
const LATER_JOBS_MAX = 16;

type System = Pick<ActorSystem, "read" | "readAll">;

/** How far a key's pages had come at some moment. Whatever joins later is in none before `nextPage`. */
export type PageMark = readonly [series: string, nextPage: number];

export type Standing =
  | { readonly kind: "last" }
  /** It has no place, or not yet. */
  | { readonly kind: "absent" }
  /** `by`: the first job behind it, if that is known. */
  | { readonly kind: "followed"; readonly by?: JobState };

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
  const places = await readPlaces(system, key, since);
  if (places === undefined) return { kind: "followed" };
  const at = places.findIndex(([id]) => id === jobId);
  if (at < 0) return { kind: "absent" };
  const earlier = new Set(places.slice(0, at + 1).map(String));
  const later = places.slice(at + 1).filter((place) => !earlier.has(String(place)));
  if (later.length === 0) return { kind: "last" };
  // A place counts only while its job has that ticket.
  const found = await system.readAll(later.slice(0, LATER_JOBS_MAX).map(([id]) => id));
  const by = found.map((one) =>
    one?.kind === JOB_KIND ? ifReadable(() => decodeJob(one)) : undefined
  )
    .find((job, place) => job?.turn?.ticket === later[place]![1]);
  if (by !== undefined) return { kind: "followed", by };
  return { kind: later.length > LATER_JOBS_MAX ? "followed" : "last" };
}

/** The key's places in their order, without older pages; undefined: too many have come since, or a page is gone. */
async function readPlaces(
  system: System,
  key: ActorId,
  since: PageMark | undefined,
): Promise<Place[] | undefined> {
  const state = await readKey(system, key);
  if (state === undefined) return [];
  const { front, back, series, firstPage, nextPage } = state;
  // The page before the mark shows which jobs only join again.
  const from = Math.max(firstPage, since?.[0] === series ? since[1] - 1 : 0);
  if (nextPage - from > PAGES_MAX) return undefined;
  const ids = Array.from({ length: nextPage - from }, (_, at) => pageId(key, series, from + at));
  const found = ids.length === 0 ? [] : await system.readAll(ids);
  const pages = found.map((page) => page && ifReadable(() => decodePage(page)));
  if (pages.includes(undefined)) return undefined;
  return [...front, ...pages.flatMap((page) => page!.places), ...back];
}

/** No job can join a key that can't be read, so it counts as missing. */
async function readKey(system: System, key: ActorId): Promise<OrderedKeyState | undefined> {
  const stored = await system.read(key);
  return stored && ifReadable(() => decodeOrderedKey(stored));
}
