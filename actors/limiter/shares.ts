/**
 * Shares: divides permits among several nodes.
 *
 * Invariants: limiter.SH1. The shares' sum is at most the limit, and no share is larger than what is wanted.
 * limiter.SH2. Max-min fair: a node that has less than it wants has no fewer than any other, except for one.
 * limiter.SH3. Permits that do not divide evenly go to the nodes that were served longest ago; but a node keeps such a
 *   permit for `PERMIT_SLICE_MS`, and on a slow store until it had time to use it.
 * @module
 */
import { PERMIT_SLICE_MS } from "../../runtime/limits.ts";
import { GATHERING_LAGS } from "./lag.ts";

/** A node that wants permits. */
export interface Claimant {
  readonly want: number;
  /** When it was last given one, ms. */
  readonly servedMs: number;
  /** It has returned all that it was given. */
  readonly holdsNone?: boolean;
}

/** The share of each (limiter.SH1–limiter.SH3). Cost: O(n log n). */
export function sharesOf(
  claimants: readonly Claimant[],
  { limit, nowMs, lagMs = 0 }: { limit: number; nowMs: number; lagMs?: number },
): number[] {
  const shares = claimants.map(() => 0);
  let left = limit;
  let open = claimants.map((_, at) => at).filter((at) => claimants[at]!.want > 0);
  while (left > 0 && open.length > 0) {
    const each = Math.floor(left / open.length);
    if (each === 0) break;
    for (const at of open) {
      const more = Math.min(each, claimants[at]!.want - shares[at]!);
      shares[at]! += more;
      left -= more;
    }
    open = open.filter((at) => shares[at]! < claimants[at]!.want);
  }
  const isServed = ({ servedMs, holdsNone }: Claimant) =>
    !holdsNone && nowMs - servedMs < PERMIT_SLICE_MS + (GATHERING_LAGS + 1) * lagMs;
  const order = open.sort((one, other) => {
    const [left, right] = [claimants[one]!, claimants[other]!];
    const lately = Number(isServed(right)) - Number(isServed(left));
    return lately || left.servedMs - right.servedMs || one - other;
  });
  for (const at of order.slice(0, left)) shares[at]!++;
  return shares;
}
