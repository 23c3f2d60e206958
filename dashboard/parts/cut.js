/**
 * Cut: shortens texts, never inside a character. Limits count UTF-16 units, of which an emoji has two.
 * @module
 */

/**
 * The last place up to `at` that is not inside a character of `text`.
 * @param {string} text
 * @param {number} at
 */
export function boundary(text, at) {
  return (text.codePointAt(at - 1) ?? 0) > 0xffff ? at - 1 : at;
}

/**
 * The beginning of `text` within `charsMax`.
 * @param {string} text
 * @param {number} charsMax
 */
export function firstChars(text, charsMax) {
  return text.slice(0, boundary(text, charsMax));
}

/**
 * `text` within `charsMax`; one that is cut ends in an ellipsis.
 * @param {string} text
 * @param {number} charsMax
 */
export function shorten(text, charsMax) {
  return text.length <= charsMax ? text : `${firstChars(text, charsMax - 1)}…`;
}
