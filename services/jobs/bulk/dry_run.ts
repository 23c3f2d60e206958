/**
 * DryRun: what a bulk request would do to the jobs that take it, and through them to their children. It only reads.
 * @module
 */
import { withoutKey } from "../../../actors/job/attempt/keys.ts";
import { ownJob } from "../../../actors/job/ownership.ts";
import type { JobState, JobStateName } from "../../../actors/job/state.ts";
import { attachedChildrenOf } from "../../../actors/job/waits/outbox.ts";
import type { ActorId } from "../../../runtime/ids.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import { isOfFilter } from "../find/find_jobs.ts";
import { refusalOfFlow } from "../purge.ts";
import { readEach } from "../read_each.ts";
import type { BulkRequest, Unmet } from "../requests.ts";
import { refusalOfUndoneChild } from "../undone_child.ts";
import { uniqueKeyForecast } from "../unique_retry.ts";
import { isSpared } from "./choice.ts";

const EXAMPLES_MAX = 5;
const PAYLOAD_CHARS_MAX = 200;
/** Different undos that are listed. Steps may be named after items, so there can be any number. */
const UNDOS_MAX = 100;

export interface Preview {
  /** The jobs that would be changed. */
  readonly total: number;
  readonly states: { state: JobStateName; count: number }[];
  readonly examples: { id: string; name: string; state: JobStateName; payloadStart: string }[];
  /** Further jobs that would be cancelled with their parents. */
  readonly children: number;
  /** The undos that would run, by the handler and its step. */
  readonly undos: { name: string; step: string; count: number }[];
}

export class DryRun {
  readonly #states = new Map<JobStateName, number>();
  readonly #examples: Preview["examples"] = [];
  readonly #undos = new Map<string, Preview["undos"][number]>();
  readonly #flows = new Map<string, Unmet | undefined>();
  readonly #keyRefusalOf: ReturnType<typeof uniqueKeyForecast>;
  #children = 0;

  constructor(
    private readonly system: Pick<ActorSystem, "read" | "readAll">,
    private readonly request: BulkRequest,
    nowMs: number,
  ) {
    this.#keyRefusalOf = uniqueKeyForecast(system, { ...request, nowMs });
  }

  /** Counts the job, or returns why another actor would keep it from the command. Rejects with `Fault`. */
  async take(id: ActorId, job: JobState): Promise<Unmet | undefined> {
    const refusal = await this.#refusalOf(id, job);
    if (refusal !== undefined) return refusal;
    const { state, spec: { name, payload } } = job;
    const earlier = this.#states.get(state) ?? 0;
    this.#states.set(state, earlier + 1);
    if (this.#examples.length < EXAMPLES_MAX) {
      const payloadStart = payload.slice(0, PAYLOAD_CHARS_MAX).toWellFormed();
      this.#examples.push({ id, name, state, payloadStart });
    }
    if (this.request.command === "cancel") await this.#cancel(job);
  }

  preview(): Preview {
    const states = Array.from(this.#states, ([state, count]) => ({ state, count }));
    return {
      total: states.reduce((sum, { count }) => sum + count, 0),
      states,
      examples: this.#examples,
      children: this.#children,
      undos: [...this.#undos.values()],
    };
  }

  async #refusalOf(id: ActorId, job: JobState): Promise<Unmet | undefined> {
    const { system, request } = this;
    if (request.command === "retry") {
      return await refusalOfUndoneChild(system, id, request) ?? await this.#keyRefusalOf(id, job);
    }
    const { flowId } = job.spec;
    if (request.command !== "purge" || flowId === undefined) return undefined;
    if (!this.#flows.has(flowId)) this.#flows.set(flowId, await refusalOfFlow(system, flowId));
    return this.#flows.get(flowId);
  }

  async #cancel({ spec, waits }: JobState): Promise<void> {
    const { ids, filter, onBehalfOf = {} } = this.request;
    for (const { name } of waits?.undos ?? []) this.#addUndo(spec.name, withoutKey(name));
    for await (const stored of readEach(this.system, attachedChildrenOf(waits))) {
      const child = ownJob(stored, onBehalfOf);
      if (child === undefined || child.finishedAtMs !== null) continue;
      const isCountedItself = (ids?.includes(stored.id) ?? true) && isOfFilter(stored, filter) &&
        !isSpared(child, this.request);
      if (isCountedItself) continue;
      this.#children++;
      await this.#cancel(child);
    }
  }

  #addUndo(name: string, own: string): void {
    const isListed = this.#undos.size < UNDOS_MAX || this.#undos.has(`${name} ${own}`);
    const step = isListed ? own : "(other steps)";
    const count = this.#undos.get(`${name} ${step}`)?.count ?? 0;
    this.#undos.set(`${name} ${step}`, { name, step, count: count + 1 });
  }
}
