/**
 * WeightsAtRisk: warns in the node's log when an older node is in the cluster while weights are stored.
 *
 * The version gate stores no weight while such a node is there, but can't keep one from joining later.
 * @module
 */
import type { Clock } from "../runtime/clock.ts";
import type { Log } from "../runtime/telemetry/log.ts";
import type { QueueSettingsCache } from "../services/jobs/queue_settings_cache.ts";
import { FEATURES } from "../services/versions/features.ts";
import type { VersionGate } from "../services/versions/version_gate.ts";

const LOOK_EVERY_MS = 1_000;
const NAMED_MAX = 10;

export interface WeightsAtRiskOptions {
  readonly clock: Pick<Clock, "after">;
  readonly log: Log;
  readonly queues: Pick<QueueSettingsCache, "all" | "onChange">;
  readonly versions: VersionGate;
}

/** Warns once for each time that older nodes are there. Without stored weights it sets no timer. */
export function warnOfWeightsAtRisk({ clock, log, queues, versions }: WeightsAtRiskOptions): void {
  const hasStoredWeight = FEATURES["queue-weight"].queue!;
  let [isLooking, hasWarned] = [false, false];
  const look = () => {
    const weighted = queues.all().filter(hasStoredWeight);
    const refusal = versions.refusal("queue-weight");
    isLooking = weighted.length > 0;
    if (refusal === null || !isLooking) hasWarned = false;
    if (!isLooking) return;
    clock.after(LOOK_EVERY_MS, look);
    if (refusal?.kind !== "older" || hasWarned) return;
    hasWarned = true;
    const named = weighted.slice(0, NAMED_MAX).map(({ name, weight }) => `${name} (${weight})`);
    const more = weighted.length > NAMED_MAX ? `, and ${weighted.length - NAMED_MAX} more` : "";
    const message = `${refusal.message}. They ignore a stored weight, and erase it when they ` +
      `change its queue, so check these weights afterwards: ${named.join(", ")}${more}`;
    log("warn", message, { event: "config.deferred" });
  };
  queues.onChange((settings) => {
    if (isLooking || !hasStoredWeight(settings)) return;
    isLooking = true;
    clock.after(LOOK_EVERY_MS, look);
  });
}
