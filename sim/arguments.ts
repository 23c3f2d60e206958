/**
 * Arguments: the command line of the simulator.
 * @module
 */
import { parseArgs } from "node:util";
import { SCENARIO_NAMES, type ScenarioName } from "./verdict.ts";

export interface SimArguments {
  readonly seeds: number;
  readonly seed: number;
  /** Ticks after which a run counts as a livelock. */
  readonly ticksMax: number;
  /** Trace lines to print for a single run. */
  readonly trace: number;
  readonly threads: number;
  /** Simulates several nodes on one store. */
  readonly cluster: boolean;
  /** Simulates fleets of workers, and checks fairness and progress. */
  readonly fleet: boolean;
  readonly scenario: ScenarioName | undefined;
  readonly mutations: boolean;
  /** Only the mutation of that name. */
  readonly mutation: string | null;
}

/** Default ticks of one run: a hundred times what a long one takes. */
const TICKS_MAX = 300_000;
/** Default number of seeds. */
const SEEDS = 1_000;
/** Default number of trace lines of a single run. */
const TRACE_LINES = 40;
/** Default number of seeds for each mutation. */
const MUTATION_SEEDS_MAX = 100;

/** Reads the command line; throws a `TypeError` that names the mistake. */
export function parseArguments(args: readonly string[], cores: number): SimArguments {
  const { values } = parseArgs({
    args: [...args],
    options: {
      seeds: { type: "string" },
      seed: { type: "string" },
      ticks: { type: "string" },
      trace: { type: "string" },
      threads: { type: "string" },
      cluster: { type: "boolean" },
      fleet: { type: "boolean" },
      partial: { type: "boolean" },
      backlog: { type: "boolean" },
      collect: { type: "boolean" },
      places: { type: "boolean" },
      probation: { type: "boolean" },
      repairs: { type: "boolean" },
      repeats: { type: "boolean" },
      sick: { type: "boolean" },
      signals: { type: "boolean" },
      streams: { type: "boolean" },
      tenants: { type: "boolean" },
      mutations: { type: "boolean" },
      mutation: { type: "string" },
    },
  });
  const mutations = values.mutations === true || values.mutation !== undefined;
  const one = values.seed !== undefined && values.seeds === undefined && !mutations;
  const seeds = one ? 1 : mutations ? MUTATION_SEEDS_MAX : SEEDS;
  return {
    seeds: count("seeds", values.seeds, seeds),
    seed: count("seed", values.seed, 1),
    ticksMax: count("ticks", values.ticks, TICKS_MAX),
    trace: count("trace", values.trace, one ? TRACE_LINES : 0),
    threads: count("threads", values.threads, cores),
    cluster: values.cluster === true,
    fleet: values.fleet === true,
    scenario: SCENARIO_NAMES.find((name) => values[name]),
    mutations,
    mutation: values.mutation ?? null,
  };
}

function count(name: string, text: string | undefined, absent: number): number {
  if (text === undefined) return absent;
  const value = Number(text);
  if (!Number.isSafeInteger(value) || value < 0) {
    throw new TypeError(`--${name} must be a whole number, not ${JSON.stringify(text)}`);
  }
  return value;
}
