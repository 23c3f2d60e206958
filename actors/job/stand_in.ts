/**
 * StandIn: the text that observers get in place of a value, which is never stored as one.
 *
 * Not here: who gets it (gateway/observe/).
 * @module
 */

export const HIDDEN_TEXT = "(hidden from the scope observe)";
const HIDDEN_JSON = `"${HIDDEN_TEXT}"`;

/** The end of a sentence about a value that has the stand-in. */
export const STAND_IN_RULE =
  "was read with the scope observe, so it has a stand-in where its value was: " +
  "read it again, using a key with the scope read";

/** Tells whether this JSON text has the stand-in, at any depth. */
export function hasStandIn(text: string): boolean {
  return text.includes(HIDDEN_JSON);
}
