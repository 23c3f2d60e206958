/**
 * Repeat plan: the calls of clients, what happens to their jobs while an answer is missing, and the faults of one seed.
 * @module
 */
import { BEGIN_MS, drawFaults, times, type WorldPlan } from "../streams/plan.ts";
import { Random } from "../world/random.ts";

const NAMED = ["generated id", "own id", "idempotency key", "own id and key", "flow"] as const;
/** The clients repeat these in any request. */
const UNIQUE = ["reject", "keep"] as const;
/** They repeat these only after a serial batch. */
const MERGING = ["replace", "queue-one", "displace", "debounce", "throttle"] as const;
const FATES = ["none", "purge", "purge", "bulk purge", "no retention", "run now"] as const;

export type CallKind = typeof NAMED[number] | typeof UNIQUE[number] | typeof MERGING[number];

/** One call of `submit`, with all its tries. */
export interface PlannedCall {
  /** Its job's payload, which no other call has. */
  readonly name: string;
  readonly atMs: number;
  readonly kind: CallKind;
  /** Of its first try. */
  readonly route: "job" | "batch" | "serial batch";
  readonly key: string;
  readonly isRemote: boolean;
  readonly delayMs: number;
  readonly hasNoRetention: boolean;
  /** So many answers are lost, beside those that the balancer loses. */
  readonly lostAnswers: number;
  /** Between its tries. */
  readonly pauseMs: number;
  /** What an operator does to its job as soon as that exists. */
  readonly fate: typeof FATES[number];
}

export interface RepeatPlan extends WorldPlan {
  readonly calls: readonly PlannedCall[];
}

export function repeatPlanOf(seed: number): RepeatPlan {
  const random = new Random(seed).fork("repeats");
  const calls = times(random.int(15, 30), (at) => drawCall(`call-${at}`, random));
  const faults = drawFaults(random, calls.map(({ atMs }) => atMs));
  return { nodes: 1 + seed % 3, loss: random.pick([0, 0.1, 0.4]), calls, faults };
}

export function textOfRepeatPlan({ nodes, calls, faults }: RepeatPlan): string {
  const kinds = faults.map(({ kind }) => kind).join(", ");
  return `${calls.length} calls on ${nodes} node(s), with ${kinds || "no faults"}`;
}

function drawCall(name: string, random: Random): PlannedCall {
  const kinds = random.pick<readonly CallKind[]>([NAMED, UNIQUE, MERGING]);
  const fate = random.pick(FATES);
  const atMs = BEGIN_MS + random.int(0, 6_000);
  const kind = random.pick(kinds);
  return {
    name,
    atMs,
    kind,
    route: kinds === MERGING ? "serial batch" : random.pick(["job", "batch"] as const),
    key: `key-${random.int(0, 1)}`,
    isRemote: random.chance(0.3),
    delayMs: fate === "run now" ? 3_600_000 : random.pick([0, 0, 300]),
    hasNoRetention: random.chance(0.3) && kind !== "flow", // A flow refuses that.
    lostAnswers: random.pick([0, 1, 1, 2]),
    pauseMs: random.pick([10, 500, 4_000]),
    fate,
  };
}
