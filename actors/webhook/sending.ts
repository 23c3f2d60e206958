/**
 * Sending: what becomes of a webhook when a turn of sending has ended.
 * @module
 */
import { exponentialBackoff } from "../../runtime/backoff.ts";
import { asideAfter, isStalled, sequencesOf } from "./aside.ts";
import { type DeliveryFailure, type DeliveryResult, tellsToStop } from "./messages.ts";
import {
  ASIDE_EVENTS_MAX,
  ASIDE_JOBS_MAX,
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

/** How the last error of a webhook that has stalled begins. */
export const STALLED = "delivery has stalled: ";

/** The failure of a turn in which no request failed, but events found no room behind those of their job. */
const NO_ROOM: DeliveryFailure = {
  message: "too many events wait behind refused ones",
  retryAfterMs: null,
  gone: false,
};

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
  if (first !== undefined || failure !== null && (refused === undefined || tellsToStop(failure))) {
    return withStall(failed(passed, failure ?? NO_ROOM, at), failure);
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

/**
 * Says so in the last error if the webhook has stalled. Its alert then lasts until the receiver has taken all that is
 * aside now, so that a webhook near its limit doesn't open one incident after another.
 */
function withStall(state: WebhookState, failure: DeliveryFailure | null): WebhookState {
  const { aside, lastError } = state;
  if (!isStalled(state) || lastError === null || failure?.gone) return state;
  const message = `${STALLED}${NO_ROOM.message}, such as those of job ` +
    `${aside[0]?.jobId}. At most ${ASIDE_JOBS_MAX} jobs or ${
      ASIDE_EVENTS_MAX.toLocaleString("en-US")
    } events can be set aside, so all others wait too, until the receiver answers these with 2xx` +
    (failure === null ? "" : `. The latest failure: ${failure.message}`);
  return {
    ...state,
    aside: aside.map((one) => ({ ...one, isOverdue: true })),
    lastError: { ...lastError, message },
  };
}

function backoffMs(tries: number, chance: number): number {
  const plain = exponentialBackoff(tries - 1, {
    minTimeout: RETRY_FIRST_MS,
    maxTimeout: RETRY_LONGEST_MS,
  });
  return Math.round(plain * (0.8 + 0.4 * chance));
}
