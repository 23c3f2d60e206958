/**
 * Consequences: what follows for the children, parents and undos of the jobs that a request is about to cancel.
 * @module
 */
import { withoutKey } from "../../../actors/job/attempt/keys.ts";
import { deferredEndOf, isExhausted } from "../../../actors/job/failure/hold.ts";
import { ownJob } from "../../../actors/job/ownership.ts";
import type { JobState } from "../../../actors/job/state.ts";
import { isChildId } from "../../../actors/job/submitting/child_ids.ts";
import { attachedChildrenOf } from "../../../actors/job/waits/outbox.ts";
import { actorId } from "../../../runtime/ids.ts";
import type { Snapshot } from "../../../runtime/snapshot.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import { readEach } from "../read_each.ts";
import type { BulkRequest } from "../requests.ts";
import { isChosen } from "./choice.ts";

/** Different undos that are listed. Steps may be named after items, so there can be any number. */
const UNDOS_MAX = 100;

export interface CancelPreview {
  /** Further jobs that would be cancelled with their parents. */
  readonly children: number;
  /** The undos that would run, by the handler and its step. */
  readonly undos: { name: string; step: string; count: number }[];
  /** Further jobs that would get a child's error, and fail unless they catch it. Other pages may have them too. */
  readonly parents: { id: string; undos: number }[];
}

export class Consequences {
  #children = 0;
  readonly #undos = new Map<string, CancelPreview["undos"][number]>();
  readonly #parents: CancelPreview["parents"] = [];
  /** For each parent that was read, whether it would be cancelled too. */
  readonly #fates = new Map<string, boolean>();

  constructor(
    private readonly system: Pick<ActorSystem, "read" | "readAll">,
    private readonly request: BulkRequest,
  ) {}

  /** Rejects with `Fault`. */
  async add(id: string, job: JobState): Promise<void> {
    await this.#addBelow(job);
    await this.#addAbove(id, job);
  }

  preview(): CancelPreview {
    return { children: this.#children, undos: [...this.#undos.values()], parents: this.#parents };
  }

  async #addBelow({ spec, waits }: JobState): Promise<void> {
    for (const { name } of waits?.undos ?? []) this.#addUndo(spec.name, withoutKey(name));
    for await (const stored of readEach(this.system, attachedChildrenOf(waits))) {
      const child = this.#unfinished(stored);
      // A chosen job is counted when the request comes to it.
      if (child === undefined || isChosen(stored, child, this.request)) continue;
      if (isExhausted(child) && deferredEndOf(child) === undefined) continue; // (job.DE1)
      this.#children++;
      await this.#addBelow(child);
    }
  }

  /** Returns whether the job's parent would be cancelled too. */
  async #addAbove(childId: string, { spec: { submittedBy: id } }: JobState): Promise<boolean> {
    if (id === undefined || !isChildId(childId)) return false;
    if (!this.#fates.has(id)) {
      const stored = await this.system.read(actorId(id));
      const parent = this.#unfinished(stored);
      const isCancelled = parent !== undefined &&
        (isChosen(stored!, parent, this.request) || await this.#addAbove(id, parent));
      if (parent && !isCancelled) {
        this.#parents.push({ id, undos: parent.waits?.undos?.length ?? 0 });
      }
      this.#fates.set(id, isCancelled);
    }
    return this.#fates.get(id)!;
  }

  #unfinished(stored: Snapshot | undefined): JobState | undefined {
    const job = ownJob(stored, this.request.onBehalfOf ?? {});
    return job?.finishedAtMs === null ? job : undefined;
  }

  #addUndo(name: string, own: string): void {
    const isListed = this.#undos.size < UNDOS_MAX || this.#undos.has(`${name} ${own}`);
    const step = isListed ? own : "(other steps)";
    const count = this.#undos.get(`${name} ${step}`)?.count ?? 0;
    this.#undos.set(`${name} ${step}`, { name, step, count: count + 1 });
  }
}
