/**
 * LimiterState: a limiter's limits and the nodes that hold their permits.
 * @module
 */
import type { InstanceId } from "../../runtime/ids.ts";
import type { KeyLimits, RunLimits } from "./limits.ts";
import type { RateWindow } from "./rate_window.ts";

/** An instance that holds permits of a limit, or wants some. */
export interface PermitHolder {
  readonly boot: InstanceId;
  readonly held: number;
  readonly want: number;
  /** When it was last given a permit, ms. */
  readonly servedMs: number;
  /** When it last claimed starts of the rate, ms; 0: never. */
  readonly askedMs: number;
  /** When it last sent a claim, ms. */
  readonly heardMs: number;
}

/** One limit. A limit without holders and remembered starts is left out. */
export interface LimitState {
  readonly holders: readonly PermitHolder[];
  readonly window: RateWindow;
}

/** A limiter. */
export interface LimiterState {
  readonly queue: string;
  readonly version: number;
  readonly limits: RunLimits;
  /** Those of the limiter's keys that have their own. */
  readonly keys?: KeyLimits;
  /** The last turn of each instance. */
  readonly turns: ReadonlyMap<InstanceId, number>;
  /** By key; the queue's own limit has the empty one. */
  readonly gates: ReadonlyMap<string, LimitState>;
}
