/**
 * FlowService over the actor system.
 *
 * Intuition: as with jobs, changes are questions to the flow's actor, reads go to the store, and an
 * Idempotency-Key becomes the flow's id.
 * @module
 */
import {
  decodeFlow,
  draftOfFlow,
  FLOW_KIND,
  flowStateLabel,
  isWithoutQueue,
} from "../../actors/flow/codec.ts";
import { callbackId, flowActorId, flowIdOf, flowJobId, isFlowId } from "../../actors/flow/ids.ts";
import type { FlowMessage, FlowReply } from "../../actors/flow/messages.ts";
import { isCallback } from "../../actors/flow/rerun_driver.ts";
import { type FlowPlan, jobsOfPlan, withJobs } from "../../actors/flow/spec.ts";
import { FLOW_STATES, JOB_ENDS } from "../../actors/flow/state.ts";
import { JOB_KIND, label } from "../../actors/job/codec.ts";
import type { QuotaAccount } from "../../actors/job/quota/quota_counter.ts";
import { JOB_STATES } from "../../actors/job/state.ts";
import { SharedReads } from "../../runtime/actor/shared_reads_driver.ts";
import { unanswered } from "../../runtime/actor/unanswered.ts";
import { Fault, unreachable } from "../../runtime/fault.ts";
import type { ActorId } from "../../runtime/ids.ts";
import { FIND_LIMIT_MAX } from "../../runtime/limits.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import type { RequestedBy } from "../jobs/requests.ts";
import type { Naming } from "../jobs/service.ts";
import { firstTakenId } from "../jobs/submit/claimed_ids.ts";
import { isSameRequest } from "../jobs/submit/fingerprint.ts";
import { refusalByHold } from "../jobs/submit/held_queue.ts";
import { createWithinQuota } from "../jobs/reserve_quota.ts";
import { queuesWithin } from "../jobs/search.ts";
import { idempotentJobId, namedId } from "../jobs/submit/submission.ts";
import { type FirstPlacesDeps, takeFirstPlaces } from "./first_places.ts";
import { checkJobIds } from "./taken_ids.ts";
import { readParents } from "./parents.ts";
import type {
  FlowCreation,
  FlowOutcome,
  FlowRecord,
  FlowService,
  ParentsQuery,
} from "./service.ts";

/** Tries to find a free generated id, or to catch a flow that is swept between insert and read. */
const NAMING_TRIES_MAX = 3;
/** Flows of one read of a list: with the largest bodies 20 MiB. */
const LIST_READ_MAX = 10;

/** Jobs of an earlier flow that are looked at before its id is used again. */
const EARLIER_JOBS_MAX = 100;

/** What the service needs of the node. */
export interface FlowServiceDeps extends FirstPlacesDeps {
  readonly system: Pick<
    ActorSystem,
    "beginReads" | "create" | "ref" | "read" | "readAll" | "find" | "tallies" | "journal"
  >;
  readonly ids: { next(nowMs: number): ActorId };
  readonly quotas: QuotaAccount;
  /** Tells whether jobs of the queue are being removed. */
  readonly hasHold: (queue: string) => boolean;
  /** Returns the `incarnation` of new jobs whose ids may have been used before. */
  readonly newIncarnation: () => string;
}

/** The node's flow service. It holds no resources: nothing to close. */
export function createFlowService(deps: FlowServiceDeps): FlowService {
  return new Flows(deps);
}

class Flows implements FlowService {
  readonly #indexes: SharedReads;

  constructor(private readonly deps: FlowServiceDeps) {
    this.#indexes = new SharedReads((ids) => deps.system.readAll(ids, { indexOnly: true }));
  }

  async create(plan: FlowPlan, naming: Naming): Promise<FlowCreation> {
    const confirm = this.deps.system.beginReads?.();
    const readers = { indexes: this.#indexes, system: this.deps.system };
    const ofIds = await checkJobIds(readers, plan, this.deps.clock.wallMs());
    const exists = async () => {
      const id = namedId(naming);
      return id !== undefined && await this.get(id) !== undefined;
    };
    const { taken } = ofIds;
    // The repetition of a request is answered by what its first try has done.
    const mayBeDeleted = naming.kind !== "generated" && naming.mayBeDeleted;
    if (taken !== undefined && !mayBeDeleted && !await exists()) {
      await confirm?.(); // (submit.U6)
      return { kind: "taken", ...taken };
    }
    const outcome = await createWithinQuota(this.deps.quotas, {
      jobs: jobsOfPlan(plan).map(({ job }) => job),
      create: () => this.#create(plan, naming),
      exists,
    });
    if (outcome.kind !== "accepted") await confirm?.(); // (submit.U6)
    if (!("record" in outcome)) return outcome;
    await takeFirstPlaces(this.deps, plan, outcome.record);
    const warnings = outcome.kind === "accepted" ? ofIds.warnings : [];
    return warnings.length > 0 ? { ...outcome, warnings } : outcome;
  }

  async #create(asked: FlowPlan, naming: Naming): Promise<FlowCreation> {
    const hasOwnIds = naming.kind === "own" || asked.jobIds !== undefined;
    const incarnation = hasOwnIds && this.deps.newIncarnation();
    const plan = incarnation ? withJobs(asked, (job) => ({ ...job, incarnation })) : asked;
    switch (naming.kind) {
      case "own":
        return await this.#createOwn(plan, naming);
      case "idempotent":
        return await this.#createIdempotent(plan, naming);
      case "generated":
        break;
      default:
        return unreachable(naming);
    }
    for (let tries = 0; tries < NAMING_TRIES_MAX; tries++) {
      const record = await this.#insert(plan, this.deps.ids.next(this.deps.clock.wallMs()));
      if (record !== undefined) return { kind: "accepted", record };
    }
    throw new Fault("flow.create", "unavailable", { message: "could not generate an unused id" });
  }

  async get(id: string): Promise<FlowRecord | undefined> {
    const snapshot = isFlowId(id) ? await this.deps.system.read(flowActorId(id)) : undefined;
    return snapshot?.kind === FLOW_KIND ? recordOf(snapshot) : undefined;
  }

  async failedSince({ id, flow: { nodes, spec } }: FlowRecord): Promise<string[]> {
    // An upfront flow follows the reruns of its jobs.
    if (spec.jobIds !== undefined || !nodes.includes("c")) return [];
    const { snapshots } = await this.deps.system.find({
      kind: JOB_KIND,
      labels: [label.flow(id), label.state("failed")],
      order: "newest",
      limit: FIND_LIMIT_MAX,
      indexOnly: true,
    });
    const failed = new Set<string>(snapshots.map((job) => job.id));
    return spec.nodes.map(({ key }) => key).filter((key, at) =>
      nodes[at] === "c" && failed.has(flowJobId(id, key))
    );
  }

  async parents(id: string, query: ParentsQuery): ReturnType<FlowService["parents"]> {
    const { system, clock } = this.deps;
    const record = await this.get(id);
    return record && await readParents(system, record, { ...query, nowMs: clock.wallMs() });
  }

  async list(
    { state, limit, cursor, ...whose }: Parameters<FlowService["list"]>[0],
  ): ReturnType<FlowService["list"]> {
    const { system } = this.deps;
    // Without a label the search would go through all jobs, too.
    const all = { anyOf: FLOW_STATES.map(flowStateLabel) };
    const own = await queuesWithin(system, FLOW_KIND, { ...whose, isOld: isWithoutQueue }) ?? all;
    const records: FlowRecord[] = [];
    let next: string | null | undefined = cursor;
    do {
      const step = Math.min(LIST_READ_MAX, limit - records.length);
      const page = await system.find({
        ...own,
        kind: FLOW_KIND,
        labels: state === undefined ? [] : [flowStateLabel(state)],
        order: "newest",
        limit: step,
        ...(next !== undefined && { cursor: next }),
      });
      records.push(...page.snapshots.map(recordOf));
      next = page.cursor;
      if (page.snapshots.length < step) break;
    } while (next !== null && records.length < limit);
    return { records, cursor: next };
  }

  detach(id: string, edge: Parameters<FlowService["detach"]>[1]): Promise<FlowOutcome> {
    return this.#command(id, { kind: "detach", ...edge });
  }

  async cancel(id: string, asked: Pick<RequestedBy, "by"> = {}): Promise<FlowOutcome> {
    const outcome = await this.#command(id, { kind: "cancel", ...asked });
    if (outcome.kind !== "refused" || !await this.#hasUnfinishedJobs(id)) return outcome;
    const why = `${outcome.why}. But some of its jobs are unfinished, as after a retry or rerun. ` +
      `To stop them, run: orrery cancel-all --flow ${id} (POST /jobs/cancel with flowId)`;
    return { ...outcome, why };
  }

  /** Its callback doesn't count, because that runs after every end. */
  async #hasUnfinishedJobs(id: string): Promise<boolean> {
    const unfinished = JOB_STATES.filter((state) => JOB_ENDS[state] === undefined);
    const { snapshots } = await this.deps.system.find({
      kind: JOB_KIND,
      labels: [label.flow(id)],
      anyOf: unfinished.map((state) => label.state(state)),
      order: "oldest",
      limit: FIND_LIMIT_MAX,
      indexOnly: true,
    });
    return snapshots.some((job) => !isCallback(job.id, id));
  }

  retry(id: string, asked: Pick<RequestedBy, "by"> = {}): Promise<FlowOutcome> {
    return this.#command(id, { kind: "retry", ...asked });
  }

  revoke(id: string, key: string): Promise<FlowOutcome> {
    return this.#command(id, { kind: "revoke", key });
  }

  /** Jobs outlive their flow: a new one of its id would find them where it wants to make its own. */
  async #createOwn(
    plan: FlowPlan,
    { id, mayBeDeleted }: Extract<Naming, { kind: "own" }>,
  ): Promise<FlowCreation> {
    const earlier = {
      kind: JOB_KIND,
      labels: [label.flow(id)],
      order: "newest",
      limit: EARLIER_JOBS_MAX,
      indexOnly: true,
    } as const;
    const left = await this.deps.system.find(earlier);
    // A job that only joined the earlier flow doesn't keep its id taken.
    const isOwn = ({ index }: Snapshot) =>
      index.labels.find((one) => one.startsWith(label.flow(""))) === label.flow(id);
    if (left.snapshots.some(isOwn)) {
      const there = await this.get(id) !== undefined;
      const why = there
        ? "a flow with this id exists"
        : "jobs from an earlier flow with this id still exist";
      return { kind: "taken", id, why };
    }
    const taken = { kind: "taken", id, why: "a flow with this id exists" } as const;
    if (mayBeDeleted) return await this.get(id) === undefined ? { kind: "untraceable", id } : taken;
    const refused = await this.#refusal(plan, id);
    if (refused !== undefined) return refused;
    const record = await this.#insert(plan, id);
    return record === undefined ? taken : { kind: "accepted", record };
  }

  /** What speaks against a flow one of whose jobs could not be made: somebody has its id. */
  async #refusal(plan: FlowPlan, id: string): Promise<FlowCreation | undefined> {
    const taken = await firstTakenId(this.#indexes, jobIdsOf(plan, id));
    // Where a flow of this id has come meanwhile, the job is its own.
    if (taken === undefined || await this.get(id) !== undefined) return undefined;
    return { kind: "taken", id: taken, why: "the id of one of the flow's jobs is already in use" };
  }

  async #createIdempotent(
    plan: FlowPlan,
    naming: Extract<Naming, { kind: "idempotent" }>,
  ): Promise<FlowCreation> {
    const id = idempotentJobId(naming.key);
    const ids = [flowActorId(id), ...jobIdsOf(plan, id)];
    // The usual case, in one read.
    if (
      !naming.mayBeDeleted && await firstTakenId(this.#indexes, ids) === undefined
    ) {
      const record = await this.#insert(plan, id);
      if (record !== undefined) return { kind: "accepted", record };
    }
    for (let tries = 0; tries < NAMING_TRIES_MAX; tries++) {
      const record = await this.get(id);
      if (record === undefined) {
        if (naming.mayBeDeleted) return { kind: "untraceable", id };
        const refused = await this.#refusal(plan, id);
        if (refused !== undefined) return refused;
        const made = await this.#insert(plan, id);
        if (made !== undefined) return { kind: "accepted", record: made };
        continue; // Another one was first.
      }
      const prints = { exact: plan.fingerprint, rounded: naming.rounded };
      return isSameRequest(record.flow.spec.fingerprint, prints)
        ? { kind: "replayed", record }
        : { kind: "key-reused", id };
    }
    throw new Fault("flow.create", "unavailable", {
      message: `${id} is being created and deleted concurrently`,
    });
  }

  /** An upfront flow uses the jobs that it finds, so none of them may be about to be removed. */
  async #checkHolds({ nodes, jobIds = [] }: FlowPlan): Promise<void> {
    const held = jobIds.filter((_, at) =>
      !nodes[at]!.isExisting && this.deps.hasHold(nodes[at]!.job.queue)
    );
    const taken = await firstTakenId(this.#indexes, held);
    if (taken !== undefined) {
      throw refusalByHold(nodes[jobIds.findIndex((id) => id === taken)]!.job.queue);
    }
  }

  /** Inserts a flow; undefined when the id is taken. */
  async #insert(plan: FlowPlan, id: string): Promise<FlowRecord | undefined> {
    await this.#checkHolds(plan);
    const nowMs = this.deps.clock.wallMs();
    const made = await this.deps.system.create(draftOfFlow(plan, { id, nowMs }));
    return made.kind === "created" ? recordOf(made.snapshot) : undefined;
  }

  async #command(id: string, message: FlowMessage): Promise<FlowOutcome> {
    if (!isFlowId(id)) return { kind: "missing" };
    const { system } = this.deps;
    const ref = system.ref<FlowMessage, FlowReply>(FLOW_KIND, flowActorId(id));
    const outcome = await ref.ask(message);
    if (outcome.kind !== "replied") return unanswered(outcome);
    const { reply, snapshot } = outcome;
    return reply.kind === "refused" ? reply : { kind: reply.kind, record: recordOf(snapshot) };
  }
}

function jobIdsOf({ nodes, callback, jobIds }: FlowPlan, id: string): ActorId[] {
  // An upfront flow uses the jobs that it finds.
  if (jobIds !== undefined) return [];
  const ids = nodes.map(({ key }) => flowJobId(id, key));
  return callback === null ? ids : [...ids, callbackId(id, 1)];
}

function recordOf(snapshot: Snapshot): FlowRecord {
  const { id, version } = snapshot;
  return { id: flowIdOf(id), version, flow: decodeFlow(snapshot) };
}
