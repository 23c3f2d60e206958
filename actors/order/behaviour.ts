/**
 * OrderedKey: the actor that lets the jobs of one concurrency key run one at a time, in the order in which they joined.
 *
 * Intuition: the jobs lie on any shard and clocks differ, so this actor's commits define the order. It holds a list of
 * places and calls the first job. A job that takes its turn reports its end; one that has ended or
 * has another ticket is skipped. So a job may join twice, and only its first place counts. The two ends of the list are
 * in the head, and the middle is in pages (page.ts).
 *
 * Invariants: order.OK1. Only the first place is called, and it is removed only when its ticket is over for good.
 * order.OK2. A step costs the same however many jobs wait. order.OK3. A key without jobs expires, after its pages.
 * Not here: the job's side (turns.ts), the messages' way (order_driver.ts), why some lists are rooms (waiting_room.ts).
 * @module
 */
import type { Behaviour, ReducerContext, Step, Stored } from "../../runtime/actor/behaviour.ts";
import { unreachable } from "../../runtime/fault.ts";
import type { ActorId } from "../../runtime/ids.ts";
import { ARM_AHEAD_MS } from "../../runtime/limits.ts";
import type { Draft, Snapshot } from "../../runtime/snapshot.ts";
import { decoded, withFields } from "../../runtime/unreadable.ts";
import { pageId, ticketOf } from "./ids.ts";
import {
  checkedPlaces,
  draftOfPage,
  isSamePlace,
  PAGE_PLACES,
  type PageMark,
  type Place,
} from "./page.ts";
import { roomOf, unmasked } from "./waiting_room.ts";

/** `Snapshot.kind` of an ordered key. */
export const ORDERED_KEY_KIND = "order";
/** When a task that got no answer is repeated, ms. */
const TASK_REPEAT_MS = 2_000;
/** How often the job that has the turn is called again, ms: its record may have been deleted as unreadable. */
const TURN_CHECK_EVERY_MS = 600_000;
/** How long a key without jobs is kept for the next one, ms. */
const IDLE_KEPT_MS = 5_000;

export interface OrderedKeyState {
  /** The list is `front`, the pages from `firstPage` to before `nextPage`, and `back`. */
  readonly front: readonly Place[];
  readonly back: readonly Place[];
  readonly firstPage: number;
  readonly nextPage: number;
  /** Part of the ids of its pages; empty before the first. */
  readonly series: string;
  /** The latest reservation in a page whose item has joined an earlier list. No place between the two counts (order.ST2). */
  readonly merged?: Merger & { readonly place: Place };
  /** The page before `firstPage` has been read, and is still to be deleted. */
  readonly hasSpentPage: boolean;
  /** How many places have been removed. An answer about an earlier place is recognised by it. */
  readonly passed: number;
  /** The first job has confirmed its turn, or a room waits for its moment. */
  readonly isTaken: boolean;
  /** Present while the first job is a list that yields to later ones (order.T9): how often places have joined since. */
  readonly joins?: number | undefined;
  /** When it repeats its task or, if it has no jobs, expires, ms. */
  readonly untilMs: number;
}

/** The list that has taken the item of a reservation, and a mark from before that reservation. */
export interface Merger {
  readonly list: ActorId;
  readonly mark: PageMark;
}

/** What jobs tell their key. Both may be repeated. */
export type KeyNews =
  /** `isFollowed`: the next job of its unique key waits for it, and must make way if it has the turn (order.T8). */
  | { readonly join: readonly Place[]; readonly isFollowed?: true }
  /** The job that had the turn has ended, or has moved to another key. With `into`, the place is a reservation. */
  | { readonly leave: Place; readonly into?: Merger };

export type OrderedKeyMessage =
  | { readonly kind: "news"; readonly news: readonly KeyNews[] }
  | { readonly kind: "wake" }
  /** The answers to its tasks. */
  | {
    readonly kind: "called";
    readonly place: Place;
    readonly passed: number;
    readonly isTaken: boolean;
    /** The place is a reservation that its job hasn't taken, and this job may have it instead (order.T12). */
    readonly heir?: ActorId | undefined;
    /** The job is a list that yields. With the `joins` of the call: nothing waits for it. */
    readonly yields?: { readonly joins: number | undefined } | undefined;
  }
  | { readonly kind: "handed-over"; readonly passed: number; readonly count: number }
  | { readonly kind: "page-read"; readonly page: ActorId; readonly places: readonly Place[] }
  | { readonly kind: "page-deleted"; readonly page: ActorId };

/** A key has one task at a time, and repeats it until it is answered. */
export type OrderedKeyTask =
  | {
    readonly kind: "call";
    readonly place: Place;
    readonly passed: number;
    /** No second call follows it (order_driver.ts). */
    readonly isLast: boolean;
    /** As in the key's state. */
    readonly joins?: number;
  }
  /** Of a room: these places are to join the key. */
  | {
    readonly kind: "hand-over";
    readonly key: ActorId;
    readonly places: readonly Place[];
    readonly passed: number;
  }
  | { readonly kind: "read-page" | "delete-page"; readonly page: ActorId };

type KeyStep = Step<OrderedKeyState, never, OrderedKeyTask>;

/** The behaviour of ordered keys. */
export const orderedKeyBehaviour: Behaviour<
  OrderedKeyState,
  OrderedKeyMessage,
  never,
  OrderedKeyTask
> = {
  kind: ORDERED_KEY_KIND,
  decode: decodeOrderedKey,
  encode,
  receive,
  wakes: { wake: () => ({ kind: "wake" }), overdue: null },
  blank: {
    draft: draftOfOrderedKey,
    createdBy: (message) =>
      message.kind === "news" && message.news.some((one) => "join" in one) ? "if-missing" : "never",
  },
  // Its snapshot is kept while it awaits an answer. If that is out of date, a job's end must not be lost.
  mayBeOutdated: (key, message) => message.kind === "news" && awaitsAnswer(key),
  wakesSoon: awaitsAnswer,
};

/** The draft of a key without jobs. */
export function draftOfOrderedKey(id: ActorId, nowMs: number): Omit<Draft, "shard"> {
  const stored = encode({
    front: [],
    back: [],
    firstPage: 0,
    nextPage: 0,
    series: "",
    hasSpentPage: false,
    passed: 0,
    isTaken: false,
    // Long enough for the message that follows, even if the clocks differ.
    untilMs: nowMs + 12 * IDLE_KEPT_MS,
  });
  return { id, kind: ORDERED_KEY_KIND, createdAtMs: nowMs, body: "null", ...stored };
}

/** Reads an ordered key's snapshot; throws a `corrupt` fault. */
export function decodeOrderedKey({ id, head }: Snapshot): OrderedKeyState {
  return decoded(id, "an ordered key", () => {
    const state = withFields(JSON.parse(head) as OrderedKeyState, {
      firstPage: "number",
      nextPage: "number",
      series: "string",
      hasSpentPage: "boolean",
      passed: "number",
      isTaken: "boolean",
      untilMs: "number",
    });
    checkedPlaces(state.front);
    checkedPlaces(state.back);
    return state;
  });
}

function receive(
  key: OrderedKeyState,
  message: OrderedKeyMessage,
  context: ReducerContext,
): KeyStep {
  const { id } = context;
  const same = { state: key, effects: [] };
  switch (message.kind) {
    case "news":
      return heard(key, message.news, context);
    case "wake":
      return isIdle(key) ? same : withTask(key, context, { isLast: true });
    case "called":
      if (message.passed !== key.passed || !isFirst(key, message.place)) return same;
      return called(key, message, context);
    case "handed-over": {
      const { passed, count } = message;
      if (passed !== key.passed) return same;
      return withTask({ ...key, front: key.front.slice(count), passed: passed + count }, context);
    }
    case "page-read": {
      if (message.page !== pageId(id, key.series, key.firstPage)) return same;
      const read = { front: message.places, firstPage: key.firstPage + 1, hasSpentPage: true };
      return withTask({ ...key, ...read }, context);
    }
    case "page-deleted":
      if (!key.hasSpentPage || message.page !== pageId(id, key.series, key.firstPage - 1)) {
        return same;
      }
      return withTask({ ...key, hasSpentPage: false }, context);
    default:
      return unreachable(message);
  }
}

/** The answer of the first job. */
function called(
  key: OrderedKeyState,
  { place, isTaken, heir, yields }: Extract<OrderedKeyMessage, { readonly kind: "called" }>,
  context: ReducerContext,
): KeyStep {
  if (!isTaken) {
    const rest = withoutFirst(key);
    return withTask(heir ? { ...rest, front: [[heir, place[1]], ...rest.front] } : rest, context);
  }
  // Whether anything waits for it is read only once the key counts its joins, so that none is missed.
  if (yields && key.joins === undefined) {
    return withTask({ ...key, isTaken: false, joins: 0 }, context, { isLast: true });
  }
  if (key.isTaken || yields && yields.joins !== key.joins) return { state: key, effects: [] };
  const untilMs = context.nowMs + TURN_CHECK_EVERY_MS;
  return { state: { ...key, isTaken, joins: yields?.joins, untilMs }, effects: [] };
}

function heard(key: OrderedKeyState, news: readonly KeyNews[], context: ReducerContext): KeyStep {
  let next = key;
  for (const one of news) {
    if ("join" in one) next = { ...next, back: [...next.back, ...one.join] };
    else if (isFirst(next, one.leave)) next = withoutFirst(next);
    else if (one.into) next = withMerger(next, one.leave, one.into);
    else if (next.isTaken && roomOf(context.id)) next = without(next, one.leave);
  }
  if (next === key) return { state: key, effects: [] };
  const asksAgain = next.joins !== undefined && news.some((one) => "join" in one);
  if (asksAgain) next = { ...next, isTaken: false, joins: next.joins! + 1 };
  const { state, pages } = withPages(refilled(next), context);
  const mustAskFirst = asksAgain || news.some((one) => "isFollowed" in one);
  const hasNewTask = isIdle(key) || state.passed !== key.passed || mustAskFirst;
  // After a long turn, as in a backlog, the next job is unlikely to end before a second call.
  const isLast = mustAskFirst ||
    key.isTaken && context.nowMs > key.untilMs - TURN_CHECK_EVERY_MS + TASK_REPEAT_MS;
  const step = hasNewTask ? withTask(state, context, { isLast }) : { state, effects: [] };
  return pages.length === 0 ? step : { ...step, carries: { inserts: pages } };
}

function isFirst({ front: [first] }: OrderedKeyState, place: Place): boolean {
  return first !== undefined && isSamePlace(first, place);
}

/** Drops a reservation that isn't the first place. Pages never change, so one that is in a page is noted instead. */
function withMerger(key: OrderedKeyState, place: Place, into: Merger): OrderedKeyState {
  const rest = without(key, place);
  return rest === key ? { ...key, merged: { ...into, place } } : rest;
}

/** The same key if the place is in a page, or nowhere. */
function without(key: OrderedKeyState, place: Place): OrderedKeyState {
  const isOther = (one: Place) => !isSamePlace(one, place);
  const [front, back] = [key.front.filter(isOther), key.back.filter(isOther)];
  const isDropped = front.length + back.length < key.front.length + key.back.length;
  return isDropped ? { ...key, front, back } : key;
}

function withoutFirst({ joins: _, ...key }: OrderedKeyState): OrderedKeyState {
  return { ...key, front: key.front.slice(1), passed: key.passed + 1, isTaken: false };
}

/** Without pages, an empty front takes its places from the back. */
function refilled(key: OrderedKeyState): OrderedKeyState {
  if (key.front.length > 0 || key.firstPage < key.nextPage) return key;
  return { ...key, front: key.back.slice(0, PAGE_PLACES), back: key.back.slice(PAGE_PLACES) };
}

/** Moves full pages out of the back (order.OK2). */
function withPages(key: OrderedKeyState, { id, nowMs, unique }: ReducerContext) {
  const count = Math.floor(key.back.length / PAGE_PLACES);
  if (count === 0) return { state: key, pages: [] };
  const series = key.series || ticketOf(unique);
  const pages = Array.from(
    { length: count },
    (_, at) =>
      draftOfPage(key.back.slice(at * PAGE_PLACES, (at + 1) * PAGE_PLACES), {
        id: pageId(id, series, key.nextPage + at),
        nowMs,
      }),
  );
  const back = key.back.slice(count * PAGE_PLACES);
  return { state: { ...key, series, back, nextPage: key.nextPage + count }, pages };
}

/** Begins the key's task, and sets the time at which it is repeated. */
function withTask(
  before: OrderedKeyState,
  { id, nowMs }: ReducerContext,
  { isLast = false } = {},
): KeyStep {
  const key = refilled(before);
  if (isIdle(key)) return { state: { ...key, untilMs: nowMs + IDLE_KEPT_MS }, effects: [] };
  const room = roomOf(id);
  // Like a job, it may be woken a moment early.
  if (room && nowMs + ARM_AHEAD_MS < room.atMs) {
    return { state: { ...key, isTaken: true, untilMs: room.atMs }, effects: [] };
  }
  const isTaken = key.isTaken && !room;
  const untilMs = nowMs + (isTaken ? TURN_CHECK_EVERY_MS : TASK_REPEAT_MS);
  return { state: { ...key, isTaken, untilMs }, effects: [taskOf(key, id, isLast)] };
}

function taskOf(key: OrderedKeyState, id: ActorId, isLast: boolean): OrderedKeyTask {
  const { front: [place], series, firstPage, passed, joins } = key;
  if (key.hasSpentPage) return { kind: "delete-page", page: pageId(id, series, firstPage - 1) };
  if (place === undefined) return { kind: "read-page", page: pageId(id, series, firstPage) };
  const room = roomOf(id);
  if (room) return { kind: "hand-over", key: room.key, places: key.front.map(unmasked), passed };
  return { kind: "call", place, passed, isLast, ...(joins !== undefined && { joins }) };
}

function awaitsAnswer(key: OrderedKeyState): boolean {
  return !key.isTaken && !isIdle(key);
}

function isIdle({ front, back, firstPage, nextPage, hasSpentPage }: OrderedKeyState): boolean {
  return front.length + back.length === 0 && firstPage === nextPage && !hasSpentPage;
}

function encode(key: OrderedKeyState): Stored {
  return {
    head: JSON.stringify(key),
    index: {
      wakeAtMs: isIdle(key) ? null : key.untilMs,
      lane: `${ORDERED_KEY_KIND}/due`,
      rank: 0,
      expireAtMs: isIdle(key) ? key.untilMs : null, // (order.OK3)
      labels: [],
      tally: ORDERED_KEY_KIND,
    },
  };
}
