/**
 * Ends: reads whether a run of a schedule is over.
 *
 * Invariant: schedule.H9. A run that has ended stays open while undos or attached children of its jobs are at work,
 * because they could take back the next run's work. So does a flow whose jobs run again without it.
 * @module
 */
import type { ActorId } from "../../../runtime/ids.ts";
import { LOAD_IDS_MAX } from "../../../runtime/limits.ts";
import type { Snapshot } from "../../../runtime/snapshot.ts";
import { ifReadable } from "../../../runtime/unreadable.ts";
import { decodeFlow, FLOW_KIND } from "../../flow/codec.ts";
import { flowAsMaker, flowIdOf, flowJobId } from "../../flow/ids.ts";
import { isBlockedBy } from "../../job/blockers.ts";
import type { OnBehalfOf } from "../../job/messages.ts";
import { isOverFor, ownJob } from "../../job/ownership.ts";
import type { JobState } from "../../job/state.ts";
import { causesOf } from "../../job/waits/failed_calls.ts";
import { attachedChildrenOf } from "../../job/waits/outbox.ts";
import { isWindingDown } from "../../job/waits/winding_down.ts";

/** A retry that is due within this time may be released before the look is answered, ms. */
const NEAR_MS = 5_000;

/** The committed snapshots of up to `LOAD_IDS_MAX` actors. */
export type ReadAll = (ids: readonly ActorId[]) => Promise<readonly (Snapshot | undefined)[]>;

/** What a look at a run needs. */
export interface Look {
  readonly readAll: ReadAll;
  readonly nowMs: number;
}

/** (schedule.H9) Reads nothing for a job that has left no children. Rejects with `Fault`. */
export async function isRunOver(
  run: Snapshot | undefined,
  whose: OnBehalfOf,
  look: Look,
): Promise<boolean> {
  if (run?.kind === FLOW_KIND) return isOverFor(run, whose) && await areJobsOver(run, look);
  const job = ownJob(run, whose);
  return job === undefined || await isJobOver(job, look);
}

/** A retry for later doesn't count, because it has its run opened again when it is due (job.SO1). */
async function isJobOver(job: JobState, look: Look): Promise<boolean> {
  const isForLater = isBlockedBy(job, "schedule") && job.runAtMs > look.nowMs + NEAR_MS;
  if (job.finishedAtMs === null ? !isForLater : isWindingDown(job)) return false;
  // A child that it has failed for may have been retried without it.
  const causes = causesOf(job).flatMap(({ child }) => child ?? []);
  for await (const child of readJobs([...attachedChildrenOf(job.waits), ...causes], {}, look)) {
    if (!await isJobOver(child, look)) return false;
  }
  return true;
}

/** Jobs that wait for their parents don't count after a failure, because they may wait for ever. */
async function areJobsOver(flow: Snapshot, look: Look): Promise<boolean> {
  const nodes = ifReadable(() => decodeFlow(flow))?.spec.nodes ?? [];
  const ids = nodes.map(({ key }) => flowJobId(flowIdOf(flow.id), key));
  let [hasFollowers, hasFailures] = [false, false];
  for await (const job of readJobs(ids, flowAsMaker(flow), look)) {
    if (isBlockedBy(job, "parents")) hasFollowers = true;
    else if (!await isJobOver(job, look)) return false;
    else if (job.state !== "completed") hasFailures = true;
  }
  return hasFailures || !hasFollowers;
}

async function* readJobs(
  ids: readonly ActorId[],
  whose: OnBehalfOf,
  { readAll }: Look,
): AsyncGenerator<JobState> {
  for (let from = 0; from < ids.length; from += LOAD_IDS_MAX) {
    const stored = await readAll(ids.slice(from, from + LOAD_IDS_MAX));
    yield* stored.flatMap((one) => ownJob(one, whose) ?? []);
  }
}
