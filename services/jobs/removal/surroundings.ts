/**
 * Surroundings: reads the flows and jobs around those that are about to be cancelled or purged.
 *
 * It reads each record once, so it serves one page. Methods reject with `Fault`.
 * @module
 */
import { readFlow } from "../../../actors/flow/rerun_driver.ts";
import type { EdgePolicy } from "../../../actors/flow/spec.ts";
import { type FlowState, isWaiting, type NodeStatus } from "../../../actors/flow/state.ts";
import { reportOf } from "../../../actors/flow/upfront/news.ts";
import { isMet, NODE } from "../../../actors/flow/upfront/nodes.ts";
import { isBlockedBy } from "../../../actors/job/blockers.ts";
import { ownJob } from "../../../actors/job/ownership.ts";
import type { JobState } from "../../../actors/job/state.ts";
import { uniqueKeyOf } from "../../../actors/job/submitting/callers_turns.ts";
import { isChildId } from "../../../actors/job/submitting/child_ids.ts";
import { mustPark } from "../../../actors/job/upfront.ts";
import { attachedChildrenOf } from "../../../actors/job/waits/outbox.ts";
import { covers } from "../../../actors/queue/namespaces.ts";
import { firstChars } from "../../../runtime/cut.ts";
import { type ActorId, actorId } from "../../../runtime/ids.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import { isChosen } from "../bulk/choice.ts";
import { PAYLOAD_CHARS_MAX } from "../bulk/dry_run.ts";
import { mapConcurrently } from "../concurrently.ts";
import { type FlowPlace, placesOf } from "../in_flow/upfront_order.ts";
import type { BulkRequest } from "../requests.ts";
import { readNextOfUniqueKey, readPlacesBehind } from "./followers.ts";

/** Records that are read at once: each may have megabytes. */
export const READS_IN_FLIGHT_MAX = 8;

export interface KnownJob {
  readonly id: ActorId;
  /** Without its large values, because thousands may be in memory together. */
  readonly job: JobState;
  /** The size of those values. */
  readonly chars: number;
  /** It is in the caller's namespaces. */
  readonly isVisible: boolean;
  /** The request means it, whether or not it takes the command. */
  readonly isSelected: boolean;
}

export interface Dependency {
  /** Undefined: the flow has yet to create it. */
  readonly dependent: KnownJob | undefined;
  readonly policy: EdgePolicy;
}

export function selectedJob(id: ActorId, whole: JobState): KnownJob {
  const { spec: { parents = "", ...spec }, result, checkpoint } = whole;
  const job = {
    ...whole,
    spec: { ...spec, payload: startOf(spec.payload) },
    result: startOf(result),
    checkpoint: "null",
  };
  const chars = spec.payload.length + parents.length + result.length + checkpoint.length;
  return { id, job, chars, isVisible: true, isSelected: true };
}

/** A copy, because a slice would keep the whole text in memory. */
function startOf(text: string): string {
  return text.length <= PAYLOAD_CHARS_MAX
    ? text
    : [...firstChars(text, PAYLOAD_CHARS_MAX)].join("");
}

/** Tells whether the job has finished, or its attempt is being stopped. */
export function isEnding({ finishedAtMs, running }: JobState): boolean {
  return finishedAtMs !== null || running?.cancelling === true;
}

/** Tells whether the job waits for its parents, or will after its present attempt or wait. */
export function needsParents(job: JobState): boolean {
  return mustPark(job) && !isEnding(job);
}

export class Surroundings {
  readonly #jobs = new Map<ActorId, Promise<KnownJob | undefined>>();
  readonly #flows = new Map<string, Promise<FlowState | undefined>>();

  constructor(
    private readonly system: Pick<ActorSystem, "read">,
    private readonly request: BulkRequest,
    page: readonly KnownJob[],
  ) {
    for (const one of page) this.#jobs.set(one.id, Promise.resolve(one));
  }

  /** Undefined: it is missing or can't be read. */
  job(id: ActorId): Promise<KnownJob | undefined> {
    if (!this.#jobs.has(id)) this.#jobs.set(id, this.#readJob(id));
    return this.#jobs.get(id)!;
  }

  placesOf(known: KnownJob): Promise<FlowPlace[]> {
    return placesOf(known, (id) => this.#flow(id));
  }

  /** The dependencies on `parent` that still hold a job back. */
  async dependenciesOn(parent: KnownJob): Promise<Dependency[]> {
    const found: Dependency[] = [];
    for (const { flowId, flow, node } of await this.placesOf(parent)) {
      // The flow may know this only in a moment.
      const status = reportOf(parent.job, { id: parent.id, version: 0 }).end?.status ?? NODE.open;
      const edges = flow.graph.childrenOf(node).filter(({ policy }) => !isMet(policy, status));
      const dependents = await mapConcurrently(
        edges,
        ({ child }) => this.job(flow.spec.jobIds![child]!),
        READS_IN_FLIGHT_MAX,
      );
      for (const [at, { child, policy }] of edges.entries()) {
        const dependent = dependents[at];
        const waits = dependent === undefined
          ? !flow.isMade && flow.nodes[child] === NODE.waiting
          : needsParents(dependent.job) && waitsIn(flowId, dependent);
        if (waits) found.push({ dependent, policy });
      }
    }
    return found;
  }

  /** The policies of the waiting jobs of the job's ordinary flow that its cancellation doesn't skip. */
  async successorsOf({ id, job: { spec: { flowId } } }: KnownJob): Promise<EdgePolicy[]> {
    const flow = flowId === undefined ? undefined : await this.#flow(flowId);
    const node = flow?.graph.placeOf(id.slice(flowId!.length + 1));
    if (node === undefined) return [];
    return flow!.graph.childrenOf(node).flatMap(({ child, policy }) =>
      policy !== "fail" && isWaiting(flow!.nodes[child] as NodeStatus) ? policy : []
    );
  }

  /** The unfinished job that has called this one, and would get the error of its cancellation. */
  async callerOf({ id, job: { spec: { submittedBy } } }: KnownJob): Promise<KnownJob | undefined> {
    const parent = submittedBy && isChildId(id) ? await this.job(actorId(submittedBy)) : undefined;
    if (parent === undefined || isEnding(parent.job)) return undefined;
    const isLetGo = parent.job.waits?.open.some((one) =>
      one.child === id && one.detached && one.dormant
    );
    return isLetGo ? undefined : parent;
  }

  /** Its selected callers, and theirs, from the nearest one. */
  async selectedCallersOf(known: KnownJob): Promise<KnownJob[]> {
    const caller = await this.callerOf(known);
    if (caller === undefined) return [];
    return [...caller.isSelected ? [caller] : [], ...await this.selectedCallersOf(caller)];
  }

  /** The children that its cancellation takes along. */
  async childrenOf({ job }: KnownJob): Promise<KnownJob[]> {
    const ids = attachedChildrenOf(job.waits);
    const children = await mapConcurrently(ids, (id) => this.job(id), READS_IN_FLIGHT_MAX);
    return children.filter((one) => one !== undefined);
  }

  /** Tells whether its cancellation stops an attempt, of its own or of a descendant. */
  async freesSlot(known: KnownJob): Promise<boolean> {
    if (known.job.running !== null) return true;
    for (const child of await this.childrenOf(known)) if (await this.freesSlot(child)) return true;
    return false;
  }

  /** Tells whether another job waits for the unique key or the turn that this one has. */
  async hasFollowers({ job }: KnownJob): Promise<boolean> {
    const { spec } = job;
    if (uniqueKeyOf(spec) && spec.observer && !isBlockedBy(job, "unique-key")) return true;
    const behind = await readPlacesBehind(this.system, job);
    return behind.some(({ places, hasMore }) => places.length > 0 || hasMore);
  }

  /** For each key that this one has, the first jobs that wait for it, in their order. */
  async followersOf(holder: KnownJob): Promise<KnownJob[][]> {
    const lines: KnownJob[][] = [];
    for (const { places } of await readPlacesBehind(this.system, holder.job)) {
      const jobs: KnownJob[] = [];
      for (const [id, ticket] of places) {
        const known = await this.job(id);
        if (known?.job.turn?.ticket === ticket) jobs.push(known);
      }
      lines.push(jobs);
    }
    const nextId = await readNextOfUniqueKey(this.system, holder);
    const next = nextId && await this.job(nextId);
    const waits = next && !isEnding(next.job) && isBlockedBy(next.job, "unique-key");
    return [...lines, waits ? [next] : []];
  }

  async #readJob(id: ActorId): Promise<KnownJob | undefined> {
    const stored = await this.system.read(id);
    const job = ownJob(stored, {});
    if (stored === undefined || job === undefined) return undefined;
    const isVisible = covers(this.request.onBehalfOf?.namespaces ?? null, job.spec.queue);
    const isSelected = isVisible && isChosen(stored, job, this.request);
    return { ...selectedJob(id, job), isVisible, isSelected };
  }

  #flow(id: string): Promise<FlowState | undefined> {
    if (!this.#flows.has(id)) this.#flows.set(id, readFlow(this.system, id));
    return this.#flows.get(id)!;
  }
}

function waitsIn(flowId: string, { job }: KnownJob): boolean {
  return job.upfront?.flows.some(({ id, waits }) => id === flowId && waits) ?? false;
}
