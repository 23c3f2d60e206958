/**
 * Page: a part of the backlog of an ordered key. It is written once, read once and then deleted.
 * @module
 */
import type { Behaviour } from "../../runtime/actor/behaviour.ts";
import type { ActorId } from "../../runtime/ids.ts";
import { type Draft, passiveIndexing, type Snapshot } from "../../runtime/snapshot.ts";
import { decoded, withFields } from "../../runtime/unreadable.ts";

/** `Snapshot.kind` of a page. */
export const PAGE_KIND = "order-page";
/** The places of a page. The largest message to a key, 50 lists of 100 places, must fit into one commit. */
export const PAGE_PLACES = 64;

/** A job's place in the order of its key. It counts only while the job has this ticket. */
export type Place = readonly [jobId: ActorId, ticket: string, relay?: ActorId];

/** The place of a job that a relay is to make (reservations.ts). */
export type Reservation = readonly [jobId: ActorId, ticket: string, relay: ActorId];

/** How far a key's pages had come at some moment. Whatever joins later is in none before `nextPage`. */
export type PageMark = readonly [series: string, nextPage: number];

export function isSamePlace(one: Place, other: Place): boolean {
  return one[0] === other[0] && one[1] === other[1];
}

export interface PageState {
  readonly places: readonly Place[];
  /** When it was deleted, ms; null: it is needed. */
  readonly deletedAtMs: number | null;
}

/** The behaviour of pages. */
export const pageBehaviour: Behaviour<PageState, { readonly kind: "delete" }, never, never> = {
  kind: PAGE_KIND,
  decode: decodePage,
  encode: encodePage,
  receive: (page, _, { nowMs }) => ({
    state: page.deletedAtMs === null ? { ...page, deletedAtMs: nowMs } : page,
    effects: [],
  }),
};

/** The draft of a page with these places. */
export function draftOfPage(
  places: readonly Place[],
  { id, nowMs }: { readonly id: ActorId; readonly nowMs: number },
): Omit<Draft, "shard"> {
  const stored = encodePage({ deletedAtMs: null });
  return { id, kind: PAGE_KIND, createdAtMs: nowMs, body: JSON.stringify(places), ...stored };
}

/** Reads a page's snapshot; throws a `corrupt` fault. */
export function decodePage({ id, head, body }: Snapshot): PageState {
  return decoded(id, "a page of an ordered key", () => ({
    places: checkedPlaces(JSON.parse(body)),
    deletedAtMs: withFields(JSON.parse(head), { deletedAtMs: "number?" }).deletedAtMs,
  }));
}

/** Throws unless `value` is a list of places. */
export function checkedPlaces(value: unknown): readonly Place[] {
  const isPlace = (one: unknown) =>
    Array.isArray(one) && typeof one[0] === "string" && typeof one[1] === "string";
  if (!Array.isArray(value) || !value.every(isPlace)) throw new TypeError("its jobs are not valid");
  return value;
}

function encodePage({ deletedAtMs }: Pick<PageState, "deletedAtMs">) {
  return {
    head: JSON.stringify({ deletedAtMs }),
    index: passiveIndexing(PAGE_KIND, { expireAtMs: deletedAtMs }),
  };
}
