/**
 * HandlerOptions: the jobs of a schedule get their handler's options and the node's defaults as they are at each fire.
 *
 * The stored spec keeps those of the time when it was saved, which a node of the previous release uses.
 * @module
 */
import type { JobTemplate } from "../job/spec.ts";
import type { ScheduleBehaviour } from "./behaviour.ts";
import { withEachJob } from "./run/run.ts";

/** The job as it would be now, without its `ownOptions`. */
export type CurrentJobOf = (job: JobTemplate) => JobTemplate;

/** A behaviour that decides by the present options of a schedule's jobs. */
export function withHandlerOptions(
  behaviour: ScheduleBehaviour,
  currentJobOf: CurrentJobOf,
): ScheduleBehaviour {
  return {
    ...behaviour,
    receive(stored, message, context) {
      if (stored.spec.job.ownOptions === undefined) {
        return behaviour.receive(stored, message, context);
      }
      const current = { ...stored, spec: withEachJob(stored.spec, currentJobOf) };
      const step = behaviour.receive(current, message, context);
      if (step.state === current) return { ...step, state: stored };
      const isReplaced = step.state.spec !== current.spec;
      return isReplaced ? step : { ...step, state: { ...step.state, spec: stored.spec } };
    },
  };
}
