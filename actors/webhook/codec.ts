/**
 * Codec: how a webhook, and the events that it keeps, are stored.
 *
 * The events are actors of their own beside it, which never wake, so that a backlog costs a webhook's commit nothing.
 * Versions up to 0.8.0 set no events aside. For them, the stored cursor stays at the first such event, so that they
 * repeat events instead of losing any. The true place is stored beside it, and holds until they move theirs.
 * @module
 */
import type { Stored } from "../../runtime/actor/behaviour.ts";
import type { ActorId } from "../../runtime/ids.ts";
import { type Draft, passiveIndexing, type Snapshot } from "../../runtime/snapshot.ts";
import { type Content, decoded, withFields } from "../../runtime/unreadable.ts";
import { sequencesOf } from "./aside.ts";
import { keptEventId, webhookActorId, webhookNameOf } from "./ids.ts";
import type { WebhookEvent } from "./event.ts";
import { WEBHOOK_KEPT_MS, type WebhookSpec, type WebhookState } from "./state.ts";

/** `Snapshot.kind` of a webhook. */
export const WEBHOOK_KIND = "webhook";
/** `Snapshot.kind` of an event that one keeps. */
export const KEPT_EVENT_KIND = "webhook-event";
/** The label of every webhook, deleted ones included: nodes find them by it. */
export const LABEL_WEBHOOK = "kept=webhook";

/** Where the webhook `name` waits for its turn: a slow receiver holds nobody else back. */
export function laneOfWebhook(name: string): string {
  return `${WEBHOOK_KIND}/due/${name}`;
}

/** A webhook as it begins. */
export function newWebhook(spec: WebhookSpec, nowMs: number): WebhookState {
  return {
    spec,
    createdAtMs: nowMs,
    paused: null,
    next: 1,
    cursor: 1,
    ahead: [],
    aside: [],
    unexpiring: { from: 1, aside: [] },
    roundAtMs: null,
    dueAtMs: null,
    tries: 0,
    failingSinceMs: null,
    lastError: null,
    deliveredAtMs: null,
    lost: 0,
    turn: 0,
    deletedAtMs: null,
  };
}

/** What is inserted for it. */
export function draftOfWebhook(state: WebhookState): Omit<Draft, "shard"> {
  return {
    id: webhookActorId(state.spec.name),
    kind: WEBHOOK_KIND,
    createdAtMs: state.createdAtMs,
    body: encodeSpec(state.spec),
    ...encodeWebhook(state),
  };
}

/** A webhook's head. */
interface Head
  extends Omit<WebhookState, "spec" | "createdAtMs" | "aside" | "unexpiring" | "roundAtMs"> {
  /** Both are absent if a version up to 0.10.0 has stored it, whose events all have an expiry. */
  readonly unexpiring?: WebhookState["unexpiring"];
  readonly roundAtMs?: number | null;
  /** Absent: no event is aside. */
  readonly place?: Pick<WebhookState, "cursor" | "ahead" | "aside" | "turn">;
}

/** The cursor for versions that set no events aside. */
function firstUndelivered({ cursor, aside }: Pick<WebhookState, "cursor" | "aside">): number {
  return Math.min(cursor, ...sequencesOf(aside));
}

/**
 * Version 0.10.0 knows no rounds, and would stay due for one. So a webhook without waiting events is stored as if it
 * had a turn at that time, which sends nothing and ends its wake-ups.
 */
function hasEmptyTurn(
  { cursor, next, aside, deletedAtMs }: Omit<WebhookState, "spec" | "createdAtMs">,
): boolean {
  return cursor >= next && aside.length === 0 && deletedAtMs === null;
}

/** Tells whether it has a round to come, for which version 0.10.0 would stay due. */
export function needsRound(state: WebhookState): boolean {
  return state.roundAtMs !== null && state.dueAtMs === null && !hasEmptyTurn(state);
}

/** What changes of it. */
export function encodeWebhook({ spec, createdAtMs: _, aside, ...rest }: WebhookState): Stored {
  const { deletedAtMs, dueAtMs, roundAtMs, cursor, ahead, turn } = rest;
  const place = { cursor, ahead, aside, turn };
  const head: Head = aside.length === 0
    ? { ...rest, dueAtMs: hasEmptyTurn({ ...rest, aside }) ? dueAtMs ?? roundAtMs : dueAtMs }
    : { ...rest, cursor: firstUndelivered(place), ahead: [], place };
  return {
    head: JSON.stringify(head),
    index: {
      wakeAtMs: roundAtMs === null ? dueAtMs : Math.min(roundAtMs, dueAtMs ?? Infinity),
      lane: laneOfWebhook(spec.name),
      rank: 0,
      expireAtMs: deletedAtMs === null || roundAtMs !== null ? null : deletedAtMs + WEBHOOK_KEPT_MS,
      labels: [LABEL_WEBHOOK],
      tally: WEBHOOK_KIND,
    },
  };
}

/** Its body. */
export function encodeSpec(spec: WebhookSpec): string {
  return JSON.stringify(spec);
}

/** Reads a webhook's snapshot; throws a `corrupt` fault. */
export function decodeWebhook({ id, head, body, createdAtMs }: Snapshot): WebhookState {
  return decoded(id, "a webhook", () => {
    const spec = JSON.parse(body) as WebhookSpec;
    withFields(spec, { name: "string", url: "string", batch: "number", secret: "object" });
    withFields(spec.filter, { states: "array", queues: "array", names: "array", tags: "array" });
    const { place, ...rest } = JSON.parse(head) as Head;
    withFields(rest, { next: "number", cursor: "number", ahead: "array", turn: "number" });
    const holds = place?.turn === rest.turn && firstUndelivered(place) === rest.cursor;
    const { unexpiring = { from: rest.next, aside: [] }, roundAtMs = null } = rest;
    const state = {
      ...rest,
      unexpiring,
      roundAtMs,
      aside: [],
      ...holds && place,
      spec,
      createdAtMs,
    };
    return state.dueAtMs === roundAtMs && hasEmptyTurn(state) ? { ...state, dueAtMs: null } : state;
  });
}

/** The record of a webhook that is deleted at `nowMs`; a new one of its name numbers its events from `next`. */
export function deletedWebhook(
  id: ActorId,
  { next, nowMs }: { readonly next: number; readonly nowMs: number },
): Content {
  const spec: WebhookSpec = {
    name: webhookNameOf(id),
    url: "",
    description: null,
    filter: { states: [], queues: [], names: [], tags: [], progress: false },
    batch: 1,
    secret: { kind: "text", text: "" },
  };
  // Any of its events may lack an expiry.
  const deleted = { next, cursor: next, deletedAtMs: nowMs, roundAtMs: nowMs };
  return draftOfWebhook({ ...newWebhook(spec, nowMs), ...deleted });
}

/** What is inserted for `event`, which `webhook` counts as `sequence`. */
export function draftOfEvent(
  event: WebhookEvent,
  { webhook, sequence, nowMs }: {
    readonly webhook: ActorId;
    readonly sequence: number;
    readonly nowMs: number;
  },
): Omit<Draft, "shard"> {
  return {
    id: keptEventId(webhook, sequence),
    kind: KEPT_EVENT_KIND,
    createdAtMs: nowMs,
    head: "null",
    body: JSON.stringify(event),
    index: passiveIndexing(KEPT_EVENT_KIND, { expireAtMs: null }), // (webhook.WH6)
  };
}

/** The event that a snapshot holds; throws a `corrupt` fault. */
export function decodeEvent({ id, body }: Snapshot): WebhookEvent {
  return decoded(id, "an event", () => checkedEvent(JSON.parse(body)));
}

/** Returns `event`; throws if it is none. */
export function checkedEvent(event: WebhookEvent): WebhookEvent {
  withFields(event, { id: "string", atMs: "number" });
  withFields(event.job, { id: "string", state: "string", runAtMs: "number" });
  return event;
}
