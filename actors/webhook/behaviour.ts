/**
 * Webhook: a receiver outside that is sent the events of jobs, one after the other, until it has taken them.
 *
 *     idle ──news──▶ due ──sent──▶ idle, or due at once when there is more
 *                     │ ▲ ──failed──▶ due later, ever later ──for too long──▶ paused ──resume──▶ due
 *
 * Intuition: events are numbered as they come and kept in the same commit; a cursor says which of them the receiver
 * has taken. Sending goes on outside; while it does the webhook stays due, so whoever owns its shard next sends
 * again what nobody noted as taken.
 *
 * Invariants: webhook.WH1. Events that were acknowledged to whoever told them are sent at least once, unless they are
 * counted in `lost`. webhook.WH2. The cursor passes only what the receiver has taken, what is aside, what is lost,
 * or what a user passes over. webhook.WH3. What is found out about an earlier turn changes nothing. webhook.WH4. At most `BACKLOG_MAX`
 * events wait.
 * Not here: sending, and in which order (delivery/delivery_driver.ts); when events expire (expiry.ts).
 * @module
 */
import type { Behaviour, ReducerContext, Step } from "../../runtime/actor/behaviour.ts";
import { unreachable } from "../../runtime/fault.ts";
import type { Draft } from "../../runtime/snapshot.ts";
import type { AlertEvent } from "../alert/event.ts";
import { alertOf } from "./alert.ts";
import { isStalled, sequencesOf } from "./aside.ts";
import type { WebhookEvent } from "./event.ts";
import {
  decodeWebhook,
  draftOfEvent,
  encodeSpec,
  encodeWebhook,
  newWebhook,
  WEBHOOK_KIND,
} from "./codec.ts";
import { nextRound, withRoundTime } from "./expiry.ts";
import type { WebhookEffect, WebhookMessage, WebhookReply, WebhookTerms } from "./messages.ts";
import { afterSending, rescheduled } from "./sending.ts";
import {
  BACKLOG_MAX,
  FAILING_TRIES,
  TURN_ASIDE_MAX,
  TURN_EVENTS_MAX,
  type WebhookState,
} from "./state.ts";

type WebhookStep = Step<WebhookState, WebhookReply, WebhookEffect>;

/** How webhooks are made part of a node. */
export interface WebhookOptions {
  /** A receiver that fails for so long is sent nothing more, ms. */
  readonly pauseAfterMs: number;
  /** What is inserted so that those who watch over jobs hear of `event`. */
  readonly report: (event: AlertEvent, context: ReducerContext) => readonly Omit<Draft, "shard">[];
}

const DONE: WebhookReply = { kind: "done" };
const MISSING: WebhookReply = { kind: "missing" };

/** The webhook as a kind of actor. */
export function webhookBehaviour(
  options: WebhookOptions,
): Behaviour<WebhookState, WebhookMessage, WebhookReply, WebhookEffect> {
  return {
    kind: WEBHOOK_KIND,
    decode: decodeWebhook,
    encode: encodeWebhook,
    receive: (state, message, context) => {
      const step = decide(state, message, context, options);
      return { ...step, state: withRoundTime(step.state, context.nowMs) };
    },
    wakes: { wake: () => ({ kind: "wake" }), overdue: null },
  };
}

function decide(
  state: WebhookState,
  message: WebhookMessage,
  context: ReducerContext,
  { pauseAfterMs, report }: WebhookOptions,
): WebhookStep {
  if (message.kind === "reseal") return resealed(state, message);
  if (message.kind === "round-done") {
    return done({ ...state, unexpiring: message.unexpiring, roundAtMs: null });
  }
  if (message.kind === "wake" && (state.roundAtMs ?? Infinity) < (state.dueAtMs ?? Infinity)) {
    return { state, effects: [nextRound(state)] };
  }
  if (state.deletedAtMs !== null) return revived(state, message, context);
  const step = withLoss(state, receive(state, message, { context, pauseAfterMs }));
  const event = alertOf({ before: state, after: step.state, cause: message.kind }, context);
  if (event === undefined) return step;
  const inserts = [...step.carries?.inserts ?? [], ...report(event, context)];
  return { ...step, carries: { ...step.carries, inserts } };
}

function receive(
  state: WebhookState,
  message: Exclude<WebhookMessage, { readonly kind: "reseal" | "round-done" }>,
  { context, pauseAfterMs }: {
    readonly context: ReducerContext;
    readonly pauseAfterMs: number;
  },
): WebhookStep {
  const { nowMs } = context;
  switch (message.kind) {
    case "wake":
      return wake(state, nowMs);
    case "news":
      return withEvents(state, message.events, context);
    case "sent":
      return sent(state, afterSending(state, message, { ...context, pauseAfterMs }));
    case "put":
      return put(state, message.spec, nowMs);
    case "pause":
      return state.paused === "asked" ? done(state) : done(turned(state, { paused: "asked" }));
    case "resume":
      return done(turned(state, { paused: null, ...afresh(state, nowMs) }, nowMs));
    case "seek": {
      const cursor = Math.min(Math.max(1, message.sequence), state.next);
      return done(turned(state, { cursor, ahead: [], aside: [] }, nowMs));
    }
    case "delete":
      return done(turned(state, { deletedAtMs: nowMs, cursor: state.next, ahead: [], aside: [] }));
    default:
      return unreachable(message);
  }
}

/** After a turn that has failed, the log is told if all events wait. */
function sent(before: WebhookState, state: WebhookState): WebhookStep {
  const { spec: { name }, lastError, tries } = state;
  const kind = isStalled(state) ? "stalled" : tries >= FAILING_TRIES ? "failing" : null;
  if (kind === null || lastError === null || lastError === before.lastError) return done(state);
  return { ...done(state), effects: [{ kind, name, problem: lastError.message }] };
}

function withLoss(before: WebhookState, step: WebhookStep): WebhookStep {
  const { lost, spec: { name } } = step.state;
  if (lost === before.lost) return step;
  return { ...step, effects: [...step.effects, { kind: "lost", name, lost }] };
}

/** Earlier failures delay nothing any more. */
function afresh({ aside }: WebhookState, nowMs: number): Partial<WebhookState> {
  const due = aside.map(({ jobId, sequences }) => ({
    jobId,
    sequences,
    tries: 0,
    sinceMs: nowMs,
    dueAtMs: nowMs,
  }));
  return { tries: 0, failingSinceMs: null, aside: due };
}

function wake(state: WebhookState, nowMs: number): WebhookStep {
  const { spec, turn, tries, cursor, next, ahead, dueAtMs } = state;
  if (dueAtMs === null) return { state, effects: [] };
  const sequences: number[] = [];
  for (let at = cursor; at < next && at < cursor + TURN_EVENTS_MAX; at++) {
    if (!ahead.includes(at)) sequences.push(at);
  }
  // A wake-up may come ahead of its time.
  const due = state.aside.filter((one) => one.dueAtMs <= Math.max(nowMs, dueAtMs))
    .sort((one, other) => one.dueAtMs - other.dueAtMs).slice(0, TURN_ASIDE_MAX);
  const retried = sequencesOf(due).slice(0, TURN_EVENTS_MAX);
  const aside = state.aside.map(({ jobId }) => jobId);
  return { state, effects: [{ kind: "deliver", spec, turn, sequences, retried, aside, tries }] };
}

/** Keeps the events (webhook.WH1), the oldest no longer when too many wait (webhook.WH4). */
function withEvents(
  state: WebhookState,
  events: readonly WebhookEvent[],
  { id: webhook, nowMs }: ReducerContext,
): WebhookStep {
  const next = state.next + events.length;
  const cursor = Math.max(state.cursor, next - BACKLOG_MAX);
  const ahead = state.ahead.filter((sequence) => sequence >= cursor);
  const passed = state.ahead.length - ahead.length;
  const lost = state.lost + cursor - state.cursor - passed;
  const inserts = events.map((event, at) =>
    draftOfEvent(event, { webhook, sequence: state.next + at, nowMs })
  );
  const kept = rescheduled({ ...state, next, cursor, ahead, lost }, nowMs);
  return { state: kept, reply: DONE, effects: [], carries: { inserts } };
}

function put(state: WebhookState, { secret, ...terms }: WebhookTerms, nowMs: number): WebhookStep {
  const { name, secret: before } = state.spec;
  const spec = { ...terms, name, secret: secret ?? before };
  const body = encodeSpec(spec);
  if (body === encodeSpec(state.spec)) return done(state);
  // Another address may be well: it need not wait for what the last one did.
  const changes = { spec, ...afresh(state, nowMs) };
  return { ...done(turned(state, changes, nowMs)), carries: { body } };
}

/** Also of a deleted webhook, which keeps its secret until it is swept. Sending is not disturbed. */
function resealed(
  state: WebhookState,
  { from, to }: Extract<WebhookMessage, { readonly kind: "reseal" }>,
): WebhookStep {
  if (encodeSpec(from) !== encodeSpec(state.spec)) return { state, reply: MISSING, effects: [] };
  return { ...done({ ...state, spec: to }), carries: { body: encodeSpec(to) } };
}

/** What is under way counts no more (webhook.WH3); with `nowMs`, what waits is sent at once. */
function turned(
  state: WebhookState,
  changes: Partial<WebhookState>,
  nowMs?: number,
): WebhookState {
  const next = { ...state, ...changes, turn: state.turn + 1 };
  return rescheduled(nowMs === undefined ? next : { ...next, dueAtMs: null }, nowMs ?? 0);
}

/** A deleted webhook hears of nothing but that it is to be there again, as a new one; its numbers go on. */
function revived(
  state: WebhookState,
  message: WebhookMessage,
  { nowMs }: ReducerContext,
): WebhookStep {
  if (message.kind !== "put" || message.spec.secret === null) {
    return { state, reply: MISSING, effects: [] };
  }
  const spec = { ...message.spec, name: state.spec.name, secret: message.spec.secret };
  const { next, turn, unexpiring } = state;
  const again = { ...newWebhook(spec, nowMs), unexpiring, next, cursor: next, turn: turn + 1 };
  return { ...done(again), carries: { body: encodeSpec(spec) } };
}

function done(state: WebhookState): WebhookStep {
  return { state, reply: DONE, effects: [] };
}
