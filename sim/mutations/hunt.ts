/**
 * Hunt: finds the first seed that catches a broken build.
 *
 * Invariant: a mutation that survives means that a checker or the workload is too weak, or that the broken code is not
 * needed: either is a finding.
 * @module
 */
import { type Failure, run } from "../run.ts";
import type { Mutation } from "./mutation.ts";

/** Whether a mutation was caught. */
export interface HuntResult {
  readonly mutation: Mutation;
  /** The first seed that caught it, and its failure; null: it survived. */
  readonly caught:
    | { readonly seed: number; readonly seeds: number; readonly failure: Failure }
    | null;
}

/** Runs `mutation` under seeds from `seed` on until one fails, at most `seedsMax`. */
export async function hunt(
  mutation: Mutation,
  options: { readonly seed: number; readonly seedsMax: number },
): Promise<HuntResult> {
  for (let seeds = 1; seeds <= options.seedsMax; seeds++) {
    const seed = options.seed + seeds - 1;
    const { cluster = false, collects = false } = mutation;
    const { failure } = mutation.streams
      ? await (await import("../streams/run.ts")).runStreams(seed, 0, mutation)
      : mutation.signals
      ? await (await import("../signals/run.ts")).runSignals(seed, 0, mutation)
      : mutation.repeats
      ? await (await import("../repeats/run.ts")).runRepeats(seed, 0, mutation)
      : mutation.repairs
      ? await (await import("../repairs/run.ts")).runRepairs(seed, 0, mutation)
      : mutation.tenants
      ? await (await import("../tenants/run.ts")).runTenants(seed, 0, mutation)
      : mutation.places
      ? await (await import("../places/run.ts")).runPlaces(seed, 0, mutation)
      : await run(seed, { mutation, cluster, collects });
    if (failure) return { mutation, caught: { seed, seeds, failure } };
  }
  return { mutation, caught: null };
}
