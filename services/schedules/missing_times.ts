/**
 * MissingTimes: which nominal times of a range have no job, for backfills.
 * @module
 */
import type { Recurrence } from "../../actors/schedule/recurrence/occurrence.ts";
import { runId } from "../../actors/schedule/run/run.ts";
import type { ScheduleSpec } from "../../actors/schedule/spec.ts";
import { LOAD_IDS_MAX } from "../../runtime/limits.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";

/** One look at a range. */
export interface MissingTimesPage {
  readonly missingMs: readonly number[];
  /** Where the range goes on; null: it is done. */
  readonly nextMs: number | null;
}

/** The range, and whose it is. */
export interface MissingTimesQuery {
  readonly id: string;
  readonly spec: ScheduleSpec;
  /** Both included, ms. */
  readonly fromMs: number;
  readonly toMs: number;
  /** Times of which it is known that they had a job, if it is gone by now. */
  readonly madeMs: ReadonlySet<number>;
}

/**
 * Reads which of the next `LOAD_IDS_MAX` times of the range that fire have had no job. Rejects with a `Fault`.
 * Cost: as many steps of the recurrence, and one read.
 */
export async function findMissingTimes(
  system: Pick<ActorSystem, "readAll">,
  recurrence: Recurrence,
  { id, spec, fromMs, toMs, madeMs }: MissingTimesQuery,
): Promise<MissingTimesPage> {
  const timesMs: number[] = [];
  let looked = 0;
  let next = recurrence.after(fromMs - 1);
  for (; next !== null && next.atMs <= toMs && looked < LOAD_IDS_MAX; looked++) {
    if (next.fires && !madeMs.has(next.atMs)) timesMs.push(next.atMs);
    next = recurrence.after(next.atMs);
  }
  const jobs = await system.readAll(timesMs.map((ms) => runId(spec, id, ms)), { indexOnly: true });
  const missingMs = timesMs.filter((_, at) => jobs[at] === undefined);
  return { missingMs, nextMs: next !== null && next.atMs <= toMs ? next.atMs : null };
}
