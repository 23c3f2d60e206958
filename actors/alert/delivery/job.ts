/**
 * DeliveryJob: the job that tells a channel something: a job like any other, so what is to be told is durable,
 * retried for hours, and seen by whoever looks at jobs.
 *
 * Invariants: alert.DJ1. Its payload holds no secret: the channel is named, and read from the configuration when
 * it runs. alert.DJ2. Neither its failure nor its lateness is an event.
 * @module
 */
import type { ActorId } from "../../../runtime/ids.ts";
import { type JobSpec, RETENTION_DEFAULT, type RetryPolicy } from "../../job/spec.ts";
import type { AlertNotification } from "../notification.ts";

/** The handler of these jobs, which every node has. */
export const DELIVERY_HANDLER = "orrery.alert";
/** Their queue: it has room of its own on every node, workers or not. */
export const DELIVERY_QUEUE = "orrery.alerts";
/** How long one attempt may take, ms: a mail server may think for ten minutes about what it has. */
export const DELIVERY_TIMEOUT_MS = 660_000;

/** A receiver that is away is tried again for some eight hours, at least every five minutes. */
const RETRY: RetryPolicy = {
  attempts: 100,
  backoff: "exponential",
  baseMs: 1_000,
  factor: 2,
  maxMs: 300_000,
  jitter: 0.2,
  on: [],
  notOn: [],
};
/** A test is for whoever waits for its outcome. */
const TEST_RETRY: RetryPolicy = { ...RETRY, attempts: 1 };

/** The same for both ends: a channel's failure must not outlive the success that followed it. */
const RETENTION = { ...RETENTION_DEFAULT, completedMs: RETENTION_DEFAULT.failedMs };

/** The tag of the jobs that deliver to a channel. */
export function channelTag(channel: string): string {
  return `channel=${channel}`;
}

/** What such a job has to do. */
export interface Delivery {
  readonly channel: string;
  readonly notice: AlertNotification;
  /** Marks of the keys by which the receiver knows what is over (routing_keys.ts); absent: nobody has noted them. */
  readonly keys?: readonly string[];
}

/** The job that does it; `observer` is told of its end. */
export function deliveryJob(
  delivery: Delivery,
  { nowMs, observer }: { readonly nowMs: number; readonly observer?: ActorId },
): JobSpec {
  const { channel, notice: notification } = delivery;
  return {
    name: DELIVERY_HANDLER,
    payload: JSON.stringify(delivery),
    queue: DELIVERY_QUEUE,
    priority: 0,
    runAtMs: nowMs,
    retry: notification.test === true ? TEST_RETRY : RETRY,
    timeoutMs: DELIVERY_TIMEOUT_MS,
    sla: { startWithinMs: null, finishWithinMs: null },
    delivery: "at-least-once",
    tags: [channelTag(channel)],
    retention: RETENTION,
    concurrencyKey: null,
    traceId: null,
    fingerprint: null,
    ...(observer !== undefined && { observer }),
  };
}
