/**
 * Stream plan: the programs that emit, their readers, and the faults of one seed.
 * @module
 */
import type { FaultProfile } from "../plans/planned_action.ts";
import { Random } from "../world/random.ts";

/** Jobs come once the nodes have their shards, and nothing goes wrong after the healing, ms. */
export const BEGIN_MS = 4_000;
export const HEAL_MS = 24_000;

export interface PlannedStep {
  readonly name: string;
  readonly key: number;
  /** `equal`: all tries of all such steps emit one text. `large` and `burst` fill several reports. */
  readonly style: "own" | "equal" | "large" | "burst";
  /** Of each try, before its inner parts and after them. */
  readonly chunks: readonly [before: number, after: number];
  readonly inner: readonly Part[];
  readonly awaits: boolean;
  /** The longest pause after a chunk, ms. */
  readonly gapMs: number;
  /** The share of its tries that throw, or overrun their time-out and go on emitting. */
  readonly failShare: number;
  /** When its signal aborts, it returns what it has, without an error, as with the libraries for models. */
  readonly returnsEarly: boolean;
  readonly timeoutMs?: number;
  readonly retry?: { readonly attempts: number; readonly base: number };
  readonly hasUndo: boolean;
  /** The code around it goes on after its error. */
  readonly isCaught: boolean;
}

export type Part =
  | PlannedStep
  | { readonly parallel: readonly PlannedStep[] }
  | { readonly sleepMs: number };

/** The payload of a job. It continues as new for each run after the first. */
export interface Program {
  readonly runs: readonly (readonly Part[])[];
  /** The share of its attempts that fail after their last step. */
  readonly failShare: number;
}

export interface PlannedReader {
  readonly atMs: number;
  /** The longest pause after it has read something, ms. */
  readonly pauseMs: number;
  /** After this share of the events, it drops its connection. */
  readonly dropShare: number;
}

export interface PlannedCommand {
  readonly atMs: number;
  readonly action: "cancel" | "retry";
  readonly body: { readonly fromStart?: true; readonly fromStep?: string };
}

export interface PlannedJob {
  readonly id: string;
  readonly atMs: number;
  readonly isRemote: boolean;
  readonly attempts: number;
  readonly program: Program;
  readonly commands: readonly PlannedCommand[];
  readonly readers: readonly PlannedReader[];
}

const NODE_FAULTS = ["crash", "crash", "leave", "pause", "cut"] as const;
const WORKER_FAULTS = ["kill worker", "pause worker", "cut worker"] as const;
const STORE_FAULTS = ["flaky", "flaky", "slow", "outage", "full"] as const;

export interface PlannedFault {
  readonly kind:
    | typeof NODE_FAULTS[number]
    | typeof WORKER_FAULTS[number]
    | Exclude<FaultProfile, "fair">;
  readonly atMs: number;
  readonly forMs: number;
  /** Chooses the node or the worker. */
  readonly victim: number;
}

export interface WorldPlan {
  readonly nodes: number;
  /** The share of HTTP requests that are lost or late, and of answers that are lost. */
  readonly loss: number;
  readonly faults: readonly PlannedFault[];
}

export interface StreamPlan extends WorldPlan {
  readonly jobs: readonly PlannedJob[];
}

export function streamPlanOf(seed: number): StreamPlan {
  const random = new Random(seed).fork("streams");
  const jobs = times(random.int(3, 6), (at) => drawJob(`job-${at}`, random));
  // Most faults come while some job is at work.
  const busyMs = jobs.flatMap(({ atMs, commands }) => [atMs, ...commands.map((one) => one.atMs)]);
  const faults = drawFaults(random, busyMs);
  return { nodes: 1 + seed % 3, loss: random.pick([0, 0.02, 0.1]), jobs, faults };
}

/** Faults that begin soon after some of these times. */
export function drawFaults(random: Random, busyMs: readonly number[]): PlannedFault[] {
  return times(random.int(0, 7), (): PlannedFault => {
    const atMs = Math.min(random.pick(busyMs) + random.int(0, 1_500), HEAL_MS - 1);
    const kinds = random.pick([NODE_FAULTS, WORKER_FAULTS, STORE_FAULTS]);
    const forMs = Math.min(random.int(20, random.pick([1_000, 12_000])), HEAL_MS - atMs);
    return {
      kind: random.pick<PlannedFault["kind"]>(kinds),
      atMs,
      forMs,
      victim: random.int(0, 5),
    };
  });
}

export function textOfStreamPlan({ nodes, jobs, faults }: StreamPlan): string {
  const kinds = faults.map(({ kind }) => kind).join(", ");
  return `${jobs.length} jobs on ${nodes} node(s), with ${kinds || "no faults"}`;
}

function drawJob(id: string, random: Random): PlannedJob {
  const atMs = random.int(BEGIN_MS, BEGIN_MS + 6_000);
  const hasUndos = random.chance(0.3);
  const runs = times(
    random.chance(0.2) ? random.pick([2, 3, 6]) : 1,
    () => drawRun(random, { hasUndos }),
  );
  const names = runs.at(-1)!.flatMap(namesOf);
  const commands = times(random.int(0, 4) + (hasUndos ? 3 : 0), (): PlannedCommand[] => {
    const whenMs = atMs + random.int(0, random.pick([2_000, 10_000]));
    const body = random.chance(0.2)
      ? { fromStart: true as const }
      : random.pick([{}, { fromStep: random.pick(names) }]);
    const retry = { atMs: whenMs + random.int(10, 3_000), action: "retry", body } as const;
    return random.chance(0.4) ? [{ atMs: whenMs, action: "cancel", body: {} }, retry] : [retry];
  }).flat();
  return {
    id,
    atMs,
    isRemote: random.chance(0.6),
    attempts: random.pick([1, 3, 9]),
    program: { runs, failShare: random.pick([0, hasUndos ? 0.7 : 0.3]) },
    commands,
    readers: times(random.int(1, 3), () => ({
      atMs: atMs + random.pick([0, random.int(0, 3_000), random.int(0, HEAL_MS)]),
      pauseMs: random.pick([0, 0, 100, 3_000]),
      dropShare: random.pick([0, 0.02, 0.3]),
    })),
  };
}

function drawRun(
  random: Random,
  { hasUndos }: { hasUndos: boolean },
): Part[] {
  let keys = 0;
  const step = (name: string, depth: number): PlannedStep => {
    const style = random.chance(0.06)
      ? random.pick(["large", "burst"] as const)
      : random.pick(["own", "own", "equal"] as const);
    const hasInner = depth < 2 && random.chance(0.2);
    const count = () => style === "burst" ? random.int(0, 1_300) : random.int(0, 5);
    return {
      name,
      key: ++keys,
      style,
      chunks: [count(), hasInner ? count() : 0],
      inner: hasInner ? times(random.int(1, 2), () => part(`${name}.`, depth + 1)) : [],
      awaits: random.chance(0.6),
      gapMs: style === "burst" ? 0 : random.pick([0, 30, 250]),
      failShare: random.pick([0, 0.2, 0.5]),
      ...(random.chance(0.3) && { timeoutMs: random.int(200, hasInner ? 3_000 : 1_000) }),
      ...(depth === 0 && random.chance(0.5) &&
        { retry: { attempts: 3, base: random.pick([10, 200, 2_000]) } }),
      hasUndo: depth === 0 && hasUndos && random.chance(0.8),
      isCaught: random.chance(0.2),
      returnsEarly: random.chance(0.6),
    };
  };
  const part = (prefix: string, depth: number): Part => {
    const name = prefix + random.pick(["ask", "answer", "answer"]);
    if (random.chance(0.75)) return step(name, depth);
    const branch = () => step(name, depth);
    return { parallel: times(random.int(2, 3), branch) };
  };
  const sleep = () => random.chance(0.25) ? [{ sleepMs: random.int(10, 1_000) }] : [];
  return times(random.int(1, 3), () => [...sleep(), part("", 0)]).flat();
}

function namesOf(part: Part): string[] {
  if ("sleepMs" in part) return [];
  if ("parallel" in part) return part.parallel.flatMap(namesOf);
  const { name, key, inner } = part;
  return [key === undefined ? name : `${name} [key ${key}]`, ...inner.flatMap(namesOf)];
}

export function times<Item>(count: number, make: (at: number) => Item): Item[] {
  return Array.from({ length: count }, (_, at) => make(at));
}
