/**
 * ApiTypes: the shapes of the API. `deno task docs` writes them from its schemas.
 * @module
 */

/** `Job` of the OpenAPI document. */
export interface Job {
  readonly id: JobId;
  readonly name: string;
  readonly queue: string;
  readonly state: JobStateName;
  readonly priority: number;
  readonly payload: unknown;
  readonly result: unknown;
  readonly checkpoint: unknown;
  readonly error: ErrorReport | null;
  /** The failure group of a failed job. */
  readonly failure: string | null;
  readonly progress: number | null;
  readonly createdAt: string;
  readonly runAt: string;
  /** Unless it has begun by then it is cancelled. */
  readonly expiresAt: string | null;
  readonly startedAt: string | null;
  readonly finishedAt: string | null;
  readonly attempt: number;
  readonly maxAttempts: number;
  readonly attempts: readonly Attempt[];
  readonly sla: {
    readonly startBy: string | null;
    readonly finishBy: string | null;
    readonly succeedBy: string | null;
    readonly breached: readonly ("start" | "finish" | "success")[];
  };
  readonly tags: readonly string[];
  readonly scheduleId: string | null;
  readonly flowId: string | null;
  /** The job whose handler submitted it. */
  readonly submittedBy: string | null;
  /** Ids of the jobs that its handler submitted with its successful end. */
  readonly submitted: readonly string[];
  /** The key, `jwt:` and the subject, or `oidc:` and who signed in. */
  readonly submitter: string | null;
  /** Who changed it last, or had it run again or at once. */
  readonly changedBy: string | null;
  /** Who cancelled it last. */
  readonly cancelledBy: string | null;
  readonly shard: number;
  readonly node: string | null;
  readonly traceId: string | null;
  /** Why a due job does not run yet. */
  readonly waiting: {
    readonly reason: "handler-unknown" | "queue-paused" | "concurrency-limit" | "rate-limit" | "no-free-slot";
    readonly detail: string;
  } | null;
  readonly delivery: "at-least-once" | "at-most-once";
  readonly retry: {
    readonly attempts: number;
    readonly backoff: "exponential" | "fixed";
    /** Milliseconds. */
    readonly base: number;
    readonly factor: number;
    /** Milliseconds. */
    readonly max: number;
    readonly jitter: number;
    readonly on: readonly string[];
    readonly notOn: readonly string[];
  };
  readonly timeout: number | null;
  readonly retention: {
    /** Milliseconds. */
    readonly completed: number;
    /** Milliseconds. */
    readonly failed: number;
  };
  readonly concurrencyKey: string | null;
  /** One more with every change. */
  readonly version: number;
  /** What may surprise whoever asked for it so. */
  readonly warnings?: readonly string[];
}

/** In a path, write `/` as `,` or `%2F`. */
export type JobId = string;

/** `JobStateName` of the OpenAPI document. */
export type JobStateName = "scheduled" | "pending" | "running" | "retrying" | "completed" | "failed" | "cancelled";

/** `ErrorReport` of the OpenAPI document. */
export interface ErrorReport {
  readonly name: string;
  readonly message: string;
  readonly stack?: string;
  /** As systems and libraries number their errors: ECONNREFUSED, 23505. */
  readonly code?: string | number;
  /** What else they say of it: status, errno, constraint, stderr. */
  readonly details?: Readonly<Record<string, string | number | boolean>>;
  /** What led to it. */
  readonly cause?: ErrorReport;
  /** Those that it gathers. */
  readonly errors?: readonly ErrorReport[];
}

/** `Attempt` of the OpenAPI document. */
export interface Attempt {
  readonly number: number;
  readonly node: string;
  readonly startedAt: string;
  readonly finishedAt: string;
  /** An interrupted one is repeated under its number, and so is one by which the handler postponed the job: its error is named Postponed. */
  readonly outcome: "ok" | "error" | "timeout" | "lost" | "cancelled" | "interrupted";
  readonly error: ErrorReport | null;
}

/** `JobEvent` of the OpenAPI document. */
export interface JobEvent {
  readonly jobId: JobId;
  readonly version: number;
  readonly state: JobStateName;
  readonly name: string;
  readonly queue: string;
  readonly attempt: number;
  readonly progress: number | null;
  /** How late the attempt under way was started, ms. */
  readonly lag: number | null;
  readonly at: string;
}

/** `JobCounts` of the OpenAPI document. */
export interface JobCounts {
  readonly states: Readonly<Record<"scheduled" | "pending" | "running" | "retrying" | "completed" | "failed" | "cancelled", number>>;
  readonly queues: Readonly<Record<string, Readonly<Record<"scheduled" | "pending" | "running" | "retrying" | "completed" | "failed" | "cancelled", number>>>>;
  readonly total: number;
}

/** `JobLog` of the OpenAPI document. */
export interface JobLog {
  readonly lines: readonly ({
    readonly n: number;
    readonly text: string;
  })[];
  /** Ask with after= this for later lines. */
  readonly next: number;
}

/** `JobHistory` of the OpenAPI document. */
export interface JobHistory {
  readonly from: string;
  readonly to: string;
  /** From one point to the next, ms. */
  readonly step: number;
  readonly total: JobStats;
  /** Oldest first. The last step is under way. */
  readonly points: readonly HistoryPoint[];
  /** With `by`: busiest first, 500 names at most. */
  readonly groups: readonly HistoryGroup[];
}

/** `JobStats` of the OpenAPI document. */
export interface JobStats {
  readonly completed: number;
  /** Jobs that failed for good. */
  readonly failed: number;
  readonly cancelled: number;
  /** Attempts that failed or were lost, and are repeated. */
  readonly retried: number;
  /** From due to started; null: nothing started. */
  readonly lag: Durations | null;
  /** Of attempts that returned, threw or timed out. */
  readonly runTime: Durations | null;
}

/** Of `count` attempts, in ms. Percentiles are estimates. */
export interface Durations {
  readonly count: number;
  readonly mean: number;
  readonly p50: number;
  readonly p95: number;
  readonly p99: number;
  readonly max: number;
}

/** `HistoryPoint` of the OpenAPI document. */
export interface HistoryPoint {
  /** When the step begins. */
  readonly at: string;
  readonly completed: number;
  /** Jobs that failed for good. */
  readonly failed: number;
  readonly cancelled: number;
  /** Attempts that failed or were lost, and are repeated. */
  readonly retried: number;
  /** From due to started; null: nothing started. */
  readonly lag: Durations | null;
  /** Of attempts that returned, threw or timed out. */
  readonly runTime: Durations | null;
}

/** `HistoryGroup` of the OpenAPI document. */
export interface HistoryGroup {
  /** The handler or queue; null: all that there was no room for. */
  readonly key: string | null;
  readonly total: JobStats;
  /** For each of the points. */
  readonly completed: readonly number[];
  /** For each of the points. */
  readonly failed: readonly number[];
}

/** `JobRequest` of the OpenAPI document. */
export interface JobRequest {
  /** The handler's name. */
  readonly name: string;
  /** Any JSON, at most 256 KiB. */
  readonly payload?: unknown;
  /** The queue. If omitted: the queue of the API key, or `default`. */
  readonly queue?: string;
  /** 9 goes first. */
  readonly priority?: number;
  readonly retry?: RetryRequest;
  /** The longest that an attempt may take. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 1 ms to 604800000 ms. */
  readonly timeout?: number | string;
  /** A job that has not begun by then is cancelled: a duration, counted from when it is due, or a time. One that has begun is retried as ever. */
  readonly expires?: number | string;
  /** By when it is to have started, ended (however) and completed, after its time. What is missed is noted at once, and raised as an alert. */
  readonly sla?: {
    /** Alert when it has not started that long after its time. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
    readonly startWithin?: number | string;
    /** Alert when it has not ended that long after its time. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
    readonly finishWithin?: number | string;
    /** Alert when it has not completed that long after its time. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
    readonly succeedWithin?: number | string;
  };
  /** Whether a lost attempt is made again. */
  readonly delivery?: "at-least-once" | "at-most-once";
  /** A tag. */
  readonly tags?: readonly string[];
  readonly retention?: {
    /** How long it is kept when it has completed. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
    readonly completed?: number | string;
    /** How long it is kept when it has failed or was cancelled. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
    readonly failed?: number | string;
  };
  /** One of a tenant, say: the queue's limits of each key hold for it. */
  readonly concurrencyKey?: string;
  /** An id of your own. */
  readonly id?: JobId;
  /** Start then, as in 2027-01-01T00:00:00Z. */
  readonly runAt?: Instant;
  /** Start that much later. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
  readonly delay?: number | string;
  /** While a job of the key is not over, there is no other. */
  readonly unique?: {
    readonly key: string;
    /** From a job's acceptance on no other one of the key, though it be completed. */
    readonly window?: number | string;
    /** queue-one: while the job of the key runs, one more waits for its end, which is the latest of those that come meanwhile. */
    readonly onConflict?: "reject" | "keep" | "replace" | "queue-one";
  };
  /** Of the submissions of the key, the last runs after `wait`. */
  readonly debounce?: {
    readonly key: string;
    /** ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 1 ms to 315619200000 ms. */
    readonly wait: number | string;
    /** From the first submission on, however many follow. */
    readonly maxWait?: number | string;
  };
  /** One run per period: the first at once, the last at its end. */
  readonly throttle?: {
    readonly key: string;
    /** ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 1 ms to 315619200000 ms. */
    readonly every: number | string;
  };
  /** Makes it the job of a new recurring schedule, under the id. */
  readonly schedule?: ScheduleTiming;
}

/** `RetryRequest` of the OpenAPI document. */
export interface RetryRequest {
  /** Attempts in all, the first included. */
  readonly attempts?: number;
  /** Whether delays between attempts grow. */
  readonly backoff?: "exponential" | "fixed";
  /** The delay before the first retry. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
  readonly base?: number | string;
  /** By how much delays grow. */
  readonly factor?: number;
  /** The longest delay between attempts. ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 0 ms to 315619200000 ms. */
  readonly max?: number | string;
  /** The share by which delays vary. */
  readonly jitter?: number;
  /** Only errors of these names are retried. */
  readonly on?: readonly string[];
  /** Errors of these names are never retried. */
  readonly notOn?: readonly string[];
}

/** ISO 8601 with a zone, 1970 to 2199. */
export type Instant = string;

/** `ScheduleTiming` of the OpenAPI document. */
export interface ScheduleTiming {
  /** How the rule is read; 1: as schedules were that were made before there were readings. */
  readonly reading?: 1 | 2;
  /** 5 or 6 fields, with names, L, # and W, or a macro such as @daily. */
  readonly cron?: string;
  /** Whose cron text it is: they differ in their fields and the numbers of weekdays. */
  readonly dialect?: "crontab" | "quartz" | "eventbridge";
  /** ms as a number, or text like "250ms", "30s", "90 min", "1h30m", "7d", "2w", "PT30S"; 1000 ms to 315619200000 ms. */
  readonly every?: number | string;
  /** RFC 5545. */
  readonly rrule?: string;
  /** IANA name. */
  readonly timezone?: string;
  /** Nothing fires before. */
  readonly startAt?: ZonedMoment;
  /** Nothing fires after. */
  readonly endAt?: ZonedMoment;
  /** Fires in all. */
  readonly count?: number;
  /** By when each run must have succeeded: the first such local time after its own. */
  readonly succeedBy?: string;
  /** So many runs that fail in a row pause it; resuming counts anew. */
  readonly pauseAfterFailures?: number;
  /** So many runs that fail in a row raise `schedule.failing`; the next success resolves it. */
  readonly alertAfterFailures?: number;
  /** Each fire is late by up to this, at most a day; the same one always by the same. */
  readonly jitter?: number | string;
  /** The part of each day in which it fires, both ends included; an `every` begins anew with it. */
  readonly daily?: {
    readonly from: string;
    readonly to: string;
  };
  readonly overlap?: "skip" | "queue-one" | "queue-all" | "allow" | "cancel-previous";
  readonly misfire?: {
    readonly policy?: "fire-once" | "skip" | "catch-up";
    /** Older fires are never made up for. */
    readonly window?: number | string;
    /** Fires that a catch-up makes up for. */
    readonly max?: number;
  };
  readonly dst?: {
    /** If omitted: auto, or run-after with reading 1. */
    readonly gap?: "auto" | "run-after" | "skip";
    /** If omitted: auto, or first with reading 1. */
    readonly overlap?: "auto" | "first" | "last" | "both";
  };
  readonly exclude?: {
    /** Local dates on which nothing fires, or single times, like 2027-12-25T09:00. */
    readonly dates?: readonly string[];
    /** Names of calendars, on whose dates nothing fires. */
    readonly calendars?: readonly string[];
    /** True: Saturdays and Sundays are excluded dates too. */
    readonly weekends?: boolean;
    /** Where times of excluded dates go: to the nearest day from Monday to Friday that is not excluded. */
    readonly move?: "next-workday" | "previous-workday";
  };
}

/** must be an existing date and time from 1970 to 2199, like 2027-01-01T08:00 in the schedule's zone, or with a zone like 2027-01-01T08:00:00Z */
export type ZonedMoment = string;

/** `JobUpdate` of the OpenAPI document. */
export interface JobUpdate {
  readonly runAt?: Instant;
  /** From now on. */
  readonly delay?: number | string;
  /** Any JSON, at most 256 KiB. */
  readonly payload?: unknown;
  /** The queue. */
  readonly queue?: string;
  /** 9 goes first. */
  readonly priority?: number;
  /** What of it is left out stays. */
  readonly retry?: RetryRequest;
  /** Null: none. */
  readonly timeout?: number | string | null;
  /** Null: none. */
  readonly expires?: number | string | null;
  /** A tag. */
  readonly tags?: readonly string[];
  /** Null: none. */
  readonly concurrencyKey?: string | null;
}
