/**
 * WebhookEvent: what a job's transition is to those who follow jobs from outside.
 *
 * Invariants: webhook.NW2. A change of a job is one event with an id of its own, however often it is sent. webhook.NW3.
 * Jobs in queues of the program's own have no events.
 * @module
 */
import { firstChars } from "../../runtime/cut.ts";
import type { JobEvent } from "../job/events.ts";
import type { JobState, JobStateName } from "../job/state.ts";
import { isOwnTraffic } from "../queue/own_traffic.ts";
import { webhookEventId } from "./ids.ts";

/** One event: the job as the change left it, without payload and result, which may be large or secret. */
export interface WebhookEvent {
  /** An event that is sent twice has one id (webhook.NW2). */
  readonly id: string;
  /** Only its progress or its status changed. */
  readonly progressOnly: boolean;
  readonly atMs: number;
  readonly job: {
    readonly id: string;
    readonly name: string;
    readonly queue: string;
    readonly state: JobStateName;
    readonly before: JobStateName;
    readonly tags: readonly string[];
    readonly attempt: number;
    readonly maxAttempts: number;
    readonly node: string | null;
    readonly progress: number | null;
    /** JSON text; absent: it has none. */
    readonly status?: string;
    readonly runAtMs: number;
    readonly startedAtMs: number | null;
    readonly finishedAtMs: number | null;
    readonly error: { readonly name: string; readonly message: string } | null;
    readonly scheduleId: string | null;
    readonly flowId: string | null;
    readonly version: number;
  };
}

/** Longest message of an error that is sent, characters; the rest is cut. */
const ERROR_CHARS_MAX = 1_000;

/** The event that a transition is; undefined: neither state, progress nor status changed, or it is nobody's (webhook.NW3). */
export function webhookEventOf(
  { id, version, atMs, before, after }: JobEvent,
): WebhookEvent | undefined {
  const progressOnly = before.state === after.state;
  const hasProgress = before.progress !== after.progress && after.progress !== null;
  if (progressOnly && !hasProgress && before.status === after.status) return;
  const { spec, createdAtMs } = after;
  if (isOwnTraffic(spec)) return;
  const { runAtMs, startedAtMs, finishedAtMs, progress, maxAttempts, state } = after;
  const last = after.running ?? after.attempts.at(-1);
  return {
    id: webhookEventId(id, { createdAtMs, version }),
    progressOnly,
    atMs,
    job: {
      id,
      name: spec.name,
      queue: spec.queue,
      state,
      before: before.state,
      tags: spec.tags,
      attempt: last?.number ?? 0,
      node: last?.node ?? null,
      maxAttempts,
      progress,
      ...(after.status !== undefined && { status: after.status }),
      runAtMs,
      startedAtMs,
      finishedAtMs,
      error: errorOf(after),
      scheduleId: spec.scheduleId ?? null,
      flowId: spec.flowId ?? null,
      version,
    },
  };
}

function errorOf({ error }: JobState): WebhookEvent["job"]["error"] {
  return error && {
    name: error.name.toWellFormed(),
    message: firstChars(error.message, ERROR_CHARS_MAX).toWellFormed(),
  };
}
