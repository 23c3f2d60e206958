/**
 * LastRun: how the latest run of a schedule went.
 *
 * Intuition: it is read from the labels of the job or flow itself, so a retry by hand that succeeds shows at once.
 * @module
 */
import { flowStateLabel } from "../../actors/flow/codec.ts";
import { FLOW_STATES, type FlowStateName } from "../../actors/flow/state.ts";
import { label } from "../../actors/job/codec.ts";
import { JOB_STATES, type JobStateName } from "../../actors/job/state.ts";
import { isFlowRun } from "../../actors/schedule/run/run.ts";
import type { ScheduleState } from "../../actors/schedule/state.ts";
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
  const runs = (await system.readAll(ids, { indexOnly: true })).filter((run) => run !== undefined);
  const states = new Map<unknown, RunState | undefined>(runs.map((run) => [run.id, stateOf(run)]));
  return records.map((record) => {
    const lastState = states.get(record.schedule.last?.jobId);
    return lastState === undefined ? record : { ...record, lastState };
  });
}

/** A purged job has no labels. */
function stateOf({ id, index: { labels } }: Snapshot): RunState | undefined {
  return isFlowRun(id)
    ? FLOW_STATES.find((state) => labels.includes(flowStateLabel(state)))
    : JOB_STATES.find((state) => labels.includes(label.state(state)));
}
