/**
 * UnreadSignalWarnings: names in the node's log each job that leaves signals of its unique key to no other job. Its own
 * log says the same, but nobody may look there, and a short retention deletes it.
 * @module
 */
import type { JobSubscriber } from "../../actors/job/events.ts";
import { isPassingOn, leftByKey } from "../../actors/job/waits/key_signal_state.ts";
import { whatIsLeft } from "../../actors/job/waits/key_signals.ts";
import type { Log } from "../../runtime/telemetry/log.ts";

export function unreadSignalWarnings(log: Log): JobSubscriber {
  return {
    changed(events) {
      for (const { id, before, after } of events) {
        if (after.keySignals === undefined) continue;
        const text = (before.finishedAtMs === null || isPassingOn(before)) && whatIsLeft(after);
        if (!text) continue;
        const unread = leftByKey(after).unread.length;
        log("warn", text, {
          event: "job.signals-unread",
          job: id,
          handler: after.spec.name,
          unread,
        });
      }
    },
  };
}
