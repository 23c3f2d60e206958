/**
 * Sending: what becomes of a webhook when a turn of sending has ended.
 * @module
 */
import { exponentialBackoff } from "../../runtime/backoff.ts";
import { asideAfter, sequencesOf } from "./aside.ts";
import { type DeliveryFailure, type DeliveryResult, tellsToStop } from "./messages.ts";
import {
  RETRY_AFTER_MAX_MS,
  RETRY_FIRST_MS,
  RETRY_LONGEST_MS,
  type WebhookState,
} from "./state.ts";

interface Circumstances {
  readonly nowMs: number;
  readonly chance: number;
  readonly pauseAfterMs: number;
}

/** The state after `sent` (webhook.WH2, webhook.WH3). */
export function afterSending(
  state: WebhookState,
  sent: DeliveryResult,
  at: Circumstances,
): WebhookState {
  if (sent.turn !== state.turn) return state; // (webhook.WH3)
  const { nowMs, chance } = at;
  const { done, expired, unsent, failure } = sent;
  const retryAtMs = (tries: number) => nowMs + backoffMs(tries, chance);
  const { aside, blocking } = asideAfter(state.aside, sent, { ...at, retryAtMs });
  const isWell = done.length > expired;
  const passed: WebhookState = {
    ...state,
    ...advanced(state, [...done, ...sequencesOf(aside)]),
    ...isWell && { deliveredAtMs: nowMs, tries: 0, failingSinceMs: null },
    aside,
    lost: state.lost + expired,
    dueAtMs: null,
  };
  const [first] = blocking;
  const refused = unsent.findLast(({ isRefused }) => isRefused);
  if (failure !== null && (first !== undefined || refused === undefined || tellsToStop(failure))) {
    return failed(passed, failure, at);
  }
  if (first !== undefined) {
    const message = `too many events wait behind refused ones, such as those of job ${first.jobId}`;
    return failed(passed, { message, retryAfterMs: null, gone: false }, at);
  }
  if (failure !== null && refused !== undefined) {
    const message = `the events of job ${refused.jobId} are set aside: ${failure.message}`;
    return rescheduled({ ...passed, lastError: { message, atMs: nowMs } }, nowMs);
  }
  const isMended = isWell && aside.length === 0;
  return rescheduled({ ...passed, ...isMended && { lastError: null } }, nowMs);
}

/** When it sends next, if there is anything to send and nothing in the way: as planned, or else from `atMs` on. */
export function rescheduled(state: WebhookState, atMs: number): WebhookState {
  const { paused, deletedAtMs, cursor, next, aside, tries, dueAtMs } = state;
  const idle = paused !== null || deletedAtMs !== null || cursor >= next && aside.length === 0;
  if (idle) return { ...state, dueAtMs: null };
  // News don't hurry a receiver that fails, but they don't wait for the retry of what is aside.
  if (tries > 0 && dueAtMs !== null) return state;
  const firstMs = cursor < next ? atMs : Math.min(...aside.map((one) => one.dueAtMs));
  return { ...state, dueAtMs: Math.min(dueAtMs ?? Infinity, Math.max(atMs, firstMs)) };
}

function advanced(
  { cursor, ahead, next }: WebhookState,
  done: readonly number[],
): Pick<WebhookState, "cursor" | "ahead"> {
  const taken = new Set([...ahead, ...done]);
  let passed = cursor;
  while (passed < next && taken.has(passed)) passed++;
  const left = [...taken].filter((sequence) => sequence > passed && sequence < next);
  return { cursor: passed, ahead: left.sort((one, other) => one - other) };
}

/** It is tried again, ever later; after too long, or when the receiver says so, no more. */
function failed(
  state: WebhookState,
  { message, retryAfterMs, gone }: DeliveryFailure,
  { nowMs, chance, pauseAfterMs }: Circumstances,
): WebhookState {
  const failingSinceMs = state.failingSinceMs ?? nowMs;
  const lastError = { message, atMs: nowMs };
  const tries = state.tries + 1;
  const gaveUp = gone || nowMs - failingSinceMs >= pauseAfterMs;
  const next: WebhookState = {
    ...state,
    failingSinceMs,
    lastError,
    tries,
    paused: gaveUp ? "failing" : state.paused,
  };
  const askedMs = Math.min(retryAfterMs ?? 0, RETRY_AFTER_MAX_MS);
  return rescheduled(next, nowMs + Math.max(backoffMs(tries, chance), askedMs));
}

function backoffMs(tries: number, chance: number): number {
  const plain = exponentialBackoff(tries - 1, {
    minTimeout: RETRY_FIRST_MS,
    maxTimeout: RETRY_LONGEST_MS,
  });
  return Math.round(plain * (0.8 + 0.4 * chance));
}
