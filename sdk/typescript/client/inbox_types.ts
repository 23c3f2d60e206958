/**
 * ApiTypes: the shapes of the API. `deno task docs` writes them from its schemas.
 * @module
 */

/** `FailureGroups` of the OpenAPI document. */
export interface FailureGroups {
  readonly failures: readonly FailureGroup[];
  /** Failed jobs in other groups, or not grouped yet. */
  readonly unlisted: number;
}

/** `FailureGroup` of the OpenAPI document. */
export interface FailureGroup {
  /** For `failure` in a filter of jobs. */
  readonly id: string;
  readonly queue: string;
  readonly name: string;
  readonly count: number;
  readonly firstAt: string;
  readonly lastAt: string;
  /** The job that failed at `lastAt`. */
  readonly jobId: JobId;
  readonly error: ErrorReport | null;
  /** Where the handler threw it: `file:line`. */
  readonly location: string | null;
  readonly dismissed: boolean;
  readonly silence: {
    readonly until: string;
    readonly note: string | null;
  } | null;
}

/** In a path, write `/` as `,` or `%2F`. */
export type JobId = string;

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

/** `AlertRule` of the OpenAPI document. */
export interface AlertRule {
  readonly name: string;
  /** Those of the file can't be changed here. */
  readonly source: "file" | "api";
  readonly on: readonly ("job.failed" | "sla.start" | "sla.finish" | "schedule.missed" | "schedule.paused" | "schedule.failing" | "queue.backlog" | "failure-rate" | "node.lost" | "shard.quarantined" | "webhook.paused" | "store.down")[];
  readonly match: Readonly<Record<string, readonly string[]>>;
  readonly channels: readonly string[];
  readonly threshold: {
    readonly count: number;
    /** Milliseconds. */
    readonly window: number;
    readonly depth?: number;
    /** Milliseconds. */
    readonly age?: number;
    readonly rate: number;
    readonly minimum: number;
  };
  readonly groupBy?: readonly string[];
  /** Milliseconds. */
  readonly group: number;
  /** Milliseconds. */
  readonly throttle: number;
  /** Milliseconds. */
  readonly resolveAfter: number;
  readonly silence: readonly ({
    readonly from: string;
    readonly to: string;
    readonly days?: readonly string[];
    readonly timezone?: string;
  })[];
}

/** `AlertChannel` of the OpenAPI document. */
export interface AlertChannel {
  readonly name: string;
  readonly type: "slack" | "pagerduty" | "email" | "webhook" | "alertmanager";
  /** Those of the file can't be changed here. */
  readonly source: "file" | "api";
  /** Null: the address is in a file or a variable. */
  readonly host: string | null;
  readonly hasSecret: boolean;
  readonly from?: string;
  readonly to?: readonly string[];
  readonly requireTls?: boolean;
  /** Why the latest delivery or test failed; null after a success. */
  readonly lastError: {
    readonly message: string;
    readonly at: string;
    readonly jobId: string;
  } | null;
}

/** `AlertRuleRequest` of the OpenAPI document. */
export interface AlertRuleRequest {
  /** The rule's name, by default made of `on` and `channels`. Changing it starts new incidents. */
  readonly name?: string;
  /** Which events it is for. */
  readonly on: readonly ("job.failed" | "sla.start" | "sla.finish" | "schedule.missed" | "schedule.paused" | "schedule.failing" | "queue.backlog" | "failure-rate" | "node.lost" | "shard.quarantined" | "webhook.paused" | "store.down")[];
  /** Only for events with these labels: `queue`, `name`, `schedule`, `node`, `tag`, each a pattern with `*` or a list of patterns. */
  readonly match?: {
    readonly queue?: string | readonly string[];
    readonly name?: string | readonly string[];
    readonly schedule?: string | readonly string[];
    readonly node?: string | readonly string[];
    readonly webhook?: string | readonly string[];
    readonly tag?: string | readonly string[];
  };
  readonly threshold?: {
    /** Events within `window` that make an incident. */
    readonly count?: number;
    /** The period for `count` and `rate`. */
    readonly window?: number | string;
    /** `queue.backlog`: if more due jobs than this wait. 1000 unless `age` is given. */
    readonly depth?: number;
    /** `queue.backlog`: if the oldest has been due for longer than this. */
    readonly age?: number | string;
    /** `failure-rate`: if this part of the jobs that ended within `window` failed. */
    readonly rate?: number;
    /** `failure-rate`: if at least this many ended. */
    readonly minimum?: number;
  };
  /** Channels to notify. */
  readonly channels: readonly string[];
  /** Labels whose events form one incident; null: queue and name for jobs, otherwise the affected thing. */
  readonly groupBy?: readonly ("queue" | "name" | "schedule" | "node" | "webhook")[];
  /** How long to collect events before the first notification. */
  readonly group?: number | string;
  /** Minimum time between notifications of one incident. */
  readonly throttle?: number | string;
  /** Close an incident after this time without events. */
  readonly resolveAfter?: number | string;
  /** Periods without notifications; see docs/alerts.md. */
  readonly silence?: readonly ({
    readonly from: string;
    readonly to: string;
    readonly days?: readonly ("sun" | "mon" | "tue" | "wed" | "thu" | "fri" | "sat")[];
    readonly timezone?: string;
  })[];
}

/** `AlertChannelRequest` of the OpenAPI document. */
export interface AlertChannelRequest {
  readonly type: "slack" | "pagerduty" | "email" | "webhook" | "alertmanager";
  /** Left out: as before. Several Alertmanagers have spaces between them. */
  readonly url?: string;
  /** The routing key, password, signing secret or token. Left out: as before; null: none. */
  readonly secret?: string | null;
  readonly from?: string;
  readonly to?: readonly string[];
  readonly requireTls?: boolean;
}
