/**
 * Cut: shortens texts, never inside a character.
 *
 * Intuition: limits count UTF-16 units, as `length` does, and an emoji has two. Half of one is no Unicode: strict
 * readers of JSON refuse it, and `encodeURIComponent` throws. So a character that the limit would split is left out.
 *
 * Invariant: text.C1. A result is within its limit, and is well-formed if its text is.
 * @module
 */

/** The beginning of `text` within `charsMax`. */
export function firstChars(text: string, charsMax: number): string {
  if (text.length <= charsMax) return text;
  const end = Math.max(0, Math.floor(charsMax));
  return text.slice(0, splitsCharacter(text, end) ? end - 1 : end);
}

/** The end of `text` within `charsMax`. */
export function lastChars(text: string, charsMax: number): string {
  if (text.length <= charsMax) return text;
  const start = text.length - Math.floor(charsMax);
  return text.slice(splitsCharacter(text, start) ? start + 1 : start);
}

/** `text` within `charsMax`; one that is cut ends in `mark`. */
export function shorten(text: string, charsMax: number, mark = "…"): string {
  return text.length <= charsMax ? text : firstChars(text, charsMax - mark.length) + mark;
}

/** As {@link shorten}, with a mark that says how long `text` was. */
export function shortenWithLength(text: string, charsMax: number): string {
  if (text.length <= charsMax) return text;
  return shorten(text, charsMax, `… [${text.length} characters, cut]`);
}

function splitsCharacter(text: string, at: number): boolean {
  return (text.codePointAt(at - 1) ?? 0) > 0xffff;
}
