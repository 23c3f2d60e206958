/**
 * UndoneChild: a child is not retried by itself once its parent, or an ancestor that has ended with that, has undone the
 * steps that it may be built on.
 *
 * Intuition: an ancestor's retry calls such a child anew, so a repair of the old one would be repeated. But if the
 * ancestor can go on only by a rerun that keeps the child, then the child is built on nothing that was undone. That rerun
 * retries it, and whatever else it needs has to be done before.
 * @module
 */
import { deferredEndOf, isExhausted } from "../../actors/job/failure/hold.ts";
import { fanOutOfItem, isChildId, isUndoId } from "../../actors/job/submitting/child_ids.ts";
import { causesOf } from "../../actors/job/waits/failed_calls.ts";
import { isUndoing } from "../../actors/job/waits/state.ts";
import {
  firstUndoOf,
  hasUndoneChild,
  rerunOptionsOf,
  whyNoRetry,
} from "../../actors/job/waits/undo.ts";
import { ownJob } from "../../actors/job/ownership.ts";
import type { ActorId } from "../../runtime/ids.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import type { Subject } from "./going_on/fan_out.ts";
import type { Unmet } from "./requests.ts";
import { readRerun } from "./rerun/rerun.ts";

type System = Pick<ActorSystem, "read" | "readAll" | "journal">;

/** An ancestor that has undone steps. */
export interface Undoer extends Subject {
  /** It goes on only by a rerun, which keeps the job or the call that leads to it. */
  readonly keepsChild: boolean;
}

/** For the jobs of one request, or one page of it: siblings share the forecast of their parent's rerun. */
export class Undoers {
  readonly #kept = new Map<ActorId, Promise<ReadonlySet<ActorId | undefined>>>();

  constructor(private readonly system: System, private readonly nowMs: number) {}

  /** From the top down. Rejects with `Fault`. */
  async of(subject: Subject): Promise<Undoer[]> {
    const undoers = await this.#above(subject);
    const isHeld = isExhausted(subject.job) && deferredEndOf(subject.job) === undefined;
    // Undos that have not begun wait for a held job (job.DE1).
    return isHeld ? undoers.filter(({ job }) => !isUndoing(job) || job.waits!.undone) : undoers;
  }

  async #above({ id, job: { spec: { submittedBy }, createdAtMs } }: Subject): Promise<Undoer[]> {
    if (!isChildId(id) || isUndoId(id) || submittedBy === undefined) return [];
    const job = ownJob(await this.system.read(submittedBy), {});
    if (job === undefined) return [];
    const parent = { id: submittedBy, job };
    const hasEnded = job.state === "failed" || job.state === "cancelled";
    const above = hasEnded ? await this.#above(parent) : [];
    if (!hasUndoneChild(job, id, createdAtMs)) return above;
    const kept = hasEnded && whyNoRetry(job.waits) !== null &&
      await this.#kept.getOrInsertComputed(parent.id, () => this.#keptByRerun(parent));
    return [...above, { ...parent, keepsChild: kept && kept.has(fanOutOfItem(id) ?? id) }];
  }

  /** The unfinished and failed calls and fan-outs that stay in the rerun from the job's first undone step. */
  async #keptByRerun({ id, job }: Subject): Promise<ReadonlySet<ActorId | undefined>> {
    const { name: step, turn } = firstUndoOf(job.waits!.undos!);
    const { system, nowMs } = this;
    const rerun = await readRerun(system, { id, job }, { wish: { step, turn }, nowMs });
    if ("kind" in rerun) return new Set();
    const { waits } = rerun.plan;
    return new Set([...waits.open, ...causesOf({ ...job, waits })].map(({ child }) => child));
  }
}

/** Why a job with this undoer gets no retry. */
export function refusalOfUndoneChild({ job }: Subject, undoer: Undoer): Unmet {
  const isParent = undoer.id === job.spec.submittedBy;
  const text = (who: string, whom: string) =>
    undoer.keepsChild
      ? `${who} has undone steps that ran beside it: retry ${whom} with ` +
        `${
          rerunOptionsOf(firstUndoOf(undoer.job.waits!.undos!))
        }, which retries this job too. If ` +
        "a retry can't finish this job, first rerun it from a step, or complete it"
      : `${who} has undone steps that it may be built on: retry ${whom}, which calls its children anew`;
  return {
    kind: "refused",
    state: job.state,
    why: isParent
      ? text(`its parent ${undoer.id}`, "the parent")
      : text(`its ancestor ${undoer.id}`, `the job ${undoer.id}`),
    general: isParent ? text("its parent", "the parent") : text("an ancestor", "that ancestor"),
  };
}
