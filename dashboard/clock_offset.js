/**
 * ClockOffset: how far the browser's clock is from the server's. Ages and unfinished times go by the browser's.
 * @module
 */

const TOLERATED_MS = 2_000;
/** The header `Date` is rounded down to seconds. */
const RESOLUTION_MS = 1_000;

let offsetMs = 0;

/**
 * Compares the clocks by an answer. The time that it took never counts as an offset.
 * @param {string | null} date its header `Date`
 * @param {{sentMs: number, receivedMs: number}} times by the browser's clock
 */
export function compareClocks(date, { sentMs, receivedMs }) {
  const serverMs = Date.parse(date ?? "");
  if (Number.isNaN(serverMs)) return;
  offsetMs = Math.max(0, sentMs - serverMs - RESOLUTION_MS) + Math.min(0, receivedMs - serverMs);
}

/** The browser's clock is at least so far ahead, or behind if negative; 0 if that is too little to matter. */
export function clockOffsetMs() {
  return Math.abs(offsetMs) > TOLERATED_MS ? offsetMs : 0;
}
