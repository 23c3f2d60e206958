/**
 * ReceiptLife: changes how long the receipt of an item is kept.
 *
 * Intuition: a receipt is stored for as long as its item could be repeated if everything went wrong. Whoever learns that
 * no repetition can come any more tells it so. If that message is lost, the receipt only stays longer.
 *
 * Invariant: collect.RB1. Every receipt is kept for `RECEIPT_KEPT_MIN_MS`, for a repetition that is on its way.
 * @module
 */
import type { Behaviour, Stored } from "../../../runtime/actor/behaviour.ts";
import { unreachable } from "../../../runtime/fault.ts";
import type { ActorId } from "../../../runtime/ids.ts";
import type { Indexing } from "../../../runtime/snapshot.ts";
import type { JobSubscriber } from "../events.ts";
import { relayTaskOf } from "../submitting/relay.ts";
import { isItem } from "./list.ts";
import {
  decodeReceipt,
  listLabelOf,
  RECEIPT_KEPT_MIN_MS,
  RECEIPT_KIND,
  receiptIdOfOwn,
} from "./receipts_driver.ts";

export type ReceiptMessage =
  /** Its sender is gone for good. */
  | { readonly kind: "sender-ended" }
  /** Its broker has the acknowledgement, so a purge of its list may delete it. */
  | { readonly kind: "acknowledged" }
  | { readonly kind: "list-purged" }
  /** For the mark of purges (services/jobs/submit/receipts.ts). */
  | { readonly kind: "keep"; readonly untilMs: number };

interface ReceiptState extends Stored {
  readonly jobId: string;
  readonly createdAtMs: number;
}

export const receiptBehaviour: Behaviour<ReceiptState, ReceiptMessage, null, never> = {
  kind: RECEIPT_KIND,
  decode: (snapshot) => {
    const { head, index, createdAtMs } = snapshot;
    return { head, index, createdAtMs, jobId: decodeReceipt(snapshot).jobId };
  },
  encode: ({ head, index }) => ({ head, index }),
  receive: (state, message, { nowMs }) => {
    const index = { ...state.index, ...changeOf(state, message, nowMs) };
    const isSame = index.expireAtMs === state.index.expireAtMs &&
      index.labels.length === state.index.labels.length;
    return { state: isSame ? state : { ...state, index }, reply: null, effects: [] };
  },
};

/** (collect.RB1) */
function changeOf(
  { jobId, createdAtMs, index }: ReceiptState,
  message: ReceiptMessage,
  nowMs: number,
): Partial<Indexing> {
  const expireAtMs = index.expireAtMs ?? Infinity;
  switch (message.kind) {
    case "sender-ended":
      return { expireAtMs: Math.min(expireAtMs, nowMs + RECEIPT_KEPT_MIN_MS) };
    case "acknowledged":
      return { labels: [listLabelOf(jobId)] };
    case "list-purged":
      return { expireAtMs: Math.min(expireAtMs, createdAtMs + RECEIPT_KEPT_MIN_MS) };
    case "keep":
      return { expireAtMs: Math.max(index.expireAtMs ?? 0, message.untilMs) };
    default:
      return unreachable(message);
  }
}

/** A relay that has completed never runs again, and no attempt or rerun of its submitter makes it anew (job.R3). */
export function endsOfRelays(send: (id: ActorId, message: ReceiptMessage) => void): JobSubscriber {
  return {
    ended: ({ after: { state, spec } }) => {
      const task = state === "completed" ? relayTaskOf(spec) : undefined;
      if (task === undefined || !isItem(task.spec)) return;
      send(receiptIdOfOwn(task.spec, task.id), { kind: "sender-ended" });
    },
  };
}
