/**
 * Change plan: users' changes of a run's jobs: updates, runs from scratch, deletions, and some jobs that expire.
 * @module
 */
import { RETENTION_DEFAULT, RETRY_DEFAULT } from "../../actors/job/spec.ts";
import type { Random } from "../world/random.ts";
import type { PlannedChange, PlannedJob } from "./planned_job.ts";

/** The changes of one run. */
export interface ChangePlan {
  readonly jobs: readonly PlannedJob[];
  readonly actions: readonly PlannedChange[];
}

const QUEUES = ["default", "mail", "bulk"] as const;
const NAMES = ["quick", "work", "flaky", "slow", "stepper", "newcomer"] as const;
const COMMANDS = ["update", "update", "update", "rerun", "rerun", "purge"] as const;

/** Nothing in one of three runs; else changes of `jobs`, most of them close to a start, with which they race. */
export function changePlanOf(
  random: Random,
  { healAtMs, jobs }: { readonly healAtMs: number; readonly jobs: readonly PlannedJob[] },
): ChangePlan {
  if (random.chance(0.3)) return { jobs: [], actions: [] };
  const expiring = Array.from(
    { length: random.int(0, 10) },
    (_, at) => expiringJob(random, { at, healAtMs }),
  );
  const all = [...jobs, ...expiring];
  return {
    jobs: expiring,
    actions: [
      ...Array.from({ length: random.int(5, 40) }, () => changeOf(random, random.pick(all))),
      ...Array.from({ length: random.int(0, 12) }, () => lastMoveOf(random, random.pick(all))),
    ],
  };
}

function expiringJob(
  random: Random,
  { at, healAtMs }: { readonly at: number; readonly healAtMs: number },
): PlannedJob {
  return {
    id: `brief-${at}`,
    atMs: random.int(0, Math.floor(healAtMs * 0.8)),
    delayMs: random.pick([0, random.int(1, 3_000)]),
    name: random.pick(NAMES),
    queue: random.pick(QUEUES),
    priority: random.int(0, 9),
    retry: { ...RETRY_DEFAULT, attempts: 3, baseMs: 300 },
    timeoutMs: null,
    atMostOnce: false,
    retention: RETENTION_DEFAULT,
    expiresMs: random.pick([1, random.int(1, 60), random.int(100, 3_000)]),
    repeatsAtMs: [],
  };
}

function changeOf(random: Random, { id, atMs, delayMs }: PlannedJob): PlannedChange {
  const dueAtMs = atMs + Math.min(delayMs, 10_000);
  const command = random.pick(COMMANDS);
  const near = command === "update" ? random.pick([atMs + 2, dueAtMs]) : dueAtMs + 500;
  return {
    kind: "command",
    id,
    command,
    atMs: Math.max(0, near + random.pick([random.int(-60, 60), random.int(0, 6_000)])),
    ...(command === "update" && {
      changes: {
        ...(random.chance(0.5) &&
          { delayMs: random.pick([0, random.int(0, 80), random.int(0, 4_000)]) }),
        ...(random.chance(0.5) && { queue: random.pick(QUEUES) }),
        ...(random.chance(0.3) && { priority: random.int(0, 9) }),
        ...(random.chance(0.2) && { attempts: random.int(1, 6) }),
      },
    }),
  };
}

/** Moves a job that is about to start to another queue: the change is being stored while the old queue admits the job. */
function lastMoveOf(random: Random, { id, atMs, delayMs, queue }: PlannedJob): PlannedChange {
  return {
    kind: "command",
    id,
    command: "update",
    atMs: atMs + Math.max(2, delayMs - random.int(0, 3)),
    changes: { queue: random.pick(QUEUES.filter((one) => one !== queue)) },
  };
}
