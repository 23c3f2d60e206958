/**
 * Lag: how much longer limiters and nodes wait for each other while the store is slow.
 *
 * Intuition: every answer of a limiter follows a commit. The fixed times after which permits, starts and requests are
 * given up suit a store that commits at once; on a slow one they would end before a job has all that it needs. So the
 * limiter adds its lag to them, and tells it to the nodes, which do the same.
 * @module
 */
import { LAG_MS_MAX, RATE_LAG_MS_MIN, SLOW_COMMIT_MS } from "../../runtime/limits.ts";
import type { Rate } from "./limits.ts";

/** A claim may wait for the claims before it and then for its own write, and each of the two for a commit under way. */
const COMMITS_OF_A_CLAIM = 4;

/** Claims for which a permit waits while its job gets the rest: another permit is asked back and granted, then a start. */
export const GATHERING_LAGS = 8;

/** How long a claim may take if a commit takes `commitMs`, ms; 0: the store is fast. */
export function lagOf(commitMs: number): number {
  if (commitMs < SLOW_COMMIT_MS) return 0;
  return Math.min(LAG_MS_MAX, Math.ceil(COMMITS_OF_A_CLAIM * commitMs));
}

/**
 * The rate at which to grant starts, so that late and prompt ones together still keep `rate`. A node may keep a start
 * for one lag, and the commits of its grant and its job may take another.
 */
export function withLag(rate: Rate, lagMs: number): Rate {
  return lagMs < RATE_LAG_MS_MIN ? rate : { ...rate, perMs: rate.perMs + 2 * lagMs };
}
