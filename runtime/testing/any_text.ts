/**
 * Any text: strings of every code point, for properties that hold for any input.
 * @module
 */
import { fc } from "./fast_check.ts";

const SURROGATES_FIRST = 0xd800;
const SURROGATES = 0x800;
const CODE_POINT_MAX = 0x10ffff;

/** One code point; fast-check's own `binary` is the same, and spends over a second on a table of them first. */
const character = fc.integer({ min: 0, max: CODE_POINT_MAX - SURROGATES }).map(
  (at) => String.fromCodePoint(at < SURROGATES_FIRST ? at : at + SURROGATES),
  // With an inverse, fast-check also tries names such as `__proto__`.
  (text) => {
    const [only, ...more] = typeof text === "string" ? text : "";
    const point = only?.codePointAt(0);
    if (point === undefined || more.length > 0) throw new TypeError("not one character");
    return point < SURROGATES_FIRST ? point : point - SURROGATES;
  },
);

/** Text of at most `maxLength` characters; absent: fast-check's default. */
export function anyText(maxLength?: number): fc.Arbitrary<string> {
  return fc.string({ unit: character, ...(maxLength !== undefined && { maxLength }) });
}
