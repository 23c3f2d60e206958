/**
 * UnmarkedChildren: takes the handled children out of the inbox that have failed without their mark: under 0.10.0 or
 * earlier, or during the upgrade from it.
 *
 * Cost: a group of called children is gone through once, and again only if it has got another child of that kind.
 * @module
 */
import { failedAtMs, queueOfFailure } from "../../../actors/job/failure/group.ts";
import { JOB_KIND } from "../../../actors/job/codec.ts";
import type { JobMessage, JobReply } from "../../../actors/job/messages.ts";
import { ownJob } from "../../../actors/job/ownership.ts";
import type { JobState } from "../../../actors/job/state.ts";
import { fanOutOfItem, isChildId, isUndoId } from "../../../actors/job/submitting/child_ids.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import type { VersionGate } from "../../versions/version_gate.ts";
import type { JobListQuery } from "../requests.ts";
import { Standings } from "../standing.ts";
import { findJobs } from "./find_jobs.ts";

/** Jobs that are looked at with one reading of their parents. */
const PAGE = 100;
/** Beyond so many groups, all are forgotten. */
const GROUPS_REMEMBERED_MAX = 10_000;

type System = Pick<ActorSystem, "find" | "tallies" | "labelCounts" | "ref" | "read" | "journal">;

export class UnmarkedChildren {
  /** By group: the latest failure of such a child that was seen, and whether the group was gone through since. */
  readonly #groups = new Map<string, { readonly atMs: number; isDone: boolean }>();

  constructor(private readonly system: System, private readonly versions: VersionGate) {}

  /** Tells by one of its jobs whether a group is to be gone through. */
  suspects(group: string, id: string, job: JobState): boolean {
    if (job.state !== "failed" || !isCall(id) || !this.versions.allows("handledChildren")) {
      return false;
    }
    const atMs = job.spec.isAttached ? 0 : failedAtMs(job);
    if (this.#groups.size >= GROUPS_REMEMBERED_MAX) this.#groups.clear();
    if (atMs > (this.#groups.get(group)?.atMs ?? -1)) {
      this.#groups.set(group, { atMs, isDone: false });
    }
    return !this.#groups.get(group)!.isDone;
  }

  /** Goes through such groups of this queue. Rejects with `Fault`. */
  async mark(queue: string): Promise<void> {
    for (const [failure, group] of this.#groups) {
      if (group.isDone || queueOfFailure(failure) !== queue) continue;
      await this.#markGroup(failure);
      group.isDone = true;
    }
  }

  async #markGroup(failure: string): Promise<void> {
    const { system } = this;
    for (let query: JobListQuery = { filter: { failure }, order: "newest", limit: PAGE };;) {
      const { snapshots, cursor } = await findJobs(system, query);
      const standings = new Standings(system);
      for (const stored of snapshots) {
        const job = isCall(stored.id) && ownJob(stored, {});
        if (!job || job.runsAlone) continue;
        if ((await standings.of(stored.id, job)).standing !== "handled") continue;
        const child = system.ref<JobMessage, JobReply>(JOB_KIND, stored.id);
        await child.ask({ kind: "judged", handled: true });
        // Its parent may have failed for it meanwhile, and have found no mark to take away.
        const { standing } = await new Standings(system).of(stored.id, job);
        if (standing !== "handled") await child.ask({ kind: "judged", handled: false });
      }
      if (cursor === null) return;
      query = { ...query, cursor };
    }
  }
}

function isCall(id: string): boolean {
  return isChildId(id) && !isUndoId(id) && fanOutOfItem(id) === undefined;
}
