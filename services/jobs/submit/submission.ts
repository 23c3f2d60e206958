/**
 * Submission: how a new job gets its id, and what an id that exists already means.
 *
 * Intuition: there is no second index for idempotency. A key becomes the job's id, so the store's own
 * rule (insert only if absent) finds the replay, on any node and after any crash.
 *
 * Invariants: submit.U1. `accepted` is answered only after the insert is durable (promise promise.P1).
 * submit.U2. The same key and request, however often, make one job. submit.U5. An id that is taken is the caller's own
 * job's, or he is told that it is not, and no more. submit.U6. Other answers wait until the jobs that they rest on are durable.
 * @module
 */
import { sha256 } from "../../../runtime/builtin_module_driver.ts";
import { draftOfDeadline } from "../../../actors/deadline/behaviour.ts";
import { draftOfState, isPurged, mayKeepId, newJob } from "../../../actors/job/codec.ts";
import { isClientsId } from "../../../actors/job/collect/receipts_driver.ts";
import { isOwn, ownJob } from "../../../actors/job/ownership.ts";
import type { JobSpec } from "../../../actors/job/spec.ts";
import type { JobState } from "../../../actors/job/state.ts";
import { routed } from "../../../actors/job/worker_lanes.ts";
import { isTooEarlyForPlace } from "../../../actors/order/turns.ts";
import { isRemoteControl } from "../../../actors/queue/own_traffic.ts";
import { hasSignal } from "../../../actors/unique/spec.ts";
import { errorOf, Fault } from "../../../runtime/fault.ts";
import { type ActorId, actorId, isActorId } from "../../../runtime/ids.ts";
import type { Snapshot } from "../../../runtime/snapshot.ts";
import type { NewActor } from "../../../runtime/system/actor_system.ts";
import { jobChangeOf } from "../../events/buffered_feed.ts";
import type { JobNaming, Naming, Submission, SubmitAnswer, SubmitOutcome } from "../service.ts";
import { TAKEN_BY_OTHERS, whyClaimed, whyOfKeys } from "./claimed_ids.ts";
import { isSameRequest } from "./fingerprint.ts";
import { withOwnId } from "./unique_ids.ts";
import { KeyReader } from "./key_reader.ts";
import { signalKey } from "./key_signaller.ts";
import { submitDeduplicated } from "./deduplicated_submission.ts";
import { findEarlierJob } from "./earlier_job.ts";
import { freeId } from "./free_id.ts";
import type { OwnId } from "./named_admission.ts";
import { whyReserved } from "./job_ids.ts";
import { answerWith, layer, submitOne } from "./lists.ts";
import { recordOf, recordOfState } from "../record.ts";
import { createWithinQuota } from "../reserve_quota.ts";
import type { SubmissionDeps } from "./needs.ts";
import { admitted } from "./room.ts";

/** Tries to find a free generated id, or to catch a job that is swept between insert and read. */
const NAMING_TRIES_MAX = 3;

/** A submission without a shared key. */
interface Named extends Submission {
  readonly naming: Exclude<JobNaming, { readonly kind: "gated" }>;
  /** It starts only when its unique key has released it, and this outbox entry looks after it if the key doesn't. */
  readonly lateEntry?: NewActor;
}

/** A job that is ready for the store. */
interface Insert {
  readonly submission: Named;
  readonly job: JobState;
  readonly draft: NewActor;
  /** How often it was made ready, this time included. */
  readonly tries: number;
}

/** For jobs that will join an ordered key: they are stored as held, with this ticket, unless they are early (order.T7). */
interface Holding {
  readonly ticket: string;
  readonly onInsert: () => void;
}

/** Accepts jobs under the names that they ask for (submit.U1, submit.U2). */
export class UnorderedSubmissions {
  #keys: KeyReader | undefined;

  constructor(private readonly deps: SubmissionDeps, private readonly holding?: Holding) {}

  /** As `JobService.submitAll`, for jobs that need no place in an ordered key. */
  submitAll(submissions: readonly Submission[], answer: SubmitAnswer): void {
    const confirm = this.deps.system.beginReads?.();
    if (confirm === undefined) return this.#submitAll(submissions, answer);
    this.#submitAll(submissions, (at, outcome) => {
      if (outcome instanceof Error || outcome.kind === "accepted") answer(at, outcome);
      else answerWith(confirm().then(() => outcome), at, answer); // (submit.U6)
    });
  }

  #submitAll(submissions: readonly Submission[], answer: SubmitAnswer): void {
    layer(
      (submission: Submission) => this.#admit(submission),
      (inserts: readonly Insert[], answer) => this.#insertAll(inserts, answer),
    )(submissions, answer);
  }

  #admit(submission: Submission): Insert | Promise<SubmitOutcome> {
    return submission.naming.triedAtMs === undefined
      ? this.#admitTry(submission)
      : this.#admitRepetition(submission);
  }

  #admitTry(submission: Submission): Insert | Promise<SubmitOutcome> {
    const { deps } = this;
    const { spec, naming } = submission;
    // Only its key tells whether a deduplicated submission adds a job, so it asks for room itself.
    if (naming.kind === "gated") return this.#submitGated(spec, naming);
    const named = submission as Named;
    const job = isRemoteControl(spec) ? { ...spec, isControl: true as const } : spec;
    if (!deps.quotas?.holds(job)) return this.#prepare(named, 1);
    return createWithinQuota(deps.quotas, {
      jobs: [job],
      create: () => this.#insertAlone(this.#prepare(named, 1)),
      exists: async () => {
        const id = namedId(naming);
        const found = id !== undefined && isActorId(id) ? await deps.system.read(id) : undefined;
        return found !== undefined && !isPurged(found);
      },
    });
  }

  /** It creates its job only if no earlier try can have done so (submit.U2). */
  async #admitRepetition(submission: Submission): Promise<SubmitOutcome> {
    const { naming } = submission;
    const id = naming.kind === "gated" ? naming.id : namedId(naming);
    const earlier = id !== undefined && isActorId(id)
      ? await findEarlierJob(this.deps, id, naming.triedAtMs!)
      : "none";
    // Any other id may have been purged in order to be submitted again, by a request that never arrived.
    if (earlier === "gone" && isClientsId(id!)) return { kind: "taken", id: id! };
    const known = earlier === "none" ? naming : { ...naming, mayBeDeleted: true } as const;
    const outcome = await this.#insertAlone(this.#admitTry({ ...submission, naming: known }));
    // The job may have been deleted since it was read.
    const wasSeen = outcome.kind === "untraceable" && earlier === "stored" && isClientsId(id!);
    return wasSeen ? { kind: "taken", id: id! } : outcome;
  }

  #submitGated(
    spec: JobSpec,
    { gate, id, mayBeDeleted, tried, triedAtMs }: Extract<JobNaming, { readonly kind: "gated" }>,
  ): Promise<SubmitOutcome> {
    const { deps } = this;
    if (hasSignal(gate)) {
      return signalKey(deps, spec, { gate, mayBeDeleted: mayBeDeleted === true });
    }
    const keys = this.#keys ??= new KeyReader(deps.system);
    if (id === undefined) return submitDeduplicated(deps, spec, gate, { keys, tried });
    const refusal = refusalOfId(id, spec);
    if (refusal !== null) return Promise.resolve(refusal);
    const naming = {
      kind: "own",
      id,
      ...(mayBeDeleted && { mayBeDeleted }),
      ...(triedAtMs !== undefined && { triedAtMs }),
    } as const;
    const own: OwnId = {
      id: actorId(id),
      mayBeDeleted: mayBeDeleted === true,
      triedAtMs,
      insert: (spec, lateEntry) => this.#insertAlone(this.#prepare({ spec, naming, lateEntry }, 1)),
      taken: () => takenOutcome(deps, actorId(id), { spec, naming }),
    };
    return submitDeduplicated(deps, spec, gate, { own, keys, tried });
  }

  /** Without waiting, unless the store must be asked first: later submissions would get ahead of this one. */
  #prepare(submission: Named, tries: number): Insert | Promise<SubmitOutcome> {
    const { spec, naming } = submission;
    const refusal = naming.kind === "own" ? refusalOfId(naming.id, spec) : null;
    if (refusal !== null) return Promise.resolve(refusal);
    const { clock, ids, isForWorkers, newIncarnation } = this.deps;
    const nowMs = clock.wallMs();
    const id = namedId(naming) as ActorId | undefined ?? ids.next(nowMs);
    const named = naming.kind === "own" ? withOwnId(id, spec) : spec;
    const incarnation = naming.kind === "own" && !naming.isOfMessage && newIncarnation();
    const fresh = newJob(incarnation ? { ...named, incarnation } : named, nowMs);
    const keepsId = naming.triedAtMs !== undefined && this.deps.versions?.allows("keptIds");
    const made: JobState = keepsId ? { ...fresh, keepsId } : fresh; // (job.TS2)
    const job: JobState = submission.lateEntry
      ? { ...made, waiting: "key" }
      : routed(made, isForWorkers);
    const turn = this.holding && !isTooEarlyForPlace(job, nowMs) &&
      { ticket: this.holding.ticket, isHeld: true };
    const draft = admitted(draftOfState(turn ? { ...job, turn } : job, id), this.deps);
    const { receipt } = naming;
    const insert = {
      submission,
      job,
      draft: receipt === undefined ? draft : { ...draft, receipt }, // (store.I1)
      tries,
    };
    const deadline = draftOfDeadline(job.spec, { id, nowMs });
    const mayBeClaimed = naming.kind === "own" && id.includes("/");
    return deadline === undefined && !mayBeClaimed && !naming.mayBeDeleted
      ? insert
      : this.#insertAfterAsking(insert, deadline);
  }

  async #insertAfterAsking(insert: Insert, deadline: NewActor | undefined): Promise<SubmitOutcome> {
    const { system } = this.deps;
    const { submission: { spec, naming }, draft: { id } } = insert;
    const why = naming.kind === "own" ? await whyClaimed(system, id, spec.namespaces) : null;
    if (why !== null) return { kind: "taken", id, why };
    if (naming.kind !== "generated") {
      // Without the read, every repetition of a request would leave a deadline behind.
      const mayExist = naming.mayBeDeleted || deadline && await system.read(id) !== undefined;
      if (mayExist) return await this.#meetExisting(insert);
    }
    if (deadline !== undefined) await system.create(admitted(deadline, this.deps)); // (deadline.DL2)
    return await this.#insertAlone(insert);
  }

  #insertAlone(prepared: Insert | Promise<SubmitOutcome>): Promise<SubmitOutcome> {
    if (prepared instanceof Promise) return prepared;
    const { lateEntry } = prepared.submission;
    const ahead = lateEntry && { ...admitted(lateEntry, this.deps), staysWithNext: true as const };
    return submitOne<Insert>(
      { submitAll: (one, answer) => this.#insertAll(one, answer, ahead) },
      prepared,
    );
  }

  /** `ahead` shares its batch, and so its faults, with the first job. */
  #insertAll(inserts: readonly Insert[], answer: SubmitAnswer, ahead?: NewActor): void {
    if (inserts.length > 0) this.holding?.onInsert();
    const drafts = inserts.map(({ draft }) => draft);
    if (ahead) drafts.unshift(ahead);
    this.deps.system.createAll(drafts, (place, outcome) => {
      const at = ahead ? place - 1 : place;
      if (at < 0) return;
      if (outcome instanceof Error) return answer(at, outcome);
      const insert = inserts[at]!;
      if (outcome.kind === "exists") return answerWith(this.#meetExisting(insert), at, answer);
      answer(at, this.#accept(insert.job, outcome.snapshot));
    });
  }

  /** Tells the feed of a job that is stored. Never throws, because the submission must be answered (submit.L1). */
  #accept(job: JobState, snapshot: Snapshot): SubmitOutcome | Error {
    const { feed, queues } = this.deps;
    const nowMs = job.createdAtMs;
    try {
      feed.publish(
        jobChangeOf({ id: snapshot.id, version: snapshot.version, atMs: nowMs, after: job }),
      );
      return { kind: "accepted", record: recordOfState(job, snapshot, { nowMs, queues }) };
    } catch (error) {
      return errorOf(error);
    }
  }

  /** The outcome of a submission whose id is in use, or may have been. */
  async #meetExisting({ submission, draft: { id }, tries }: Insert): Promise<SubmitOutcome> {
    const { spec, naming } = submission;
    if (naming.kind === "own") {
      // A repetition must find the job that it has made itself (submit.U2).
      const isFree = !naming.mayBeDeleted && tries < NAMING_TRIES_MAX &&
        await freeId(this.deps, id, naming.triedAtMs);
      if (!isFree) return await takenOutcome(this.deps, id, submission);
    }
    if (naming.kind === "idempotent") {
      const outcome = await repeatedOutcome(this.deps, id, { spec, naming });
      if (outcome !== undefined) return outcome;
    }
    if (tries < NAMING_TRIES_MAX) {
      return await this.#insertAlone(this.#prepare(submission, tries + 1));
    }
    const message = naming.kind === "generated"
      ? "could not generate an unused id"
      : `${id} is being created and deleted concurrently`;
    throw new Fault("job.submit", "unavailable", { message });
  }
}

/** The id that a request names, itself or by its Idempotency-Key; undefined: it gets a new one. */
export function namedId(naming: Naming): string | undefined {
  if (naming.kind === "generated") return undefined;
  return naming.kind === "own" ? naming.id : idempotentJobId(naming.key);
}

/** The id of the job that an Idempotency-Key names: 44 characters, the same on every node. */
export function idempotentJobId(key: string): ActorId {
  return actorId("k" + sha256(key, "base64url"));
}

/** Why a job can't have the id that its caller chose, as far as its form tells; null: it may. */
function refusalOfId(id: string, { namespaces }: JobSpec): SubmitOutcome | null {
  if (!isActorId(id) || whyReserved(id) !== null) return { kind: "taken", id };
  const why = whyOfKeys(id, namespaces);
  return why === null ? null : { kind: "taken", id, why };
}

async function takenOutcome(
  { system }: SubmissionDeps,
  id: ActorId,
  { spec: { namespaces }, naming: { mayBeDeleted } }: Named,
): Promise<SubmitOutcome> {
  if (!mayBeDeleted && namespaces === undefined) return { kind: "taken", id };
  const found = await system.read(id);
  if (mayBeDeleted && (found === undefined || isPurged(found))) return { kind: "untraceable", id }; // (submit.U2)
  const isOwn = namespaces === undefined || ownJob(found, { namespaces }) !== undefined;
  return { kind: "taken", id, ...(!isOwn && { why: TAKEN_BY_OTHERS }) }; // (submit.U5)
}

/** Undefined: the key is free again, because its job's retention ran out in between, or it was deleted for good. */
async function repeatedOutcome(
  deps: SubmissionDeps,
  id: ActorId,
  { spec, naming }: {
    readonly spec: JobSpec;
    readonly naming: Extract<Naming, { kind: "idempotent" }>;
  },
): Promise<SubmitOutcome | undefined> {
  const { system, clock, queues } = deps;
  const snapshot = await system.read(id);
  const mayBeKept = snapshot !== undefined && mayKeepId(snapshot) && !naming.mayBeDeleted;
  if (mayBeKept && await freeId(deps, id, naming.triedAtMs)) return undefined;
  const existing = snapshot && recordOf(snapshot, { nowMs: clock.wallMs(), queues });
  if (existing === undefined) return naming.mayBeDeleted ? { kind: "untraceable", id } : undefined; // (submit.U2)
  const whose = spec.namespaces === undefined ? {} : { namespaces: spec.namespaces };
  // Whoever chose this id for a job did not make it of a key (submit.U5).
  const isOfKey = existing.job.spec.fingerprint !== null || spec.fingerprint === null;
  if (!isOfKey || !isOwn(existing.job, whose)) return { kind: "taken", id, why: TAKEN_BY_OTHERS };
  const prints = { exact: spec.fingerprint, rounded: naming.rounded };
  const same = isSameRequest(existing.job.spec.fingerprint, prints);
  return same ? { kind: "replayed", record: existing } : { kind: "key-reused", id };
}
