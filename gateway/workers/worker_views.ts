/**
 * WorkerViews: the answers of `POST /work` and `GET /workers`.
 * @module
 */
import type { KeptStep } from "../../actors/job/attempt/attempt.ts";
import { declaredFormOf } from "../../actors/job/default_options.ts";
import { JOB_STATES } from "../../actors/job/state.ts";
import { z } from "../../deps.ts";
import { errorReport } from "../jobs/job_view.ts";
import type { WorkAnswer, WorkerList } from "../../services/workers/worker_service.ts";

const jsonText = z.string().meta({ description: "JSON text." });
const time = z.string().meta({ format: "date-time" });

const stepSchema = z.object({
  name: z.string(),
  turn: z.int(),
  result: jsonText,
  submitted: z.array(z.object({
    request: jsonText,
    payload: jsonText,
    step: z.array(z.union([z.string(), z.int()])).optional(),
    number: z.int().optional(),
    restored: z.literal(true),
  })).optional(),
  submitOrder: z.array(z.union([z.int(), z.array(z.union([z.string(), z.int()]))])).optional(),
  inner: z.array(z.array(z.union([z.string(), z.int()]))).optional(),
  status: jsonText.optional(),
  nested: z.literal(true).optional(),
  try: z.int().optional(),
  emitted: z.int().optional(),
  error: errorReport.optional(),
  retryable: z.literal(true).optional(),
  backoffMs: z.int().optional(),
  again: z.literal(true).optional(),
});

const waitShape = {
  id: z.string(),
  check: z.string().optional(),
  payloadCheck: z.string().optional(),
};
const useShape = { name: z.string(), turn: z.int() };
const endShape = { result: jsonText.optional(), error: errorReport.optional() };
const outcomeShape = {
  ...waitShape,
  ...endShape,
  signalKey: z.string().optional(),
  byKey: z.literal(true).optional(),
};

export const workAnswerSchema = z.object({
  attempts: z.array(z.object({
    token: z.string(),
    jobId: z.string(),
    name: z.string(),
    queue: z.string(),
    payload: jsonText,
    isList: z.literal(true).optional().meta({
      description:
        "The payload is a list of items. Without this, a handler that declares `collect` gets it as the one item of a list.",
    }),
    attempt: z.int(),
    maxAttempts: z.int().optional(),
    idempotencyKey: z.string(),
    fence: z.int(),
    scheduledForMs: z.number(),
    timeoutMs: z.int().optional(),
    idleTimeoutMs: z.int().optional(),
    cancelInMs: z.int().optional(),
    mayRestartTimeout: z.literal(true).optional(),
    checkpoint: jsonText.optional(),
    checkpointFinal: z.literal(true).optional(),
    checkpointNote: jsonText.optional(),
    revision: z.int().optional(),
    valueBytesMax: z.int().optional(),
    steps: z.array(stepSchema).optional(),
    begun: z.array(z.object(useShape)).optional(),
    stepKeys: z.array(z.object({ ...useShape, idempotencyKey: z.string() })).optional(),
    otherStepsKey: z.string().optional(),
    takesSubmitOrder: z.literal(true).optional().meta({
      description: "Every node accepts `submitOrder` in `step` reports.",
    }),
    restoresStatus: z.literal(true).optional(),
    initialStatus: z.string().optional(),
    padding: z.string().optional().meta({ description: "Ignore it: it only tests the link." }),
    waits: z.object({
      ended: z.array(z.object({ ...outcomeShape, position: z.int() })),
      open: z.array(z.object(waitShape)),
      resumeAt: z.int().optional(),
      emptyBelow: z.int().optional(),
      notBegun: z.array(z.string()).optional(),
      cursors: z.array(z.object({ name: z.string(), turn: z.int(), value: jsonText })).optional(),
      accepted: z.array(z.string()).optional(),
      isLoose: z.literal(true).optional(),
      lost: z.array(z.string()).optional(),
      signals: z.int(),
    }).optional(),
    keepAs: z.string().optional().meta({
      description: "The worker may keep the history, and name it so in Kept-Histories.",
    }),
    kept: z.object({ id: z.string(), steps: z.int(), ended: z.int() }).optional().meta({
      description: "So many items of that kept history come before `steps` and `waits.ended`.",
    }),
    parents: jsonText.optional(),
    run: z.int().optional(),
    traceparent: z.string().optional(),
    traceContext: z.record(z.string(), z.string()).optional(),
    metadata: z.record(z.string(), z.string()).optional(),
    tags: z.array(z.string()).optional(),
    createdAtMs: z.number().optional(),
    concurrencyKey: z.string().optional(),
  })),
  verdicts: z.array(z.object({
    verdict: z.enum(["ok", "retry", "stale", "refused"]),
    message: z.string().optional(),
    id: z.string().optional(),
    retryable: z.boolean().optional(),
    recoveredAttempts: z.int().optional(),
    state: z.enum(JOB_STATES).optional(),
    held: z.boolean().optional(),
    error: z.object({ name: z.string(), message: z.string() }).optional(),
    begun: z.boolean().optional(),
    ended: z.array(z.object(outcomeShape)).optional(),
    signals: z.int().optional(),
    askInMs: z.int().optional(),
    outcomes: z.array(z.object({
      index: z.int(),
      jobId: z.string(),
      state: z.enum(["completed", "failed", "cancelled"]),
      ...endShape,
    })).optional(),
  })),
  stop: z.array(
    z.object({
      token: z.string(),
      reason: z.enum(["cancelled", "timeout", "stale"]),
      deadline: z.literal(true).optional(),
    }),
  ),
  heartbeatMs: z.int(),
  pollWaitMs: z.int().meta({ description: "The wait that polls should ask for." }),
  instance: z.string().optional()
    .meta({
      description: "The node's process, for Slow-Request. Only for polls and reports in a cluster.",
    }),
  waitedMs: z.int(),
  declaration: z.string().optional()
    .meta({ description: "The digest that the worker may send in place of its declaration." }),
}).meta({ id: "WorkAnswer" });

/** An attempt as its worker gets it. */
export function attemptView(attempt: WorkAnswer["attempts"][number]) {
  return attempt.steps === undefined
    ? attempt as Omit<typeof attempt, "steps">
    : { ...attempt, steps: attempt.steps.map(stepView) };
}

function stepView([name, result, turn = 1, effects]: KeptStep) {
  const submitted = effects?.submitted
    .map(({ request, payload, step, number }) => ({
      request,
      payload,
      step,
      number,
      restored: true as const,
    }));
  const { inner, nested, status, try: tries, error, retryable, backoffMs, again } = effects ?? {};
  const submitOrder = effects?.submitOrder;
  const failure = { error, retryable, backoffMs, again };
  const marks = { nested, status, try: tries, emitted: effects?.emitted };
  return { name, turn, result, submitted, submitOrder, inner, ...marks, ...failure };
}

const workerSchema = z.object({
  id: z.string(),
  name: z.string().nullable(),
  host: z.string().nullable(),
  pid: z.int().nullable(),
  sdk: z.string().nullable(),
  state: z.enum(["working", "stopping"]),
  paused: z.boolean().meta({ description: "It gets no new jobs." }),
  key: z.string().meta({ description: "The name of its key." }),
  queues: z.array(z.string()).nullable().meta({ description: "Null: all that its key allows." }),
  fallback: z.boolean().optional().meta({ description: "True: it takes jobs of any name." }),
  concurrency: z.int().nullable(),
  leaseMs: z.int(),
  handlers: z.array(z.object({
    name: z.string(),
    queue: z.string().optional(),
    retry: z.unknown().optional().meta({ description: "As in a job, with durations in ms." }),
    timeoutMs: z.int().optional(),
    idleTimeoutMs: z.int().optional(),
    graceMs: z.int().optional(),
    options: z.record(z.string(), z.unknown()).optional()
      .meta({ description: "The other options that it declares for its jobs." }),
    schedule: z.unknown().optional(),
  })),
  connectedAt: time,
  lastSeenAt: time,
  running: z.int(),
  jobs: z.array(z.object({
    id: z.string(),
    name: z.string(),
    queue: z.string(),
    attempt: z.int(),
    startedAt: time,
  })).meta({ description: "The 100 that have run longest." }),
  recent: z.object({
    attempts: z.int(),
    failed: z.int().meta({ description: "Those that threw, timed out or were lost." }),
    failing: z.boolean().meta({
      description: "At least 5 have failed, and their share is at least a tenth, " +
        "and three times that of the other workers or 40 points above it.",
    }),
    lastFailedJobId: z.string().nullable(),
  }).meta({ description: "Its attempts that have ended in the last 10 minutes." }),
  probation: z.array(z.string()).optional().meta({
    description: "The handlers whose jobs it keeps failing while other workers don't: " +
      "it gets few of them until one succeeds. Absent if there are none.",
  }),
}).meta({ id: "Worker" });

export const workerListSchema = z.object({
  workers: z.array(workerSchema),
  unserved: z.array(z.object({ name: z.string(), queue: z.string(), waiting: z.int() }))
    .meta({ description: "Due jobs that neither a worker nor a node handles." }),
  unservedLimit: z.int().optional().meta({
    description:
      "Present if `unserved` may be incomplete: more pairs of name and queue than this have waiting jobs.",
  }),
  unreachable: z.array(z.string())
    .meta({ description: "Nodes that didn't answer: the jobs that they supervise are missing." }),
}).meta({ id: "WorkerList" });

export function workerListView({ workers, unserved, unservedLimit, unreachable }: WorkerList) {
  const iso = (ms: number) => new Date(ms).toISOString();
  return {
    workers: workers.map((
      { worker, state, paused, connectedAtMs, lastSeenAtMs, running, jobs, recent, probation },
    ) => ({
      ...worker,
      handlers: worker.handlers.map(({ schedulePayload: _, ...handler }) => ({
        ...handler,
        ...(handler.options && { options: declaredFormOf(handler.options) }),
      })),
      key: worker.key.name,
      state: state === "working" ? state : "stopping" as const,
      paused,
      connectedAt: iso(connectedAtMs),
      lastSeenAt: iso(lastSeenAtMs),
      running,
      jobs: jobs.map(({ startedAtMs, ...job }) => ({ ...job, startedAt: iso(startedAtMs) })),
      recent: recentView(recent),
      ...(probation.length > 0 && { probation }),
    })),
    unserved,
    unservedLimit,
    unreachable,
  };
}

function recentView({ lastFailed, ...counts }: WorkerList["workers"][number]["recent"]) {
  return { ...counts, lastFailedJobId: lastFailed?.jobId ?? null };
}
