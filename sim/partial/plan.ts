/**
 * Partial faults: what a seed does to a cluster. Each fault lasts, and leaves every process running.
 * @module
 */
import { Random } from "../world/random.ts";

export const FAULTS = [
  "one-link",
  "one-way",
  "one-node",
  "two-halves",
  "some-links",
  "flapping-link",
  "closed-port",
  "unreachable-newcomer",
  "single-newcomer",
  "other-key",
  "newcomer-clock",
  "member-clock",
  "slow-store",
] as const;

/** Some packets still pass, so these may take longer to find. */
export const HALF_FAULTS = [
  "small-only-link",
  "small-only-node",
  "small-only-inwards",
  "failing-commits",
] as const;

/** Seeds from this one on have those faults too. Tests name earlier ones for what they have found. */
export const FIRST_HALF_SEED = 500;

export type PartialFault = typeof FAULTS[number] | typeof HALF_FAULTS[number];

export interface PartialPlan {
  readonly fault: PartialFault;
  readonly nodes: number;
  /** When the fault begins, ms. */
  readonly atMs: number;
  /** The lease of the workers, ms. */
  readonly leaseMs: number;
  /** How often the load balancer asks the nodes whether they are ready, ms. */
  readonly checkEveryMs: number;
}

/** How long a fault lasts, ms. */
export const FAULT_MS = 40_000;

/** Consecutive seeds take the faults in turn. */
export function partialPlanOf(seed: number): PartialPlan {
  const random = new Random(seed).fork("partial");
  const faults = seed < FIRST_HALF_SEED ? FAULTS : [...HALF_FAULTS, ...FAULTS];
  return {
    fault: faults[(seed < FIRST_HALF_SEED ? seed : seed - FIRST_HALF_SEED) % faults.length]!,
    nodes: random.int(2, 7),
    atMs: random.int(10_000, 12_000),
    leaseMs: random.pick([4_000, 15_000]),
    checkEveryMs: random.pick([500, 1_000, 2_000]),
  };
}
