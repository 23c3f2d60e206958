/**
 * WorkerLanes: puts the jobs of remote workers straight into their handlers' lanes.
 *
 * Intuition: in any other lane a job is woken only when its node has a free slot, which a worker's job doesn't need.
 * Neither does the job of a paused handler, so it goes the same way. So does one with a large payload: its lane then tells
 * that it needs room in memory.
 * @module
 */
import type { Behaviour, Step } from "../../runtime/actor/behaviour.ts";
import type { Draft, Snapshot } from "../../runtime/snapshot.ts";
import { largeInputChars } from "./value_limit.ts";
import { decodeJob, encodeJob, JOB_KIND, label, queueOfLane } from "./codec.ts";
import type { JobSpec } from "./spec.ts";
import { isWaiting } from "./start.ts";
import type { JobState } from "./state.ts";

/** Tells whether only a remote worker can run such a job, or its handler is paused. */
export type IsForWorkers = (job: Pick<JobSpec, "name" | "queue">) => boolean;

const NAME = label.name("");

/** The job in its handler's lane, if it waits for a worker or is large. */
export function routed(job: JobState, isForWorkers: IsForWorkers): JobState {
  const mustMove = job.waiting === null && isWaiting(job.state) &&
    (isForWorkers(job.spec) || largeInputChars(job.spec) > 0);
  return mustMove ? { ...job, waiting: "handler" } : job;
}

/** A behaviour whose new jobs are {@link routed}. */
export function withRoutedJobs<State, Message, Reply, Effect>(
  behaviour: Behaviour<State, Message, Reply, Effect>,
  isForWorkers: IsForWorkers,
): Behaviour<State, Message, Reply, Effect> {
  return {
    ...behaviour,
    receive: (state, message, context) =>
      withRoutedInserts(behaviour.receive(state, message, context), isForWorkers),
  };
}

/** The step with its new jobs {@link routed}. */
export function withRoutedInserts<State, Reply, Effect>(
  step: Step<State, Reply, Effect>,
  isForWorkers: IsForWorkers,
): Step<State, Reply, Effect> {
  const inserts = step.carries?.inserts?.map((draft) => routedDraft(draft, isForWorkers));
  return inserts === undefined ? step : { ...step, carries: { ...step.carries, inserts } };
}

function routedDraft(
  draft: Omit<Draft, "shard">,
  isForWorkers: IsForWorkers,
): Omit<Draft, "shard"> {
  if (draft.kind !== JOB_KIND) return draft;
  // By its index, so that the other jobs need not be decoded.
  const name = draft.index.labels.find((one) => one.startsWith(NAME))!.slice(NAME.length);
  if (!isForWorkers({ name, queue: queueOfLane(draft.index.lane)! })) return draft;
  return { ...draft, ...encodeJob(routed(decodeJob(draft as Snapshot), isForWorkers)) };
}
