/**
 * FanOut: finds the fan-out that a plain retry repairs, because the job has failed after it and done nothing else.
 *
 * Invariant: services.GO1. Such a repair repeats nothing but failed items. So it discards no step, wait or checkpoint,
 * and creates no deleted child again, which may have completed meanwhile.
 * @module
 */
import type { StepUse } from "../../../actors/job/attempt/step_starts.ts";
import { isMarker } from "../../../actors/job/attempt/waits.ts";
import { isExhausted } from "../../../actors/job/failure/hold.ts";
import type { JobState } from "../../../actors/job/state.ts";
import { causesOf } from "../../../actors/job/waits/failed_calls.ts";
import type { ActorId } from "../../../runtime/ids.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import type { RerunWish } from "../requests.ts";
import { entriesOf, type Entry, follows } from "../rerun/entries.ts";
import { readFailedFanOuts } from "../rerun/failed_items.ts";
import { Journal } from "../rerun/journal.ts";
import { Obstacle } from "../rerun/obstacle.ts";
import { readRerun } from "../rerun/rerun.ts";

export interface Subject {
  readonly id: ActorId;
  readonly job: JobState;
}

export interface FanOutRepair {
  readonly wish: RerunWish;
  /** What its children are named after. */
  readonly base: ActorId;
  /** Not all children of its failed items have been retried. */
  readonly hasFailedChildren: boolean;
  /** As in `PlannedRepair`. */
  readonly workflowItems: readonly ActorId[];
}

/** Tells whether the job has failed, or is held instead. */
export function hasFailed(job: JobState): boolean {
  return job.state === "failed" || isExhausted(job);
}

/** Undefined: it has none. Rejects with `Fault`. */
export async function readFanOutRepair(
  system: Pick<ActorSystem, "journal" | "readAll">,
  subject: Subject,
  nowMs: number,
): Promise<FanOutRepair | undefined> {
  const { job } = subject;
  if (!hasFailed(job) || job.waits?.itemPages === undefined || job.checkpoint !== "null") return;
  if (causesOf(job).length > 0) return;
  if (job.state === "failed" && job.waits.undos !== undefined) return;
  const journal = new Journal(system, subject);
  try {
    const outline = await journal.outlines();
    const failed = await readFailedFanOuts(journal, outline);
    const entries = entriesOf(job, outline).filter(({ name }) => !isMarker(name));
    if (job.begun?.some((step) => step.error && !isStored(step, entries))) return;
    const isLast = (fanOut: Entry) => !entries.some((one) => follows(one, fanOut));
    const last = entries.find((one) => failed.has(one.id) && isLast(one));
    if (last === undefined) return;
    const wish = { step: last.name, turn: last.turn, onlyFailed: true } as const;
    const rerun = await readRerun(system, subject, { wish, nowMs });
    if ("kind" in rerun) return;
    const effects = new Set(rerun.effects.map(({ effect }) => effect));
    if (effects.has("recreated-item")) return;
    const hasFailedChildren = effects.has("retried-item") || effects.has("refused-item");
    const { workflowItems } = rerun;
    return { wish, base: failed.get(last.id)!.wait.child!, hasFailedChildren, workflowItems };
  } catch (error) {
    // A history that can't be read is for the job's next attempt to report.
    if (!(error instanceof Obstacle)) throw error;
  }
}

/** The list of begun steps keeps the error of one that has succeeded since. */
function isStored({ name, turn }: StepUse, entries: readonly Entry[]): boolean {
  return entries.some((one) =>
    one.kind === "step" && one.name === name && one.turn === turn && one.delivered !== undefined
  );
}
