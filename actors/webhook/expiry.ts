/**
 * Expiry: which of a webhook's events may expire.
 *
 * Intuition: an event is stored without an expiry. The webhook remembers which events are stored so, compares that with
 * those that wait, and has the difference changed in rounds, between its turns of sending.
 *
 * Invariant: webhook.WH6. An event that waits doesn't expire. Every other one does, `EVENTS_KEPT_MS` after its creation.
 * Not here: the way to the events (expiry_driver.ts).
 * @module
 */
import type { Behaviour, Stored } from "../../runtime/actor/behaviour.ts";
import { sequencesOf } from "./aside.ts";
import { KEPT_EVENT_KIND } from "./codec.ts";
import type { ExpiryRound } from "./messages.ts";
import { EVENTS_KEPT_MS, type WebhookState } from "./state.ts";

/** Consecutive events of one round: more than those of a turn, so that the rounds keep up. */
const ROUND_EVENTS_MAX = 500;
/** How long a round waits for more events, ms. */
const GATHER_MS = 60_000;

/** `state`, with the time of its next round. */
export function withRoundTime(state: WebhookState, nowMs: number): WebhookState {
  const { unexpiring, cursor, roundAtMs } = state;
  const isDone = unexpiring.from === cursor &&
    String(unexpiring.aside) === String(asideBefore(cursor, state));
  const canWait = unexpiring.from <= cursor && cursor - unexpiring.from < ROUND_EVENTS_MAX;
  const atMs = isDone ? null : Math.min(roundAtMs ?? Infinity, nowMs + (canWait ? GATHER_MS : 1));
  return atMs === roundAtMs ? state : { ...state, roundAtMs: atMs };
}

export function nextRound(state: WebhookState): ExpiryRound {
  const { unexpiring: before, cursor, spec: { name } } = state;
  const steps = Math.max(-ROUND_EVENTS_MAX, Math.min(ROUND_EVENTS_MAX, cursor - before.from));
  const from = before.from + steps;
  const unexpiring = { from, aside: asideBefore(from, state) };
  const first = Math.min(from, before.from);
  const changed = new Set(before.aside).symmetricDifference(new Set(unexpiring.aside))
    .union(new Set(Array.from({ length: Math.abs(steps) }, (_, at) => first + at)));
  const aside = new Set(unexpiring.aside);
  const events = [...changed]
    .map((sequence) => ({ sequence, isWaiting: sequence >= from || aside.has(sequence) }));
  return { kind: "expiry-round", name, events, unexpiring };
}

/** The events before `from` that are aside, or were until a replay, ascending. */
function asideBefore(from: number, { aside, unexpiring, cursor }: WebhookState): number[] {
  const replayed = unexpiring.aside.filter((one) => one >= cursor);
  return [...new Set([...sequencesOf(aside), ...replayed])].filter((one) => one < from)
    .sort((one, other) => one - other);
}

/** What a kept event is told. */
export interface KeptEventMessage {
  readonly isWaiting: boolean;
}

interface KeptEvent extends Stored {
  readonly createdAtMs: number;
}

/** A kept event only changes its expiry (webhook.WH6). */
export const keptEventBehaviour: Behaviour<KeptEvent, KeptEventMessage, null, never> = {
  kind: KEPT_EVENT_KIND,
  decode: ({ head, index, createdAtMs }) => ({ head, index, createdAtMs }),
  encode: ({ head, index }) => ({ head, index }),
  receive: (event, { isWaiting }) => {
    const expireAtMs = isWaiting ? null : event.createdAtMs + EVENTS_KEPT_MS;
    const isSame = expireAtMs === event.index.expireAtMs;
    const state = isSame ? event : { ...event, index: { ...event.index, expireAtMs } };
    return { state, reply: null, effects: [] };
  },
};
