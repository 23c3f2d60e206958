/**
 * LimiterState: a limiter's limits and the nodes that hold their permits.
 * @module
 */
import type { InstanceId } from "../../runtime/ids.ts";
import { STORED_AHEAD_MS_MAX } from "../../runtime/limits.ts";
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
  /** As in the last claim. */
  readonly limits?: RunLimits;
}

/** The limit without times of a clock that was ahead: what happened then has happened by `nowMs` (limiter.LI3). */
export function inPresent(limit: LimitState, nowMs: number): LimitState {
  const { holders, window: { starts, evenMs } } = limit;
  const isWrong = (atMs: number) => atMs > nowMs + STORED_AHEAD_MS_MAX;
  const hasWrongTime = isWrong(starts.at(-1)?.[0] ?? 0) ||
    holders.some((one) => isWrong(Math.max(one.servedMs, one.askedMs, one.heardMs)));
  if (!hasWrongTime) return limit;
  const right = (atMs: number) => isWrong(atMs) ? nowMs : atMs;
  return {
    ...limit,
    holders: holders.map((one) => ({
      ...one,
      servedMs: right(one.servedMs),
      askedMs: right(one.askedMs),
      heardMs: right(one.heardMs),
    })),
    window: {
      starts: starts.map(([atMs, count]) => [right(atMs), count] as const).sort(([one], [other]) =>
        one - other
      ),
      // The next grant bounds it by the last start (limiter.RW5).
      evenMs,
    },
  };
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
