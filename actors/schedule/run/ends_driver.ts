/**
 * Ends: reads whether a run of a schedule is over.
 *
 * Invariant: schedule.H9. A job that has ended stays open while its undos or attached children are at work, because
 * they could take back the next run's work.
 * @module
 */
import type { ActorId } from "../../../runtime/ids.ts";
import { LOAD_IDS_MAX } from "../../../runtime/limits.ts";
import type { Snapshot } from "../../../runtime/snapshot.ts";
import type { OnBehalfOf } from "../../job/messages.ts";
import { isOverFor, ownJob } from "../../job/ownership.ts";
import { attachedChildrenOf } from "../../job/waits/outbox.ts";
import { isWindingDown } from "../../job/waits/winding_down.ts";

/** The committed snapshots of up to `LOAD_IDS_MAX` actors. */
export type ReadAll = (ids: readonly ActorId[]) => Promise<readonly (Snapshot | undefined)[]>;

/** (schedule.H9) Reads nothing for a run that has left no children. Rejects with `Fault`. */
export async function isRunOver(
  run: Snapshot | undefined,
  whose: OnBehalfOf,
  readAll: ReadAll,
): Promise<boolean> {
  if (!isOverFor(run, whose)) return false;
  const job = ownJob(run, whose);
  if (job === undefined) return true;
  if (isWindingDown(job)) return false;
  const children = attachedChildrenOf(job.waits);
  for (let from = 0; from < children.length; from += LOAD_IDS_MAX) {
    for (const child of await readAll(children.slice(from, from + LOAD_IDS_MAX))) {
      if (!await isRunOver(child, {}, readAll)) return false;
    }
  }
  return true;
}
