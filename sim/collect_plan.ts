/**
 * Collect plan: items for lists, with the faults and limits of the seed's usual plan and a few of its jobs.
 *
 * Invariant: sim.P1 (plan.ts).
 * @module
 */
import { clusterPlanOf } from "./cluster_plan.ts";
import { type Plan, planOf } from "./plan.ts";
import { itemPlanOf, orderedItemPlanOf } from "./plans/items.ts";
import { Random } from "./world/random.ts";

/** Two seeds in three have a cluster, and every other one mixes the items of an ordered key with plain jobs. */
export function collectPlanOf(seed: number): Plan {
  const plan = seed % 3 === 1 ? planOf(seed) : clusterPlanOf(seed);
  const random = new Random(seed).fork("items");
  const kept = plan.jobs.slice(0, 8);
  const ids = new Set(kept.map(({ id }) => id));
  const actions = plan.actions.filter((action) => !("id" in action) || ids.has(action.id));
  const faultsAtMs = actions.filter((one) => !("id" in one)).map(({ atMs }) => atMs);
  // Most senders are at work when something happens.
  const atMs = () =>
    Math.max(0, Math.min(random.pick(faultsAtMs), plan.healAtMs) - random.int(0, 600));
  const parts = [
    itemPlanOf(random, atMs),
    ...seed % 2 === 0 ? [orderedItemPlanOf(random, atMs)] : [],
  ];
  const jobs = parts.flatMap((part) => part.jobs);
  const senders = parts.flatMap((part) => part.senders);
  const others = { schedules: [], flows: [], keyed: [] };
  return { ...plan, ...others, jobs: [...kept, ...jobs], actions, senders };
}
