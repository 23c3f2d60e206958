/**
 * CooldownWarnings: names in the node's log the jobs that keep renewing a cooldown, at most once a minute for each queue.
 * @module
 */
import type { JobSubscriber } from "../../actors/job/events.ts";
import { COOLDOWNS_WARNED_FROM, cooldownWarning } from "../../actors/job/postponements.ts";
import type { Log } from "../../runtime/telemetry/log.ts";
import { onceAMinute } from "../jobs/once_a_minute.ts";

export function cooldownWarnings(log: Log): JobSubscriber {
  const takeTurn = onceAMinute();
  return {
    changed(events) {
      for (const { id, atMs, before, after: { spec, cooldowns = 0 } } of events) {
        if (cooldowns < COOLDOWNS_WARNED_FROM || cooldowns === before.cooldowns) continue;
        if (!takeTurn(spec.queue, atMs)) continue;
        const fields = { event: "job.cooldown-renewed", job: id, handler: spec.name };
        log("warn", cooldownWarning(spec, cooldowns), fields);
      }
    },
  };
}
