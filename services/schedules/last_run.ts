/**
 * LastRun: how the latest run of a schedule went.
 *
 * Intuition: it is read from the job or flow itself, so a retry by hand that succeeds shows at once.
 * @module
 */
import { decodeFlow } from "../../actors/flow/codec.ts";
import type { FlowStateName } from "../../actors/flow/state.ts";
import { decodeJob } from "../../actors/job/codec.ts";
import type { JobStateName } from "../../actors/job/messages.ts";
import { isFlowRun } from "../../actors/schedule/run/run.ts";
import type { ScheduleState } from "../../actors/schedule/state.ts";
import { Fault } from "../../runtime/fault.ts";
import { actorId } from "../../runtime/ids.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";

/** The state of a job or a flow. */
export type RunState = JobStateName | FlowStateName;

/** Adds the state of the latest run to those of `records` whose run is kept. Cost: one read for all. */
export async function withLastStates<Item extends { readonly schedule: ScheduleState }>(
  records: readonly Item[],
  system: Pick<ActorSystem, "readAll">,
): Promise<readonly (Item & { readonly lastState?: RunState })[]> {
  const ids = records.flatMap(({ schedule: { last } }) => last ? [actorId(last.jobId)] : []);
  if (ids.length === 0) return records;
  const runs = (await system.readAll(ids)).filter((run) => run !== undefined);
  const states = new Map<unknown, RunState | undefined>(runs.map((run) => [run.id, stateOf(run)]));
  return records.map((record) => {
    const lastState = states.get(record.schedule.last?.jobId);
    return lastState === undefined ? record : { ...record, lastState };
  });
}

function stateOf(run: Snapshot): RunState | undefined {
  try {
    if (isFlowRun(run.id)) return decodeFlow(run).state;
    const job = decodeJob(run);
    return job.purged ? undefined : job.state;
  } catch (error) {
    // A corrupt run must not hide its schedule.
    if (error instanceof Fault) return undefined;
    throw error;
  }
}
