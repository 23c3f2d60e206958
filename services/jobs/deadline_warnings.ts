/**
 * DeadlineWarnings: names in the node's log the jobs that their `sla.cancelAfter` has cancelled, at most once a minute
 * for each handler. No worker hears of one that wasn't running.
 * @module
 */
import { isCancelledByDeadline } from "../../actors/job/deadlines/cancel_time.ts";
import type { JobSubscriber } from "../../actors/job/events.ts";
import { writtenDuration } from "../../runtime/duration.ts";
import type { Log } from "../../runtime/telemetry/log.ts";
import { onceAMinute } from "./once_a_minute.ts";

export function deadlineWarnings(log: Log): JobSubscriber {
  const takeTurn = onceAMinute();
  return {
    changed(events) {
      for (const { id, atMs, before, after } of events) {
        if (!isCancelledByDeadline(after) || isCancelledByDeadline(before)) continue;
        const { name, scheduleId, sla: { cancelAfterMs } } = after.spec;
        if (cancelAfterMs === undefined || !takeTurn(name, atMs)) continue;
        log(
          "warn",
          `a job was cancelled, because its sla.cancelAfter of ${writtenDuration(cancelAfterMs)} ` +
            "ran out. Workers call no listener for failures then. To list all such jobs, run " +
            "orrery list --state cancelled --search JobDeadlineExceeded",
          {
            event: "job.deadline-exceeded",
            job: id,
            handler: name,
            ...(scheduleId !== undefined && { schedule: scheduleId }),
          },
        );
      }
    },
  };
}
