/**
 * NamespacedFlows: the flows all of whose jobs go to queues of some namespaces, as if there were no others.
 *
 * Invariants: access.N1–access.N3 as of namespaced jobs, in jobs.ts. Cost: whether a flow is seen is read from all of its
 * jobs.
 * @module
 */
import { readFlowJob } from "../../../actors/flow/codec.ts";
import { type FlowPlan, jobsOfPlan, withJobs } from "../../../actors/flow/spec.ts";
import type {
  FlowCreation,
  FlowOutcome,
  FlowPage,
  FlowRecord,
  FlowService,
} from "../../flows/service.ts";
import type { Naming } from "../../jobs/service.ts";
import { covers } from "../permissions.ts";
import { whyOfKeys } from "../../jobs/submit/claimed_ids.ts";
import { assertInNamespaces, namespaceKey } from "./jobs.ts";
import { visiblePage } from "./visible_page.ts";

/** The part of `flows` that belongs to `namespaces`. */
export class NamespacedFlows implements FlowService {
  constructor(
    private readonly flows: FlowService,
    private readonly namespaces: readonly string[],
  ) {}

  async create(plan: FlowPlan, naming: Naming): Promise<FlowCreation> {
    const queues = jobsOfPlan(plan).map(({ job }) => job.queue);
    for (const queue of queues) assertInNamespaces(this.namespaces, queue);
    const why = naming.kind === "own" ? whyOfKeys(naming.id, this.namespaces) : null;
    if (naming.kind === "own" && why !== null) return { kind: "taken", id: naming.id, why };
    for (const [node, id] of plan.jobIds?.entries() ?? []) {
      const why = plan.nodes[node]!.isExisting ? null : whyOfKeys(id, this.namespaces);
      if (why !== null) return { kind: "taken", id, why };
    }
    const outcome = await this.flows.create(
      withNamespacedSubmissions(plan, this.namespaces),
      namespaceKey(naming, queues),
    );
    // The same request by its fingerprint, and so of the same queues; to be sure, it is looked at (access.N1).
    if (!("record" in outcome) || this.#isVisible(outcome.record)) return outcome;
    return { kind: "key-reused" };
  }

  async get(id: string): Promise<FlowRecord | undefined> {
    const record = await this.flows.get(id);
    return record !== undefined && this.#isVisible(record) ? record : undefined;
  }

  async failedSince(record: FlowRecord): Promise<string[]> {
    return this.#isVisible(record) ? await this.flows.failedSince(record) : [];
  }

  async parents(...asked: Parameters<FlowService["parents"]>): ReturnType<FlowService["parents"]> {
    return await this.get(asked[0]) && await this.flows.parents(...asked);
  }

  async list(query: Parameters<FlowService["list"]>[0]): Promise<FlowPage> {
    return await visiblePage(query, {
      read: (step) => this.flows.list({ ...step, within: this.namespaces }),
      isVisible: (record) => this.#isVisible(record),
    });
  }

  detach(...asked: Parameters<FlowService["detach"]>): Promise<FlowOutcome> {
    return this.#ifVisible(asked[0], () => this.flows.detach(...asked));
  }

  cancel(...asked: Parameters<FlowService["cancel"]>): Promise<FlowOutcome> {
    return this.#ifVisible(asked[0], () => this.flows.cancel(...asked));
  }

  retry(...asked: Parameters<FlowService["retry"]>): Promise<FlowOutcome> {
    return this.#ifVisible(asked[0], () => this.flows.retry(...asked));
  }

  revoke(id: string, key: string): Promise<FlowOutcome> {
    return this.#ifVisible(id, () => this.flows.revoke(id, key));
  }

  async #ifVisible(id: string, change: () => Promise<FlowOutcome>): Promise<FlowOutcome> {
    return await this.get(id) === undefined ? { kind: "missing" } : await change();
  }

  #isVisible({ flow: { spec, createdAtMs } }: FlowRecord): boolean {
    const jobs = spec.nodes.map(({ job }) => job);
    return [...jobs, ...(spec.callback === null ? [] : [spec.callback])].every((job) =>
      covers(this.namespaces, readFlowJob(job, { createdAtMs, nowMs: createdAtMs }).queue)
    );
  }
}

/** What its jobs submit goes nowhere else either. */
function withNamespacedSubmissions(plan: FlowPlan, namespaces: readonly string[]): FlowPlan {
  return withJobs(plan, (job) => ({ ...job, namespaces }));
}
