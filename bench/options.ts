/**
 * Options: the benchmark's command line.
 *
 * @module
 */
import { type Peer, PEERS, type Side } from "./contests.ts";

export interface BenchOptions {
  readonly sides: readonly Side[];
  readonly pairs: number;
  /** Length of one run, at least. */
  readonly seconds: number;
  /** The store of Orrery's jobs: its embedded one, or the competitor's Redis, emptied before each run. */
  readonly store: "sqlite" | "redis";
  /** Pending jobs of the memory measurement. */
  readonly jobs: number;
  /** Tells whether the contest of that name was requested. */
  readonly wants: (name: string) => boolean;
}

const SIDES: readonly Side[] = ["orrery", ...Object.keys(PEERS) as Peer[]];
const FLAGS = ["--only", "--side", "--pairs", "--seconds", "--jobs", "--store"];
const SECONDS_DEFAULT = 5;
const PAIRS_DEFAULT = 5;
const JOBS_DEFAULT = 1_000_000;

/** Parses `args`; returns text when they are invalid. `usual`: those of `names` that run without `--only`. */
export function parseOptions(
  args: readonly string[],
  names: readonly string[],
  usual: readonly string[] = names,
): BenchOptions | string {
  const given = new Map<string, string>();
  for (let at = 0; at < args.length; at += 2) {
    const [flag = "", value] = args.slice(at, at + 2);
    if (!FLAGS.includes(flag)) return `unknown: ${flag}; there are ${FLAGS.join(", ")}`;
    if (value === undefined) return `${flag} needs a value`;
    given.set(flag, value);
  }
  const only = given.get("--only")?.split(",") ?? usual;
  const stranger = only.find((name) => !names.includes(name));
  if (stranger !== undefined) return `no contest ${stranger}; there are ${names.join(", ")}`;
  const sides = (given.get("--side")?.split(",") ?? SIDES) as readonly Side[];
  if (sides.some((side) => !SIDES.includes(side))) {
    return `--side is some of ${SIDES.join(", ")}; without it all run`;
  }
  const store = given.get("--store") ?? "sqlite";
  if (store !== "sqlite" && store !== "redis") return "--store is sqlite or redis";
  const numbers = {
    pairs: Number(given.get("--pairs") ?? PAIRS_DEFAULT),
    seconds: Number(given.get("--seconds") ?? SECONDS_DEFAULT),
    jobs: Number(given.get("--jobs") ?? JOBS_DEFAULT),
  };
  for (const [name, value] of Object.entries(numbers)) {
    if (!Number.isInteger(value) || value < 1) return `--${name} is a number from 1`;
  }
  return { ...numbers, sides, store, wants: (name) => only.includes(name) };
}
