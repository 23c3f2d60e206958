/**
 * Judge: which of the jobs that a purge with descendants comes to it may delete.
 * @module
 */
import { decodeJob, JOB_KIND, queueOfTally } from "../../../actors/job/codec.ts";
import { ownJob } from "../../../actors/job/ownership.ts";
import type { JobState } from "../../../actors/job/state.ts";
import { RELAY_QUEUE } from "../../../actors/job/submitting/relay.ts";
import { covers } from "../../../actors/queue/namespaces.ts";
import type { ActorId } from "../../../runtime/ids.ts";
import type { Snapshot } from "../../../runtime/snapshot.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import { ifReadable } from "../../../runtime/unreadable.ts";
import { isChosen, isSpared } from "../bulk/choice.ts";
import { refusalOfMixedList } from "../bulk/mixed_lists.ts";
import { isOfFilter } from "../find/find_jobs.ts";
import type { Removal } from "../removal/removal.ts";
import { selectedJob } from "../removal/surroundings.ts";
import type { BulkRequest, Unmet } from "../requests.ts";
import { namesParent, type StoredJob } from "./offspring.ts";

/** Ancestors that are read for one matching job. Beyond them, a dry run may count it twice. */
const ANCESTORS_MAX = 100;

/** A job that may be deleted, once its descendants are. `isChosen`: the request's filter has it. */
export interface Purgeable extends StoredJob {
  readonly isChosen: boolean;
}

/** A job that stays. */
export interface Staying {
  readonly id: ActorId;
  readonly isChosen: boolean;
  readonly unmet: Unmet;
  readonly isUnfinished?: boolean;
}

export type Verdict = Purgeable | Staying | { readonly isSpared: true };

/** A refusal whose reason is the same for all jobs. */
export function refusal(why: string): Unmet {
  return { kind: "refused", state: "completed", why };
}

/** It remembers what it has read, so it serves one call. Methods reject with `Fault`. */
export class Judge {
  readonly #ancestors = new Map<ActorId, Ancestor | undefined>();

  constructor(
    private readonly system: Pick<ActorSystem, "read">,
    private readonly request: BulkRequest,
    private readonly removal: Removal,
  ) {}

  /** Undefined: it is not the caller's, is not of the filter, or will be met below an ancestor that is. */
  async ofMatch(snapshot: Snapshot): Promise<Verdict | undefined> {
    const { id } = snapshot;
    if (!this.#isVisible(snapshot) || !isOfFilter(snapshot, this.request.filter)) return undefined;
    const job = ifReadable(() => decodeJob(snapshot));
    if (job === undefined) {
      return { id, isChosen: true, unmet: { kind: "unreadable-record", actor: id } };
    }
    if (job.purged || this.removal.passesOver(id, job)) return undefined;
    if (isSpared(job, this.request)) return { isSpared: true };
    if (await this.#isBelowChosen(job)) return undefined;
    const unmet = refusalOfMixedList(id, job, this.request) ?? await this.#refusalOf(id, job);
    return unmet ? { id, isChosen: true, unmet } : { id, isChosen: true, job };
  }

  /** Undefined: it is no job that `parentId` has created. */
  async ofOffspring(snapshot: Snapshot, parentId: ActorId): Promise<Verdict | undefined> {
    const { id, kind } = snapshot;
    if (kind !== JOB_KIND) return undefined;
    const job = ifReadable(() => decodeJob(snapshot));
    if (job ? job.spec.submittedBy !== parentId : !namesParent(snapshot, parentId)) {
      return undefined;
    }
    // It has expired already.
    if (job?.spec.queue === RELAY_QUEUE && job.state === "completed") return undefined;
    if (!this.#isVisible(snapshot)) {
      return {
        id,
        isChosen: false,
        unmet: refusal("it is a descendant outside of your key's namespaces"),
      };
    }
    if (job === undefined) {
      return { id, isChosen: false, unmet: { kind: "unreadable-record", actor: id } };
    }
    const which = { id, isChosen: isChosen(snapshot, job, this.request) };
    if (job.finishedAtMs === null) {
      const unmet = refusal("it is a descendant that has not finished: cancel it first");
      return { ...which, unmet, isUnfinished: true };
    }
    const unmet = isSpared(job, this.request)
      ? refusal("it is a descendant that has ended since the purge began: repeat the purge")
      : await this.#refusalOf(id, job);
    return unmet ? { ...which, unmet } : { ...which, job };
  }

  /** The job, if it may still be deleted. */
  async reread(id: ActorId): Promise<Purgeable | undefined> {
    const snapshot = await this.system.read(id);
    const job = ownJob(snapshot, this.request.onBehalfOf ?? {});
    if (job === undefined || isSpared(job, this.request) || await this.#refusalOf(id, job)) {
      return undefined;
    }
    return { id, job, isChosen: isChosen(snapshot!, job, this.request) };
  }

  #isVisible({ index }: Snapshot): boolean {
    return covers(this.request.onBehalfOf?.namespaces ?? null, queueOfTally(index.tally) ?? "");
  }

  #refusalOf(id: ActorId, job: JobState): Promise<Unmet | undefined> {
    return this.removal.refusalOf(selectedJob(id, job));
  }

  /** A parent that is younger than its child is another job with the same id. */
  async #isBelowChosen({ spec, createdAtMs }: JobState): Promise<boolean> {
    let child = { parentId: spec.submittedBy, createdAtMs };
    for (let steps = 0; child.parentId !== undefined && steps < ANCESTORS_MAX; steps++) {
      const parent = await this.#ancestor(child.parentId);
      if (parent === undefined || parent.createdAtMs > child.createdAtMs) return false;
      if (parent.isChosen) return true;
      child = parent;
    }
    return false;
  }

  async #ancestor(id: ActorId): Promise<Ancestor | undefined> {
    if (!this.#ancestors.has(id)) {
      const found = await this.reread(id);
      this.#ancestors.set(
        id,
        found && {
          parentId: found.job.spec.submittedBy,
          createdAtMs: found.job.createdAtMs,
          isChosen: found.isChosen,
        },
      );
    }
    return this.#ancestors.get(id);
  }
}

interface Ancestor {
  readonly parentId: ActorId | undefined;
  readonly createdAtMs: number;
  readonly isChosen: boolean;
}
