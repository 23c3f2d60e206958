/**
 * The guarantees of jobs that wait. The simulator judges them by the same rules.
 * @module
 */
import { judgeWorkflows, type WorkflowJob } from "../../../sim/workflows/judge.ts";
import { entriesOf } from "./attempts.ts";
import { describe, type Evidence, isFinished, type ProgramJob, type Report } from "./evidence.ts";
import type { Returned } from "./interpreter.ts";

export async function checkWorkflows(evidence: Evidence, report: Report): Promise<void> {
  const jobs = new Map(evidence.jobs.map((job) => [job.id, job]));
  const workflows: WorkflowJob[] = [];
  for (const job of jobs.values()) {
    if (job.payload.workflow !== undefined && isFinished(job)) {
      workflows.push(await workflowOf(job, evidence));
    }
  }
  judgeWorkflows(workflows, ({ id }, guarantee, detail) => {
    report(guarantee, `${detail}: ${describe(jobs.get(id) as ProgramJob)}`);
  });
}

async function workflowOf(
  job: ProgramJob,
  { application, attemptsOf, faults, patienceMs }: Evidence,
): Promise<WorkflowJob> {
  const { id, state, error, payload: { label, workflow = [] } } = job;
  const [createdMs, finishedMs] = [Date.parse(job.createdAt), Date.parse(job.finishedAt ?? "")];
  const disturbances =
    faults.filter(({ fromMs, toMs }) =>
      fromMs < finishedMs + 1_000 && toMs + patienceMs / 20 > createdMs
    ).length;
  return {
    id,
    label,
    workflow,
    state,
    error,
    values: (job.result as Returned | null)?.values,
    counted: job.attempt,
    attempts: job.attempts.map(({ outcome, error }) => ({ outcome, error: error?.name })),
    // Nobody retries a cancelled job here.
    overtaken: 0,
    resent: job.name === "remote" ? disturbances : 0,
    observations: entriesOf(attemptsOf(id), "observed"),
    ...await application.leftBy(id),
    mayBeCancelled: application.cancellations.has(id),
    isUndisturbed: disturbances === 0,
  };
}
