/**
 * RandomKey: names that nobody else chooses.
 * @module
 */

/** 128 random bits as text. `crypto.randomUUID` is missing where a browser's page came without TLS. */
export function newKey(): string {
  const bytes = crypto.getRandomValues(new Uint8Array(16));
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
}

/** The digits of the ids that nodes generate. */
const DIGITS = "0123456789abcdefghjkmnpqrstvwxyz";
const COUNTER_MAX = 32 ** 4;
let last = { ms: 0, counter: 0 };

/**
 * A job id that sorts after all earlier ones of this process, because nodes start jobs that are due in the same
 * millisecond in the order of their ids. Like a node's own ids it has the time and a counter, then 76 random bits.
 */
export function newJobId(): string {
  const nowMs = Date.now();
  if (nowMs > last.ms) last = { ms: nowMs, counter: 0 };
  else if (++last.counter === COUNTER_MAX) last = { ms: last.ms + 1, counter: 0 };
  return base32(last.ms, 9) + base32(last.counter, 4) + newKey().slice(0, 19);
}

function base32(number: number, length: number): string {
  const digits = number.toString(32).padStart(length, "0");
  return Array.from(digits, (digit) => DIGITS[parseInt(digit, 32)]).join("");
}
