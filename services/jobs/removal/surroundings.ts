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
import {
  isMet,
  keptToMs,
  NODE,
  type ParentState,
  parentStateOf,
} from "../../../actors/flow/upfront/nodes.ts";
import { isBlockedBy } from "../../../actors/job/blockers.ts";
import { ownJob } from "../../../actors/job/ownership.ts";
import type { JobState } from "../../../actors/job/state.ts";
import { mustPark } from "../../../actors/job/upfront.ts";
import { covers } from "../../../actors/queue/namespaces.ts";
import type { ActorId } from "../../../runtime/ids.ts";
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

/** The first jobs that wait for one key, in their order. */
export interface Followers {
  readonly jobs: readonly KnownJob[];
  readonly hasMore: boolean;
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
  return text.length <= PAYLOAD_CHARS_MAX ? text : [...text.slice(0, PAYLOAD_CHARS_MAX)].join("");
}

/** Tells whether the job has finished, or its attempt is being stopped. */
export function isEnding({ finishedAtMs, running }: JobState): boolean {
  return finishedAtMs !== null || running?.cancelling === true;
}

/** Tells whether the job waits for its parents, or will after its present attempt or wait. */
export function needsParents(job: JobState): boolean {
  return mustPark(job) && !isEnding(job);
}

/** What its flows know of the job, or will in a moment. */
export function presentStateOf({ id, job }: KnownJob): ParentState {
  const { end } = reportOf(job, { id, version: 0 });
  return { status: end?.status ?? NODE.open, isPurged: end?.keptToMs === 0 };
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
      const state = presentStateOf(parent);
      const edges = flow.graph.childrenOf(node).filter(({ policy }) => !isMet(policy, state));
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

  /** Tells whether the job's ordinary flow has a waiting job that its cancellation doesn't skip. */
  async hasSuccessor({ id, job: { spec: { flowId } } }: KnownJob): Promise<boolean> {
    const flow = flowId === undefined ? undefined : await this.#flow(flowId);
    const node = flow?.graph.placeOf(id.slice(flowId!.length + 1));
    return node !== undefined &&
      flow!.graph.childrenOf(node).some(({ child, policy }) =>
        policy !== "fail" && isWaiting(flow!.nodes[child] as NodeStatus)
      );
  }

  /** Tells whether all its flows will release `dependent` once its parents are as `stateOf` says. */
  async willBeReleased(
    dependent: KnownJob,
    { stateOf, nowMs }: {
      readonly stateOf: (parent: KnownJob) => Promise<ParentState>;
      readonly nowMs: number;
    },
  ): Promise<boolean> {
    for (const { flowId, flow, node } of await this.placesOf(dependent)) {
      if (!waitsIn(flowId, dependent)) continue;
      if (flow.state === "cancelling") return false;
      for (const { parent, policy } of flow.graph.edgesOf(node)) {
        if (isMet(policy, parentStateOf(flow, parent))) continue;
        if (flow.taken?.includes(parent)) return false;
        const known = await this.job(flow.spec.jobIds![parent]!);
        // A parent that is gone before its time was purged, and its flow has yet to hear of it.
        const isCleared = known?.job.upfront?.flows.some(({ id }) => id === flowId)
          ? isMet(policy, await stateOf(known))
          : flow.isMade && keptToMs(flow, parent) > nowMs;
        if (!isCleared) return false;
      }
    }
    return true;
  }

  /** Tells whether another job waits for the unique key or the turn that this one has. */
  async hasFollowers({ job }: KnownJob): Promise<boolean> {
    const { spec } = job;
    if (spec.uniqueKey && spec.observer && !isBlockedBy(job, "unique-key")) return true;
    const { places, hasMore } = await readPlacesBehind(this.system, job);
    return places.length > 0 || hasMore;
  }

  /** The jobs that wait for each key that this one has. */
  async followersOf(holder: KnownJob): Promise<Followers[]> {
    const { places, hasMore } = await readPlacesBehind(this.system, holder.job);
    const jobs: KnownJob[] = [];
    for (const [id, ticket] of places) {
      const known = await this.job(id);
      if (known?.job.turn?.ticket === ticket) jobs.push(known);
    }
    const nextId = await readNextOfUniqueKey(this.system, holder);
    const next = nextId && await this.job(nextId);
    const waits = next && !isEnding(next.job) && isBlockedBy(next.job, "unique-key");
    return [{ jobs, hasMore }, { jobs: waits ? [next] : [], hasMore: false }];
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
