/**
 * Varints: whole numbers from 0 on as short text that needs no escapes in JSON.
 *
 * Intuition: of 91 printable characters, the first 64 end a number, and the other 27 are digits that more follow. So
 * numbers below 64 take one character, those below 1,728 two.
 * @module
 */

const FINAL = 64;
const BASE = 27;
/** `#`, the character after the quote. */
const FIRST_CODE = 35;
const BACKSLASH = 92;

/** The text of `values`. */
export function encodeVarints(values: readonly number[]): string {
  const codes: number[] = [];
  for (let value of values) {
    for (; value >= FINAL; value = Math.floor(value / BASE)) {
      codes.push(codeOf(FINAL + value % BASE));
    }
    codes.push(codeOf(value));
  }
  return new TextDecoder().decode(new Uint8Array(codes));
}

function codeOf(digit: number): number {
  const code = FIRST_CODE + digit;
  return code < BACKSLASH ? code : code + 1;
}

/** Reads the numbers of a text in their order. */
export class VarintReader {
  #at = 0;

  constructor(private readonly text: string) {}

  get done(): boolean {
    return this.#at >= this.text.length;
  }

  /** Throws a `RangeError` where there is no number. */
  next(): number {
    for (let value = 0, weight = 1; weight <= Number.MAX_SAFE_INTEGER; weight *= BASE) {
      const code = this.text.charCodeAt(this.#at++);
      const digit = code - FIRST_CODE - (code > BACKSLASH ? 1 : 0);
      if (!(digit >= 0 && digit < FINAL + BASE)) break;
      if (digit < FINAL) return value + digit * weight;
      value += (digit - FINAL) * weight;
    }
    throw new RangeError(`no number at character ${this.#at}`);
  }
}
