/**
 * Defaults: the ordinary options that the setting `defaults` stands for, in the form of `cluster.json`.
 *
 * A node takes a whole table, and a worker its section `handlers`. The libraries for Python (`defaults.py`) and Go
 * (`defaults.go`) have copies.
 *
 * Invariants: defaults.T1. A released table never changes: a better default goes into the next one. defaults.T2. Other
 * code decides by the options, and never by a table's name.
 * @module
 */
import { numberHint } from "./version_order.ts";

const TABLES = {
  "0.8": {
    handlers: { strict: true, timeout: "10m" },
    inherit: { concurrencyKey: true, retry: true },
    schedules: { pauseUndeclared: "removed" },
    jobs: { freshIdempotencyKeys: true, strictSignalKeys: true },
  },
  "0.9": {
    handlers: { strict: true, timeout: "10m", stepsRestartTimeout: true },
    inherit: { concurrencyKey: true, ordered: false, retry: true },
    schedules: { flowDeadlinesFromFire: true, pauseUndeclared: "removed" },
    jobs: {
      dropRemovedRetry: true,
      freshIdempotencyKeys: true,
      progressResetsPostponements: true,
      strictSignalKeys: true,
    },
    alerts: { keepRequireTls: true },
  },
  "0.10": {
    handlers: { strict: true, timeout: "10m", stepsRestartTimeout: true },
    inherit: { concurrencyKey: true, retry: true },
    schedules: { flowDeadlinesFromFire: true, pauseUndeclared: "removed" },
    jobs: {
      dropRemovedRetry: true,
      freshIdempotencyKeys: true,
      strictSignalKeys: true,
    },
    alerts: { keepRequireTls: true },
  },
} as const;

/** The name of a set of defaults. */
export type DefaultsName = keyof typeof TABLES;

/** The oldest comes first. */
export const DEFAULTS_NAMES = Object.keys(TABLES) as DefaultsName[];

/** The rule that `given`, which names no table, has broken. */
export function defaultsRule(given: unknown): string {
  const names = DEFAULTS_NAMES.map((name) => `"${name}"`).join(" or ");
  return `must be the text ${names}${numberHint(given)}`;
}

/** The `timeout` of a handler that declines the default one. */
export const NO_TIMEOUT = "none";

/** A worker with `stepsRestartTimeout` has this word in its `sdk`, because nodes before 0.9.0 would refuse a field. */
export const STEPS_RESTART_MARK = "timeout/steps";

/** What handlers get that don't have these options themselves. */
export interface HandlerDefaults {
  readonly strict: boolean;
  readonly timeoutMs: number | null;
  /** Each stored result of a step begins that timeout anew. */
  readonly stepsRestartTimeout: boolean;
  /** Drops what a step that has emitted returns after it was told to stop. Absent: it is stored, with a warning. */
  readonly dropLateResults?: boolean | undefined;
}

/** Its sections, with their fields. */
type Table = Readonly<Record<string, object>> & {
  readonly handlers: {
    readonly strict: boolean;
    readonly timeout: string;
    readonly stepsRestartTimeout?: boolean;
  };
};

/** Returns undefined if there is no table of this name. */
export function defaultsNamed(name: unknown): Table | undefined {
  const known = DEFAULTS_NAMES.find((one) => one === name);
  return known && TABLES[known];
}
