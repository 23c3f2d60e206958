/**
 * SeriesTable: the stats of one span of time, for each pair of queue and handler, and their stored form.
 *
 * Invariant: history.H1. A table's text has at most `RECORD_CHARS_MAX` characters, and loses no count for it. First its
 * histograms get wider buckets; then the quietest series lose their handler's name; then that of their queue.
 * @module
 */
import { Fault } from "../../runtime/fault.ts";
import { JobStats } from "./job_stats.ts";
import { RECORD_CHARS_MAX } from "./ranges.ts";
import { encodeVarints, VarintReader } from "./varints.ts";

/** In place of a name for which there was no room. No queue or handler is called so, and it is in no namespace. */
export const OTHER = "";
/** Series with names in memory: about as many of the smallest fit in a record. */
const SERIES_MAX = 5_000;
/** Widths of buckets, finest first; the last spans a factor of 4. */
const WIDTHS: readonly number[] = [1, 2, 4, 8];

/** The stats of one handler in one queue. */
export interface Series {
  readonly queue: string;
  readonly name: string;
  readonly stats: JobStats;
}

/**
 * Calls `visit` for each series in the text of a table; `stats` only holds during the call. Returns the width of its
 * buckets; throws a `corrupt` fault.
 */
export function readSeries(text: string, visit: (series: Series) => void): number {
  try {
    const { width, names, numbers, traffic } = JSON.parse(text);
    if (!WIDTHS.includes(width)) throw new RangeError(`buckets of width ${width}`);
    const stats = new JobStats();
    const pairs = traffic === undefined ? undefined : new VarintReader(traffic);
    for (const reader = new VarintReader(numbers); !reader.done; stats.clear()) {
      const queue = names[reader.next()];
      const name = names[reader.next()];
      if (typeof queue !== "string" || typeof name !== "string") throw new RangeError("no name");
      stats.read(reader, width);
      stats.arrived = pairs?.next() ?? 0;
      stats.departed = pairs?.next() ?? 0;
      visit({ queue, name, stats });
    }
    return width;
  } catch (cause) {
    const message = "a record of the history cannot be read";
    throw new Fault("history.decode", "corrupt", { message, cause });
  }
}

/** Stats by queue and handler. */
export class SeriesTable {
  readonly #queues = new Map<string, Map<string, JobStats>>();
  #series: Series[] = [];
  #width = 1;

  /** Where the jobs of this queue and handler are counted. */
  of(queue: string, name: string): JobStats {
    const names = this.#queues.get(queue);
    const known = names?.get(name);
    if (known !== undefined) return known;
    if (this.#series.length >= SERIES_MAX && name !== OTHER) return this.of(queue, OTHER);
    if (this.#series.length >= 2 * SERIES_MAX && queue !== OTHER) return this.of(OTHER, OTHER);
    const stats = new JobStats();
    this.#queues.set(queue, (names ?? new Map()).set(name, stats));
    this.#series.push({ queue, name, stats });
    return stats;
  }

  /** Adds the table that `text` holds. */
  add(text: string): void {
    const width = readSeries(text, ({ queue, name, stats }) => this.of(queue, name).add(stats));
    this.#width = Math.max(this.#width, width);
  }

  /** Its stored form (history.H1). */
  encode(): string {
    for (;;) {
      const text = this.#text();
      if (text.length <= RECORD_CHARS_MAX) return text;
      if (WIDTHS.includes(this.#width * 2)) this.#width *= 2;
      else this.#mergeQuietest();
    }
  }

  #text(): string {
    const names = new Map<string, number>();
    const indexOf = (name: string) => names.get(name) ?? names.set(name, names.size).size - 1;
    // Queues first: they are few, and small numbers are short.
    for (const queue of this.#queues.keys()) indexOf(queue);
    const out: number[] = [];
    for (const { queue, name, stats } of this.#series) {
      out.push(indexOf(queue), indexOf(name));
      stats.write(out, this.#width);
    }
    const numbers = encodeVarints(out);
    // A field of its own, which versions up to 0.4.0 ignore.
    const traffic = encodeVarints(
      this.#series.flatMap(({ stats }) => [stats.arrived, stats.departed]),
    );
    return JSON.stringify({ width: this.#width, names: [...names.keys()], numbers, traffic });
  }

  /** The quietest quarter loses a name: the handler's, unless there are about as many queues as series. */
  #mergeQuietest(): void {
    const all = this.#series.sort((a, b) => b.stats.events - a.stats.events);
    const kept = Math.floor(all.length * 0.75);
    const keepsQueues = this.#queues.size < all.length - kept;
    this.#series = [];
    this.#queues.clear();
    for (const [at, { queue, name, stats }] of all.entries()) {
      (at < kept ? this.of(queue, name) : this.of(keepsQueues ? queue : OTHER, OTHER)).add(stats);
    }
  }
}
