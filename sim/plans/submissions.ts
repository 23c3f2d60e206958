/**
 * Submission plan: jobs of a run whose handlers submit others, or postpone themselves.
 * @module
 */
import { RETENTION_DEFAULT, RETRY_DEFAULT } from "../../actors/job/spec.ts";
import type { Random } from "../world/random.ts";
import type { PlannedJob } from "./planned_job.ts";

/** None in every other run; else a few jobs of either kind. */
export function submissionPlanOf(
  random: Random,
  { healAtMs }: { readonly healAtMs: number },
): readonly PlannedJob[] {
  if (random.chance(0.5)) return [];
  return Array.from({ length: random.int(3, 10) }, (_, at): PlannedJob => ({
    id: random.chance(0.3) ? `team-${random.int(1, 2)}/s${at}` : `sub-${at}`,
    atMs: random.int(0, Math.floor(healAtMs * 0.7)),
    delayMs: random.pick([0, random.int(1, 3_000)]),
    name: random.pick(["submitting", "submitting", "postponing"]),
    queue: "default",
    priority: 0,
    retry: { ...RETRY_DEFAULT, attempts: 4, baseMs: 200 },
    timeoutMs: random.chance(0.2) ? 200 : null,
    atMostOnce: random.chance(0.2),
    retention: RETENTION_DEFAULT,
    repeatsAtMs: [],
  }));
}
