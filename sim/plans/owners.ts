/**
 * Owner plan: several teams on the nodes of a run. Each queue belongs to a team: they send commands to one another's
 * jobs, and create jobs under ids that a flow uses, too.
 * @module
 */
import { RETENTION_DEFAULT, RETRY_DEFAULT } from "../../actors/job/spec.ts";
import type { Random } from "../world/random.ts";
import type { PlannedFlow } from "./flows.ts";
import type { PlannedJob } from "./planned_job.ts";

/** A team's command to the job with this id, whoever owns it. */
export interface PlannedTeamCommand {
  readonly kind: "team";
  readonly atMs: number;
  readonly id: string;
  readonly command: "cancel" | "retry" | "run-now" | "purge";
  readonly team: string;
}

export interface OwnerPlan {
  readonly jobs: readonly PlannedJob[];
  readonly actions: readonly PlannedTeamCommand[];
}

const TEAMS = ["default", "mail", "bulk"] as const;
const COMMANDS = ["cancel", "cancel", "retry", "run-now", "purge"] as const;
/** Only these, because the job may have become the flow's, which alone may run it again or delete it. */
const FLOW_COMMANDS = ["cancel", "run-now"] as const;

/** Nothing in two of three runs; else a few commands, and a job with the id of a flow's job, if there is one. */
export function ownerPlanOf(
  random: Random,
  { jobs, flows }: { readonly jobs: readonly PlannedJob[]; readonly flows: readonly PlannedFlow[] },
): OwnerPlan {
  if (random.chance(0.66)) return { jobs: [], actions: [] };
  const [flow] = flows;
  const squatters = flow === undefined ? [] : [squatterOf(random, flow)];
  const actions = Array.from({ length: random.int(1, 6) }, (): PlannedTeamCommand => {
    const job = random.pick([...jobs, ...squatters]);
    const { id, atMs } = job;
    const soonMs = random.pick([random.int(0, 50), random.int(0, 5_000)]);
    return {
      kind: "team",
      id,
      atMs: atMs + soonMs,
      command: random.pick(squatters.includes(job) ? FLOW_COMMANDS : COMMANDS),
      team: random.pick(TEAMS),
    };
  });
  return { jobs: squatters, actions };
}

/** Exists before the flow, or is submitted when the flow may have made its own job. */
function squatterOf(random: Random, { id, atMs, plan }: PlannedFlow): PlannedJob {
  return {
    id: `${id}/${random.pick(plan.nodes).key}`,
    atMs: Math.max(0, atMs + random.int(-200, 20)),
    delayMs: random.pick([0, random.int(500, 9_000)]),
    name: random.pick(["quick", "work", "broken"] as const),
    queue: random.pick(TEAMS),
    priority: 0,
    retry: { ...RETRY_DEFAULT, attempts: 2, baseMs: 100 },
    timeoutMs: null,
    atMostOnce: false,
    retention: RETENTION_DEFAULT,
    repeatsAtMs: [],
  };
}
