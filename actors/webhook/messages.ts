/**
 * Messages of a webhook.
 * @module
 */
import type { WebhookEvent } from "./event.ts";
import type { Unexpiring, WebhookSpec } from "./state.ts";

/** Why a delivery did not get through. */
export interface DeliveryFailure {
  /** For people, without secrets. */
  readonly message: string;
  /** What the receiver asked for, ms; null: nothing. */
  readonly retryAfterMs: number | null;
  /** The receiver is gone for good. */
  readonly gone: boolean;
}

/** Events of one job that a turn has left. */
export interface Unsent {
  readonly jobId: string;
  /** Ascending. */
  readonly sequences: readonly number[];
  /** The first was sent and not taken. False: they wait behind events that are aside. */
  readonly isRefused: boolean;
}

/** What came of one turn of sending. */
export interface DeliveryResult {
  readonly kind: "sent";
  /** The webhook's turn that it belongs to. */
  readonly turn: number;
  /** Sequence numbers of events that the receiver has taken, or that are kept no longer, in any order. */
  readonly done: readonly number[];
  /** How many of them are kept no longer. */
  readonly expired: number;
  /** Empty for batches, which keep the order of all events. */
  readonly unsent: readonly Unsent[];
  /** One that tells it to stop, or else the latest. */
  readonly failure: DeliveryFailure | null;
}

/** What a webhook receives. */
export type WebhookMessage =
  /** Its time has come. */
  | { readonly kind: "wake" }
  /** Events for it, in their order. */
  | { readonly kind: "news"; readonly events: readonly WebhookEvent[] }
  | DeliveryResult
  /** All events of an `ExpiryRound` have been told. */
  | { readonly kind: "round-done"; readonly unexpiring: Unexpiring }
  /** Other settings; a secret of null: it stays. */
  | { readonly kind: "put"; readonly spec: WebhookTerms }
  /** The same settings with their secrets in another form, if it still has those of `from`. */
  | { readonly kind: "reseal"; readonly from: WebhookSpec; readonly to: WebhookSpec }
  | { readonly kind: "pause" }
  | { readonly kind: "resume" }
  /** Goes on with the event of this number, back or ahead. */
  | { readonly kind: "seek"; readonly sequence: number }
  | { readonly kind: "delete" };

/** What can be set of a webhook. */
export type WebhookTerms = Omit<WebhookSpec, "name" | "secret"> & {
  readonly secret: WebhookSpec["secret"] | null;
};

/** What it answers. */
export type WebhookReply =
  | { readonly kind: "done" }
  /** It was deleted, or has other settings than a `reseal` names. */
  | { readonly kind: "missing" };

/** What it asks of the world. */
export type WebhookEffect =
  | Delivery
  | ExpiryRound
  /** Tell that all its events wait: no more can be set aside, or the receiver has taken none for several turns. */
  | { readonly kind: "stalled" | "failing"; readonly name: string; readonly problem: string }
  /** Tell that it has given up events, `lost` in all by now. */
  | { readonly kind: "lost"; readonly name: string; readonly lost: number };

/** Tell these events whether they wait, then answer with `round-done`. */
export interface ExpiryRound {
  readonly kind: "expiry-round";
  readonly name: string;
  readonly events: readonly { readonly sequence: number; readonly isWaiting: boolean }[];
  /** As it is afterwards. */
  readonly unexpiring: Unexpiring;
}

/** Send these events, then answer with `sent`. */
export interface Delivery {
  readonly kind: "deliver";
  readonly spec: WebhookSpec;
  readonly turn: number;
  /** Sequence numbers, ascending, of events that aren't aside. */
  readonly sequences: readonly number[];
  /** Those of events that are aside and due, each job's ascending. */
  readonly retried: readonly number[];
  /** The ids of all jobs that are aside. */
  readonly aside: readonly string[];
  /** Turns that have failed in a row. */
  readonly tries: number;
}

/** Tells whether the receiver wants no more requests for now. */
export function tellsToStop(failure: DeliveryFailure | null): boolean {
  return Boolean(failure?.gone || failure?.retryAfterMs);
}
