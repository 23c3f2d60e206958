/**
 * WebhookState: who is sent what, and how far it is.
 * @module
 */
import type { SecretSource } from "../../runtime/secrets/source.ts";
import type { WebhookFilter } from "./filter.ts";

/** What deliveries are signed with: where it is to be had, or the text itself. */
export type WebhookSecret = SecretSource | {
  readonly kind: "text" | "sealed";
  readonly text: string;
};

/** What users set. */
export interface WebhookSpec {
  readonly name: string;
  readonly url: string;
  readonly description: string | null;
  readonly filter: WebhookFilter;
  /** Events of one request at most; 1: each is a request of its own. */
  readonly batch: number;
  readonly secret: WebhookSecret;
}

/** A job whose events wait by themselves, because the receiver refuses the first of them. */
export interface AsideJob {
  readonly jobId: string;
  /** Ascending. */
  readonly sequences: readonly number[];
  /** How often it was refused, and when for the first time, ms. */
  readonly tries: number;
  readonly sinceMs: number;
  /** When it is sent again, ms. */
  readonly dueAtMs: number;
  /** It is worth an alert: it has been refused for `webhooks.pauseAfter`, or was aside when delivery stalled. */
  readonly isOverdue?: true;
}

/** The events that are stored without an expiry. */
export interface Unexpiring {
  /** This one, and all later ones. */
  readonly from: number;
  /** Earlier ones, ascending. */
  readonly aside: readonly number[];
}

/** A webhook. Events are numbered from 1 as they come; those from `cursor` to before `next` are to be sent. */
export interface WebhookState {
  readonly spec: WebhookSpec;
  readonly createdAtMs: number;
  /** Why it sends nothing; null: it sends. `failing` is its own doing. */
  readonly paused: "asked" | "failing" | null;
  /** The number of the next event that comes. */
  readonly next: number;
  /** Every event before it was taken by the receiver, set aside, or given up. */
  readonly cursor: number;
  /** Numbers after `cursor` that the receiver has taken already, or that are aside, ascending. */
  readonly ahead: readonly number[];
  readonly aside: readonly AsideJob[];
  readonly unexpiring: Unexpiring;
  /** When it next changes the expiry of events, ms; null: only those that wait have none. */
  readonly roundAtMs: number | null;
  /** When it sends next, ms; null: there is nothing to send, or it is paused. */
  readonly dueAtMs: number | null;
  /** Failures since the last success. */
  readonly tries: number;
  /** When the first of them was, ms. */
  readonly failingSinceMs: number | null;
  readonly lastError: { readonly message: string; readonly atMs: number } | null;
  readonly deliveredAtMs: number | null;
  /** Events that were given up unsent: too many waited, or they were no longer stored. */
  readonly lost: number;
  /** One more whenever it is told where to go on, or otherwise: what was under way counts no more. */
  readonly turn: number;
  readonly deletedAtMs: number | null;
}

/** Events that wait for one receiver; beyond it the oldest are given up. An hour at 25 events a second. */
export const BACKLOG_MAX = 100_000;
/** How long after their creation events are kept for replays, ms. Those that wait stay longer (webhook.WH6). */
export const EVENTS_KEPT_MS = 3 * 86_400_000;
/** Events of one turn of sending: as many may be sent again after a crash. */
export const TURN_EVENTS_MAX = 100;
/** Jobs and events that can be aside: they are written with each change of their webhook. */
export const ASIDE_JOBS_MAX = 200;
export const ASIDE_EVENTS_MAX = 1_000;
/** Jobs that are aside and retried in one turn: half of the requests at once stay for the others. */
export const TURN_ASIDE_MAX = 4;
/** How long a deleted webhook is kept, ms: longer than its events, so that another one of its name finds none of them. */
export const WEBHOOK_KEPT_MS = EVENTS_KEPT_MS + 86_400_000;
/** After so many failed turns in a row, which take about 15 s, the log says that all events wait. */
export const FAILING_TRIES = 5;
/** Pauses between tries: the first, ms, doubled each time, up to the longest. */
export const RETRY_FIRST_MS = 1_000;
export const RETRY_LONGEST_MS = 300_000;
/** The longest wait that a receiver can ask for, ms. */
export const RETRY_AFTER_MAX_MS = 3_600_000;
