/**
 * LimitMetrics: the limits of queues, and their use on this node.
 *
 * Intuition: limits are cluster-wide and known to every node; used and held permits are each node's own. So their sum
 * is at most the limit.
 * @module
 */
import type { Slots } from "../../dispatch/slots.ts";
import { laneOf } from "../../actors/job/codec.ts";
import type { PermitsDriver } from "../../actors/limiter/local/permits_driver.ts";
import type { QueueSettingsCache } from "../../services/jobs/queue_settings_cache.ts";
import type { QueueSettings } from "../../services/jobs/service.ts";
import type { Metric, Sample } from "../../runtime/telemetry/meters.ts";
import type { JobSeriesRegistry } from "./job_series.ts";

export interface LimitParts {
  readonly registry: Pick<JobSeriesRegistry, "queues">;
  readonly queues: Pick<QueueSettingsCache, "settings">;
  readonly slots: Pick<Slots, "takenIn">;
  readonly permits: Pick<PermitsDriver, "held">;
}

/** The metrics of each queue that has series of its own. */
export function limitMetrics({ registry, queues, slots, permits }: LimitParts): Metric[] {
  const each = (value: (queue: string) => number | null): Sample[] =>
    registry.queues().flatMap((queue) => {
      const found = value(queue);
      return found === null ? [] : [{ labels: { queue }, value: found }];
    });
  const settings = (queue: string): QueueSettings => queues.settings(queue);
  return [
    {
      kind: "gauge",
      name: "orrery_queue_concurrency_limit",
      help: "The queue's cluster-wide concurrency limit; absent if there is none.",
      read: () => each((queue) => settings(queue).concurrency),
    },
    {
      kind: "gauge",
      name: "orrery_queue_rate_limit",
      help: "The queue's cluster-wide rate limit, in starts per second; absent if there is none.",
      read: () => each((queue) => perSecond(settings(queue).rate)),
    },
    {
      kind: "gauge",
      name: "orrery_slots_taken",
      help: "Attempts of the queue that run or are being started on this node.",
      read: () => each((queue) => slots.takenIn(laneOf(queue))),
    },
    {
      kind: "gauge",
      name: "orrery_permits_held",
      help: "Concurrency permits that this node holds for the queue and its keys; absent if none " +
        "are needed.",
      read: () =>
        registry.queues().flatMap((queue) =>
          Object.entries(permits.held(laneOf(queue)))
            .map(([of, value]) => ({ labels: { queue, of }, value }))
        ),
    },
  ];
}

function perSecond(rate: QueueSettings["rate"]): number | null {
  return rate === null ? null : rate.limit / rate.perMs * 1_000;
}
