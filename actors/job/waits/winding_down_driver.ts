/**
 * WindingDownDriver: reads which of the jobs that an ended job waits for are still at work (winding_down.ts).
 * @module
 */
import type { ActorId } from "../../../runtime/ids.ts";
import { LOAD_IDS_MAX } from "../../../runtime/limits.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import { ownJob } from "../ownership.ts";
import type { JobState } from "../state.ts";
import { isWindingDown, undoersOf } from "./winding_down.ts";

type System = Pick<ActorSystem, "read" | "readAll">;

export interface JobAtWork {
  readonly id: ActorId;
  readonly job: JobState;
}

/** Those of the jobs that are known to be over, and the first that isn't. Few are read whole, because they may be large. */
export async function readProgress(
  system: System,
  ids: readonly ActorId[],
): Promise<{ readonly over: ActorId[]; readonly first?: JobAtWork }> {
  const over: ActorId[] = [];
  let first: JobAtWork | undefined;
  for (let from = 0; from < ids.length && first === undefined; from += LOAD_IDS_MAX) {
    const some = ids.slice(from, from + LOAD_IDS_MAX);
    const found = await system.readAll(some, { indexOnly: true });
    for (const [at, id] of some.entries()) {
      // (waits.WD1) A job that may be swept is over.
      if (found[at]?.index.expireAtMs !== null) over.push(id);
      else if (first === undefined) {
        const job = ownJob(await system.read(id), {});
        if (job?.finishedAtMs === null || job && isWindingDown(job)) first = { id, job };
        else over.push(id);
      }
    }
  }
  return { over, ...(first && { first }) };
}

/** The first undo or child that a job which is winding down waits for; undefined: none is at work. */
export async function readFirstAtWork(
  system: System,
  job: JobState,
): Promise<JobAtWork | undefined> {
  return (await readProgress(system, [...undoersOf(job), ...job.leftChildren?.ids ?? []])).first;
}
