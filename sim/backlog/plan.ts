/**
 * Backlog plan: many more keys than a node's tiny bounds hold, and what happens to the nodes, drawn from a seed.
 * @module
 */
import { type RunLimits, UNLIMITED } from "../../actors/limiter/limits.ts";
import type { WindowBounds } from "../../runtime/wakeups/window_events.ts";
import type { PlannedLimits } from "../plans/limits.ts";
import { Random } from "../world/random.ts";

export interface BacklogJob {
  readonly queue: string;
  readonly key: string;
  readonly name: string;
  readonly priority: number;
  /** When it is submitted, from the worker's start, ms; absent: before. */
  readonly atMs?: number;
  /** When it is due, from the worker's start, ms; absent: at once. */
  readonly dueMs?: number;
}

export interface BacklogPlan {
  readonly shape: Shape;
  readonly nodes: 1 | 3;
  readonly window: WindowBounds;
  readonly permitGatesMax: number;
  readonly limits: readonly PlannedLimits[];
  readonly jobs: readonly BacklogJob[];
  /** Of the one worker, which has the handlers {@link SERVED}. */
  readonly slots: number;
  /** The least and the most that a job takes, ms. */
  readonly runMs: readonly [number, number];
  /** When a node is killed: before the worker comes, or after a third of its jobs. A single node starts again. */
  readonly crash: "never" | "before" | "midway";
}

export const SERVED: readonly string[] = ["invoice", "report", "mail"];
const UNSERVED = "export";
export const PAUSED_QUEUE = "paused";
/** Later than the end of every run, ms. */
export const NEVER_MS = 3_600_000;

interface Draw {
  readonly random: Random;
  /** So many jobs, by default of the queue `main`, each with a key of its own, and of any served handler. */
  readonly jobs: (count: number, fields?: (at: number) => Partial<BacklogJob>) => BacklogJob[];
}

const SHAPES = {
  "a key each": ({ jobs }) => ({ jobs: jobs(300) }),
  "tenants": ({ random, jobs }) => {
    const keys = random.pick([5, 20, 60]);
    return {
      jobs: jobs(400, (at) => ({ key: `t${at % keys}`, priority: random.pick([0, 0, 9]) })),
    };
  },
  /** Some tenants have long backlogs, and others come while those are worked off. */
  "newcomers": ({ random, jobs }) => ({
    jobs: [
      ...jobs(400, (at) => ({ key: `t${at % 12}` })),
      ...jobs(60, () => ({ atMs: random.int(0, 2_000) })),
    ],
  }),
  /** Keys with ascending names keep coming, between those of two tenants. */
  "order numbers": ({ jobs }) => ({
    slots: 2,
    jobs: [
      ...jobs(12, (at) => ({ key: at % 2 === 0 ? "acme" : "zebra" })),
      ...jobs(400, (at) => ({ key: `order-${1_000 + at}`, atMs: 25 * at - 2_000 })),
    ],
  }),
  "one moment": ({ jobs }) => ({ jobs: jobs(300, () => ({ dueMs: 1_500 })) }),
  /** Most keys belong to jobs that can't start. */
  "idle backlog": ({ random, jobs }) => {
    const idle = random.pick<Partial<BacklogJob>>([
      { queue: "away", name: UNSERVED },
      { name: UNSERVED },
      { queue: PAUSED_QUEUE },
      { queue: "later", dueMs: NEVER_MS },
    ]);
    const queue = idle.queue === undefined ? "main" : "urgent";
    return { jobs: [...jobs(900, () => idle), ...jobs(random.pick([1, 40]), () => ({ queue }))] };
  },
  "limited keys": ({ random, jobs }) => {
    const keys = random.pick([30, 100, 300]);
    return {
      limits: perKey({ concurrency: random.int(1, 2), rate: null }),
      jobs: jobs(300, (at) => ({ key: `t${at % keys}` })),
    };
  },
  /** All limited keys could run at once. */
  "long jobs": ({ jobs }) => ({
    limits: perKey({ concurrency: 1, rate: null }),
    slots: 100,
    runMs: [6_000, 7_000],
    jobs: jobs(160, (at) => ({ key: `t${at % 80}` })),
  }),
  "throttled keys": ({ random, jobs }) => ({
    limits: perKey({ concurrency: null, rate: { limit: 1, perMs: 8_000 } }),
    jobs: [
      ...jobs(160, (at) => ({ key: `t${at % 80}` })),
      ...jobs(10, () => ({ atMs: random.int(0, 8_000) })),
    ],
  }),
} satisfies Record<string, (draw: Draw) => Pick<BacklogPlan, "jobs"> & Partial<BacklogPlan>>;

export type Shape = keyof typeof SHAPES;

/** Seeds go through them in this order. */
export const SHAPE_NAMES = Object.keys(SHAPES) as readonly Shape[];

export function backlogPlanOf(seed: number): BacklogPlan {
  const random = new Random(seed).fork("backlog");
  const shape = SHAPE_NAMES[seed % SHAPE_NAMES.length]!;
  const names = SERVED.slice(0, random.int(1, SERVED.length));
  const jobs: Draw["jobs"] = (count, fields) =>
    Array.from({ length: count }, (_, at) => (
      { queue: "main", key: `k${at}`, name: random.pick(names), priority: 0, ...fields?.(at) }
    ));
  const lanesMax = random.int(8, 24);
  return {
    shape,
    nodes: random.pick([1, 1, 3] as const),
    window: {
      lanesMax,
      queueReadyMax: lanesMax,
      laneReadyMax: random.int(2, 8),
      futureMax: random.int(8, 48),
      // Beyond it keys are late, and the node says so.
      parkedMax: Infinity,
      pageMax: random.int(4, 8),
    },
    permitGatesMax: random.int(8, 16),
    limits: [],
    slots: random.pick([2, 5, 10]),
    runMs: [5, 60],
    crash: random.pick(["never", "before", "midway"] as const),
    ...SHAPES[shape]({ random, jobs }),
  };
}

function perKey(limits: RunLimits): PlannedLimits[] {
  return [{ queue: "main", ...UNLIMITED, perKey: limits }];
}
