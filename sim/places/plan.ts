/**
 * Plan of places: workflows, flows and plain jobs that are too many for their queues.
 * @module
 */
import { Random } from "../world/random.ts";

/** What a job does, one after the other. */
export type Program = readonly Action[];

export interface Child {
  readonly queue: string;
  readonly program: Program;
}

export type Action =
  | { readonly kind: "work" | "sleep" | "signal"; readonly ms: number }
  /** The first attempt fails, or the first try of a step. */
  | { readonly kind: "fail-once" | "fail-step-once" }
  /** All attempts but the last fail. */
  | {
    readonly kind: "fail";
    readonly retry: { readonly attempts: number; readonly backoff: "fixed"; readonly base: number };
  }
  /** A step with an undo, and a failure for good. */
  | { readonly kind: "undoable" | "give-up" }
  /** They run together. */
  | { readonly kind: "call"; readonly children: readonly Child[] }
  | { readonly kind: "each"; readonly child: Child; readonly items: number; readonly width: number }
  | { readonly kind: "loop"; readonly body: Program }
  | { readonly kind: "continue" };

export interface Work {
  /** The ids of all its jobs begin with this. */
  readonly id: string;
  readonly atMs: number;
  readonly shape: Shape;
  readonly priority: number;
  readonly key: string | undefined;
  /** Its job, or those of its flow, each of which depends on the one before. */
  readonly jobs: readonly Child[];
}

export interface QueuePlan {
  readonly concurrency: number;
  readonly perKey?: { readonly concurrency: number } | { readonly ordered: true };
}

export interface PlacesPlan {
  readonly queues: Readonly<Record<string, QueuePlan>>;
  readonly works: readonly Work[];
  /** The last of the works. They are alike, and are submitted with one request. */
  readonly list: readonly Work[];
}

/** Only the first jobs of workflows go there: a child with its parent's ordered key would be refused. */
export const ORDERED_QUEUE = "ordered";

/** These must keep their place to their end. */
const SMALL = ["plain", "steps", "nested", "fan-out", "saga", "flow", "upfront"] as const;
const LARGE = ["wide", "fan-outs", "loop", "continuing", "failing"] as const;
export type Shape = typeof SMALL[number] | typeof LARGE[number];

export function isSmall({ shape }: Work): boolean {
  return SMALL.some((one) => one === shape);
}

export function isEndless({ shape }: Work): boolean {
  return shape === "loop" || shape === "continuing";
}

/** The first work that comes after the gap. */
const FIRST_LATE = 8;

export function placesPlanOf(seed: number): PlacesPlan {
  const random = new Random(seed).fork("places");
  const names = random.chance(0.5) ? ["a"] : ["a", "b"];
  const keys = random.pick([[undefined], [undefined], [undefined, "x"], ["x", "y"]]);
  const priorities = random.pick([[0], [0], [0, 0, 0, 5]]);
  const queues: Record<string, QueuePlan> = {};
  for (const name of names) {
    const perKey = random.chance(0.4) && { perKey: { concurrency: 1 } };
    queues[name] = { concurrency: random.int(1, 3), ...perKey };
  }
  const hasOrder = keys.length > 1 && random.chance(0.5);
  if (hasOrder) queues[ORDERED_QUEUE] = { concurrency: 2, perKey: { ordered: true } };
  const large = random.int(0, 5);
  // After a gap, a second backlog meets the work that returns from long waits.
  const gapMs = new Random(seed).fork("gap").pick([0, 55_000]);
  let atMs = 0;
  const works = Array.from({ length: random.int(14, 22) }, (_, at): Work => {
    atMs += random.pick([0, 0, 200, 1_000, 3_000]) + (at === FIRST_LATE ? gapMs : 0);
    const shape = at === large ? random.pick(LARGE) : random.pick([...SMALL, "plain"] as const);
    const jobs = jobsOf(shape, random, names);
    const isOrdered = hasOrder && jobs.length === 1 && at !== large && random.chance(0.3);
    // Under an endless loop, a lower priority would wait for ever.
    const priority = at === large ? 0 : random.pick(priorities);
    return {
      id: `w${at}w`,
      atMs,
      shape,
      priority,
      key: random.pick(keys),
      jobs: isOrdered ? [{ ...jobs[0]!, queue: ORDERED_QUEUE }] : jobs,
    };
  });
  const list = listOf(new Random(seed).fork("list"), { atMs, first: works.length, names });
  return { queues, works: [...works, ...list], list };
}

const LIST_LENGTH = 20;

function listOf(
  random: Random,
  { atMs, first, names }: { atMs: number; first: number; names: readonly string[] },
): readonly Work[] {
  if (random.chance(0.6)) return [];
  const child: Child = { queue: random.pick(names), program: [{ kind: "work", ms: 300 }] };
  const program: Program = [
    ...random.pick<Program>([[], [], [{ kind: "call", children: [child] }]]),
    { kind: "each", child, items: random.int(3, 8), width: random.pick([1, 2, 5, 100]) },
  ];
  const jobs = [{ queue: random.pick(names), program }];
  return Array.from({ length: LIST_LENGTH }, (_, at) => (
    { id: `w${first + at}w`, atMs, shape: "fan-out", priority: 0, key: undefined, jobs }
  ));
}

function jobsOf(shape: Shape, random: Random, queues: readonly string[]): readonly Child[] {
  const job = (...program: Program): Child => ({ queue: random.pick(queues), program });
  const some = <Item>(least: number, most: number, draw: () => Item) =>
    Array.from({ length: random.int(least, most) }, draw);
  const work = (): Action => ({ kind: "work", ms: random.pick([300, 1_000, 4_000]) });
  const brief: Action = { kind: "work", ms: 200 };
  const call = (...children: Child[]): Action => ({ kind: "call", children });
  const each = (child: Child, items: number): Action => (
    { kind: "each", child, items, width: random.pick([2, 5, 100]) }
  );
  const wait = (): Action => ({
    kind: random.pick(["sleep", "signal"] as const),
    ms: random.pick([10, 500, 3_000, 65_000]),
  });
  const mishap = (): Action => ({ kind: random.pick(["fail-once", "fail-step-once"] as const) });
  const failing = (attempts: number, base: number): Action => (
    { kind: "fail", retry: { attempts, backoff: "fixed", base } }
  );
  const backoff = () => failing(2, random.pick([0, 50, 90_000]));
  const leaf = () =>
    random.chance(0.2) ? job(random.pick([wait, mishap, backoff])(), work()) : job(work());
  const step = () =>
    random.pick([
      wait,
      mishap,
      () => call(leaf()),
      () => call(leaf()),
      () => call(leaf(), leaf()),
    ])();
  const turn = (): Action =>
    random.pick([call(job(brief)), { kind: "signal", ms: 10 }, { kind: "sleep", ms: 10 }]);
  switch (shape) {
    case "plain":
      return [job(...random.chance(0.2) ? [mishap()] : [], work())];
    case "steps":
      return [job(...some(2, 5, step))];
    case "nested":
      return [job(...some(1, 2, () => call(job(...some(1, 3, () => call(leaf()))))))];
    case "fan-out":
      return [job(each(leaf(), random.int(2, 6)), work())];
    case "saga":
      return [job({ kind: "undoable" }, step(), { kind: "undoable" }, { kind: "give-up" })];
    case "flow":
    case "upfront":
      return some(2, 4, () => random.chance(0.2) ? job(call(job(work()))) : leaf());
    case "wide":
      return [job(each(job(brief), random.int(40, 70)))];
    case "fan-outs":
      return [job(each(job(each(job(brief), random.int(6, 9))), random.int(6, 8)))];
    case "failing":
      return [job(call(job(failing(70, 10))), call(job(failing(40, 10))))];
    case "loop":
      return [job({ kind: "loop", body: [turn()] })];
    case "continuing":
      return [job(brief, turn(), { kind: "continue" })];
  }
}

export function textOfPlacesPlan({ queues, works }: PlacesPlan): string {
  return `${Object.keys(queues).length} queues, ${works.find((one) => !isSmall(one))!.shape}`;
}
