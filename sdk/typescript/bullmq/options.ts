/**
 * Options: the types of BullMQ that programs name. Fields mean what they mean there; differences.ts has the exceptions.
 * @module
 */
import type { ForkOptions } from "node:child_process";
import type { WorkerOptions as ThreadOptions } from "node:worker_threads";
import type { SubmitOptions } from "../client.ts";
import type { Unchecked } from "../client/handler_types.ts";

/** All fields may be left out, or be undefined. */
type Optional<Fields> = { [Name in keyof Fields]?: Fields[Name] | undefined };

/** Without an HTTP `url`, the variables `ORRERY_URL` and `ORRERY_KEY` apply, and the options of Redis aren't used. */
export interface RedisOptions extends
  Optional<{
    /** A node or its load balancer, as in `http://127.0.0.1:8080`, or several nodes with commas between them. */
    url: string;
    /** An API key. */
    key: string;
    host: string;
    port: number;
    retryStrategy: (times: number) => unknown;
    reconnectOnError: (error: Error) => unknown;
  }> {
  [option: string]: Unchecked;
}

export type ClusterOptions = RedisOptions;
export type ConnectionOptions = RedisOptions | { readonly duplicate: unknown };
export type RedisClient = Unchecked;
export type IRedisClient = RedisClient;
export type Telemetry<_Context = unknown> = object;

export type FinishedStatus = "completed" | "failed";
export type JobState =
  | FinishedStatus
  | "active"
  | "delayed"
  | "prioritized"
  | "waiting"
  | "waiting-children";
export type JobType = JobState | "paused" | "repeat" | "wait";
export type JobProgress = string | boolean | number | object;

export interface BackoffOptions extends Optional<{ delay: number; jitter: number }> {
  type: string;
}

/** Returns the delay of the retry in ms, or -1 for none. */
export type BackoffStrategy = (
  attemptsMade: number,
  type?: string,
  error?: Error,
  job?: Unchecked,
) => Promise<number> | number;

/** `age` is in seconds. */
export interface KeepJobs extends Optional<{ age: number; count: number; limit: number }> {}

export interface DeduplicationOptions
  extends Optional<{ ttl: number; extend: boolean; replace: boolean; keepLastIfActive: boolean }> {
  id: string;
}

export interface RepeatOptions extends
  Optional<{
    pattern: string;
    every: number;
    key: string;
    limit: number;
    immediately: boolean;
    offset: number;
    tz: string;
    utc: boolean;
    startDate: Date | string | number;
    endDate: Date | string | number;
    jobId: string;
    count: number;
  }> {}

/** What Orrery has beyond BullMQ, as in `client.submit`. */
export type OrreryOptions = Pick<
  SubmitOptions,
  "concurrencyKey" | "delivery" | "expires" | "metadata" | "sla" | "tags" | "timeout"
>;

export interface DefaultJobOptions extends
  Optional<{
    timestamp: number;
    priority: number;
    delay: number;
    attempts: number;
    backoff: number | BackoffOptions;
    lifo: boolean;
    removeOnComplete: boolean | number | KeepJobs;
    removeOnFail: boolean | number | KeepJobs;
    keepLogs: number;
    stackTraceLimit: number;
    sizeLimit: number;
    orrery: OrreryOptions;
  }> {}

export interface BaseJobOptions extends
  DefaultJobOptions,
  Optional<{
    jobId: string;
    repeat: RepeatOptions;
    repeatJobKey: string;
    prevMillis: number;
    parent: ParentOptions;
  }> {}

export interface JobsOptions extends
  BaseJobOptions,
  Optional<{
    deduplication: DeduplicationOptions;
    debounce: DeduplicationOptions;
    continueParentOnFailure: boolean;
    failParentOnFailure: boolean;
    ignoreDependencyOnFailure: boolean;
    removeDependencyOnFailure: boolean;
    telemetry: { metadata?: string; omitContext?: boolean };
  }> {}

export type BulkJobOptions = Omit<JobsOptions, "repeat">;
export type JobSchedulerTemplateOptions = Omit<
  JobsOptions,
  "jobId" | "repeat" | "delay" | "deduplication" | "debounce"
>;

export interface JobSchedulerJson<Data = Unchecked> extends
  Optional<{
    id: string | null;
    iterationCount: number;
    limit: number;
    startDate: number;
    endDate: number;
    tz: string;
    pattern: string;
    every: number;
    next: number;
    offset: number;
    template: JobSchedulerTemplateJson<Data>;
  }> {
  key: string;
  name: string;
}

export interface RepeatableJob {
  key: string;
  name: string;
  id?: string | null;
  endDate: number | null;
  tz: string | null;
  pattern: string | null;
  every?: string | null;
  next?: number | undefined;
}

export interface AdvancedRepeatOptions
  extends Optional<{ repeatStrategy: unknown; repeatKeyHashAlgorithm: string }> {}

export interface AdvancedOptions
  extends AdvancedRepeatOptions, Optional<{ backoffStrategy: BackoffStrategy }> {}

export interface QueueBaseOptions extends
  Optional<{
    connection: ConnectionOptions;
    /** Any other than `bull` becomes the queue's namespace. */
    prefix: string;
    telemetry: Telemetry;
    blockingConnection: boolean;
    skipVersionCheck: boolean;
    skipWaitingForReady: boolean;
  }> {}

export interface QueueOptions extends
  QueueBaseOptions,
  Optional<{
    defaultJobOptions: DefaultJobOptions;
    streams: { events: { maxLen: number } };
    skipMetasUpdate: boolean;
    settings: AdvancedRepeatOptions;
  }> {}

export interface QueueEventsOptions
  extends
    QueueBaseOptions,
    Optional<{ autorun: boolean; lastEventId: string; blockingTimeout: number }> {}

export interface RateLimiterOptions {
  max: number;
  duration: number;
}

export interface SandboxedOptions extends
  Optional<
    {
      useWorkerThreads: boolean;
      workerForkOptions: ForkOptions;
      workerThreadsOptions: ThreadOptions;
    }
  > {}

export interface WorkerOptions extends
  SandboxedOptions,
  QueueBaseOptions,
  Optional<{
    name: string;
    autorun: boolean;
    concurrency: number;
    limiter: RateLimiterOptions;
    lockDuration: number;
    removeOnComplete: KeepJobs;
    removeOnFail: KeepJobs;
    settings: AdvancedOptions;
    metrics: MetricsOptions;
    maximumRateLimitDelay: number;
    maxStartedAttempts: number;
    maxStalledCount: number;
    stalledInterval: number;
    skipStalledCheck: boolean;
    skipLockRenewal: boolean;
    lockRenewTime: number;
    drainDelay: number;
    runRetryDelay: number;
  }> {}

export interface ObliterateOpts extends Optional<{ force: boolean; count: number }> {}

export interface RetryOptions
  extends Optional<{ resetAttemptsMade: boolean; resetAttemptsStarted: boolean }> {}

export type DebounceOptions = DeduplicationOptions;
export type QueueEventsProducerOptions = QueueBaseOptions;

export interface QueueSchedulerOptions
  extends
    QueueBaseOptions,
    Optional<{ autorun: boolean; maxStalledCount: number; stalledInterval: number }> {}

export interface JobSchedulerTemplateJson<Data = Unchecked> {
  data?: Data;
  opts?: JobSchedulerTemplateOptions;
}

export interface QueueMeta
  extends
    Optional<RateLimiterOptions & { concurrency: number; paused: boolean; version: string }> {}

export interface MetricsOptions extends Optional<{ maxDataPoints: number }> {}

export interface Metrics {
  meta: { count: number; prevTS: number; prevCount: number };
  data: number[];
  count: number;
}

/** What `job.asJSON` returns. */
export interface JobJson
  extends
    Record<"id" | "name" | "data" | "failedReason" | "stacktrace" | "returnvalue", string>,
    Record<"attemptsMade" | "attemptsStarted" | "timestamp" | "stalledCounter", number>,
    Optional<Record<"finishedOn" | "processedOn", number>>,
    Optional<Record<"parentKey" | "repeatJobKey" | "deduplicationId" | "processedBy", string>> {
  opts: JobsOptions;
  progress: JobProgress;
  parent?: ParentKeys;
}

export interface GetNextJobOptions extends Optional<{ block: boolean }> {}

export interface IoredisListener {
  "ioredis:close": () => void;
}

export type JobSchedulerJobOptions = JobsOptions;
export type JobJsonSandbox = JobJson & { queueName: string; prefix: string };

export interface ParentOptions {
  id: string;
  /** With its prefix, as in `queueQualifiedName`. */
  queue: string;
}

export interface ParentKeys {
  id?: string;
  queueKey: string;
  fpof?: boolean;
  rdof?: boolean;
  idof?: boolean;
  cpof?: boolean;
}
