/**
 * JobView: a job as users see it.
 *
 * Intuition: payload, result, checkpoint and status are JSON text in the store and are spliced into the
 * answer as they are: they are never parsed on the way out, however large.
 *
 * Invariants: gateway.V1. Every documented field is always present, except `collected`, `signals`, `stream`, and the options that
 * the schema marks as optional, if the job has none.
 * gateway.V2. The text is valid JSON if the stored texts are.
 * gateway.V3. A scheduled job whose time has come shows as pending.
 * @module
 */
import { completedByOf } from "../../actors/job/commands/complete.ts";
import { isBlockedBy } from "../../actors/job/blockers.ts";
import { expiresAtMsOf } from "../../actors/job/deadlines/expiry.ts";
import { failureOf, isRetryingGroup } from "../../actors/job/failure/group.ts";
import { heldSinceMs } from "../../actors/job/failure/hold.ts";
import { firstStartOf } from "../../actors/job/first_start.ts";
import { cancelAtMs } from "../../actors/job/deadlines/cancel_time.ts";
import { deadlinesOf } from "../../actors/job/deadlines/sla.ts";
import { type ItemList, type JobTemplate, RETRY_RULES } from "../../actors/job/spec.ts";
import type { AttemptRecord, JobState, JobStateName } from "../../actors/job/state.ts";
import { awaitedFanOuts, FAN_OUTS_PER_EVENT_MAX } from "../../actors/job/waits/fan_out_counts.ts";
import { leftByKey } from "../../actors/job/waits/key_signal_state.ts";
import { JsonPart } from "../../runtime/json/part.ts";
import { lagMsOf } from "../../services/events/buffered_feed.ts";
import type { JobRecord } from "../../services/jobs/requests.ts";
import { OUTCOME_SHOWN_MS } from "../../services/limits.ts";
import type { StreamedEvent } from "../../services/jobs/service.ts";
import { shownUniqueKey } from "../../services/jobs/submit/unique_ids.ts";
import { isUntimed, undosOf, waitingFor } from "../../services/jobs/timeline.ts";
import {
  fanOutCountsSchema,
  openWaitSchema,
  openWaitView,
  runSchema,
  undoSchema,
  undoView,
} from "./timeline_view.ts";
import { z } from "../../deps.ts";
import { JsonText, withWarnings } from "../http/reply.ts";
import { iso, isoOrNull } from "../schemas/moment.ts";
import { jobId, jobStateName } from "../schemas/fields.ts";
import { moment, ms, warnings } from "../schemas/responses.ts";

/** The timeline has all. */
const WAITS_SHOWN_MAX = 20;

/** An error of a job. */
export const errorReport: z.ZodType<unknown> = z.strictObject({
  name: z.string(),
  message: z.string(),
  stack: z.string().optional(),
  code: z.union([z.string(), z.number()]).optional()
    .meta({
      description: "The error code from the system or library, such as ECONNREFUSED or 23505.",
    }),
  details: z.record(z.string(), z.union([z.string(), z.number(), z.boolean()])).optional()
    .meta({
      description: "Other properties of the error, such as status, errno, constraint or stderr.",
    }),
  bases: z.array(z.string()).optional().meta({
    description: "Only in the error of a step: the names of its base classes.",
  }),
  get cause() {
    return errorReport.optional().meta({ description: "The error that caused this one." });
  },
  get errors() {
    return z.array(errorReport).optional().meta({
      description: "The errors inside an AggregateError.",
    });
  },
}).meta({ id: "ErrorReport" });

const attempt = z.strictObject({
  number: z.int(),
  node: z.string(),
  worker: z.string().optional().meta({
    description:
      "The id of the worker that ran it. Absent if the node did, or if that wasn't recorded.",
  }),
  startedAt: moment,
  finishedAt: moment,
  outcome: z.enum(["ok", "error", "timeout", "lost", "cancelled", "interrupted"]).meta({
    description: "An interrupted attempt is repeated with the same number. So is an attempt that " +
      "postponed the job; its error is named Postponed. While a handler waits, the last attempt is " +
      "an interrupted one whose error is named Waiting. After it has continued as new, that name is Continued. " +
      "The latest try of a held job is an interrupted one with a ReplayMismatchError.",
  }),
  error: errorReport.nullable(),
}).meta({ id: "Attempt" });

/**
 * How a job is to be run, as it was asked for. A schedule's job has it, too (schedules/schedule_view.ts), but for what
 * is null.
 */
export const termsShape = {
  delivery: z.enum(["at-least-once", "at-most-once"]),
  retry: z.strictObject({
    attempts: z.int(),
    backoff: z.enum(["exponential", "fixed"]),
    base: ms,
    factor: z.number(),
    max: ms,
    jitter: z.number(),
    on: z.array(z.string()),
    notOn: z.array(z.string()),
    exhausted: z.enum(["fail", "hold"]).optional().meta({
      description: "Only if the job has its own. Otherwise its handler's applies.",
    }),
    inherit: z.array(z.enum(RETRY_RULES)).optional().meta({
      description: "The rules that follow the handler, beside the job's own.",
    }),
  }),
  timeout: ms.nullable(),
  idleTimeout: ms.optional(),
  retention: z.strictObject({ completed: ms, failed: ms }),
  concurrencyKey: z.string().nullable(),
  metadata: z.record(z.string(), z.string()).nullable(),
  traceContext: z.record(z.string(), z.string()).optional(),
  expires: ms.optional().meta({ description: "Only if it was given as a duration." }),
  maxPostponements: z.int().optional(),
  collect: z.boolean().optional().meta({
    description: "Only ever false: its payload was submitted as a whole list.",
  }),
};

/** The same of `job`. */
export function termsView(job: JobTemplate): z.output<z.ZodObject<typeof termsShape>> {
  const { attempts, backoff, baseMs, factor, maxMs, jitter, on, notOn, inherited } = job.retry;
  return {
    delivery: job.delivery,
    retry: {
      attempts,
      backoff,
      base: baseMs,
      factor,
      max: maxMs,
      jitter,
      on: [...on],
      notOn: [...notOn],
      ...(job.exhausted && { exhausted: job.exhausted }),
      ...(inherited && { inherit: [...inherited] }),
    },
    timeout: job.timeoutMs,
    ...(job.idleTimeoutMs !== undefined && { idleTimeout: job.idleTimeoutMs }),
    retention: { completed: job.retention.completedMs, failed: job.retention.failedMs },
    concurrencyKey: job.concurrencyKey,
    metadata: job.metadata ?? null,
    ...(job.traceContext && { traceContext: job.traceContext }),
    ...(job.expiry && "afterMs" in job.expiry && { expires: job.expiry.afterMs }),
    ...(job.maxPostponements !== undefined && { maxPostponements: job.maxPostponements }),
    ...(job.collect === false && { collect: false }),
  };
}

/** The option `sla`, as it was asked for. */
export const slaTermsShape = {
  startWithin: ms.optional(),
  finishWithin: ms.optional(),
  succeedWithin: ms.optional(),
  cancelAfter: ms.optional(),
};

/** The option `sla` of `job`, without the deadlines that it doesn't have. */
export function slaTermsView({ sla }: JobTemplate): z.output<z.ZodObject<typeof slaTermsShape>> {
  return {
    ...(sla.startWithinMs !== null && { startWithin: sla.startWithinMs }),
    ...(sla.finishWithinMs !== null && { finishWithin: sla.finishWithinMs }),
    ...(sla.succeedWithinMs !== undefined && { succeedWithin: sla.succeedWithinMs }),
    ...(sla.cancelAfterMs !== undefined && { cancelAfter: sla.cancelAfterMs }),
  };
}

/** A job. */
export const jobResponseSchema = z.strictObject({
  id: jobId,
  name: z.string(),
  queue: z.string(),
  state: jobStateName,
  priority: z.int(),
  payload: z.unknown(),
  result: z.unknown(),
  checkpoint: z.unknown(),
  error: errorReport.nullable(),
  failure: z.string().nullable().meta({
    description: "The failure group of a failed or held job.",
  }),
  handled: z.strictObject({ by: z.string(), detail: z.string() }).optional().meta({
    description: "Only of a failed child whose parent, `by`, has not failed for it. " +
      "The inbox, alerts and bulk retries leave it out.",
  }),
  retryingGroup: z.string().nullable().meta({
    description: "The failure group of a job that waits for a retry, its own or a step's.",
  }),
  completedBy: z.string().optional().meta({
    description: "Only if it was completed by hand: by whom, or `(anonymous)` without a key.",
  }),
  heldSince: moment.nullable().meta({
    description:
      "Set while the job is held: because its code doesn't fit its history, or by retry.exhausted.",
  }),
  progress: z.number().nullable(),
  status: z.unknown().meta({
    description: "What its handler has last given to ctx.status, or null.",
  }),
  createdAt: moment,
  runAt: moment.meta({
    description: "When it is due. While it waits without a time limit: when it last began to run.",
  }),
  keepPlace: z.boolean().optional().meta({
    description:
      "Only ever true: once it is due, it goes before jobs that were submitted after it.",
  }),
  keyInherited: z.boolean().optional().meta({
    description: "Only ever true: it takes its place in its inherited ordered key when it is due.",
  }),
  expiresAt: moment.nullable().meta({
    description: "The job is cancelled if it has not started by this time.",
  }),
  firstStartedAt: moment.nullable().optional().meta({
    description: "Its first start. Only a retry with `fromStart` and continuing as new reset it. " +
      "It may be null for a job that began before 0.7.0: see its timeline.",
  }),
  firstRunStartedAt: moment.optional().meta({
    description: "Only if it has continued as new: the start of its first run, or of its latest " +
      "retry by hand in an earlier run.",
  }),
  startedAt: moment.nullable().meta({ description: "The start of its latest attempt or replay." }),
  finishedAt: moment.nullable(),
  hasWaited: z.boolean().optional().meta({
    description: "Its handler has begun a sleep or another wait.",
  }),
  attempt: z.int().meta({ description: "The running attempt, or else how many it has used up." }),
  latestAttempt: z.int().optional().meta({
    description: "The attempt that began last, even if it waits.",
  }),
  maxAttempts: z.int(),
  recoveredAttempts: z.int().optional().meta({
    description: "Failed attempts that no longer count, because their steps have succeeded. " +
      "Each has raised `maxAttempts`.",
  }),
  attempts: z.array(attempt),
  sla: z.strictObject({
    startBy: moment.nullable(),
    finishBy: moment.nullable(),
    succeedBy: moment.nullable(),
    cancelAt: moment.nullable().optional().meta({
      description:
        "When its `cancelAfter` runs out. Null while it waits for its parents in a flow, or for its unique key.",
    }),
    breached: z.array(z.enum(["start", "finish", "success"])),
    ...slaTermsShape,
  }),
  tags: z.array(z.string()),
  uniqueKey: z.string().nullable().meta({
    description: "Its `unique.key`. Null also for jobs that were submitted before 0.6.0.",
  }),
  collected: z.strictObject({
    key: z.string().nullable(),
    count: z.int().meta({ description: "The number of items in its payload." }),
    size: z.int(),
    open: z.boolean().meta({ description: "It still takes items." }),
  }).optional().meta({
    description: "Only for a job of collected items. The answer to an item has a null payload.",
  }),
  signals: z.strictObject({
    unread: z.int().meta({
      description:
        "How many are in its mailbox. Once it has ended, they wait for the key's next submission, " +
        "unless a person has cancelled it.",
    }),
    interrupted: z.string().nullable().meta({
      description: "The name of the one that it had just taken when it failed or was cancelled.",
    }),
    predecessor: z.string().nullable().meta({
      description: "The job whose unread signals it was created for.",
    }),
    successor: z.string().nullable().meta({
      description: "The job that gets the signals which it has left unread.",
    }),
  }).optional().meta({ description: "Only for a job that has got signals by its unique key." }),
  stream: z.strictObject({ bytes: z.int() }).optional().meta({
    description: "Only for a job whose steps have emitted: the stored size of its stream.",
  }),
  scheduleId: z.string().nullable(),
  flowId: z.string().nullable(),
  upfront: z.strictObject({
    flows: z.array(z.string()),
    waiting: z.boolean().meta({ description: "It waits for its parents." }),
    early: z.boolean().meta({ description: "A parent with an `early` dependency has failed." }),
  }).nullable().optional().meta({ description: "Only for a job of upfront flows." }),
  submittedBy: z.string().nullable().meta({
    description: "The job whose handler submitted this one.",
  }),
  submitted: z.array(z.string()).meta({
    description: "Ids of the jobs that this job's handler submitted, created when it completed.",
  }),
  submitter: z.string().nullable().meta({
    description:
      "The submitter: an API key's name, `jwt:` and the token's subject, or `oidc:` and the user.",
  }),
  changedBy: z.string().nullable().meta({
    description: "The caller that last updated, retried or manually started the job.",
  }),
  cancelledBy: z.string().nullable().meta({
    description: "The caller that last cancelled the job.",
  }),
  shard: z.int(),
  node: z.string().nullable(),
  worker: z.string().nullable().meta({ description: "The worker of its running or last attempt." }),
  traceId: z.string().nullable(),
  waiting: z.strictObject({
    reason: z.enum([
      "handler-unknown",
      "queue-paused",
      "concurrency-limit",
      "rate-limit",
      "no-free-slot",
      "key-order",
      "kept-apart",
      "flow-parents",
      "held-child",
      "handler-paused",
      "tenant-paused",
      "worker-paused",
      "node-unavailable",
    ]),
    detail: z.string(),
    blockedBy: z.string().optional().meta({
      description:
        "For a job that waits for an ordered or unique key: the id of the job that must finish " +
        "before the key moves on. That may be an undo or a child of the key's previous job. " +
        "For `held-child`: the job below it that must end first.",
    }),
  }).nullable().meta({
    description: "Why a due job has not started yet, or one that has given up has not ended.",
  }),
  waitingFor: z.array(openWaitSchema).meta({
    description:
      `The first ${WAITS_SHOWN_MAX} sleeps, signals and children that its handler awaits.`,
  }),
  undos: z.array(undoSchema).meta({
    description:
      "Once it has failed or was cancelled: the undos of its steps, in the order in which they run.",
  }),
  run: runSchema,
  ...termsShape,
  version: z.int().meta({ description: "Increases with every change." }),
  warnings,
}).meta({ id: "Job" });

/** One change of a job, as event streams tell it. */
export const jobEventSchema = z.strictObject({
  jobId,
  version: z.int(),
  state: jobStateName,
  name: z.string(),
  queue: z.string(),
  attempt: z.int(),
  progress: z.number().nullable(),
  status: z.unknown().optional().meta({ description: "As in the job; absent if it has none." }),
  change: z.enum(["status", "details", "parked", "released"]).optional().meta({
    description:
      "Never for a running job. `status`, `details`: only that has changed, and not the job's state. " +
      "`parked`, `released`: it begins or ends a wait for its upfront flows.",
  }),
  stepRetries: z.int().optional().meta({
    description: "How many of its steps have failed with this change, and will be tried again.",
  }),
  fanOuts: z.array(fanOutCountsSchema).optional().meta({
    description:
      `The first ${FAN_OUTS_PER_EVENT_MAX} fan-outs that its handler awaits; absent if there is none.`,
  }),
  outcome: z.strictObject({
    state: jobStateName,
    result: z.unknown(),
    error: z.strictObject({ name: z.string(), message: z.string() }).nullable(),
  }).optional().meta({
    description: "With `outcomes=true`, at the end of a job whose retention is 0.",
  }),
  lag: ms.nullable().meta({ description: "How late the current attempt started, in ms." }),
  at: moment,
}).meta({ id: "JobEvent" });

/** A job in the words of the API. */
export type JobView = z.output<typeof jobResponseSchema>;

type JobEventView = z.output<typeof jobEventSchema>;

/** `record` as an answer, with `warnings` for whoever has just asked for it so. */
export function jobJson(
  record: JobRecord,
  nowMs: number,
  warnings: readonly string[] = [],
): JsonText<JobView> {
  return new JsonText(withWarnings(jobText(record, nowMs), warnings));
}

/** The JSON text of `record` as seen at `nowMs` (gateway.V1, gateway.V2). */
export function jobText(record: JobRecord, nowMs: number): string {
  const { job } = record;
  const { spec } = job;
  const responder = {
    id: record.id,
    name: spec.name,
    queue: spec.queue,
    state: shownState(job, nowMs),
    priority: spec.priority,
  };
  return `${
    JSON.stringify(responder).slice(0, -1)
  },"payload":${spec.payload},"result":${job.result}` +
    `,"checkpoint":${job.checkpoint},"status":${job.status ?? "null"},` +
    JSON.stringify(remainder(record)).slice(1);
}

function handledView(by: string) {
  const detail = `its parent ${by} deals with its error, so the inbox, alerts and bulk retries ` +
    "leave it out. That changes only if the error fails the whole workflow";
  return { by, detail };
}

/** Everything but the texts that are spliced; the fingerprint and attempt tokens stay inside. */
function remainder(record: JobRecord) {
  const { job } = record;
  const { spec } = job;
  const attempts = job.attempts.map(attemptView);
  const group = failureOf(job);
  const isRetrying = group !== null && isRetryingGroup(group);
  return {
    error: job.error,
    failure: isRetrying ? null : group,
    handled: job.handled && handledView(spec.submittedBy!),
    retryingGroup: isRetrying ? group : null,
    heldSince: isoOrNull(heldSinceMs(job)),
    progress: job.progress,
    createdAt: iso(job.createdAtMs),
    runAt: iso(isUntimed(job) ? job.startedAtMs ?? job.createdAtMs : job.runAtMs),
    keepPlace: spec.keepsPlace,
    keyInherited: spec.keyOrigin === "submitter" || undefined,
    expiresAt: isoOrNull(expiresAtMsOf(job)),
    firstStartedAt: isoOrNull(firstStartOf(job)),
    firstRunStartedAt: isoOrNull(job.waits?.firstRunStartedAtMs ?? null) ?? undefined,
    startedAt: isoOrNull(job.startedAtMs),
    finishedAt: isoOrNull(job.finishedAtMs),
    hasWaited: (job.waits?.begun ?? 0) > 0,
    attempt: job.running?.number ?? job.counted,
    latestAttempt: latestAttempt(job),
    maxAttempts: job.maxAttempts,
    recoveredAttempts: job.recovered,
    attempts,
    sla: slaView(job),
    tags: spec.tags,
    uniqueKey: shownUniqueKey(spec),
    collected: spec.collect ? listView(spec.collect) : undefined,
    signals: job.keySignals && signalsView(job),
    stream: job.stream && { bytes: job.stream.bytes },
    scheduleId: spec.scheduleId ?? null,
    flowId: spec.flowId ?? job.upfront?.flows[0]?.id ?? null,
    upfront: job.upfront === undefined ? null : {
      flows: job.upfront.flows.map(({ id }) => id),
      waiting: isBlockedBy(job, "parents"),
      early: job.upfront.isEarly === true,
    },
    submittedBy: spec.submittedBy ?? null,
    submitted: job.submitted ?? [],
    submitter: spec.submitter ?? null,
    changedBy: job.changedBy ?? null,
    cancelledBy: job.cancelledBy ?? null,
    completedBy: completedByOf(job),
    shard: record.shard,
    node: job.running?.node ?? attempts.at(-1)?.node ?? null,
    worker: (job.running ? job.running.worker?.id : attempts.at(-1)?.worker) ?? null,
    traceId: spec.traceId,
    waiting: record.waiting,
    waitingFor: waitingFor(job).slice(0, WAITS_SHOWN_MAX).map(openWaitView),
    undos: undosOf(job).map(undoView),
    run: job.run ?? 1,
    ...termsView(spec),
    version: record.version,
  };
}

function signalsView(job: JobState): JobView["signals"] {
  const { unread, interrupted = null } = leftByKey(job);
  const { predecessor = null, successor = null } = job.keySignals ?? {};
  return { unread: unread.length, interrupted, predecessor, successor };
}

function listView({ key, count, size, open }: ItemList): JobView["collected"] {
  return { key, count, size, open: open !== undefined };
}

/** The state that users see (gateway.V3). */
export function shownState(job: JobState, nowMs: number): JobStateName {
  return job.state === "scheduled" && job.runAtMs <= nowMs ? "pending" : job.state;
}

function latestAttempt({ running, attempts, counted }: JobState): number {
  // After continuing as new, the last record is one of the run before.
  return running?.number ?? Math.min(attempts.at(-1)?.number ?? counted, counted + 1);
}

function attemptView(attempt: AttemptRecord) {
  return {
    number: attempt.number,
    node: attempt.node,
    worker: attempt.worker,
    startedAt: iso(attempt.startedAtMs),
    finishedAt: iso(attempt.finishedAtMs),
    outcome: attempt.outcome,
    error: attempt.error,
  };
}

function slaView(job: JobState) {
  const { spec, breached } = job;
  const { startByMs, finishByMs, succeedByMs } = deadlinesOf(spec);
  return {
    startBy: isoOrNull(startByMs),
    finishBy: isoOrNull(finishByMs),
    succeedBy: isoOrNull(succeedByMs),
    ...(spec.sla.cancelAfterMs !== undefined && { cancelAt: isoOrNull(cancelAtMs(job)) }),
    breached,
    ...slaTermsView(spec),
  };
}

/** One change of a job, as event streams tell it. */
export function eventView(event: StreamedEvent): JobEventView {
  return {
    jobId: event.jobId,
    version: event.version,
    state: event.state,
    name: event.name,
    queue: event.queue,
    attempt: event.attempt,
    progress: event.progress,
    ...statusView(event),
    ...(event.change && { change: event.change }),
    ...(event.stepRetries && { stepRetries: event.stepRetries }),
    ...(event.fanOuts && { fanOuts: [...event.fanOuts] }),
    lag: event.lagMs,
    at: iso(event.atMs),
  };
}

/** The field that tells how a job without retention has ended; undefined: the event has none, or it is too old. */
export function outcomeView(
  { state, outcome, atMs }: StreamedEvent,
  nowMs: number,
): Pick<JobEventView, "outcome"> | undefined {
  if (outcome === undefined || nowMs - atMs > OUTCOME_SHOWN_MS) return undefined;
  return {
    outcome: state === "completed"
      ? { state, result: new JsonPart(outcome), error: null }
      : { state, result: null, error: JSON.parse(outcome) },
  };
}

function statusView({ status }: Pick<JobState, "status">) {
  return status === undefined ? undefined : { status: new JsonPart(status) };
}

/** The current state of a job in the form of its events. */
export function recordEventView(record: JobRecord, nowMs: number): JobEventView {
  const { job } = record;
  const fanOuts = awaitedFanOuts(job);
  return {
    jobId: record.id,
    version: record.version,
    state: shownState(job, nowMs),
    name: job.spec.name,
    queue: job.spec.queue,
    attempt: job.running?.number ?? job.counted,
    progress: job.progress,
    ...statusView(job),
    ...(fanOuts && { fanOuts }),
    lag: lagMsOf(job),
    at: iso(nowMs),
  };
}
