/**
 * JobSpec: a user's request, with every default filled in. It is a job's immutable body.
 *
 * Not here: how requests are validated (gateway/schemas), how specs are stored (codec.ts).
 * @module
 */

import type { DefaultOptions } from "./default_options.ts";
import type { ActorId } from "../../runtime/ids.ts";

/** The rules for retries. */
export interface RetryPolicy {
  /** Attempts in all, the first included: 1 to 100. */
  readonly attempts: number;
  readonly backoff: "exponential" | "fixed";
  /** Delay before the second attempt, ms. */
  readonly baseMs: number;
  /** The factor from one delay to the next (exponential). */
  readonly factor: number;
  /** The longest delay, ms. */
  readonly maxMs: number;
  /** 0 to 1: the random part of the delay, up or down. */
  readonly jitter: number;
  /** If not empty, only errors of these names are retried. */
  readonly on: readonly string[];
  /** Errors of these names are never retried. */
  readonly notOn: readonly string[];
  /**
   * Whether the policy is the job's own, or comes from its handler or the default, which may change; absent: it is the
   * job's own if it differs from the default.
   */
  readonly asked?: boolean;
  /** The rules in which a job's own policy still follows its handler; absent: none. */
  readonly inherited?: readonly RetryRule[];
}

/** The rules of a policy, as requests name them. */
export const RETRY_RULES = [
  "attempts",
  "backoff",
  "base",
  "factor",
  "max",
  "jitter",
  "on",
  "notOn",
] as const;

export type RetryRule = typeof RETRY_RULES[number];

/** What becomes of a job that gets no further attempt (failure/exhaustion.ts). */
export type Exhausted = "fail" | "hold";

/** The deadlines of a job, ms after `runAtMs`; null and absent: none. */
export interface SlaSpec {
  readonly startWithinMs: number | null;
  /** Until its end, however it ends. */
  readonly finishWithinMs: number | null;
  /** Until it has completed: a failure or a cancellation does not count. */
  readonly succeedWithinMs?: number;
  /** Until it is cancelled, unless it has ended (deadlines/cancel_after.ts). */
  readonly cancelAfterMs?: number;
}

/** Until when a job may begin: a time after it is due, or an absolute time (ms, wall clock). */
export type Expiry = { readonly afterMs: number } | { readonly atMs: number };

/** An API key's limits for its jobs, and for those that they submit; null: none. */
export interface JobLimits {
  /** Names of the only handlers that may be used. */
  readonly handlers: readonly string[] | null;
  /** How many jobs may wait at most in the key's queues when one is submitted. */
  readonly waitingMax: number | null;
}

/** The list of a collected job (collect/list.ts). Its wait and size are those of its first item. */
export interface ItemList {
  readonly key: string | null;
  readonly waitMs: number;
  /** The most items, and the most bytes of its JSON text. */
  readonly size: number;
  readonly bytesMax: number;
  /** 0: this is the submission of an item, which is the payload. */
  readonly count: number;
  /** Of an item that names options (collect/variant_driver.ts). Empty: they are its handler's. */
  readonly variant?: string;
  /**
   * Present while it takes items: the ids of those that it has, how many lines of its journal it includes, and its size,
   * which would be dear to count for each item.
   */
  readonly open?: { readonly ids: string; readonly lines: number; readonly bytes: number };
}

/** An accepted job. */
export interface JobSpec {
  readonly name: string;
  /** JSON text, at most `VALUE_BYTES_MAX`. */
  readonly payload: string;
  readonly queue: string;
  /** 0 to 9, 9 first. */
  readonly priority: number;
  /** Nobody has named its priority, so it can get that of the job before it (passed_priority.ts). */
  readonly followsPriority?: true;
  /** When it should first run (ms, wall clock). */
  readonly runAtMs: number;
  /** Once it is due, it goes before the jobs that became due after its creation (kept_place.ts). */
  readonly keepsPlace?: true;
  readonly retry: RetryPolicy;
  /** Its own `retry.exhausted`; absent: its handler's. It is no part of the policy, because `inherit` doesn't apply to it. */
  readonly exhausted?: Exhausted;
  /** Per attempt, ms; null: the handler's own, if any. */
  readonly timeoutMs: number | null;
  /** The longest time in which an attempt stores no progress, ms; absent: its handler decides. */
  readonly idleTimeoutMs?: number;
  readonly sla: SlaSpec;
  readonly delivery: "at-least-once" | "at-most-once";
  /** It has asked for at-least-once itself, so its handler's `delivery` doesn't apply. */
  readonly hasOwnDelivery?: true;
  /** How often its handler may postpone it; absent: as often as the handler declares, or without limit. */
  readonly maxPostponements?: number;
  /** Its payload is a list of items. False: the list was submitted as a whole. */
  readonly collect?: ItemList | false;
  /** As requested: repeated ones are dropped when the job is created. */
  readonly tags: readonly string[];
  /** How long it is kept after its end, ms; a cancelled job is kept like a failed one. */
  readonly retention: { readonly completedMs: number; readonly failedMs: number };
  readonly concurrencyKey: string | null;
  /**
   * `caller`: it has its key from a job that created it, and takes no place in that key's order. `declined`: its
   * handler has asked for none. `submitter`: it has inherited an ordered key, and takes a place in it when it is due
   * (submitting/inherited_keys.ts).
   */
  readonly keyOrigin?: "caller" | "declined" | "submitter";
  /** The ordered keys whose turn the jobs that wait for it had when it was created, and their unique key (submitting/callers_turns.ts). */
  readonly callersTurns?: readonly string[];
  /** It is a retried undo that takes its place in the first of those ordered keys for which it has no ticket below. */
  readonly retakesTurn?: true;
  /** With these, it has the turns of the first of those keys; empty: that one needs none (submitting/retried_undo.ts). */
  readonly retakenTickets?: readonly string[];
  /** W3C trace id (32 hex digits) of the request that created it; null without tracing. */
  readonly traceId: string | null;
  /** The span of its submission (16 hex digits), the parent of its attempts' spans; absent: they are not traced. */
  readonly parentSpanId?: string;
  /** The headers of the submitter's tracing library, for that of a worker; absent: none. */
  readonly traceContext?: NamedTexts;
  /** The application's own values, such as a request's id; absent: none. */
  readonly metadata?: NamedTexts;
  /** SHA-256 of the canonical request, hex, when it came with an Idempotency-Key; else null. */
  readonly fingerprint: string | null;
  /** Its unique key, after its queue and a NUL if its submitter has namespaces; absent: none, or from before 0.6.0. */
  readonly uniqueKey?: string;
  /** Its place among the `queue-one` calls from SQL (call_order.ts); absent: it is no such call. */
  readonly callOrder?: string;
  /** A random text in its idempotency keys, which tells them from those of earlier jobs with its id; absent: none. */
  readonly incarnation?: string;
  /** The recurring schedule that created it; absent: none. */
  readonly scheduleId?: string;
  /** Its nominal time, ms; absent: `runAtMs`. */
  readonly nominalAtMs?: number;
  /** The actor that is notified when the job ends; absent: none. Its kind is the part after the `@`. */
  readonly observer?: ActorId;
  /** The flow that created it; absent: none. */
  readonly flowId?: string;
  /** The results of its parents in the flow: JSON text; absent: it has no parents. */
  readonly parents?: string;
  /** It is cancelled if no attempt has begun by then (expiry.ts); absent: it waits without limit. */
  readonly expiry?: Expiry;
  /** The job whose attempt submitted it; absent: none. */
  readonly submittedBy?: ActorId;
  /** That job has called it, and gets its error. Children that 0.10.0 or earlier has created lack this. */
  readonly isAttached?: true;
  /** The handlers whose `onFailure` has led to it, one after the other; absent: it is not for a failure. */
  readonly failedHandlers?: readonly string[];
  /** The namespaces of the submitting API key: jobs that it submits can't go elsewhere; absent: no restriction. */
  readonly namespaces?: readonly string[];
  /** The limits of that key; absent: none. */
  readonly limits?: JobLimits;
  /** Who submitted it: a key's name, or `jwt:` and a subject; absent: no authentication was required. */
  readonly submitter?: string;
}

export type NamedTexts = Readonly<Record<string, string>>;

/** Changes of a job; absent fields stay. */
export interface JobChanges {
  readonly runAtMs?: number;
  /** JSON text. */
  readonly payload?: string;
  readonly priority?: number;
  readonly queue?: string;
  readonly concurrencyKey?: string | null;
  readonly tags?: readonly string[];
  readonly timeoutMs?: number | null;
  readonly idleTimeoutMs?: number | null;
  /** Absent fields stay. */
  readonly retry?: Partial<RetryPolicy>;
  readonly exhausted?: Exhausted;
  /** Null: it does not expire. */
  readonly expiry?: Expiry | null;
}

/** Changes that a job takes in any state; absent fields stay. Texts are JSON, except those of the log. */
export interface JobAmendment {
  readonly payload?: string;
  readonly status?: string;
  readonly checkpoint?: string;
  readonly log?: readonly string[];
  /** Its next attempt waits for its upfront flows. */
  readonly parks?: boolean;
  readonly retention?: Partial<JobSpec["retention"]>;
  /** For the job service, which asks the key. */
  readonly releasesKey?: boolean;
}

/** The default retry policy: three attempts within a few seconds. */
export const RETRY_DEFAULT: RetryPolicy = {
  attempts: 3,
  backoff: "exponential",
  baseMs: 1_000,
  factor: 2,
  maxMs: 3_600_000,
  jitter: 0.2,
  on: [],
  notOn: [],
};

/** The default retention: 3 days, and 14 after a failure. */
export const RETENTION_DEFAULT: JobSpec["retention"] = {
  completedMs: 3 * 86_400_000,
  failedMs: 14 * 86_400_000,
};

/** The default queue. */
export const QUEUE_DEFAULT = "default";

/** The defaults of a job template, which lacks only its handler. */
export const TEMPLATE_DEFAULTS: Omit<JobSpec, "name" | "runAtMs" | "traceId" | "fingerprint"> = {
  payload: "null",
  queue: QUEUE_DEFAULT,
  priority: 0,
  retry: RETRY_DEFAULT,
  timeoutMs: null,
  sla: { startWithinMs: null, finishWithinMs: null },
  delivery: "at-least-once",
  tags: [],
  retention: RETENTION_DEFAULT,
  concurrencyKey: null,
};

/** The defaults of a job, which lacks only its handler and its time. */
export const SPEC_DEFAULTS: Omit<JobSpec, "name" | "runAtMs"> = {
  ...TEMPLATE_DEFAULTS,
  traceId: null,
  fingerprint: null,
};

/** Most tags of one job: with the job's own labels they stay well within a snapshot's 40. */
export const TAGS_MAX = 20;

/** The job of each fire, without the fields that the fire sets. */
export type JobTemplate =
  & Omit<
    JobSpec,
    | "runAtMs"
    | "keepsPlace"
    | "nominalAtMs"
    | "traceId"
    | "parentSpanId"
    | "fingerprint"
    | "scheduleId"
    | "observer"
    | "flowId"
    | "parents"
    | "submittedBy"
    | "isAttached"
    | "failedHandlers"
  >
  & {
    /** For a schedule: the options that its request or declaration has named. The others follow its handler and the node. */
    readonly ownOptions?: DefaultOptions;
  };
