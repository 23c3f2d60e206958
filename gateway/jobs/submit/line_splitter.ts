/**
 * LineSplitter: cuts a stream of bytes into lines without ever holding more than one line's bound.
 *
 * Invariants: submit.N1. At most `lineBytesMax` bytes (plus the given chunk) are held. submit.N2. A longer line is told
 * once, as `too-long`, and skipped to its end; the lines after it are intact. submit.N3. Blank lines are left out.
 * @module
 */
import { Buffer } from "node:buffer";

/** One line, without its end; or word of one that was too long. */
export type Line = { readonly kind: "line"; readonly bytes: Uint8Array } | {
  readonly kind: "too-long";
};

const NEWLINE = 0x0a;

function isBlank(byte: number | undefined): boolean {
  return byte === 0x20 || byte === 0x09 || byte === 0x0d;
}

/** The start of the first line from `start` on that is not blank, or doesn't end in `chunk`. */
function behindBlankLines(chunk: Uint8Array, start: number): number {
  for (let at = start;; at++) {
    if (chunk[at] === NEWLINE) start = at + 1;
    else if (!isBlank(chunk[at])) return start;
  }
}

/** Splits at `\n`. A `\r` before it stays: JSON takes it for space. */
export class LineSplitter {
  #parts: Uint8Array[] = [];
  #held = 0;
  #skipping = false;

  constructor(private readonly lineBytesMax: number) {}

  /** The lines that `chunk` completes. */
  *push(chunk: Uint8Array): Generator<Line> {
    let start = 0;
    for (let end = chunk.indexOf(NEWLINE); end !== -1; end = chunk.indexOf(NEWLINE, start)) {
      yield* this.#complete(chunk.subarray(start, end));
      start = behindBlankLines(chunk, end + 1);
    }
    yield* this.#hold(chunk.subarray(start));
  }

  /** The last line, if it has no end of its own. */
  *end(): Generator<Line> {
    yield* this.#complete(new Uint8Array(0));
  }

  *#complete(rest: Uint8Array): Generator<Line> {
    yield* this.#hold(rest);
    const bytes = this.#parts.length === 1 ? this.#parts[0] : Buffer.concat(this.#parts);
    this.#parts = [];
    this.#held = 0;
    const skipped = this.#skipping;
    this.#skipping = false;
    if (skipped || bytes === undefined || bytes.every(isBlank)) return;
    yield { kind: "line", bytes };
  }

  *#hold(part: Uint8Array): Generator<Line> {
    if (this.#skipping || part.length === 0) return;
    this.#held += part.length;
    if (this.#held <= this.lineBytesMax) {
      this.#parts.push(part);
      return;
    }
    this.#parts = [];
    this.#held = 0;
    this.#skipping = true;
    yield { kind: "too-long" };
  }
}
