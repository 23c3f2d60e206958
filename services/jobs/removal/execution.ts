/**
 * Execution: carries out the steps of a plan. It cancels jobs wave by wave, and then deletes them together.
 *
 * Invariant: removal.X1. A job is touched only after the steps that it needs have succeeded. So wherever a request
 * breaks off, it has started no selected job, and its repetition finds the dependents that are left.
 * @module
 */
import { JOB_KIND } from "../../../actors/job/codec.ts";
import { BY_PURGE } from "../../../actors/job/upfront.ts";
import { attachedChildrenOf } from "../../../actors/job/waits/outbox.ts";
import { isUndoing } from "../../../actors/job/waits/state.ts";
import { holdsKey } from "../../../actors/job/waits/winding_down.ts";
import type { JobMessage, JobReply } from "../../../actors/job/messages.ts";
import { unanswered } from "../../../runtime/actor/unanswered.ts";
import type { ActorId } from "../../../runtime/ids.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import { isDoneByParent } from "../bulk/choice.ts";
import { groupsOf } from "../bulk/groups.ts";
import { ifItemsOf } from "../bulk/mixed_lists.ts";
import { unknownAfter } from "../bulk/refusals.ts";
import { mapConcurrently } from "../concurrently.ts";
import { purgeJobs } from "../purge.ts";
import type { BulkRequest, Unmet } from "../requests.ts";
import type { Step } from "./plan.ts";
import type { KnownJob } from "./surroundings.ts";

/** Tells whether the job would wind down if it were cancelled, which it needs its record for. */
export function wouldWindDown({ job, job: { finishedAtMs, waits } }: KnownJob): boolean {
  if (finishedAtMs !== null) return false;
  const leavesChildren = job.leftChildren !== undefined || attachedChildrenOf(waits).length > 0;
  return isUndoing({ state: "cancelled", waits }) || holdsKey(job) && leavesChildren;
}

export class Execution {
  /** The steps that were not, or not surely, done. */
  readonly unmet = new Map<Step, Unmet>();

  constructor(
    private readonly system: Pick<ActorSystem, "find" | "readAll" | "ref" | "sweep">,
    private readonly request: BulkRequest,
  ) {}

  /** Cancels the unfinished jobs. */
  async cancel(steps: readonly Step[]): Promise<void> {
    const waves: Step[][] = [];
    for (const step of steps) (waves[step.wave] ??= []).push(step);
    for (const wave of Object.values(waves)) {
      for (const group of groupsOf(wave, ({ known }) => known.chars)) {
        await mapConcurrently(group, async (step) => {
          const unmet = await this.#cancel(step).catch(unknownAfter);
          if (unmet !== undefined) this.unmet.set(step, unmet);
        });
      }
    }
  }

  /** Returns the jobs that are gone. */
  async purge(steps: readonly Step[]): Promise<ActorId[]> {
    const { filter, onBehalfOf } = this.request;
    const ready = steps.filter((step) => !this.unmet.has(step) && !wouldWindDown(step.known));
    for (const group of groupsOf(ready, ({ known }) => known.chars)) {
      const ids = group.map(({ known }) => known.id);
      const inFlows = group.flatMap(({ known: { id, job } }) =>
        (job.spec.flowId ?? job.upfront) === undefined ? [] : id
      );
      const outcomes = await purgeJobs(this.system, ids, { onBehalfOf, inFlows })
        .catch((error) => group.map(() => unknownAfter(error)));
      for (const [at, outcome] of outcomes.entries()) {
        // A job without retention may be swept as soon as it is cancelled.
        if (outcome.kind === "purged" || filter.queued && outcome.kind === "missing") continue;
        // A queued job has been cancelled by now, so the answer must not call it unchanged.
        this.unmet.set(group[at]!, filter.queued ? { kind: "unknown" } : outcome);
      }
    }
    return ready.filter((step) => !this.unmet.has(step)).map(({ known }) => known.id);
  }

  async #cancel({ known: { id, job }, action, needs }: Step): Promise<Unmet | undefined> {
    if (needs.some((step) => this.#mayStillWait(step))) return { kind: "busy" }; // (removal.X1)
    if (job.finishedAtMs !== null) return undefined;
    const { command, filter, asOfMs = Number.MAX_SAFE_INTEGER, onBehalfOf } = this.request;
    const by = command === "purge" && action === "cancel" ? BY_PURGE : this.request.by;
    const outcome = await this.system.ref<JobMessage, JobReply>(JOB_KIND, id).ask({
      kind: "cancel",
      ...(filter.queued && action === "remove" && { ifQueuedBeforeMs: asOfMs }),
      ...(action === "remove" && ifItemsOf(job, this.request)),
      ...(by !== undefined && { by }),
      ...(onBehalfOf && { onBehalfOf }),
    });
    if (outcome.kind !== "replied") return unanswered(outcome);
    const { reply } = outcome;
    if (reply.kind !== "refused" && reply.kind !== "missing") return undefined;
    return isDoneByParent(id, reply, { command: "cancel" }) ? undefined : reply;
  }

  /** A job that refuses, or is missing, has started or ended by itself. */
  #mayStillWait(step: Step): boolean {
    const kind = this.unmet.get(step)?.kind;
    return kind === "busy" || kind === "unknown";
  }
}
