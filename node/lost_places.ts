/**
 * LostPlaces: warns in the node's log that it lacks `jobs.finishStartedFirst`, which other nodes have or had.
 * @module
 */
import type { JobSubscriber } from "../actors/job/events.ts";
import type { Log } from "../runtime/telemetry/log.ts";

/** For a node without the setting. It logs once, when it first takes a job's place away. */
export function warnOfLostPlaces(log: Log): JobSubscriber {
  let hasWarned = false;
  return {
    changed(events) {
      if (hasWarned || !events.some(({ before }) => before.place !== undefined)) return;
      hasWarned = true;
      log(
        "warn",
        "this node doesn't have jobs.finishStartedFirst, so it sends workflows that began with " +
          "that setting to the back of their queues. Give all nodes the same value",
        { event: "job.place-lost" },
      );
    },
  };
}
