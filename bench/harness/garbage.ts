/**
 * Garbage: what a Deno process allocates, from V8's report of each collection.
 *
 * These counts vary far less than times do, so tune by them.
 * @module
 */
import { median } from "../stats.ts";

/** With these variables, the process prints a line for each collection. */
export const GARBAGE_ENV = { DENO_V8_FLAGS: "--trace-gc,--trace-gc-nvp" } as const;

/** Runs such a process. Otherwise V8 would print several reports at once, later, and across the program's own lines. */
export const LINE_BY_LINE = ["stdbuf", "-oL"] as const;

const REPORT = /^\[(\S+)\] +(\d+) ms: GC: (\{.*\})$/;

export interface Collection {
  /** Each has a heap of its own. */
  readonly thread: string;
  /** Since the start of that. */
  readonly atMs: number;
  readonly isYoung: boolean;
  readonly pauseMs: number;
  /** Bytes since the collection before. */
  readonly allocated: number;
  /** Bytes that it has moved to the old generation. */
  readonly promoted: number;
}

/** Figures that too few collections can't give are NaN. */
export interface Garbage {
  readonly allocatedKB: number;
  readonly promotedKB: number;
  /** The median of the young generation's collections, and the longest of all. */
  readonly pauseMs: number;
  readonly longestPauseMs: number;
}

/** Undefined: the line is something else. */
export function collectionIn(line: string): Collection | undefined {
  const [, thread = "", atMs, json] = REPORT.exec(line) ?? [];
  if (json === undefined) return undefined;
  const { gc, pause, allocated, promoted } = JSON.parse(json);
  return { thread, atMs: Number(atMs), isYoung: gc === "s", pauseMs: pause, allocated, promoted };
}

/**
 * For one job, from the collections during work at `jobsPerS`. Only the thread that allocates most counts, and only the
 * time between its first collection and its last.
 */
export function garbageOf(all: readonly Collection[], jobsPerS: number): Garbage {
  const bytesOf = (some: Collection[]) => some.reduce((sum, { allocated }) => sum + allocated, 0);
  const [collections = []] = [...Map.groupBy(all, ({ thread }) => thread).values()]
    .sort((one, other) => bytesOf(other) - bytesOf(one));
  const [first, ...later] = collections;
  const jobs = ((later.at(-1)?.atMs ?? NaN) - (first?.atMs ?? NaN)) / 1_000 * jobsPerS;
  const kbEach = (bytes: number[]) => bytes.reduce((sum, one) => sum + one, 0) / jobs / 1_024;
  const young = later.filter(({ isYoung }) => isYoung);
  return {
    allocatedKB: kbEach(later.map(({ allocated }) => allocated)),
    promotedKB: kbEach(young.map(({ promoted }) => promoted)),
    pauseMs: median(young.map(({ pauseMs }) => pauseMs)),
    longestPauseMs: first ? Math.max(...collections.map(({ pauseMs }) => pauseMs)) : NaN,
  };
}
