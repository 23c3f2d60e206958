/**
 * Weighted plan: a fleet's plan in which queues with weights have backlogs for the whole run, and differ in all else.
 * @module
 */
import { UNLIMITED } from "../../actors/limiter/limits.ts";
import { Random } from "../world/random.ts";
import { type FleetJob, type FleetPlan, NODE_HANDLERS, WORKER_HANDLERS } from "./plan.ts";

/** More jobs than a run starts, and some more in each queue, so that no node runs out of them. */
const JOBS = { all: 600, each: 120 } as const;
/** How long a job takes at a worker for each slot of the fleet, so that a run has about 400 starts, ms. */
const SLOT_MS = 75;
/** The number of workers and the concurrency of each. Without workers, the nodes run the jobs. */
const FLEETS = [[0, 0], [1, 1], [1, 50], [10, 1], [3, 4]] as const;
/** One that no run reaches. */
const LOOSE_LIMIT = { concurrency: 500, rate: null } as const;

export function weightedPlanOf(seed: number): FleetPlan {
  const random = new Random(seed).fork("weights");
  const [count, concurrency] = FLEETS[seed % FLEETS.length]!;
  const handlers = count > 0 ? WORKER_HANDLERS : NODE_HANDLERS;
  const weights = random.pick([[4, 1], [1, 4], [3, 2], [4, 2, 1]]);
  const total = weights.reduce((sum, weight) => sum + weight);
  const lateQueue = random.int(0, weights.length);
  const jobs = weights.flatMap((weight, queue) => {
    const keys = random.pick([0, 1, 3, 40]);
    const names = handlers.slice(0, random.int(1, handlers.length));
    const priorities = random.pick([[0], [9], [0, 9]]);
    return Array.from(
      { length: JOBS.each + Math.ceil(JOBS.all * weight / total) },
      (_, at): FleetJob => ({
        queue: `queue-${queue}`,
        key: keys === 0 ? null : `tenant-${at % keys}`,
        name: random.pick(names),
        priority: random.pick(priorities),
        atMs: queue === lateQueue ? 3_000 : 0,
      }),
    );
  });
  const limits = weights.map((weight, queue) => {
    const perKey = random.pick([UNLIMITED, UNLIMITED, LOOSE_LIMIT]);
    return { queue: `queue-${queue}`, weight, ...UNLIMITED, perKey };
  });
  const runMs = SLOT_MS * count * concurrency;
  return {
    shape: "weights",
    workers: Array.from({ length: count }, () => ({ concurrency, handlers })),
    slots: 10,
    routing: random.pick(["spread", "pinned", "one node"] as const),
    limits: [...limits, { queue: "empty", weight: 100, ...UNLIMITED, perKey: UNLIMITED }],
    jobs,
    runMs: [Math.floor(0.8 * runMs), Math.ceil(1.2 * runMs)],
    kills: 0,
  };
}
