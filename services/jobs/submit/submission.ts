/**
 * Submission: how a new job gets its id, and what an id that exists already means.
 *
 * Intuition: there is no second index for idempotency. A key becomes the job's id, so the store's own
 * rule (insert only if absent) finds the replay, on any node and after any crash.
 *
 * Invariants: submit.U1. `accepted` is answered only after the insert is durable (promise promise.P1).
 * submit.U2. The same key and request, however often, make one job. submit.U5. An id that is taken is the caller's own
 * job's, or he is told that it is not, and no more.
 * @module
 */
import { sha256 } from "../../../runtime/builtin_module_driver.ts";
import { draftOfDeadline } from "../../../actors/deadline/behaviour.ts";
import { draftOfState, JOB_KIND, newJob } from "../../../actors/job/codec.ts";
import { isOwn, ownJob } from "../../../actors/ownership/ownership.ts";
import type { JobSpec } from "../../../actors/job/spec.ts";
import type { JobState } from "../../../actors/job/state.ts";
import type { QuotaAccount } from "../../../actors/quota/quota_counter.ts";
import type { Clock } from "../../../runtime/clock.ts";
import { Fault } from "../../../runtime/fault.ts";
import { type ActorId, actorId, isActorId } from "../../../runtime/ids.ts";
import type { Draft } from "../../../runtime/snapshot.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import { jobChangeOf, type WritableJobFeed } from "../../events/buffered_feed.ts";
import type { JobNaming, JobRecord, Naming, SubmitOutcome } from "../service.ts";
import { TAKEN_BY_OTHERS, whyClaimed, whyOfKeys } from "./claimed_ids.ts";
import { isSameRequest } from "./fingerprint.ts";
import { submitDeduplicated } from "./deduplicated_submission.ts";
import { whyReserved } from "./job_ids.ts";
import type { QueueSettingsCache } from "../queue_settings_cache.ts";
import { recordOf, recordOfState } from "../record.ts";
import { createWithinQuota } from "../reserve_quota.ts";

/** Tries to find a free generated id, or to catch a job that is swept between insert and read. */
const NAMING_TRIES_MAX = 3;

/** What submissions need of the node. */
export interface SubmissionDeps {
  readonly system: Pick<ActorSystem, "create" | "read" | "ref" | "shardOf">;
  readonly clock: Pick<Clock, "wallMs" | "after">;
  readonly ids: { next(nowMs: number): ActorId };
  readonly feed: WritableJobFeed;
  readonly queues: QueueSettingsCache;
  /** Absent: there is room for whatever comes. */
  readonly quotas?: QuotaAccount | undefined;
  /** Tells whether remote workers run such a job: it enters their lane at once. Absent: they run none. */
  readonly isForWorkers?: (spec: JobSpec) => boolean;
}

/** Accepts `spec` under the name that `naming` gives it (submit.U1, submit.U2). Rejects with `Fault`, or with `Refused` at a full quota. */
export function submit(
  deps: SubmissionDeps,
  spec: JobSpec,
  naming: JobNaming,
): Promise<SubmitOutcome> {
  // Only its key tells whether a deduplicated submission adds a job, so it asks for room itself.
  if (naming.kind === "gated" || !deps.quotas?.holds(spec)) return submitNamed(deps, spec, naming);
  return createWithinQuota(deps.quotas, {
    jobs: [spec],
    create: () => submitNamed(deps, spec, naming),
    exists: async () => {
      const id = namedId(naming);
      return id !== undefined && isActorId(id) && await deps.system.read(id) !== undefined;
    },
  });
}

/** `deps`, with `change` applied to the draft of each job that a submission inserts itself. */
export function withJobDrafts<Deps extends SubmissionDeps>(
  deps: Deps,
  change: (draft: Omit<Draft, "shard">) => Omit<Draft, "shard">,
): Deps {
  const inner = deps.system;
  const system: SubmissionDeps["system"] = {
    read: (id) => inner.read(id),
    ref: (kind, id) => inner.ref(kind, id),
    shardOf: (id) => inner.shardOf(id),
    create: (draft) => inner.create(draft.kind === JOB_KIND ? change(draft) : draft),
  };
  return { ...deps, system };
}

/** The id that a request names, itself or by its Idempotency-Key; undefined: it gets a new one. */
export function namedId(naming: Naming): string | undefined {
  if (naming.kind === "generated") return undefined;
  return naming.kind === "own" ? naming.id : idempotentJobId(naming.key);
}

function submitNamed(
  deps: SubmissionDeps,
  spec: JobSpec,
  naming: JobNaming,
): Promise<SubmitOutcome> {
  switch (naming.kind) {
    case "generated":
      return submitGenerated(deps, spec);
    case "own":
      return submitOwn(deps, spec, naming);
    case "idempotent":
      return submitIdempotent(deps, spec, naming);
    case "gated":
      return submitDeduplicated(deps, spec, naming.gate);
  }
}

/** The id of the job that an Idempotency-Key names: 44 characters, the same on every node. */
export function idempotentJobId(key: string): ActorId {
  return actorId("k" + sha256(key, "base64url"));
}

async function submitGenerated(deps: SubmissionDeps, spec: JobSpec): Promise<SubmitOutcome> {
  for (let tries = 0; tries < NAMING_TRIES_MAX; tries++) {
    const job = newJob(spec, deps.clock.wallMs());
    const id = deps.ids.next(job.createdAtMs);
    const record = await insert(deps, job, { id, mayExist: false });
    if (record !== undefined) return { kind: "accepted", record };
  }
  throw new Fault("job.submit", "unavailable", { message: "could not generate an unused id" });
}

async function submitOwn(
  deps: SubmissionDeps,
  spec: JobSpec,
  { id, mayBeDeleted }: Extract<Naming, { kind: "own" }>,
): Promise<SubmitOutcome> {
  const { namespaces } = spec;
  if (!isActorId(id) || whyReserved(id) !== null) return { kind: "taken", id };
  // Without waiting where no flow or job can claim the id: later submissions would get ahead of this one.
  const why = whyOfKeys(id, namespaces) ??
    (id.includes("/") ? await whyClaimed(deps.system, id, namespaces) : null);
  if (why !== null) return { kind: "taken", id, why };
  if (!mayBeDeleted) {
    const record = await insert(deps, newJob(spec, deps.clock.wallMs()), { id, mayExist: true });
    if (record !== undefined) return { kind: "accepted", record };
    if (namespaces === undefined) return { kind: "taken", id };
  }
  const found = await deps.system.read(id);
  if (mayBeDeleted && found === undefined) return { kind: "untraceable", id }; // (submit.U2)
  const isOwn = namespaces === undefined || ownJob(found, { namespaces }) !== undefined;
  return { kind: "taken", id, ...(!isOwn && { why: TAKEN_BY_OTHERS }) }; // (submit.U5)
}

async function submitIdempotent(
  deps: SubmissionDeps,
  spec: JobSpec,
  naming: Extract<Naming, { kind: "idempotent" }>,
): Promise<SubmitOutcome> {
  const id = idempotentJobId(naming.key);
  const whose = spec.namespaces === undefined ? {} : { namespaces: spec.namespaces };
  for (let tries = 0; tries < NAMING_TRIES_MAX; tries++) {
    if (!naming.mayBeDeleted) {
      const record = await insert(deps, newJob(spec, deps.clock.wallMs()), { id, mayExist: true });
      if (record !== undefined) return { kind: "accepted", record };
    }
    const snapshot = await deps.system.read(id);
    const context = { nowMs: deps.clock.wallMs(), queues: deps.queues };
    const existing = snapshot && recordOf(snapshot, context);
    if (existing === undefined && naming.mayBeDeleted) return { kind: "untraceable", id }; // (submit.U2)
    // Its retention ran out in between, or it was deleted for good a moment ago: the key is free again.
    if (existing === undefined) continue;
    // Whoever chose this id for a job did not make it of a key (submit.U5).
    const isOfKey = existing.job.spec.fingerprint !== null || spec.fingerprint === null;
    if (!isOfKey || !isOwn(existing.job, whose)) {
      return { kind: "taken", id, why: TAKEN_BY_OTHERS };
    }
    const prints = { exact: spec.fingerprint, rounded: naming.rounded };
    const same = isSameRequest(existing.job.spec.fingerprint, prints);
    return same ? { kind: "replayed", record: existing } : { kind: "key-reused", id };
  }
  throw new Fault("job.submit", "unavailable", {
    message: `${id} is being created and deleted concurrently`,
  });
}

/** Inserts a job and tells the feed; undefined when the id is taken. */
async function insert(
  deps: SubmissionDeps,
  fresh: JobState,
  { id, mayExist }: { readonly id: ActorId; readonly mayExist: boolean },
): Promise<JobRecord | undefined> {
  const job: JobState = deps.isForWorkers?.(fresh.spec) ? { ...fresh, waiting: "handler" } : fresh;
  const deadline = draftOfDeadline(job.spec, { id, nowMs: job.createdAtMs });
  if (deadline !== undefined) {
    // Otherwise every repetition of a request would leave a deadline behind.
    if (mayExist && await deps.system.read(id) !== undefined) return undefined;
    await deps.system.create(deadline); // (deadline.DL2)
  }
  const outcome = await deps.system.create(draftOfState(job, id));
  if (outcome.kind === "exists") return undefined;
  const { snapshot } = outcome;
  const atMs = job.createdAtMs;
  deps.feed.publish(jobChangeOf({ id, version: snapshot.version, atMs, after: job }));
  // In its workers' lane, it doesn't wait for a missing handler.
  return recordOfState(fresh, snapshot, { nowMs: atMs, queues: deps.queues });
}
