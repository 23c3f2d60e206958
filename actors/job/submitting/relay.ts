/**
 * Relay: the job that makes a submitted one in another shard: a job like any other, so what it is to make is durable
 * from the commit that completed the submitting job on, and is tried again until it is done.
 *
 * Invariant: continuation.RL1. What a relay makes is kept for `RELAYED_KEPT_MIN_MS` at least, so that a relay that is
 * repeated finds it, and makes no second one. Of an item, only the receipt is kept so long.
 * Not here: how it is made (services/jobs/submit/relay_handler.ts).
 * @module
 */
import { type ActorId, fnv1a } from "../../../runtime/ids.ts";
import { isItem } from "../collect/list.ts";
import type { Reservation } from "../../order/page.ts";
import type { DedupRule } from "../../unique/spec.ts";
import { type JobSpec, RETENTION_DEFAULT, type RetryPolicy } from "../spec.ts";
import { decodeBody, encodeBody } from "../stored/body.ts";
import type { Relay } from "./submission.ts";

/** The handler of these jobs, which every node has. */
export const RELAY_HANDLER = "orrery.submit";
/** Their queue: it has room of its own on every node, workers or not. */
export const RELAY_QUEUE = "orrery.submissions";
/** The shortest time that a relayed job is kept, ms: longer than a cluster is down. */
export const RELAYED_KEPT_MIN_MS = 3 * 86_400_000;
/** How long one attempt may take, ms. */
const TIMEOUT_MS = 15_000;

/** A store or a node that is away is tried again for some eight hours, at least every five minutes. */
const RETRY: RetryPolicy = {
  attempts: 100,
  backoff: "exponential",
  baseMs: 500,
  factor: 2,
  maxMs: 300_000,
  jitter: 0.2,
  on: [],
  notOn: [],
};

/** What a relay has to do. */
export interface RelayTask {
  readonly id: ActorId;
  readonly gate: DedupRule | null;
  readonly spec: JobSpec;
  /** When the relay was made, ms. */
  readonly atMs: number;
  /** The outbox entry that brings its commit's jobs into their ordered keys, if that has any (order.RV2). */
  readonly after?: ActorId;
  /** Reserved for what it makes (order/reservations.ts). */
  readonly place?: Reservation;
}

/** An errand as the relay's payload has it: `body` is a job's stored body, written for `atMs`. */
interface StoredRelayTask extends Omit<RelayTask, "spec"> {
  readonly body: string;
}

/** The relay that makes `spec` under `id`; it begins at `nowMs`. */
export function relayJob(
  spec: JobSpec,
  { id, gate, nowMs }: Pick<Relay, "gate"> & { readonly id: ActorId; readonly nowMs: number },
): JobSpec {
  const { completedMs, failedMs } = spec.retention;
  const retention = isItem(spec) ? spec.retention : {
    completedMs: Math.max(completedMs, RELAYED_KEPT_MIN_MS),
    failedMs: Math.max(failedMs, RELAYED_KEPT_MIN_MS),
  }; // (continuation.RL1)
  const task: StoredRelayTask = {
    id,
    gate,
    atMs: nowMs,
    body: encodeBody({ ...spec, retention }, nowMs),
  };
  return {
    name: RELAY_HANDLER,
    payload: JSON.stringify(task),
    queue: RELAY_QUEUE,
    priority: 0,
    runAtMs: nowMs,
    retry: RETRY,
    timeoutMs: TIMEOUT_MS,
    sla: { startWithinMs: null, finishWithinMs: null },
    delivery: "at-least-once",
    tags: [],
    // It has a copy of what is submitted: once that is made, nobody needs it.
    retention: { ...RETENTION_DEFAULT, completedMs: 0 },
    // The items of one job keep their order (collect.C3).
    concurrencyKey: isItem(spec) ? lineOf(spec) : null,
    traceId: spec.traceId,
    fingerprint: null,
    ...(spec.parentSpanId !== undefined && { parentSpanId: spec.parentSpanId }),
    ...(spec.submittedBy !== undefined && { submittedBy: spec.submittedBy }),
  };
}

/** The relays' queue is ordered, so those with this key run in the order of their creation. */
function lineOf({ submittedBy }: JobSpec): string {
  return `items-${fnv1a(submittedBy ?? "") >>> 0}`;
}

/** The relay, which knows where it stands in its ordered key. */
export function withOrder(relay: JobSpec, order: Pick<RelayTask, "after" | "place">): JobSpec {
  const task: StoredRelayTask = { ...JSON.parse(relay.payload), ...order };
  return { ...relay, payload: JSON.stringify(task) };
}

/** What a job is to make; undefined: it is no relay. */
export function relayTaskOf({ name, queue, payload }: JobSpec): RelayTask | undefined {
  const isRelay = name === RELAY_HANDLER && queue === RELAY_QUEUE;
  return isRelay ? readRelayTask(JSON.parse(payload)) : undefined;
}

/** What the payload of a relay asks for. */
export function readRelayTask(payload: unknown): RelayTask {
  const { body, ...task } = payload as StoredRelayTask;
  return { ...task, spec: decodeBody(body, task.atMs) };
}
