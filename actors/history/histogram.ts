/**
 * Histogram: the distribution of durations, in a form that can be added up over nodes, handlers and time.
 *
 * Intuition: buckets grow exponentially, four to a doubling, so a quantile is at most 19 % off, whatever its size.
 * Count, sum, least and greatest are exact. To take less space a histogram is written with `width` buckets as one;
 * reading spreads their count evenly again, so histograms of all widths can be added.
 * @module
 */
import type { VarintReader } from "./varints.ts";

const BUCKETS_PER_DOUBLING = 4;

function bucketOf(ms: number): number {
  return Math.floor(Math.log2(ms + 1) * BUCKETS_PER_DOUBLING);
}

function leastIn(bucket: number): number {
  return Math.ceil(2 ** (bucket / BUCKETS_PER_DOUBLING) - 1);
}

/** Durations in whole ms. */
export class Histogram {
  count = 0;
  sumMs = 0;
  minMs = Infinity;
  maxMs = 0;
  readonly #buckets: number[] = [];

  observe(durationMs: number): void {
    const ms = Math.max(0, Math.round(durationMs));
    this.#buckets[this.#include(ms, ms)]!++;
    this.count++;
    this.sumMs += ms;
  }

  add(other: Histogram): void {
    if (other.count === 0) return;
    const last = this.#include(other.minMs, other.maxMs);
    for (let at = bucketOf(other.minMs); at <= last; at++) {
      this.#buckets[at]! += other.#buckets[at]!;
    }
    this.count += other.count;
    this.sumMs += other.sumMs;
  }

  clear(): void {
    this.count = this.sumMs = this.maxMs = 0;
    this.minMs = Infinity;
    this.#buckets.fill(0);
  }

  /** About the duration that `share` (0 to 1) of all stay within, by the nearest rank. */
  quantile(share: number): number {
    const rank = Math.ceil(share * this.count);
    if (rank >= this.count) return this.maxMs;
    let rest = rank - 0.5;
    for (const [at, count] of this.#buckets.entries()) {
      if (rest < count) {
        const from = Math.max(this.minMs, leastIn(at));
        const to = Math.min(this.maxMs + 1, leastIn(at + 1));
        return Math.floor(from + (to - from) * rest / count);
      }
      rest -= count;
    }
    return this.maxMs;
  }

  /** Appends its numbers to `out`. `width`: a power of two, and no less than that of anything it has read. */
  write(out: number[], width: number): void {
    if (this.count === 0) return void out.push(0);
    out.push(this.minMs + 1, this.maxMs - this.minMs, this.sumMs);
    const [first, last] = [bucketOf(this.minMs), bucketOf(this.maxMs)];
    let empty = 0;
    for (let from = first - first % width; from <= last; from += width) {
      let count = 0;
      for (let at = from; at < from + width && at <= last; at++) count += this.#buckets[at]!;
      if (count === 0) empty++;
      else {
        // A run of empty buckets is a zero and its length.
        if (empty > 0) out.push(0, empty);
        out.push(Math.round(count));
        empty = 0;
      }
    }
  }

  /** Adds what {@link write} wrote with this `width`. */
  read(numbers: VarintReader, width: number): void {
    const minMs = numbers.next() - 1;
    if (minMs < 0) return;
    const first = bucketOf(minMs);
    const last = this.#include(minMs, minMs + numbers.next());
    this.sumMs += numbers.next();
    for (let from = first - first % width; from <= last; from += width) {
      const count = numbers.next();
      if (count === 0) {
        from += (numbers.next() - 1) * width;
        continue;
      }
      const low = Math.max(first, from);
      const high = Math.min(last + 1, from + width);
      for (let at = low; at < high; at++) this.#buckets[at]! += count / (high - low);
      this.count += count;
    }
  }

  /** Makes room for these durations; returns the bucket of the longer one. */
  #include(minMs: number, maxMs: number): number {
    if (minMs < this.minMs) this.minMs = minMs;
    if (maxMs > this.maxMs) this.maxMs = maxMs;
    const last = bucketOf(maxMs);
    while (this.#buckets.length <= last) this.#buckets.push(0);
    return last;
  }
}
