/**
 * RetryWarnings: says when a retry can't help, because a fan-out or a flow keeps an old outcome, or when it reorders signals. It only reads, so a dry run
 * and the real one agree. The warnings have no ids, so that those of many jobs come to a few.
 * @module
 */
import { withoutKey } from "../../actors/job/attempt/keys.ts";
import { ownJob } from "../../actors/job/ownership.ts";
import type { JobState } from "../../actors/job/state.ts";
import { fanOutOfItem, itemIndexOf } from "../../actors/job/submitting/child_ids.ts";
import { owesSignals, unreadByKey } from "../../actors/job/waits/key_signal_state.ts";
import { whyNoRetry } from "../../actors/job/waits/undo.ts";
import { type ActorId, actorId } from "../../runtime/ids.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import { hasFailed, type Subject } from "./going_on/fan_out.ts";
import type { Plan } from "./going_on/planner.ts";
import { readParentResults } from "./in_flow/parent_results.ts";
import { followerWarnings, stalePlanWarnings } from "./in_flow/stale_plan.ts";
import type { RetryOptions } from "./requests.ts";
import { type FanOutWithFailures, readFanOutsWithFailures } from "./rerun/failed_items.ts";
import { type Standings, warningsOfStanding } from "./standing.ts";
import { storedKey } from "./submit/shared_key.ts";
import { uniqueHashOf } from "./submit/unique_ids.ts";

/** With less, a child is likely to be deleted before somebody repairs its parent. */
const SHORT_RETENTION_MS = 3_600_000;
const SOON_DELETED =
  "this item's retention is less than an hour. Once its job is deleted, a repair of " +
  "the parent runs it again, even if it had completed";

/** For the jobs of one request. */
export class RetryWarnings {
  readonly #ofParents = new Map<string, readonly FanOutWithFailures[]>();

  constructor(
    private readonly system: Pick<ActorSystem, "read" | "readAll" | "journal">,
    private readonly terms: RetryOptions,
  ) {}

  /** `job` is as it was before the retry. With `followsParent`, it gets its parents' new results. Rejects with `Fault`. */
  async of(
    id: ActorId,
    job: JobState,
    { followsParent = false, plan, standings }: {
      readonly followsParent?: boolean;
      readonly plan: Plan;
      readonly standings: Standings;
    },
  ): Promise<string[]> {
    const warnings = followsParent
      ? await followerWarnings(this.system, { id, job }, this.terms)
      : (await readParentResults(this.system, job, this.terms)).warnings;
    return [
      ...plan.warnings,
      ...plan.repaired.has(id) ? [] : await this.#asParent(id, job),
      ...(await Promise.all(plan.unrepaired.map((one) => this.#ofChild(one, job)))).flat(),
      ...plan.ancestors.length > 0 ? [] : await this.#asItem(id, job),
      ...warningsOfStanding(await standings.of(id, job)),
      ...await this.#asReceiver(id, job),
      ...warnings,
      ...await stalePlanWarnings(this.system, { id, job, followsParent }, this.terms),
    ];
  }

  /** `retried` has failed for this child. */
  async #ofChild({ id, job }: Subject, retried: JobState): Promise<string[]> {
    if (!this.terms.fromStep) return await this.#asParent(id, job, true);
    if (retried.state !== "failed" || retried.waits?.undos === undefined) return [];
    const mayFinish = whyNoRetry(job.waits) === null &&
      (await readFanOutsWithFailures(this.system, id, job)).length === 0;
    return mayFinish ? [] : [
      `this rerun keeps a failed child job ${
        JSON.stringify(job.spec.name)
      }, whose undos or failed ` +
      "items a retry doesn't get past. If the job fails for it again, first rerun that child from " +
      "its undone step or its fan-out, or complete it, and then repeat this rerun",
    ];
  }

  /** `isChild`: the retried job has failed for this one. */
  async #asParent(id: ActorId, job: JobState, isChild = false): Promise<string[]> {
    const { fromStart, fromStep } = this.terms;
    if (fromStart || fromStep || !hasFailed(job) && job.state !== "cancelled") return [];
    // Later fan-outs run again with the repair of the first.
    const [fanOut] = await readFanOutsWithFailures(this.system, id, job);
    if (fanOut === undefined) return [];
    const name = JSON.stringify(withoutKey(fanOut.name));
    const skipped = fanOut.hasSkippedItems ? ", and its skipped items don't run" : "";
    const [where, whom] = isChild
      ? [`in its child job ${JSON.stringify(job.spec.name)}, `, "that child"]
      : ["", "the job"];
    return [
      `${where}the failed items of the fan-out ${name} stay failed in this retry, even if their ` +
      `child jobs have completed since${skipped}. To repair them, retry ${whom} with ` +
      repairOptionsOf(name),
    ];
  }

  async #asReceiver(id: ActorId, job: JobState): Promise<string[]> {
    if (job.finishedAtMs === null || unreadByKey(job).length === 0 || owesSignals(job)) return [];
    const hash = uniqueHashOf(id, job.spec)!;
    const { holder } = await storedKey(this.system, { hash, onBehalfOf: {} });
    return holder?.jobId === id ? [] : [
      "this job has unread signals for its unique key, and another job may have received later " +
      "ones since, so they come out of order. If they are outdated, drop them with orrery drop-signals",
    ];
  }

  async #asItem(id: ActorId, { state, spec }: JobState): Promise<string[]> {
    const { submittedBy, retention } = spec;
    const base = fanOutOfItem(id);
    if (base === undefined || submittedBy === undefined) return [];
    if (state !== "failed" && state !== "cancelled") return [];
    if (!this.#ofParents.has(submittedBy)) {
      const parentId = actorId(submittedBy);
      const parent = ownJob(await this.system.read(parentId), this.terms.onBehalfOf ?? {});
      this.#ofParents.set(
        submittedBy,
        parent ? await readFanOutsWithFailures(this.system, parentId, parent) : [],
      );
    }
    const fanOut = this.#ofParents.get(submittedBy)!.find(({ child }) => child === base);
    if (fanOut === undefined || fanOut.active?.includes(itemIndexOf(id, base)!)) return [];
    const name = JSON.stringify(withoutKey(fanOut.name));
    const [skipped, cure] = fanOut.hasSkippedItems
      ? [", whose skipped items don't run", " and run those items"]
      : ["", ""];
    return [
      `the parent job keeps the failure of this item of its fan-out ${name}${skipped}. To give it ` +
      `the new outcome${cure}, retry the parent with ${repairOptionsOf(name)}`,
      ...retention.completedMs < SHORT_RETENTION_MS ? [SOON_DELETED] : [],
    ];
  }
}

function repairOptionsOf(name: string): string {
  return `fromStep and onlyFailed: --from-step ${name} --only-failed. That repeats what ` +
    "has completed after the fan-out, with new idempotency keys";
}
