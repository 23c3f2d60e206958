/**
 * ReceiptTally: how the store counts the receipts of items and signals, for `orrery doctor`.
 * @module
 */

/** About what a receipt takes in a store. */
export const RECEIPT_BYTES = 400;
/** Before 0.10.0 the tally named no queue. */
const PREFIX = "items:";

export function tallyOfReceipts(queue: string): string {
  return PREFIX + queue;
}

/** Undefined: the tally is not of receipts, or names no queue. */
export function queueOfReceipts(tally: string): string | undefined {
  return tally.startsWith(PREFIX) ? tally.slice(PREFIX.length) : undefined;
}
