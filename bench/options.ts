/**
 * Options: the benchmark's command line.
 *
 * @module
 */
import type { ProgramName } from "./application/installation.ts";
import { FLEET, type Shape } from "./application/program/fleet.ts";
import { type StoreName, STORES } from "./application/stores.ts";

export interface BenchOptions {
  /** The benchmarks to run. */
  readonly only: readonly string[];
  readonly pairs: number;
  /** The length of a run that is not a number of jobs. */
  readonly seconds: number;
  /** The length of a soak test. */
  readonly minutes: number;
  /** The most jobs a second in a soak test. */
  readonly rate: number;
  /** The most jobs that a run may have. */
  readonly jobs: number;
  /** Orrery's stores. */
  readonly stores: readonly StoreName[];
  /** The store of a benchmark that has only one: the last of them. */
  readonly store: StoreName;
  /** A commit whose package runs as a further side. */
  readonly against: string | undefined;
  /** Changes to the fleet of each benchmark that has one. */
  readonly shape: Partial<Shape>;
  /** The file for a profile of a fleet's first node. */
  readonly profile: string | undefined;
  /** The file for a chart of the cases on the first store. */
  readonly chart: string | undefined;
  /** Matches `GROUP: NAME` of the rows of `width` that run. */
  readonly rows: RegExp;
  /** Tells whether `--side` leaves this program in. */
  readonly runs: (program: string) => boolean;
}

const FLAGS = [
  "--only",
  "--side",
  "--pairs",
  "--seconds",
  "--minutes",
  "--rate",
  "--jobs",
  "--store",
  "--against",
  "--shape",
  "--profile",
  "--chart",
  "--rows",
];
/** `orrery` stands for the first two; the last two are the halves of the soak test. */
const SIDES: readonly (ProgramName | "orrery" | "dbos" | "plain" | "snapshot")[] = [
  "folder",
  "worker",
  "orrery",
  "bullmq",
  "bee-queue",
  "graphile-worker",
  "pg-boss",
  "agenda",
  "dbos",
  "plain",
  "snapshot",
];
const SECONDS_DEFAULT = 5;
const MINUTES_DEFAULT = 20;
/** More than a node can do. */
const RATE_DEFAULT = 1_000_000;
const PAIRS_DEFAULT = 5;
const JOBS_DEFAULT = 1_000_000;

/** For benchmarks that only set up these two stores, and would otherwise print SQLite's figures under another name. */
export function assertSqliteOrRedis({ store }: BenchOptions): void {
  if (store !== "sqlite" && store !== "redis") throw new Error("--store is sqlite or redis");
}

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
  if (stranger !== undefined) return `no benchmark ${stranger}; there are ${names.join(", ")}`;
  const stores = (given.get("--store") ?? "redis,sqlite").split(",") as StoreName[];
  if (stores.some((store) => !Object.hasOwn(STORES, store))) {
    return `--store is some of ${Object.keys(STORES).join(", ")}`;
  }
  const numbers = {
    pairs: Number(given.get("--pairs") ?? (only.includes("width") ? 1 : PAIRS_DEFAULT)),
    seconds: Number(given.get("--seconds") ?? SECONDS_DEFAULT),
    minutes: Number(given.get("--minutes") ?? MINUTES_DEFAULT),
    rate: Number(given.get("--rate") ?? RATE_DEFAULT),
    jobs: Number(given.get("--jobs") ?? JOBS_DEFAULT),
  };
  for (const [name, value] of Object.entries(numbers)) {
    if (!Number.isInteger(value) || value < 1) return `--${name} is a number from 1`;
  }
  const sides = given.get("--side")?.replace("orrery", "folder,worker").split(",");
  if (sides?.some((side) => !(SIDES as readonly string[]).includes(side))) {
    return `--side is some of ${SIDES.join(", ")}; without it all run`;
  }
  const runs = (program: string) => sides?.includes(program) ?? true;
  const shape = parseShape(given.get("--shape"));
  if (typeof shape === "string") return shape;
  const [against, profile, chart] = ["--against", "--profile", "--chart"].map((flag) =>
    given.get(flag)
  );
  const rows = parseRows(given.get("--rows"));
  if (typeof rows === "string") return rows;
  const store = stores.at(-1)!;
  return { ...numbers, only, stores, store, runs, against, shape, profile, chart, rows };
}

function parseRows(text = ""): RegExp | string {
  try {
    return new RegExp(text);
  } catch (error) {
    return `--rows is a regular expression: ${(error as Error).message}`;
  }
}

function parseShape(text: string | undefined): Partial<Shape> | string {
  const shape: Record<string, number> = {};
  for (const field of text?.split(",") ?? []) {
    const [, name = "", value] = /^(\w+)=(\d+)$/.exec(field) ?? [];
    if (!Object.hasOwn(FLEET, name)) {
      return `--shape is NAME=NUMBER,… with some of ${Object.keys(FLEET).join(", ")}`;
    }
    shape[name] = Number(value);
    if (shape[name] === 0 && name !== "ms" && FLEET[name as keyof Shape] !== 0) {
      return `${name} in --shape is a number from 1`;
    }
  }
  return shape;
}
