/**
 * Standing: what has become of the error of a failed or cancelled child, and so whether a retry may run it again.
 *
 * Intuition: the parent is read, so the answer needs no mark on the child and no news that may still be on its way. A
 * child for which its parent has failed stands as that parent does.
 *
 * Invariant: services.ST1. A retry runs no child whose error its parent has got, or is about to get, and has not failed
 * for, unless it asks for a repetition. If no stored work can have replaced the child's, a retry that names it does too.
 * Not here: the inbox and alerts (actors/job/waits/handled.ts).
 * @module
 */
import { withoutKey } from "../../actors/job/attempt/keys.ts";
import { isMarker, waitId, type WaitKey } from "../../actors/job/attempt/waits.ts";
import { hasGivenUp, isExhausted } from "../../actors/job/failure/hold.ts";
import { ownJob } from "../../actors/job/ownership.ts";
import type { JobState } from "../../actors/job/state.ts";
import {
  fanOutOfItem,
  isChildId,
  isUndoId,
  itemIndexOf,
} from "../../actors/job/submitting/child_ids.ts";
import { causesOf } from "../../actors/job/waits/failed_calls.ts";
import { BY_PARENT } from "../../actors/job/waits/outbox.ts";
import type { OpenWait } from "../../actors/job/waits/state.ts";
import { type ActorId, actorId } from "../../runtime/ids.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import type { RetryOptions, Unmet } from "./requests.ts";
import { entriesOf, follows } from "./rerun/entries.ts";
import { Journal, type Outline } from "./rerun/journal.ts";
import { Obstacle } from "./rerun/obstacle.ts";
import { isJobId } from "./submit/job_ids.ts";

export type Standing =
  /** No parent has got its error: it is no child, an undo, or a detached child that has outlived its parent. */
  | "own"
  /** Its parent would take another outcome of it. */
  | "awaited"
  /** Its end is on its way to its parent. */
  | "untold"
  /** Its parent has failed for it. For an item: its parent has failed, and done nothing after that fan-out. */
  | "cause"
  /** Its parent has gone on without it. */
  | "handled"
  /** It is an item, or detached. Its parent has stored its failure, and work that may replace it has followed, or may yet. */
  | "counted"
  /** The same, but its parent has ended without such work. */
  | "ignored"
  /** It belongs to an earlier run of its parent, whose work another run has repeated or gone on from. */
  | "outdated"
  /** Its parent no longer exists, or the child is detached and its parent has continued as new. */
  | "orphan";

export interface ChildStanding {
  readonly standing: Standing;
  /** The ancestor whose reaction decides, if it exists. For `cause` and `awaited`, that is the job's own parent. */
  readonly parent?: { readonly id: ActorId; readonly job: JobState };
  /** For `counted`: that ancestor's call or fan-out. */
  readonly wait?: WaitKey | undefined;
  /** It is `awaited` by a parent that has been retried, and is about to retry it. */
  readonly isUnderWay?: true;
}

/** How a retry has come to a job. */
interface RetryReach extends Pick<RetryOptions, "fromStart" | "fromStep"> {
  /** A filter has selected it for a plain retry, so nobody has asked for it, or for a repetition. */
  readonly isBlind?: boolean;
  readonly isOneOfMany?: boolean;
}

/** Each may have megabytes. */
const PARENTS_KEPT_MAX = 16;

const UNSURE = {
  ignored: "its parent has stored its failure, and may have made up for it outside of steps",
  orphan: "the run of its parent no longer exists, and may have made up for its failure",
} as const;

const FROM_START = "retry this job with fromStart: true, which gives it a new idempotency key";

/** For the jobs of one request, or one page of it: siblings share the reading of their parent. Its methods reject with `Fault`. */
export class Standings {
  readonly #parents = new Map<ActorId, Promise<JobState | undefined>>();
  readonly #histories = new Map<ActorId, Promise<readonly Outline[]>>();

  constructor(private readonly system: Pick<ActorSystem, "read" | "journal">) {}

  async of(id: ActorId, job: JobState): Promise<ChildStanding> {
    const { submittedBy: parentId } = job.spec;
    const isChild = isChildId(id) && !isUndoId(id) && parentId !== undefined;
    if (!isChild || !hasEndedBadly(job)) return { standing: "own" };
    if (this.#parents.size > PARENTS_KEPT_MAX) {
      this.#parents.clear();
      this.#histories.clear();
    }
    const stored = await this.#parents.getOrInsertComputed(
      parentId,
      async () => ownJob(await this.system.read(parentId), {}),
    );
    // A later job may have the parent's id.
    if (stored === undefined || stored.createdAtMs > job.finishedAtMs!) {
      return { standing: job.handled ? "handled" : "orphan" };
    }
    const parent = { id: parentId, job: stored };
    const { standing, wait } = await this.#beside(parent, id, job);
    if (standing === "awaited" && isCalledAgain(id, job, stored) && stored.finishedAtMs === null) {
      return { standing, parent, isUnderWay: true };
    }
    if (standing !== "cause" && standing !== "awaited") return { standing, parent, wait };
    const above = await this.of(parentId, stored);
    return ["own", "awaited", "cause"].includes(above.standing) ? { standing, parent } : above;
  }

  async #beside(
    parent: NonNullable<ChildStanding["parent"]>,
    id: ActorId,
    job: JobState,
  ): Promise<Pick<ChildStanding, "standing" | "wait">> {
    const base = fanOutOfItem(id);
    const open = parent.job.waits?.open.find(({ child }) => child === (base ?? id));
    if (open !== undefined) {
      const isTaken = open.fanOut?.active.includes(itemIndexOf(id, open.child!)!) === false;
      const isToRepair = open.fanOut?.repair !== undefined && isCalledAgain(id, job, parent.job);
      if (!isTaken || isToRepair) return { standing: standingInWait(job, open, parent.job) };
      return { standing: parent.job.finishedAtMs === null ? "counted" : "ignored", wait: open };
    }
    if (causesOf(parent.job).some(({ child }) => child === id)) return { standing: "cause" };
    if (job.spec.isAttached) return { standing: "handled" };
    const lines = await this.#historyOf(parent);
    const wait = lines.flatMap((line) => "wait" in line ? line.wait : [])
      .findLast(({ child }) => child === (base ?? id));
    if (wait === undefined) {
      const hasContinued = base === undefined && parent.job.waits?.continuedAtMs !== undefined;
      return { standing: hasContinued ? "orphan" : "outdated" };
    }
    if (wait.detached && hasOutlived(job, parent.job)) return { standing: "own" };
    if (!wait.detached && base === undefined) return { standing: "handled" };
    const entries = entriesOf(parent.job, lines).filter(({ name }) => !isMarker(name));
    const own = entries.find(({ id }) => id === waitId(wait))!;
    if (entries.some((one) => follows(one, own))) return { standing: "counted", wait };
    const hasFailed = parent.job.state === "failed" || isExhausted(parent.job);
    if (hasFailed && !wait.detached) return { standing: "cause" };
    return { standing: mayHandOn(parent) ? "counted" : "ignored", wait };
  }

  /** Empty if it can't be read. */
  #historyOf(parent: NonNullable<ChildStanding["parent"]>): Promise<readonly Outline[]> {
    return this.#histories.getOrInsertComputed(
      parent.id,
      () =>
        new Journal(this.system, parent).outlines().catch((error) => {
          if (error instanceof Obstacle) return [];
          throw error;
        }),
    );
  }
}

function hasEndedBadly({ state }: JobState): boolean {
  return state === "failed" || state === "cancelled";
}

/** Tells whether the job may yet begin other work, or other jobs have got its outcome and may have begun some. */
function mayHandOn({ id, job }: NonNullable<ChildStanding["parent"]>): boolean {
  const { finishedAtMs, submitted = [], spec: { flowId } } = job;
  return finishedAtMs === null || submitted.length > 0 || isChildId(id) || flowId !== undefined;
}

function hasOutlived(child: JobState, { finishedAtMs }: JobState): boolean {
  return finishedAtMs !== null && finishedAtMs < child.finishedAtMs!;
}

function beganAgainSince({ againMs = -Infinity }: OpenWait, child: JobState): boolean {
  return againMs > child.finishedAtMs!;
}

function isCalledAgain(id: ActorId, child: JobState, { waits }: JobState): boolean {
  const own = fanOutOfItem(id) ?? id;
  return waits?.open.some((wait) => wait.child === own && beganAgainSince(wait, child)) ?? false;
}

/** Of a child whose outcome the parent hasn't taken. */
function standingInWait(child: JobState, wait: OpenWait, parent: JobState): Standing {
  if (parent.state === "completed") return wait.detached ? "own" : "handled";
  // (waits.W9)
  const isNoOutcome = child.state === "cancelled" &&
    (child.cancelledBy === BY_PARENT || hasGivenUp(parent));
  return beganAgainSince(wait, child) || isNoOutcome ? "awaited" : "untold";
}

/** The same as {@link refusalOfStanding} with the job and its parent as they are now, right before its retry. Rejects with `Fault`. */
export async function refusalOfChild(
  system: Pick<ActorSystem, "read" | "journal">,
  id: string,
  terms: RetryOptions,
): Promise<Unmet | undefined> {
  const job = isChildId(id) && isJobId(id) && ownJob(await system.read(id), terms.onBehalfOf ?? {});
  if (!job) return undefined;
  return refusalOfStanding(job, await new Standings(system).of(actorId(id), job), terms);
}

/** Why the retry of a job with this standing is refused (services.ST1); undefined: it isn't. */
export function refusalOfStanding(
  { state }: JobState,
  { standing, parent, wait }: ChildStanding,
  { fromStart, fromStep, isBlind, isOneOfMany }: RetryReach,
): Unmet | undefined {
  const repeats = Boolean(fromStart || fromStep);
  const refusal = (text: (whom: string) => string) => {
    const why = text(parent ? `its parent ${parent.id}` : "its parent");
    return { kind: "refused", state, why, general: text("its parent") } as const;
  };
  if (standing === "untold") {
    const text = (whom: string) =>
      `${whom} is about to get its error, and may handle it: try again when that has ended`;
    return { ...refusal(text), isTemporary: true };
  }
  if (standing === "handled" && (!repeats || isOneOfMany)) {
    const way = parent && hasEndedBadly(parent.job)
      ? "To go on, retry the parent"
      : "If that work is still needed, submit a new job";
    const text = (whom: string) =>
      `${whom} has gone on without it, so a retry could repeat work that has been replaced. ${way}`;
    return { ...refusal(text), needless: "handled" };
  }
  if (repeats) return undefined;
  if (standing === "outdated") {
    return refusal((whom) =>
      `it belongs to an earlier run of ${whom}, so a retry could repeat work that a later run has ` +
      `done. Only if that work is still needed and has had no effect, ${FROM_START}`
    );
  }
  if (standing === "counted") {
    const from = `--from-step ${JSON.stringify(withoutKey(wait!.name))}` +
      (wait!.kind === "each" ? " --only-failed" : "");
    return refusal((whom) =>
      `${whom} has stored its failure, and other work may make up for it, which a retry could ` +
      `repeat. Retry the parent with ${from}: what has failed keeps its key, and the ` +
      "completed work after it runs again with new idempotency keys, so first take that back. " +
      `Or, only if this work is still needed and has had no effect, ${FROM_START}`
    );
  }
  if (!isBlind || standing !== "ignored" && standing !== "orphan") return undefined;
  return {
    kind: "refused",
    state,
    why: `${UNSURE[standing]}. If it hasn't, retry this job by its id`,
  };
}

/** What a retry that isn't refused has to say. Nothing is left to show what became of an orphan's failure. */
export function warningsOfStanding({ standing }: ChildStanding): string[] {
  return standing === "orphan" ? [`${UNSURE.orphan}. Then this retry repeats that work`] : [];
}
