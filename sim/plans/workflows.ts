/**
 * Workflow plan: jobs that wait, their signals, and users who cancel and retry them.
 * @module
 */
import { RETENTION_DEFAULT, RETRY_DEFAULT } from "../../actors/job/spec.ts";
import { drawWorkflow } from "../workflows/draw.ts";
import { expectedOf, type PlannedSignal } from "../workflows/expected.ts";
import { WORKFLOW_ATTEMPTS, type WorkflowPayload } from "../workflows/interpreter.ts";
import type { Random } from "../world/random.ts";
import type { PlannedChange, PlannedJob } from "./planned_job.ts";

export const WORKFLOW_HANDLER = "workflow";

/** From `atMs` on a client sends these signals, each `pauseMs` after the one before it was acknowledged. */
export interface PlannedSignals {
  readonly kind: "signals";
  readonly atMs: number;
  readonly id: string;
  readonly signals: readonly PlannedSignal[];
  readonly pauseMs: number;
}

type WorkflowAction = PlannedSignals | PlannedChange;

const CHOICES = { handlers: [WORKFLOW_HANDLER], queues: ["default", "mail"], msMax: 600 };

/** None in two runs of three. */
export function workflowPlanOf(
  random: Random,
  { healAtMs }: { readonly healAtMs: number },
): { readonly jobs: readonly PlannedJob[]; readonly actions: readonly WorkflowAction[] } {
  const jobs: PlannedJob[] = [];
  const actions: WorkflowAction[] = [];
  for (let left = random.chance(2 / 3) ? 0 : random.int(3, 8); left > 0; left--) {
    const id = `w${jobs.length}`;
    const atMs = random.int(0, healAtMs * 0.7);
    const workflow = drawWorkflow(random, CHOICES);
    jobs.push({
      id,
      atMs,
      delayMs: random.pick([0, 0, 500]),
      name: WORKFLOW_HANDLER,
      payload: JSON.stringify({ label: id, workflow } satisfies WorkflowPayload),
      queue: random.pick(CHOICES.queues),
      priority: 0,
      retry: { ...RETRY_DEFAULT, attempts: WORKFLOW_ATTEMPTS, baseMs: 100 },
      timeoutMs: null,
      atMostOnce: false,
      retention: RETENTION_DEFAULT,
      repeatsAtMs: [atMs + 700],
    });
    const { signals } = expectedOf(workflow);
    actions.push({ kind: "signals", atMs, id, signals, pauseMs: random.pick([1, 200, 900]) });
    if (random.chance(0.6)) continue;
    const cancelAtMs = atMs + random.int(0, 2_000);
    actions.push({ kind: "command", atMs: cancelAtMs, id, command: "cancel" });
    const retryAtMs = cancelAtMs + random.pick([1, 10, 100, 1_500]);
    if (random.chance(0.8)) {
      actions.push({ kind: "command", atMs: retryAtMs, id, command: "retry" });
    }
  }
  return { jobs, actions };
}
