/**
 * Standing: finds out whether anything has joined an ordered key after a certain list, or a job that is to be replaced.
 *
 * Intuition: a job may join twice, so the key's last place doesn't tell. It takes the job's first place, and a mark from
 * before that place says in which pages it can be.
 *
 * Invariants: order.ST1. A list counts as followed if a job or a relay that still waits had joined after it when the
 * call began, and also in doubt. order.ST2. The cost doesn't grow with the backlog before the list.
 * @module
 */
import type { ActorId } from "../../runtime/ids.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import { ifReadable } from "../../runtime/unreadable.ts";
import { decodeJob, isOver, JOB_KIND } from "../job/codec.ts";
import { decodeOrderedKey, type OrderedKeyState } from "./behaviour.ts";
import { readHeir } from "./heir_driver.ts";
import { pageId } from "./ids.ts";
import { decodePage, isSamePlace, type PageMark, type Place, type Reservation } from "./page.ts";

/** The most pages and later places that are read (order.ST2). */
const PAGES_MAX = 4;
const LATER_PLACES_MAX = 16;
/** A reservation is looked for in pages that seem older than it by so much, ms, because clocks differ. */
const SKEW_MS_MAX = 60_000;

type System = Pick<ActorSystem, "read" | "readAll">;

/** A reservation that is in its key, and the time of the commit that made it, ms. */
export interface Reserved {
  readonly place: Reservation;
  readonly atMs: number;
}

/** "absent": it has no place, or not yet. "last": nothing follows it before the reservation, if any, which `mark` leads to. */
export type Standing =
  | { readonly kind: "absent" | "followed" }
  | { readonly kind: "last"; readonly mark: PageMark };

/** "relay": it has yet to make its job, or to bring its item, which may join the list. */
type Follower = "job" | "relay";

const FOLLOWED = { kind: "followed" } as const;

/** The key's mark now, or from before this reservation; undefined: it had no pages. Rejects with `Fault`. */
export async function readPageMark(
  system: System,
  key: ActorId,
  reserved?: Reserved,
): Promise<PageMark | undefined> {
  const state = await readKey(system, key);
  if (!state?.series) return undefined;
  const page = reserved ? await firstPageOf(system, { key, state }, reserved) : state.nextPage;
  return [state.series, page];
}

/** (order.ST1) `since` is the key's mark from before the list's place. Rejects with `Fault`. */
export async function readStanding(
  system: System,
  { key, jobId, ticket, since, reserved }: {
    readonly key: ActorId;
    readonly jobId: ActorId;
    readonly since: PageMark | undefined;
    /** That of its present place, if it may have had others. */
    readonly ticket?: string;
    /** That of the item which is to join the list; absent: the item comes last. */
    readonly reserved?: Reserved | undefined;
  },
): Promise<Standing> {
  const stretch = await readStretch(system, { key, jobId, ticket, since });
  if (typeof stretch === "string") return { kind: stretch };
  const { state, state: { series, firstPage }, from, parts, at, isWhole } = stretch;
  const places = parts.flat();
  const isOwn = (one: Place) => reserved !== undefined && isSamePlace(one, reserved.place);
  const end = reserved ? places.findIndex(isOwn) : isWhole ? places.length : -1;
  if (end <= at) return FOLLOWED;
  // What was found may be a repetition of the reservation.
  const mayBeEarlier = reserved && state.merged?.list !== jobId && from > firstPage;
  if (mayBeEarlier && await firstPageOf(system, { key, state }, reserved) < from) return FOLLOWED;
  const later = laterPlaces(places.slice(0, end), { jobId, at });
  if (later.length > LATER_PLACES_MAX || await firstCounting(system, later)) return FOLLOWED;
  const part = parts.findIndex((one) => one.some(isOwn));
  return { kind: "last", mark: [series, part > 0 ? from + part - 1 : firstPage] };
}

/** What comes next behind the key's first job, a list; in doubt, a job. Undefined: nothing does. Rejects with `Fault`. */
export async function readFollower(
  system: System,
  key: ActorId,
  jobId: ActorId,
): Promise<Follower | undefined> {
  const stretch = await readStretch(system, { key, jobId, since: undefined });
  if (typeof stretch === "string") return stretch === "followed" ? "job" : undefined;
  const later = laterPlaces(stretch.parts.flat(), { jobId, at: stretch.at });
  for (let from = 0; from < later.length; from += LATER_PLACES_MAX) {
    const first = await firstCounting(system, later.slice(from, from + LATER_PLACES_MAX));
    if (first !== undefined) return first;
  }
  return stretch.isWhole ? undefined : "job";
}

/** The part of a key's list in which a list's place is. */
interface Stretch {
  readonly state: OrderedKeyState;
  /** The key's front, its pages from the number `from` on, and its back if that comes next, so that it `isWhole`. */
  readonly parts: readonly (readonly Place[])[];
  readonly from: number;
  readonly isWhole: boolean;
  /** Among all their places, that of the list, or of the latest item that has joined it. */
  readonly at: number;
}

async function readStretch(
  system: System,
  { key, jobId, ticket, since }: {
    readonly key: ActorId;
    readonly ticket?: string | undefined;
    readonly jobId: ActorId;
    readonly since: PageMark | undefined;
  },
): Promise<Stretch | "absent" | "followed"> {
  const state = await readKey(system, key);
  if (state === undefined) return "absent";
  const { front, back, series, firstPage, nextPage } = state;
  const merged = state.merged?.list === jobId ? state.merged : undefined;
  const mark = merged?.mark ?? since;
  // The page before the mark shows which jobs only join again.
  const from = Math.max(firstPage, mark?.[0] === series ? mark[1] - 1 : 0);
  const to = Math.min(nextPage, from + PAGES_MAX);
  const ids = Array.from({ length: to - from }, (_, at) => pageId(key, series, from + at));
  const found = ids.length === 0 ? [] : await system.readAll(ids);
  const pages = found.map((page) => page && ifReadable(() => decodePage(page).places));
  if (pages.includes(undefined)) return "followed";
  const isWhole = to === nextPage;
  const parts = [front, ...pages as (readonly Place[])[], isWhole ? back : []];
  // A replaced job may have the ticket of a reservation that names another (order.T12).
  const isOwn = ([id, its, relay]: Place) =>
    ticket === undefined ? id === jobId : its === ticket && (id === jobId || relay !== undefined);
  const at = parts.flat().findIndex((one) => merged ? isSamePlace(one, merged.place) : isOwn(one));
  if (at < 0) return isWhole && !merged ? "absent" : "followed";
  return { state, parts, from, isWhole, at };
}

/** Those behind the list's place `at`, without repetitions of earlier ones. */
function laterPlaces(
  places: readonly Place[],
  { jobId, at }: { readonly jobId: ActorId; readonly at: number },
): Place[] {
  const nameOf = ([id, ticket]: Place) => `${id} ${ticket}`;
  const earlier = new Set(places.slice(0, at + 1).map(nameOf));
  return places.slice(at + 1).filter((one) => one[0] !== jobId && !earlier.has(nameOf(one)));
}

/** A place counts only while its job has that ticket, or its relay may still make that job. */
async function firstCounting(
  system: System,
  places: readonly Place[],
): Promise<Follower | undefined> {
  // These are read first, because a relay makes its job before it ends.
  const ids = places.flatMap(([, , relay]) => relay ?? []);
  const relays = ids.length === 0 ? [] : await system.readAll(ids);
  const open = ids.find((_, at) => !isOver(relays[at]));
  const before = open ? places.slice(0, places.findIndex(([, , relay]) => relay === open)) : places;
  const heirs = await Promise.all(before.map((place) => readHeir(system, place)));
  const claims = before.flatMap((place, at): Place[] =>
    heirs[at] ? [place, [heirs[at], place[1]]] : [place]
  );
  const found = claims.length === 0 ? [] : await system.readAll(claims.map(([id]) => id));
  const hasJob = found.some((one, at) =>
    one?.kind === JOB_KIND && ifReadable(() => decodeJob(one))?.turn?.ticket === claims[at]![1]
  );
  return hasJob ? "job" : open && "relay";
}

/** The first page that has the reservation, or will. Only pages that are about as new as it are read (order.ST2). */
async function firstPageOf(
  system: System,
  { key, state }: { readonly key: ActorId; readonly state: OrderedKeyState },
  { place, atMs }: Reserved,
): Promise<number> {
  const { front, back, series, firstPage, nextPage } = state;
  const isIn = (places: readonly Place[]) => places.some((one) => isSamePlace(one, place));
  if (isIn(front)) return firstPage;
  let first = isIn(back) ? nextPage : undefined;
  for (let number = nextPage - 1; number >= firstPage; number--) {
    const page = await system.read(pageId(key, series, number));
    if (page === undefined) return firstPage;
    if (isIn(ifReadable(() => decodePage(page).places) ?? [])) first = number;
    else if (page.createdAtMs < atMs - (first === undefined ? SKEW_MS_MAX : 0)) break;
  }
  return first ?? firstPage;
}

/** No job can join a key that can't be read, so it counts as missing. */
async function readKey(system: System, key: ActorId): Promise<OrderedKeyState | undefined> {
  const stored = await system.read(key);
  return stored && ifReadable(() => decodeOrderedKey(stored));
}
