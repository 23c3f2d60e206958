/**
 * Sick plan: what is wrong with one node. Each of its links, and its processor, is drawn on its own.
 * @module
 */
import { Random } from "../world/random.ts";

/** A number: so many ms are added to each round trip; 0 is a healthy link. */
export type Link = number | "refused" | "silent";

/** Only small messages pass to the other nodes; or commits fail while renewals pass; or a tenth of the packets is lost. */
export type HalfFault = "small-only-peers" | "failing-commits" | "lossy-store" | "lossy-peers";

export interface SickPlan {
  readonly nodes: number;
  /** The index of the sick node. */
  readonly sick: number;
  readonly store: Link;
  /** One for each other node. */
  readonly peers: readonly Link[];
  /** To the workers, or to their load balancer. */
  readonly workers: Link;
  /** It stands still and runs in turn; null: it is healthy. */
  readonly processor: { readonly stillMs: number; readonly runMs: number } | null;
  /** Workers have all addresses, or one of a balancer of connections or of requests. */
  readonly routing: "list" | "connections" | "requests";
  /** How often the balancer asks the nodes whether they are ready, ms. */
  readonly checkEveryMs: number;
  /** When the fault begins, ms. */
  readonly atMs: number;
  /** The fault is a short spike, which ends after this time, ms. Absent: it lasts to the end of the window. */
  readonly spikeMs?: number;
  /** Its links are otherwise healthy. */
  readonly half?: HalfFault;
  /** One long job causes the processor's pauses, on whichever node runs it. It begins on the sick one. */
  readonly isCausedByJob?: boolean;
  /** The sick node has a handler, a worker and a client that no other node has. */
  readonly hasOwnWork?: boolean;
  /** Long jobs fill the slots of all other nodes. */
  readonly areOthersFull?: boolean;
}

/** From this long after the fault's beginning, and for so long, the two runs are compared, ms. */
export const SETTLE_MS = 10_000;
export const WINDOW_MS = 25_000;
/** A link that half works may take so long to find, ms. */
const HALF_SETTLE_MS = 30_000;
/** From this seed on, some have such a link. Tests name earlier ones for what they have found. */
const FIRST_HALF_SEED = 700;

const SLOW_MS = { min: 20, max: 1_600 } as const;
/** Slow ones, as under a quota; pausing ones; and a frozen one. */
const PROCESSORS = [
  { stillMs: 45, runMs: 5 },
  { stillMs: 90, runMs: 10 },
  { stillMs: 280, runMs: 20 },
  { stillMs: 500, runMs: 500 },
  { stillMs: 900, runMs: 100 },
  { stillMs: 2_000, runMs: 500 },
  { stillMs: 2_000, runMs: 3_000 },
  { stillMs: 4_000, runMs: 2_000 },
  { stillMs: SETTLE_MS + WINDOW_MS, runMs: 1_000 },
] as const;

export function sickPlanOf(seed: number): SickPlan {
  const random = new Random(seed).fork("course");
  const plan = withCourse(lastingFaultOf(seed), random);
  if (seed >= FIRST_HALF_SEED && random.chance(0.25)) return withHalfFault(seed, random);
  if (!isOnlySlow(plan)) return plan;
  return { ...plan, hasOwnWork: random.chance(0.5), areOthersFull: random.chance(0.15) };
}

export function settleMsOf({ half }: SickPlan): number {
  return half === undefined ? SETTLE_MS : HALF_SETTLE_MS;
}

function withHalfFault(seed: number, random: Random): SickPlan {
  const plan = lastingFaultOf(seed);
  const half = random.pick<HalfFault>(
    ["small-only-peers", "failing-commits", "lossy-store", "lossy-peers"],
  );
  return { ...plan, store: 0, peers: plan.peers.map(() => 0), workers: 0, processor: null, half };
}

/** Tells whether all links of the sick node work, however slowly. */
function isOnlySlow({ store, peers, workers }: SickPlan): boolean {
  return [store, workers, ...peers].every((link) => typeof link === "number");
}

/** Turns some of the faults into spikes of latency, and some into the work of a job. */
function withCourse(plan: SickPlan, random: Random): SickPlan {
  const healthy = { ...plan, store: 0, peers: plan.peers.map(() => 0), workers: 0 };
  if (random.chance(0.1)) {
    const processor = random.pick(PROCESSORS.filter(({ stillMs }) => stillMs <= 2_000));
    return { ...healthy, processor, isCausedByJob: true };
  }
  if (!random.chance(0.1)) return plan;
  return { ...healthy, store: random.int(100, 1_000), spikeMs: random.int(3_000, 9_000) };
}

function lastingFaultOf(seed: number): SickPlan {
  const random = new Random(seed).fork("sick");
  const slow = () => Math.round(SLOW_MS.min * (SLOW_MS.max / SLOW_MS.min) ** random.next());
  const link = (faultShare: number): Link =>
    random.chance(faultShare) ? random.pick<Link>([slow(), slow(), "refused", "silent"]) : 0;
  const nodes = random.int(2, 5);
  return {
    nodes,
    sick: random.int(0, nodes - 1),
    store: link(0.5),
    peers: Array.from({ length: nodes - 1 }, () => link(0.35)),
    workers: link(0.35),
    processor: random.chance(0.35) ? random.pick(PROCESSORS) : null,
    routing: random.pick(["list", "connections", "requests"] as const),
    checkEveryMs: random.pick([500, 1_000, 2_000]),
    atMs: random.int(8_000, 10_000),
  };
}

export function textOfPlan(plan: SickPlan): string {
  const { nodes, sick, store, peers, workers, processor, routing } = plan;
  const pauses = processor ? `, still for ${processor.stillMs} ms after ${processor.runMs}` : "";
  const course = [
    plan.half && `, ${plan.half}`,
    plan.spikeMs && `, for ${plan.spikeMs} ms`,
    plan.isCausedByJob && ", caused by a job",
    plan.hasOwnWork && ", with work of its own",
    plan.areOthersFull && ", beside full nodes",
  ].filter(Boolean).join("");
  return `node ${sick + 1} of ${nodes}: store ${store}, peers ${peers.join(" ")}, ` +
    `workers ${workers} by ${routing}${pauses}${course}`;
}
