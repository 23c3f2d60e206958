/**
 * Record: a stored job as the gateway shows it: with its misses up to now, and why it waits.
 * @module
 */
import type { SandboxNeed } from "../../actors/job/attempt/attempt.ts";
import { decodeJob, JOB_KIND, laneOf } from "../../actors/job/codec.ts";
import { withBreaches } from "../../actors/job/deadlines/sla.ts";
import type { JobState } from "../../actors/job/state.ts";
import { limitsOfKey, ownLimits, type Refusal } from "../../actors/limiter/limits.ts";
import { namespaceOfPattern } from "../../actors/queue/pauses.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import type { QueueSettingsCache } from "./queue_settings_cache.ts";
import type { JobRecord, JobWaitReason } from "./requests.ts";

/** A due job that has waited this long for a slot says so, ms: shorter waits are nobody's worry. */
const SLOT_WAIT_SHOWN_MS = 1_000;

/** What a record is seen with. */
export interface RecordContext {
  readonly nowMs: number;
  readonly queues: QueueSettingsCache;
  /** Which limit jobs of this lane have been refused for lately, as far as this node knows; absent: it does not. */
  readonly refusalOf?: ((lane: string) => Refusal | null) | undefined;
  /** Why this node has no sandbox for such jobs, or null; absent: nobody knows. */
  readonly sandboxShortageOf?: ((need: SandboxNeed) => string | null) | undefined;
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

/** Why a due job does not run; null when it runs, is not due or has not waited for long. */
export function waitingOf(job: JobState, context: RecordContext): JobWaitReason | null {
  const { name, queue } = job.spec;
  const { nowMs, queues } = context;
  if (job.turn?.isHeld) {
    const detail = `it waits for its turn in the order of key "${job.spec.concurrencyKey}"`;
    return { reason: "key-order", detail };
  }
  if (job.waiting === "handler" && job.runAtMs <= nowMs) {
    const { explainMissingHandler = () => `no handler named "${name}" is loaded` } = context;
    const detail = explainMissingHandler(name, queue);
    if (detail !== null) return { reason: "handler-unknown", detail };
  }
  if (job.waiting === "key") {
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
  if (queues.isPaused(queue)) {
    return { reason: "queue-paused", detail: pauseDetail(queue, queues.pausedBy(queue)) };
  }
  const need = { name, exclusive: job.spec.delivery === "at-most-once" };
  const shortage = job.waiting === "handler" ? context.sandboxShortageOf?.(need) : null;
  if (shortage) return { reason: "no-free-slot", detail: shortage };
  if (nowMs - job.runAtMs <= SLOT_WAIT_SHOWN_MS) return null;
  return waitingForRoom(job, context);
}

function pauseDetail(queue: string, pattern: string | undefined): string {
  if (pattern === undefined) return `queue "${queue}" is paused`;
  const namespace = namespaceOfPattern(pattern);
  return namespace === undefined
    ? "all queues are paused"
    : `all queues of namespace "${namespace}" are paused`;
}

/** What was refused here lately says it; else the limits that there are. */
function waitingForRoom(
  { spec, waiting }: JobState,
  { queues, refusalOf }: RecordContext,
): JobWaitReason {
  const { queue, concurrencyKey: key } = spec;
  const settings = queues.settings(queue);
  const { concurrency, rate, keys } = settings;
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
  const paced = rate !== null || (key !== null && perKey.rate !== null);
  const why = refusalOf?.(laneOf(queue, key)) ??
    (atOnce.length > 0 ? "concurrency" : paced ? "rate" : null);
  if (why === "rate") {
    return { reason: "rate-limit", detail: "the rate limit is reached" };
  }
  if (why === "concurrency") {
    const detail = `${
      atOnce.join(", ") || "a concurrency limit is reached"
    }, or all slots are busy`;
    return { reason: "concurrency-limit", detail };
  }
  // In a cluster, only the job's own node knows whether its handler has a sandbox.
  const taken = waiting === "handler"
    ? "every slot, or every sandbox for its handler,"
    : "every slot";
  return { reason: "no-free-slot", detail: `${taken} is busy with earlier jobs` };
}
