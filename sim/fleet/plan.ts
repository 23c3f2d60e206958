/**
 * Fleet plan: the workers, tenants, limits and jobs of a run that is about fairness and progress, drawn from its seed.
 * @module
 */
import { type RunLimits, UNLIMITED } from "../../actors/limiter/limits.ts";
import type { PlannedLimits } from "../plans/limits.ts";
import { Random } from "../world/random.ts";

export interface FleetJob {
  readonly queue: string;
  readonly key: string | null;
  readonly name: string;
  readonly priority: number;
  /** When it is submitted, from the beginning of the work, ms. */
  readonly atMs: number;
}

export interface FleetWorker {
  readonly concurrency: number;
  readonly handlers: readonly string[];
}

export interface FleetPlan {
  readonly shape: Shape | "weights";
  /** None: the nodes run the jobs themselves, each in `slots`. */
  readonly workers: readonly FleetWorker[];
  readonly slots: number;
  /** A load balancer spreads the requests, each worker keeps to some node, or all keep to the same. */
  readonly routing: "spread" | "pinned" | "one node";
  readonly limits: readonly PlannedLimits[];
  readonly jobs: readonly FleetJob[];
  /** The least and the most that a worker's job takes, ms. */
  readonly runMs: readonly [number, number];
  /** How often all workers are killed at the beginning. */
  readonly kills: number;
}

/** No node has the handlers of workers. Those of the nodes take seconds (sim/node/scripts.ts). */
export const WORKER_HANDLERS: readonly string[] = ["invoice", "report", "mail", "export"];
export const NODE_HANDLERS: readonly string[] = ["slow", "stubborn"];

interface Draw {
  readonly random: Random;
  readonly names: readonly string[];
  /** So many jobs, by default of the queue `a`, without a key, and of any handler. */
  readonly jobs: (count: number, fields?: (at: number) => Partial<FleetJob>) => FleetJob[];
}

type Shaped = Pick<FleetPlan, "jobs"> & Partial<FleetPlan>;

const SHAPES = {
  /** One tenant has a backlog when others come. */
  "tenants": ({ random, jobs }) => {
    const others = random.int(1, 5);
    return {
      jobs: [
        ...jobs(250, () => ({ key: "first" })),
        ...jobs(200, (at) => ({ key: `late-${at % others}`, atMs: 2_000 })),
      ],
    };
  },
  "queues": ({ random, jobs }) => ({
    jobs: ["a", "b", "c"].flatMap((queue, at) => {
      const keys = random.pick([0, 1, 20]);
      return jobs(200, (job) => ({ queue, key: keyOf(job, keys), atMs: 1_000 * at }));
    }),
  }),
  /** A queue has limits that nobody reaches. */
  "loose limits": ({ random, jobs }) => {
    const perKey = random.pick([atOnce(2), paced(100, 60_000)]);
    const own = random.pick([UNLIMITED, UNLIMITED, atOnce(500), paced(6_000, 60_000)]);
    return {
      limits: [{ queue: "b", ...own, perKey }],
      jobs: [...jobs(300), ...jobs(300, (at) => ({ queue: "b", key: keyOf(at, 150) }))],
    };
  },
  "tight limits": ({ random, jobs }) => {
    const own = random.pick([UNLIMITED, atOnce(random.int(1, 6)), paced(random.int(1, 4), 1_000)]);
    const perKey = random.pick([UNLIMITED, atOnce(1), atOnce(3), paced(1, 8_000)]);
    const keys = random.pick([2, 5, 40]);
    return {
      limits: [{ queue: "b", ...own, perKey }],
      jobs: [
        ...jobs(random.pick([0, 300])),
        ...jobs(200, (at) => ({ queue: "b", key: keyOf(at, keys) })),
      ],
    };
  },
  "priorities": ({ random, names, jobs }) => {
    const keys = random.pick([0, 3, 20]);
    return {
      jobs: [
        ...jobs(200, (at) => ({ key: keyOf(at, keys), name: names[0]! })),
        ...jobs(400, (at) => ({ key: keyOf(at, keys), name: names[1]!, priority: 9 })),
      ],
    };
  },
  /** Applications with different handlers share a queue, and perhaps its limit. */
  "applications": ({ random, names, jobs }) => {
    const own = random.pick([UNLIMITED, atOnce(1), atOnce(3), paced(2, 1_000)]);
    const sets = [names.slice(0, 2), names.slice(2), random.pick([names, names.slice(2)])];
    const keys = random.pick([0, 2]);
    return {
      workers: sets.flatMap((handlers) => fleetOf(random.int(2, 4), { concurrency: 1, handlers })),
      limits: [{ queue: "a", ...own, perKey: random.pick([UNLIMITED, atOnce(2)]) }],
      jobs: jobs(300, (at) => ({ key: keyOf(at, keys), priority: random.pick([0, 0, 9]) })),
    };
  },
  "crash loop": ({ random, names, jobs }) => {
    const count = random.int(8, 14);
    return {
      workers: fleetOf(count, { concurrency: 4, handlers: names }),
      kills: 4,
      runMs: [8_000, 10_000],
      jobs: jobs(4 * count),
    };
  },
  /** As many jobs come at once as there are idle workers. */
  "burst": ({ random, names, jobs }) => {
    const count = random.int(6, 20);
    return { workers: fleetOf(count, { concurrency: 10, handlers: names }), jobs: jobs(count) };
  },
} satisfies Record<string, (draw: Draw) => Shaped>;

export type Shape = keyof typeof SHAPES;

/** Seeds go through them in this order. */
export const SHAPE_NAMES = Object.keys(SHAPES) as readonly Shape[];
const ONLY_WITH_WORKERS: readonly Shape[] = ["applications", "crash loop", "burst"];

export function fleetPlanOf(seed: number): FleetPlan {
  const random = new Random(seed).fork("fleet");
  const shape = SHAPE_NAMES[seed % SHAPE_NAMES.length]!;
  const hasWorkers = ONLY_WITH_WORKERS.includes(shape) || random.chance(0.75);
  const names = hasWorkers ? WORKER_HANDLERS : NODE_HANDLERS;
  const jobs: Draw["jobs"] = (count, fields) =>
    Array.from({ length: count }, (_, at) => (
      { queue: "a", key: null, name: random.pick(names), priority: 0, atMs: 0, ...fields?.(at) }
    ));
  const [count, concurrency] = random.pick([[1, 10], [3, 4], [10, 1], [20, 1]] as const);
  return {
    shape,
    workers: hasWorkers ? fleetOf(count, { concurrency, handlers: names }) : [],
    slots: random.int(4, 8),
    routing: random.pick(["spread", "pinned", "one node"] as const),
    limits: [],
    runMs: [1_000, 3_000],
    kills: 0,
    ...SHAPES[shape]({ random, names, jobs }),
  };
}

function fleetOf(count: number, worker: FleetWorker): FleetWorker[] {
  return new Array<FleetWorker>(count).fill(worker);
}

function keyOf(job: number, keys: number): string | null {
  return keys === 0 ? null : `tenant-${job % keys}`;
}

function atOnce(concurrency: number): RunLimits {
  return { concurrency, rate: null };
}

function paced(limit: number, perMs: number): RunLimits {
  return { concurrency: null, rate: { limit, perMs } };
}
