/**
 * Probation plan: the workers and jobs of one seed.
 *
 * One worker, the subject, always asks for jobs, and has some reason to fail many in a row. The others differ from it in
 * size, and may take no jobs at all.
 * @module
 */
import { Random } from "../world/random.ts";

/** Why attempts fail. An outage begins with the first job; a local one affects only the subject. */
export type Trouble =
  | { readonly kind: "bad payloads"; readonly streaks: number; readonly length: number }
  | { readonly kind: "outage" | "local outage"; readonly ms: number }
  | { readonly kind: "broken worker" };

/**
 * What the other workers do. Busy ones run long jobs in all their slots. Paused ones send heartbeats but no polls, as
 * after `worker.pause()`. Restarting ones stop together, and are replaced after `RESTART.downMs`.
 */
export type Activity = "working" | "busy" | "paused" | "pausing later" | "restarting";

export interface ProbationPlan {
  readonly nodes: number;
  /** Each request of a worker goes to a random node. Otherwise the worker keeps to one. */
  readonly hasBalancer: boolean;
  readonly trouble: Trouble;
  readonly subjectSlots: number;
  /** The slots of each other worker. */
  readonly otherSlots: readonly number[];
  readonly others: Activity;
  /** The number of jobs whose payloads are good. */
  readonly goodJobs: number;
  /** The time between two submissions, ms. */
  readonly everyMs: number;
  /** How long a job's work takes if it succeeds, and if it fails, ms. */
  readonly runMs: number;
  readonly failMs: number;
  /** Whether each job also sleeps without a slot, before or after its work. */
  readonly sleep: "never" | "before" | "after";
  readonly attempts: number;
  /** The queue's limit on concurrency. */
  readonly limit: number | null;
}

/** When the other workers stop or pause, counted from the first job, and how long a restart takes, ms. */
export const RESTART = { atMs: 5_000, downMs: 6_000 } as const;

export function probationPlanOf(seed: number): ProbationPlan {
  const random = new Random(seed).fork("probation");
  const trouble = random.pick<Trouble>([
    { kind: "bad payloads", streaks: 1, length: random.int(10, 30) },
    { kind: "bad payloads", streaks: 3, length: random.int(6, 8) },
    { kind: random.pick(["outage", "local outage"]), ms: random.int(1_000, 3_000) },
    { kind: "broken worker" },
  ]);
  const subjectSlots = random.pick([1, 2, 8, 50]);
  const others = random.pick<Activity>(
    ["working", "working", "busy", "paused", "pausing later", "restarting"],
  );
  // A broken worker that is left alone fails all unfinished jobs, and mere order decides how many are half done by then.
  const isCutShort = trouble.kind === "broken worker" && others === "pausing later";
  const plan: ProbationPlan = {
    nodes: random.pick([1, 1, 2, 3]),
    hasBalancer: random.chance(0.5),
    trouble,
    subjectSlots,
    otherSlots: random.pick([[1], [1], [4], [1, 2]]),
    others,
    goodJobs: random.int(20, 40),
    everyMs: random.pick([1, 1, 100, 200]),
    runMs: random.pick(subjectSlots > 2 ? [500, 2_000] : [100, 500]),
    failMs: random.pick([5, 100]),
    sleep: isCutShort ? "never" : random.pick(["never", "never", "before", "after"]),
    attempts: random.pick([2, 3, 3, 4]),
    limit: random.pick([null, null, null, 10]),
  };
  const hasLongJobs = trouble.kind === "broken worker" && others === "working" &&
    random.chance(0.5);
  if (!hasLongJobs) return plan;
  // The backlog lasts for some minutes.
  const runMs = random.int(10_000, 60_000);
  return { ...plan, runMs, goodJobs: 12, otherSlots: runMs > 20_000 ? [1, 2] : plan.otherSlots };
}

/** The ids of the jobs in the order of their submission. Each begins with `bad` or `good`. */
export function jobIdsOf({ trouble, goodJobs }: ProbationPlan): string[] {
  const { streaks, length } = trouble.kind === "bad payloads" ? trouble : { streaks: 1, length: 0 };
  const period = length + Math.ceil(goodJobs / streaks);
  return Array.from(
    { length: streaks * length + goodJobs },
    (_, at) => `${at % period < length ? "bad" : "good"}-${at}`,
  );
}

export function textOfProbationPlan(plan: ProbationPlan): string {
  return JSON.stringify(plan).replaceAll('"', "").replaceAll(/[:,]/g, "$& ");
}
