/**
 * Workflows: jobs that wait end as they would without faults.
 * @module
 */
import { WAITING } from "../../actors/job/attempt/suspension.ts";
import { LOG_STREAM } from "../../actors/job/state.ts";
import { actorId } from "../../runtime/ids.ts";
import { JOURNAL_LINES_MAX } from "../../runtime/limits.ts";
import { WORKFLOW_HANDLER } from "../plans/workflows.ts";
import type { Commit } from "../record/events.ts";
import type { Observation, WorkflowPayload, WorkflowResult } from "../workflows/interpreter.ts";
import { judgeWorkflows, type WorkflowJob } from "../workflows/judge.ts";
import type { Checker } from "./checker.ts";

/** waits.W1, waits.W2, waits.W6, waits.W7, waits.W10, waits.W11, waits.W12, handler.DQ1. */
export const workflows: Checker = {
  name: "workflows",
  proves: "a job that waits has the same result as without faults, with each child and signal once",
  watch: ({ fail, ledger, plan }) => {
    const observations = new Map<string, Observation[]>();
    const cancelled = new Set<string>();
    return {
      see: (event) => {
        if (event.kind === "commanding" && event.command === "cancel") cancelled.add(event.id);
        if (event.kind !== "observed") return;
        const { key: { jobId }, observation } = event;
        observations.set(jobId, [...observations.get(jobId) ?? [], observation]);
      },
      atRest: async ({ store }) => {
        const jobs: WorkflowJob[] = [];
        for (const id of ledger.jobs.keys()) {
          const job = ledger.committed(id)?.job;
          if (job?.spec.name !== WORKFLOW_HANDLER) continue;
          const query = { id: actorId(id), stream: LOG_STREAM, after: 0, limit: JOURNAL_LINES_MAX };
          jobs.push({
            ...JSON.parse(job.spec.payload) as WorkflowPayload,
            id,
            state: job.state,
            values: (JSON.parse(job.result) as WorkflowResult | null)?.values,
            error: job.error,
            counted: job.counted,
            attempts: job.attempts.map(({ outcome, error }) => ({ outcome, error: error?.name })),
            overtaken: ledger.jobHistory(id).commits.filter(isOvertaken).length,
            observations: observations.get(id) ?? [],
            log: (await store.journal(query)).map(({ text }) => text),
            unread: job.waits?.mailbox.length ?? 0,
            mayBeCancelled: cancelled.has(id),
            isUndisturbed: plan.character === "calm" && plan.machines === 1,
          });
        }
        judgeWorkflows(jobs, ({ id }, guarantee, detail) => fail(id, `${guarantee}: ${detail}`));
      },
    };
  },
};

function isOvertaken({ job }: Commit, at: number, commits: readonly Commit[]): boolean {
  return job.state === "cancelled" && commits[at - 1]?.job.state === "running" &&
    job.attempts.at(-1)?.error?.name === WAITING.name;
}
