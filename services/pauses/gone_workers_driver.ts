/**
 * GoneWorkers: ends the pauses of workers that have gone. A restarted worker has a new id, so they would pile up.
 *
 * Every node does it, and counts only the time for which it has itself missed the worker: a pause outlasts any downtime
 * of the cluster.
 * @module
 */
import type { WorkerRegistry } from "../../dispatch/workers/registry_driver.ts";
import { reportIfBug } from "../../runtime/caught_bug.ts";
import type { Clock } from "../../runtime/clock.ts";
import type { QueueSettingsCache } from "../jobs/queue_settings_cache.ts";
import type { JobService } from "../jobs/service.ts";

/** A worker that was frozen or cut off for less than this is still paused when it returns, ms. */
export const GONE_AFTER_MS = 3_600_000;
export const LOOK_EVERY_MS = 10_000;

export interface GoneWorkersOptions {
  readonly clock: Clock;
  readonly queues: QueueSettingsCache;
  readonly registry: Pick<WorkerRegistry, "get" | "onChange">;
  readonly jobs: Pick<JobService, "setQueue">;
}

/** Does so while the clock runs. Without paused workers it sets no timer. */
export function endPausesOfGoneWorkers(
  { clock, queues, registry, jobs }: GoneWorkersOptions,
): void {
  const { workers } = queues.pauses;
  const missedSinceMs = new Map<string, number>();
  let isLooking = false;
  const look = () => {
    const nowMs = clock.wallMs();
    for (const id of missedSinceMs.keys()) if (!workers.has(id)) missedSinceMs.delete(id);
    for (const [id, patterns] of workers) {
      if (registry.get(id) !== undefined) continue;
      const sinceMs = missedSinceMs.getOrInsert(id, nowMs);
      if (nowMs - sinceMs < GONE_AFTER_MS) continue;
      const pauseChange = { kind: "worker", name: id, sinceMs: null } as const;
      for (const pattern of patterns) {
        // The session reports an unreachable store, and the next look tries again.
        jobs.setQueue({ ...queues.settings(pattern), pauseChange }).catch(reportIfBug);
      }
    }
    isLooking = false;
    lookLater();
  };
  const lookLater = () => {
    if (isLooking || workers.size === 0) return;
    isLooking = true;
    clock.after(LOOK_EVERY_MS, look);
  };
  registry.onChange(({ worker }) => missedSinceMs.delete(worker.id));
  queues.onChange(lookLater);
}
