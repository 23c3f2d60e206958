/**
 * Record: a stored job as the gateway shows it: with its misses up to now, and why it waits.
 * @module
 */
import { orderedKeyOf } from "../../actors/job/submitting/callers_turns.ts";
import { isControlHandler } from "../../actors/queue/own_traffic.ts";
import { blockersOf } from "../../actors/job/blockers.ts";
import { scheduleOfRun } from "../../actors/schedule/ids.ts";
import { decodeJob, JOB_KIND, laneOfJob } from "../../actors/job/codec.ts";
import { withBreaches } from "../../actors/job/deadlines/sla.ts";
import { deferredEndOf } from "../../actors/job/failure/hold.ts";
import type { JobState } from "../../actors/job/state.ts";
import { limitsOfKey, ownLimits, type Refusal } from "../../actors/limiter/limits.ts";
import type { PlacedPause } from "../../actors/queue/named_pauses.ts";
import type { TimedPause } from "../../actors/timed_pause/state.ts";
import { namespaceOfPattern } from "../../actors/queue/pauses.ts";
import { rateText } from "../../actors/queue/overrides.ts";
import type { ReachedTenant, WaitCause, WaitCauses } from "../../dispatch/wait_causes_driver.ts";
import type { ActorId } from "../../runtime/ids.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import type { QueueSettingsCache } from "./queue_settings_cache.ts";
import type { JobRecord, JobWaitReason } from "./requests.ts";

/** A due job that has waited this long for a slot says so, ms: shorter waits are nobody's worry. */
const SLOT_WAIT_SHOWN_MS = 1_000;
const NO_PERMIT_YET =
  "its permit has not come yet: the store is slow, or the node that keeps the limit doesn't answer, " +
  "unless the log has an error with the event node.bug";

/** What a record is seen with. */
export interface RecordContext {
  readonly nowMs: number;
  readonly queues: QueueSettingsCache;
  /** What keeps the due jobs of a lane from starting; absent: nobody knows. */
  readonly causeOf?: ((lane: string) => WaitCause) | undefined;
  /** Why no handler of this name is loaded, or null if a node has one; absent: nobody knows. */
  readonly explainMissingHandler?: ((handler: string, queue: string) => string | null) | undefined;
}

/** The record of a stored job; undefined when the snapshot is none, or of one that is deleted. Throws `corrupt` faults. */
export function recordOf(snapshot: Snapshot, context: RecordContext): JobRecord | undefined {
  if (snapshot.kind !== JOB_KIND) return undefined;
  const job = decodeJob(snapshot);
  return job.purged ? undefined : recordOfState(job, snapshot, context);
}

/** The record of a job whose state is at hand already. */
export function recordOfState(
  job: JobState,
  { id, version, shard }: Pick<Snapshot, "id" | "version" | "shard">,
  context: RecordContext,
): JobRecord {
  return {
    id,
    version,
    job: withBreaches(job, context.nowMs),
    shard,
    waiting: waitingOf(job, context),
  };
}

const RERUN_ADVICE = ", which were to run again. If one has failed or was cancelled, retry it; " +
  "if it is deleted, run or cancel this job";

/** Why a due job does not run; null when it runs, is not due or has not waited for long. */
export function waitingOf(job: JobState, context: RecordContext): JobWaitReason | null {
  const { name, queue } = job.spec;
  const { nowMs, queues } = context;
  if (job.finishedAtMs !== null) return null;
  const end = deferredEndOf(job);
  if (end !== undefined) {
    const ends = end.as === "failed" ? "fails" : "is cancelled";
    return { reason: "held-child", detail: `it ${ends} when its children have ended` };
  }
  const [blocker] = blockersOf(job);
  if (blocker === "parents") {
    const flow = job.spec.flowId ?? job.upfront!.flows.find(({ waits }) => waits)?.id;
    const advice = job.afterParentsMs === undefined ? "" : RERUN_ADVICE;
    const detail = `it waits for its parents in the flow ${flow}${advice}`;
    return { reason: "flow-parents", detail };
  }
  if (blocker === "schedule" && job.runAtMs <= nowMs) {
    const detail = `it waits until no other run of the schedule ${
      scheduleOfRun(job.awaitsSchedule!)
    } is unfinished`;
    return { reason: "concurrency-limit", detail };
  }
  if (blocker === "turn") {
    const key = orderedKeyOf(job.spec).concurrencyKey;
    const detail = `it waits for its turn in the order of key "${key}"`;
    return { reason: "key-order", detail };
  }
  if (job.waiting === "handler" && job.runAtMs <= nowMs) {
    const detail = context.explainMissingHandler?.(name, queue);
    if (detail) return { reason: "handler-unknown", detail };
  }
  if (blocker === "unique-key") {
    return {
      reason: "concurrency-limit",
      detail: "the previous job with the same key has not finished",
    };
  }
  const waits = job.state === "pending" || job.state === "scheduled" || job.state === "retrying";
  if (!waits || job.runAtMs > nowMs) return null;
  if (queues.isUnreadable(queue)) {
    const detail = `queue "${queue}" is paused, because its stored settings can't be read`;
    return { reason: "queue-paused", detail };
  }
  const isControl = isControlHandler(job.spec);
  if (isControl && queues.isPausedByName(queue)) {
    return { reason: "queue-paused", detail: pauseDetail(queue, undefined) };
  }
  if (!isControl && queues.isPausedUntilResumed(queue)) {
    return { reason: "queue-paused", detail: pauseDetail(queue, queues.pausedBy(queue)) };
  }
  const timed = queues.pauses.timed.overQueue(queue);
  if (!isControl && timed !== undefined) {
    const pattern = timed.kind === "queues" ? timed.place : undefined;
    return { reason: "queue-paused", detail: pauseDetail(queue, pattern) + endDetail(timed) };
  }
  const pause = queues.pauses.over(job.spec);
  if (pause !== undefined) return pauseReason(pause);
  const cause = context.causeOf?.(laneOfJob(job));
  const isShown = cause?.kind === "shortage" || cause?.kind === "paused-workers" ||
    cause?.kind === "old-workers" ||
    nowMs - job.runAtMs > SLOT_WAIT_SHOWN_MS;
  return cause !== undefined && isShown ? reasonOf(cause, job, queues) : null;
}

/** The records, with the reasons for waiting that the owners of their jobs give. */
export async function withOwnersReasons(
  records: readonly JobRecord[],
  { context, causes }: { context: RecordContext; causes: Pick<WaitCauses, "elsewhere"> },
): Promise<readonly JobRecord[]> {
  const withoutCauses = { ...context, causeOf: undefined };
  const told = await causes.elsewhere(
    records.filter(({ job, waiting }) => waiting !== null && waitingOf(job, withoutCauses) === null)
      .map(({ id, job }) => ({ id: id as ActorId, lane: laneOfJob(job) })),
  );
  return records.map((record) => {
    const cause = told.get(record.id);
    if (cause === undefined) return record;
    return { ...record, waiting: waitingOf(record.job, { ...context, causeOf: () => cause }) };
  });
}

function pauseDetail(queue: string, pattern: string | undefined): string {
  if (pattern === undefined) return `queue "${queue}" is paused`;
  const namespace = namespaceOfPattern(pattern);
  return namespace === undefined
    ? "all queues are paused"
    : `all queues of namespace "${namespace}" are paused`;
}

function pauseReason({ kind, name, pattern, timed }: PlacedPause): JobWaitReason {
  const namespace = timed?.isCooldown ? undefined : namespaceOfPattern(pattern);
  const where = namespace === undefined ? "" : ` in namespace "${namespace}"`;
  const end = timed === undefined ? "" : endDetail(timed);
  return { reason: `${kind}-paused`, detail: `${kind} "${name}" is paused${where}${end}` };
}

function endDetail({ untilMs, jobId }: TimedPause): string {
  return ` until ${new Date(untilMs).toISOString()}${
    jobId === undefined ? "" : ` by job ${jobId}`
  }`;
}

function reasonOf(cause: WaitCause, job: JobState, queues: QueueSettingsCache): JobWaitReason {
  switch (cause.kind) {
    case "rate":
      return {
        reason: "rate-limit",
        detail: cause.isUnanswered
          ? NO_PERMIT_YET
          : cause.tenant
          ? tenantDetail(cause.tenant, "rate")
          : "the rate limit is reached",
      };
    case "concurrency":
      return {
        reason: "concurrency-limit",
        detail: cause.isUnanswered
          ? NO_PERMIT_YET
          : cause.tenant
          ? tenantDetail(cause.tenant, "concurrency")
          : concurrencyDetail(job, queues),
      };
    case "owner": {
      const detail = cause.silent.length === 0
        ? "its shard has no owner that can be reached and can start jobs"
        : `the owner of its shard can't be reached: no answer from node ${cause.silent.join(", ")}`;
      return { reason: "node-unavailable", detail: `${detail}; see orrery nodes` };
    }
    case "slot":
      return { reason: "no-free-slot", detail: "every slot is busy with earlier jobs" };
    case "worker":
    case "other-workers": {
      const paused = cause.kind === "worker" ? "" : " or paused";
      const failing = cause.hasProbation
        ? ", or on probation for failing such jobs; see orrery workers"
        : "";
      const detail = `every worker that has its handler is busy${paused}${failing}`;
      return { reason: "no-free-slot", detail };
    }
    case "paused-workers":
      return { reason: "worker-paused", detail: "every worker that can run it is paused" };
    case "old-workers": {
      const detail =
        "it keeps idempotency keys from before its retry, which the workers of 0.10.0 " +
        "would ignore: upgrade a worker that has its handler";
      return { reason: "handler-unknown", detail };
    }
    case "shortage":
      return { reason: "no-free-slot", detail: cause.shortage };
    case "suspect": {
      const room = cause.groupSize === 1
        ? "no other job"
        : `fewer than ${cause.groupSize} such jobs`;
      const detail = `workers have died while running it, so it waits for one that runs ${room}`;
      return { reason: "kept-apart", detail };
    }
  }
}

function tenantDetail(
  { pattern, key, limits: { concurrency, rate } }: ReachedTenant,
  kind: Refusal,
): string {
  const namespace = namespaceOfPattern(pattern);
  const where = namespace === undefined ? "all queues" : `the queues of namespace "${namespace}"`;
  if (concurrency === 0) {
    return `the stored limits of tenant "${key}" in ${where} can't be read: set or remove them`;
  }
  const most = kind === "rate" && rate !== null
    ? `starts at most ${rateText(rate)}`
    : `runs at most ${concurrency} ${concurrency === 1 ? "job" : "jobs"} at once`;
  return `tenant "${key}" ${most} in ${where} together`;
}

function concurrencyDetail({ spec }: JobState, queues: QueueSettingsCache): string {
  const { queue, concurrencyKey: key } = spec;
  const settings = queues.settings(queue);
  const { concurrency, keys } = settings;
  const perKey = limitsOfKey(settings, key ?? "");
  const whose = ownLimits(keys, key ?? "").concurrency === null ? "each key" : `key "${key}"`;
  const atOnce = [
    ...(concurrency === null ? [] : [`queue "${queue}" runs at most ${concurrency} jobs at once`]),
    ...(key === null || perKey.concurrency === null
      ? []
      : [`${whose} of queue "${queue}" runs at most ${perKey.concurrency}`]),
    ...queues.namespaceSlotsOf(queue)
      .map(({ name, slots }) => `the queues of namespace "${name}" together run at most ${slots}`),
  ];
  return atOnce.join(", ") || "a concurrency limit is reached";
}
