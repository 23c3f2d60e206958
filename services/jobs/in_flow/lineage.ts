/**
 * Lineage: which jobs of a bulk retry come after which others in their flows.
 *
 * Intuition: a retried job waits for a parent that is unfinished. So parents are retried before their dependents, and a
 * selected parent on a later page is taken along with the page of its dependent.
 * It reads each record once, so it serves one page. Methods reject with `Fault`.
 * @module
 */
import { parentsOf, readFlow } from "../../../actors/flow/rerun_driver.ts";
import type { FlowState } from "../../../actors/flow/state.ts";
import { label } from "../../../actors/job/codec.ts";
import { ownJob } from "../../../actors/job/ownership.ts";
import type { JobState } from "../../../actors/job/state.ts";
import type { ActorId } from "../../../runtime/ids.ts";
import type { Snapshot } from "../../../runtime/snapshot.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import { isChosen, isPassedOver, ownRefusalOf } from "../bulk/choice.ts";
import { readEach } from "../read_each.ts";
import type { BulkRequest } from "../requests.ts";
import { placesOf } from "./upfront_order.ts";

/** What a request knows of a parent. */
interface Parent extends Pick<Snapshot, "id" | "createdAtMs"> {
  /** The request is going to retry it. */
  readonly isTaken: boolean;
  /** It is unfinished, or has ended since the request began. */
  readonly hasRunAgain: boolean;
}

export class Lineage {
  readonly #flows = new Map<string, Promise<FlowState | undefined>>();
  readonly #parents = new Map<ActorId, Parent | undefined>();
  readonly #edges = new Map<ActorId, readonly ActorId[]>();

  /** `sinceMs` is when the request's first batch began. */
  constructor(
    private readonly system: Pick<ActorSystem, "read" | "readAll">,
    private readonly request: BulkRequest,
    private readonly times: { readonly sinceMs: number; readonly nowMs: number },
  ) {}

  /** The page with the selected ancestors of its jobs that later pages have. */
  async withLaterAncestors(page: readonly Snapshot[]): Promise<Snapshot[]> {
    const last = page.at(-1);
    const all = new Map(page.map((one) => [one.id, one]));
    for (const stored of all.values()) {
      const isInFlow = stored.index.labels.some((one) => one.startsWith(label.flow("")));
      const job = isInFlow ? ownJob(stored, this.request.onBehalfOf ?? {}) : undefined;
      if (job === undefined || !this.#takes(stored, job)) continue;
      const later = (await this.#parentsOf(stored.id, job))
        .filter((one) => one.isTaken && !all.has(one.id) && isAfter(one, last!));
      for await (const one of readEach(this.system, later.map(({ id }) => id))) {
        all.set(one.id, one);
      }
    }
    return [...all.values()];
  }

  /** Tells whether one of the job's parents runs again with it. */
  async followsParent(id: ActorId, job: JobState): Promise<boolean> {
    return (await this.#parentsOf(id, job)).some((one) => one.isTaken || one.hasRunAgain);
  }

  /** For each of these jobs, how many of the others come before it in a row. `followsParent` has seen them all. */
  depthsOf(ids: readonly ActorId[]): ReadonlyMap<ActorId, number> {
    const [members, depths] = [new Set(ids), new Map<ActorId, number>()];
    const depthOf = (id: ActorId): number => {
      if (!depths.has(id)) {
        depths.set(id, 0); // Jobs in several flows can depend on each other in a circle.
        const above = this.#edges.get(id)?.filter((one) => members.has(one)) ?? [];
        depths.set(id, Math.max(-1, ...above.map(depthOf)) + 1);
      }
      return depths.get(id)!;
    };
    ids.forEach(depthOf);
    return depths;
  }

  async #parentsOf(id: ActorId, job: JobState): Promise<Parent[]> {
    if (!this.#edges.has(id)) this.#edges.set(id, await this.#parentIdsOf(id, job));
    const ids = this.#edges.get(id)!;
    const unread = ids.filter((one) => !this.#parents.has(one));
    for (const one of unread) this.#parents.set(one, undefined);
    for await (const stored of readEach(this.system, unread)) {
      const parent = ownJob(stored, this.request.onBehalfOf ?? {});
      if (parent === undefined) continue;
      this.#parents.set(stored.id, {
        id: stored.id,
        createdAtMs: stored.createdAtMs,
        isTaken: this.#takes(stored, parent),
        hasRunAgain: (parent.finishedAtMs ?? Infinity) >= this.times.sinceMs,
      });
    }
    return ids.flatMap((one) => this.#parents.get(one) ?? []);
  }

  async #parentIdsOf(id: ActorId, job: JobState): Promise<ActorId[]> {
    const { flowId } = job.spec;
    if (flowId !== undefined) {
      return parentsOf(id, job, await this.#flow(flowId)).map((one) => one.id);
    }
    const places = await placesOf({ id, job }, (flowId) => this.#flow(flowId));
    return places.flatMap(({ flow: { graph, spec }, node }) =>
      graph.edgesOf(node).map(({ parent }) => spec.jobIds![parent]!)
    );
  }

  #takes(stored: Snapshot, job: JobState): boolean {
    const { request, times: { nowMs } } = this;
    return isChosen(stored, job, request) && !isPassedOver(job, request) &&
      ownRefusalOf(job, request, { id: stored.id, nowMs }) === undefined;
  }

  #flow(id: string): Promise<FlowState | undefined> {
    if (!this.#flows.has(id)) this.#flows.set(id, readFlow(this.system, id));
    return this.#flows.get(id)!;
  }
}

/** In the order of the pages. */
function isAfter(one: Parent, other: Snapshot): boolean {
  return one.createdAtMs === other.createdAtMs
    ? one.id > other.id
    : one.createdAtMs > other.createdAtMs;
}
