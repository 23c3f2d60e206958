/**
 * What the receipts of items and signals, and the tombstones of jobs, have in common.
 * @module
 */

export const RECEIPT_KIND = "item";

/** Longer than our clients repeat a call with their default settings, ms. */
export const RECEIPT_KEPT_MIN_MS = 600_000;
