/**
 * LastLines: memory shared by a sandbox and its host, with the lines that were logged and not yet sent.
 *
 * Intuition: a sandbox sends when its event loop turns. One that is terminated in a busy loop never gets there, and its
 * last lines tell where it hung. So each line is also written here, at once, and removed when it is sent; the host
 * reads the remaining ones when it ends the sandbox. Two halves are used in turns: when one is full, the other is
 * overwritten, so that the latest lines are available.
 *
 * Invariants: executor.LL1. A line is counted only when it is whole. executor.LL2. Reading checks everything, because
 * the sandbox may be writing.
 * @module
 */
import { Atomics } from "../../handler/attempt/primordials.ts";

const HALF_BYTES = 32 * 1024;
/** Slot, sequence number and length in bytes, before each line. */
const HEADER_BYTES = 12;
/** Words: which half is written, bytes used in the first, in the second. */
const CURRENT = 0;
const USED = 1;
const WORDS = 3;

/** One line and its attempt. */
export interface LastLine {
  readonly slot: number;
  readonly sequence: number;
  readonly line: string;
}

/** The host's or the sandbox's view of the memory. */
export class LastLines {
  readonly #words: Int32Array<SharedArrayBuffer>;
  readonly #halves: readonly DataView<SharedArrayBuffer>[];
  readonly #encoder = new TextEncoder();
  #empty = true;

  constructor(buffer: SharedArrayBuffer = LastLines.memory()) {
    this.#words = new Int32Array(buffer, 0, WORDS);
    const start = WORDS * Int32Array.BYTES_PER_ELEMENT;
    this.#halves = [0, 1].map((half) =>
      new DataView(buffer, start + half * HALF_BYTES, HALF_BYTES)
    );
  }

  /** Fresh memory for one sandbox. */
  static memory(): SharedArrayBuffer {
    return new SharedArrayBuffer(WORDS * Int32Array.BYTES_PER_ELEMENT + 2 * HALF_BYTES);
  }

  /** The memory, to be passed to the sandbox. */
  get buffer(): SharedArrayBuffer {
    return this.#words.buffer;
  }

  /** For the sandbox: stores a line until it is sent. */
  keep({ slot, sequence, line }: LastLine): void {
    this.#empty = false;
    let half = Atomics.load(this.#words, CURRENT);
    // UTF-8 takes at most three bytes for each of a text's units.
    if (this.#used(half) + HEADER_BYTES + 3 * line.length > HALF_BYTES) {
      half = 1 - half;
      Atomics.store(this.#words, USED + half, 0);
      Atomics.store(this.#words, CURRENT, half);
    }
    const view = this.#halves[half]!;
    const at = this.#used(half);
    const text = new Uint8Array(view.buffer, view.byteOffset + at + HEADER_BYTES);
    const { written } = this.#encoder.encodeInto(line, text);
    view.setInt32(at, slot);
    view.setInt32(at + 4, sequence);
    view.setInt32(at + 8, written);
    Atomics.store(this.#words, USED + half, at + HEADER_BYTES + written); // (executor.LL1)
  }

  /** For the sandbox: all lines were sent. */
  forget(): void {
    if (this.#empty) return;
    this.#empty = true;
    Atomics.store(this.#words, USED, 0);
    Atomics.store(this.#words, USED + 1, 0);
  }

  /** For the host: the lines that were not sent, in order. */
  read(): LastLine[] {
    const current = Atomics.load(this.#words, CURRENT) === 0 ? 0 : 1;
    return [1 - current, current].flatMap((half) => this.#linesOf(half));
  }

  #used(half: number): number {
    return Atomics.load(this.#words, USED + half);
  }

  #linesOf(half: number): LastLine[] {
    const lines: LastLine[] = [];
    const used = Math.min(this.#used(half), HALF_BYTES);
    const copy = new Uint8Array(HALF_BYTES);
    const { buffer, byteOffset } = this.#halves[half]!;
    copy.set(new Uint8Array(buffer, byteOffset, HALF_BYTES));
    const view = new DataView(copy.buffer);
    for (let at = 0; at + HEADER_BYTES <= used;) {
      const from = at + HEADER_BYTES;
      const to = from + view.getInt32(at + 8);
      if (to < from || to > used) break; // (executor.LL2)
      const line = new TextDecoder().decode(copy.subarray(from, to));
      lines.push({ slot: view.getInt32(at), sequence: view.getInt32(at + 4), line });
      at = to;
    }
    return lines;
  }
}
