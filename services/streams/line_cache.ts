/**
 * LineCache: the lines of streams that a node has read last, for all their readers.
 *
 * Invariant: stream.C1. Its size is bounded, however many streams are read, and however far readers are behind.
 * @module
 */
import type { StreamLine } from "../../actors/job/stream/line.ts";

/** Room for a whole stream of small chunks, so that readers at different places don't push out each other's lines. */
const CACHE_BYTES_MAX = 48 * 1024 * 1024;
/** What a line, and each of its entries, takes in memory beside its text. */
const BYTES_BESIDE = { line: 250, entry: 80 } as const;

/** The lines of one stream, by their numbers. */
export type CachedLines = Map<number, Cached>;

interface Cached {
  readonly line: StreamLine;
  readonly n: number;
  readonly bytes: number;
  readonly among: CachedLines;
}

export class LineCache {
  /** Oldest first. */
  readonly #all = new Set<Cached>();
  #bytes = 0;

  constructor(private readonly bytesMax = CACHE_BYTES_MAX) {}

  /** `chars`: the length of the line's text. The oldest lines of any stream make room (stream.C1). */
  add(
    among: CachedLines,
    { n, line, chars }: { n: number; line: StreamLine; chars: number },
  ): void {
    if (among.has(n)) return;
    const bytes = chars + BYTES_BESIDE.line + line.entries.length * BYTES_BESIDE.entry;
    if (this.#bytes + bytes > this.bytesMax) this.#shrinkTo(0.9 * this.bytesMax - bytes);
    const cached = { line, n, bytes, among };
    among.set(n, cached);
    this.#all.add(cached);
    this.#bytes += bytes;
  }

  clear(lines: CachedLines): void {
    for (const cached of lines.values()) this.#remove(cached);
  }

  /** Many at once, because finding the oldest of a set takes longer with each one that was removed before it. */
  #shrinkTo(bytes: number): void {
    for (const cached of this.#all) {
      if (this.#bytes <= bytes) return;
      this.#remove(cached);
    }
  }

  #remove(cached: Cached): void {
    cached.among.delete(cached.n);
    this.#all.delete(cached);
    this.#bytes -= cached.bytes;
  }
}
