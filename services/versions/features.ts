/**
 * Features: what the release in development adds that nodes of the previous release would refuse or misread.
 *
 * Code that writes or sends such a thing asks the version gate first, and `orrery doctor --rollback` finds it in a
 * store. Each release empties the table, because no node from before the previous release can join.
 * @module
 */
import { DECLARATION_KIND, decodeDeclaration } from "../../actors/declaration/behaviour.ts";
import { standingOf } from "../../actors/declaration/declaration.ts";
import { decodeFlow, FLOW_KIND, readFlowJob } from "../../actors/flow/codec.ts";
import { isExhausted } from "../../actors/job/failure/hold.ts";
import { decodeSchedule, SCHEDULE_KIND } from "../../actors/schedule/codec.ts";
import { jobsOf } from "../../actors/schedule/run/run.ts";
import { decodeJob, JOB_KIND } from "../../actors/job/codec.ts";
import type { JobSpec } from "../../actors/job/spec.ts";
import { keepsSignals } from "../../actors/job/waits/key_signal_state.ts";
import { CHILD_OUTBOX, type ChildNews } from "../../actors/job/waits/outbox.ts";
import { hasKeptKeys } from "../../actors/job/waits/step_keys.ts";
import { isTold } from "../../actors/outbox/outbox.ts";
import { decodeQueue, QUEUE_KIND } from "../../actors/queue/behaviour.ts";
import { decodeWebhook, needsRound, WEBHOOK_KIND } from "../../actors/webhook/codec.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";

/** One row of the table. */
export interface Feature {
  /** What users call it. */
  readonly title: string;
  /** Absent: the previous release handles all that it stores. */
  readonly stored?: {
    /** The kind of actor that has it. */
    readonly kind: string;
    readonly preventsRollback: (snapshot: Snapshot) => boolean;
    /** What to do about such records, such as "let these jobs end". */
    readonly advice: string;
  };
}

function hasNewOption(job: Pick<JobSpec, "exhausted" | "idleTimeoutMs">): boolean {
  return (job.exhausted ?? job.idleTimeoutMs) !== undefined;
}

export const FEATURES = {
  submitOrder: { title: "the order of submissions in the step reports of workers" },
  handlerOptions: {
    title: "handlers with onFailure, retry.exhausted or idleTimeout",
    stored: {
      kind: DECLARATION_KIND,
      preventsRollback(snapshot) {
        const { options } = standingOf(decodeDeclaration(snapshot), []);
        return (options?.onFailure ?? options?.holds) !== undefined;
      },
      advice: "deploy these handlers without those options, unless they are gone for good",
    },
  },
  handledChildren: { title: "failed children that are left out of the inbox and of alerts" },
  completion: { title: "completing a job by hand" },
  exhausted: {
    title: "jobs with their own retry.exhausted, or that are held instead of failing",
    stored: {
      kind: JOB_KIND,
      preventsRollback(snapshot) {
        const job = decodeJob(snapshot);
        return job.spec.exhausted !== undefined || isExhausted(job);
      },
      advice: "let these jobs end, and purge those that have the option",
    },
  },
  idleTimeout: {
    title: "jobs with their own idleTimeout",
    stored: {
      kind: JOB_KIND,
      preventsRollback: (snapshot) => decodeJob(snapshot).spec.idleTimeoutMs !== undefined,
      advice: "let these jobs end, and purge them",
    },
  },
  optionsInFlows: {
    title: "flows whose jobs have retry.exhausted or idleTimeout",
    stored: {
      kind: FLOW_KIND,
      preventsRollback(snapshot) {
        const { spec: { nodes, callback }, createdAtMs } = decodeFlow(snapshot);
        return [...nodes.map(({ job }) => job), ...callback ? [callback] : []].some((job) =>
          hasNewOption(readFlowJob(job, { createdAtMs, nowMs: createdAtMs }))
        );
      },
      advice: "let these flows end, and purge them",
    },
  },
  optionsInSchedules: {
    title: "schedules whose jobs have retry.exhausted or idleTimeout",
    stored: {
      kind: SCHEDULE_KIND,
      preventsRollback: (snapshot) => jobsOf(decodeSchedule(snapshot).spec).some(hasNewOption),
      advice: "remove the option from these schedules",
    },
  },
  keptIds: { title: "jobs that keep their ids for a late first try" },
  keptKeys: {
    title: "jobs that keep the idempotency keys of earlier child jobs, and would get new ones",
    stored: {
      kind: JOB_KIND,
      preventsRollback(snapshot) {
        const { state, waits } = decodeJob(snapshot);
        return state !== "completed" && hasKeptKeys(waits);
      },
      advice: "let these jobs complete, or purge them",
    },
  },
  retriedRuns: {
    title: "retried jobs that wait for another run of their schedule",
    stored: {
      kind: JOB_KIND,
      preventsRollback: (snapshot) => decodeJob(snapshot).awaitsSchedule !== undefined,
      advice: "let these jobs start, or cancel them",
    },
  },
  longMailboxes: {
    title: "jobs with many unread signals",
    stored: {
      kind: JOB_KIND,
      preventsRollback: (snapshot) => decodeJob(snapshot).pages !== undefined,
      advice: "let these jobs read their signals, or use orrery drop-signals",
    },
  },
  tenantLimits: {
    title: "tenants' limits over many queues",
    stored: {
      kind: QUEUE_KIND,
      preventsRollback: (snapshot) => decodeQueue(snapshot).tenants !== undefined,
      advice: "remove the common limits and those of each tenant, in these queues",
    },
  },
  // The previous release reads the following, but never finishes them. So they need no gate.
  keptSignals: {
    title: "signals that an ended job keeps for the next job of its key",
    stored: {
      kind: JOB_KIND,
      preventsRollback: (snapshot) => keepsSignals(decodeJob(snapshot)),
      advice: "retry these jobs, or use orrery drop-signals",
    },
  },
  leftChildren: {
    title: "ended jobs that wait for their children to stop, and would never delete them",
    stored: {
      kind: JOB_KIND,
      preventsRollback(snapshot) {
        const { finishedAtMs, leftChildren } = decodeJob(snapshot);
        return finishedAtMs !== null && leftChildren !== undefined;
      },
      advice: "let those children and their undos end, or purge these jobs after the rollback",
    },
  },
  followUps: {
    title: "repairs whose ancestors or flow may have yet to go on",
    stored: {
      kind: CHILD_OUTBOX.kind,
      preventsRollback: (snapshot) =>
        !isTold(CHILD_OUTBOX, snapshot) &&
        (JSON.parse(snapshot.body) as ChildNews).followUp !== undefined,
      advice: "wait a minute for these repairs",
    },
  },
  webhookRounds: {
    title: "paused or deleted webhooks whose events have yet to get their expiry",
    stored: {
      kind: WEBHOOK_KIND,
      preventsRollback: (snapshot) => needsRound(decodeWebhook(snapshot)),
      advice: "wait a minute for these webhooks",
    },
  },
} as const satisfies Record<string, Feature>;

export type FeatureName = keyof typeof FEATURES;
