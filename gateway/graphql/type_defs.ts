/**
 * TypeDefs: the GraphQL schema. Names, states and shapes are those of the HTTP API, so docs/reference/api.md holds for both: the
 * types and arguments are written from its schemas (type_writer.ts); what is here is what GraphQL has besides.
 *
 * Fields are nullable but for ids: a key that may write and not read is told no more of what it wrote.
 * @module
 */
import type { z } from "../../deps.ts";
import {
  alertListQuery,
  alertResponseSchema,
  closeSchema,
  silenceSchema,
} from "../alerts/alert_schemas.ts";
import { channelResponseSchema, channelSchema } from "../alerts/channel_request.ts";
import { ruleResponseSchema } from "../alerts/rule_view.ts";
import { eventsQuery } from "../events/event_routes.ts";
import { failureListQuery, failuresResponseSchema } from "../jobs/failure_routes.ts";
import { flowListQuery } from "../flows/flow_request.ts";
import { flowResponseSchema } from "../flows/flow_responses.ts";
import { historyQuery } from "../history/history_route.ts";
import { historyResponseSchema } from "../history/history_view.ts";
import {
  countsQuery,
  jobActionSchema,
  jobListQuery,
  jobPurgeActionSchema,
  jobRetryActionSchema,
  jobRunActionSchema,
  logQuery,
  matchesQuery,
  selectionSchema,
} from "../jobs/job_filter.ts";
import { jobRequestSchema, retryRequestSchema } from "../jobs/job_request.ts";
import {
  actionResponseSchema,
  bulkResponseSchema,
  logResponseSchema,
  matchesResponseSchema,
} from "../jobs/job_responses.ts";
import { jobUpdateSchema } from "../jobs/job_update_request.ts";
import { uniqueQuery } from "../jobs/unique_routes.ts";
import { queueSettingsSchema } from "../queues/queue_settings.ts";
import {
  tenantDefaultsSchema,
  tenantListQuery,
  tenantSchema,
  tenantsSchema,
  tenantUpdateSchema,
} from "../tenants/tenant_schemas.ts";
import {
  backfillSchema,
  nextQuery,
  occurrencesQuery,
  pauseSchema,
  scheduleListQuery,
  scheduleRequestSchema,
  triggerQuery,
} from "../schedules/schedule_request.ts";
import {
  backfillResponseSchema,
  nextResponseSchema,
  occurrencesResponseSchema,
  scheduleResponseSchema,
  triggerResponseSchema,
} from "../schedules/schedule_responses.ts";
import {
  clusterResponseSchema,
  handlersResponseSchema,
  queueResponseSchema,
} from "../schemas/responses.ts";
import { jobEventSchema, jobResponseSchema } from "../jobs/job_view.ts";
import { type TypeHints, type TypeSource, TypeWriter } from "./type_writer.ts";

/** How GraphQL calls what has another name, or none, in the schemas; other objects are JSON. */
const NAMES: TypeHints["names"] = {
  JobStateName: "JobState",
  ErrorReport: "JobError",
  "JobError.code": "String",
  Attempt: "Attempt",
  Durations: "Durations",
  JobStats: "JobStats",
  HistoryPoint: "HistoryPoint",
  HistoryGroup: "HistoryGroup",
  RunTimeChange: "RunTimeChange",
  FailureGroup: "FailureGroup",
  PurgedDescendants: "PurgedDescendants",
  "Job.submittedBy": "ID",
  "Job.submitted": "ID",
  "Job.traceId": "String",
  "JobMatches.at": "String",
  "Job.waiting": "Waiting",
  OpenWait: "OpenWait",
  FanOutProgress: "FanOutProgress",
  "LogPage.lines": "LogLine",
  "BulkSubmission.jobs": "BulkJob",
  "BulkSubmission.errors": "BulkError",
  "BulkError.errors": "FieldProblem",
  "JobInput.sla": "SlaInput",
  "JobInput.retention": "RetentionInput",
  "JobInput.unique": "UniqueInput",
  "JobInput.signal": "SignalInput",
  "JobInput.debounce": "DebounceInput",
  "JobInput.throttle": "ThrottleInput",
  "JobInput.collect": "JSON",
  "Job.collected": "Collected",
  "Job.signals": "JobSignals",
  "Job.stream": "JobStream",
  RetryRequest: "RetryInput",
  "Flow.jobs": "FlowJob",
  "FlowJob.error": "JobError",
  "FlowJob.dependsOn": "FlowEdge",
  "Queue.name": "ID",
  "Queue.rate": "Rate",
  "Queue.perKey": "KeyLimits",
  "Queue.changes": "SettingChange",
  "Queue.inUse": "QueueUse",
  "KeyLimits.rate": "Rate",
  "QueueInput.rate": "RateInput",
  "QueueInput.perKey": "KeyLimitsInput",
  "KeyLimitsInput.rate": "RateInput",
  Tenant: "Tenant",
  TenantLimitSources: "TenantLimitSources",
  WiderTenantLimits: "WiderTenantLimits",
  "Tenant.rate": "Rate",
  "Tenant.inUse": "TenantUse",
  "TenantDefaults.rate": "Rate",
  "Tenants.rate": "Rate",
  "WiderTenantLimits.rate": "Rate",
  "TenantInput.concurrency": "JSON",
  "TenantInput.rate": "JSON",
  "Node.load": "NodeLoad",
  "NodeHandlers.node": "ID",
  "NodeHandlers.handlers": "Handler",
  "NodeHandlers.problems": "HandlerProblem",
  JobTemplateRequest: "JobInput",
  "ScheduleInput.reading": "Int",
  "ScheduleInput.startAt": "DateTime",
  "ScheduleInput.endAt": "DateTime",
  "ScheduleInput.misfire": "MisfireInput",
  "ScheduleInput.dst": "DstInput",
  "ScheduleInput.daily": "DailyInput",
  "ScheduleInput.exclude": "ExcludeInput",
};

const ALWAYS: TypeHints["always"] = {
  JobEvent: ["jobId"],
  BulkJob: ["index", "id"],
  BulkError: ["index"],
  Handler: ["name"],
  HandlerProblem: ["file", "problem"],
  NodeHandlers: ["node"],
};

/** The same for arguments and filters. Many are text in a URL, and others have had their type since a release. */
const ARGUMENT_NAMES: TypeHints["names"] = {
  JobStateName: "JobState",
  "*.failure": "ID",
  "*.where": "[String!]",
  "*.queued": "Boolean",
  "*.order": "Order",
  "*.rerunId": "String",
  "history.range": "HistoryRange",
  "history.by": "HistoryGrouping",
  "jobMatches.by": "MatchGrouping",
  "jobEvents.outcomes": "Boolean",
  "occurrences.after": "String",
  "logs.after": "Int",
};

const ARGUMENTS = new TypeWriter({ names: ARGUMENT_NAMES, always: {} })
  .input("JobFilter", { schema: selectionSchema });

/** A field whose arguments are the query or the body of its route. */
function field(name: string, schema: z.ZodType, options: Omit<TypeSource, "schema"> = {}): string {
  return `${name}${ARGUMENTS.arguments(name, { schema, ...options })}`;
}

/** The same for a route that has an id in its path. */
function byId(name: string, schema: z.ZodType): string {
  return field(name, schema, { more: "id: ID!" });
}

/** The same for a route over many jobs. The filters that all of these share are one argument. */
function byFilter(name: string, schema: z.ZodType): string {
  const shared = Object.keys(selectionSchema.shape);
  return field(name, schema, { more: "filter: JobFilter", without: shared });
}

const JOB_FIELDS = `
  ${field("logs", logQuery)}: LogPage
  schedule: Schedule
  flow: Flow
`;
const SCHEDULE_FIELDS = `
  ${field("next", nextQuery)}: [Fire!]
  ${field("occurrences", occurrencesQuery)}: OccurrencePage
  ${field("jobs", jobListQuery, { without: ["scheduleId"] })}: JobPage
`;

/** The types that are those of the API. */
function apiTypes(): string {
  return new TypeWriter({ names: NAMES, always: ALWAYS })
    .type("Job", { schema: jobResponseSchema, more: JOB_FIELDS })
    .type("JobEvent", { schema: jobEventSchema })
    .type("LogPage", { schema: logResponseSchema })
    .type("BulkSubmission", { schema: bulkResponseSchema })
    .type("BulkAction", { schema: actionResponseSchema })
    .type("JobMatches", { schema: matchesResponseSchema })
    .input("JobInput", { schema: jobRequestSchema, without: ["schedule"] })
    .input("JobUpdateInput", { schema: jobUpdateSchema })
    .type("Schedule", { schema: scheduleResponseSchema, more: SCHEDULE_FIELDS })
    .type("Fire", { schema: nextResponseSchema.shape.next.element })
    .type("Occurrence", { schema: occurrencesResponseSchema.shape.occurrences.element })
    .type("Triggered", { schema: triggerResponseSchema })
    .type("Backfilled", { schema: backfillResponseSchema })
    .input("ScheduleInput", { schema: scheduleRequestSchema })
    .type("Flow", { schema: flowResponseSchema })
    .type("JobHistory", { schema: historyResponseSchema })
    .type("Queue", { schema: queueResponseSchema })
    .input("QueueInput", { schema: queueSettingsSchema })
    .type("Tenant", { schema: tenantSchema })
    .type("TenantDefaults", { schema: tenantDefaultsSchema })
    .type("Tenants", { schema: tenantsSchema })
    .input("TenantInput", { schema: tenantUpdateSchema })
    .type("FailureGroups", { schema: failuresResponseSchema })
    .type("AlertRule", { schema: ruleResponseSchema })
    .type("AlertChannel", { schema: channelResponseSchema })
    .input("AlertChannelInput", { schema: channelSchema })
    .type("Incident", { schema: alertResponseSchema })
    .type("Node", { schema: clusterResponseSchema.shape.nodes.element })
    .type("NodeHandlers", { schema: handlersResponseSchema })
    .text;
}

const SCALARS = /* GraphQL */ `
  scalar JSON
  "ISO 8601 in UTC, as in 2027-01-01T00:00:00.000Z."
  scalar DateTime
  "Milliseconds, or text such as 30s, 2h, PT30S."
  scalar Duration

  enum JobState { scheduled pending running retrying completed failed cancelled }
  enum Order { newest oldest }
  enum HistoryRange { hour day week }
  enum HistoryGrouping { name queue }
  enum MatchGrouping { concurrencyKey priority waitingFor }
`;

/** Lists in place of pages and of objects whose keys are data, which GraphQL cannot select from. */
const LISTS = /* GraphQL */ `
  "A page may be short, even empty, before the end: only a null cursor ends a list."
  type JobPage { nodes: [Job!]! cursor: String previous: String }
  type SchedulePage { nodes: [Schedule!]! cursor: String }
  type OccurrencePage { nodes: [Occurrence!]! cursor: String }
  type FlowPage { nodes: [Flow!]! cursor: String }
  type IncidentPage { nodes: [Incident!]! cursor: String }
  type Counts { total: Int states: [StateCount!] queues: [QueueCount!] }
  type StateCount { state: JobState! count: Int! }
  type QueueCount { queue: String! states: [StateCount!]! }
  type Drained { id: ID state: String }
`;

const ROOTS = /* GraphQL */ `
  type Query {
    "Null if the job does not exist or the key may not see it."
    job(id: ID!): Job
    "The latest job of a unique key, while it is unfinished or holds the key. An API key with namespaces must give the queue."
    ${field("uniqueJob", uniqueQuery)}: Job
    ${field("jobs", jobListQuery)}: JobPage
    ${field("history", historyQuery)}: JobHistory
    ${field("counts", countsQuery)}: Counts
    ${byFilter("jobMatches", matchesQuery)}: JobMatches
    ${field("failures", failureListQuery)}: FailureGroups
    queue(name: ID!): Queue
    queues: [Queue!]
    tenant(key: ID!, namespace: String): Tenant
    "The default limits, and a page of the tenants that have their own."
    ${field("tenantLimits", tenantListQuery)}: Tenants
    schedule(id: ID!): Schedule
    ${field("schedules", scheduleListQuery)}: SchedulePage
    flow(id: ID!): Flow
    ${field("flows", flowListQuery)}: FlowPage
    ${field("alerts", alertListQuery)}: IncidentPage
    alertRules: [AlertRule!]
    alertChannels: [AlertChannel!]
    nodes: [Node!]
    handlers: [Handler!]
    handlerProblems: [HandlerProblem!]
  }
  type Mutation {
    "The job is durable when this returns. Safe to retry with an idempotencyKey."
    submitJob(job: JobInput!, idempotencyKey: String): Job
    "An invalid job is rejected without affecting the others."
    submitJobs(jobs: [JobInput!]!): BulkSubmission
    cancelJob(id: ID!): Job
    "Null if no job has the unique key."
    ${field("cancelUniqueJob", uniqueQuery)}: Job
    "fromStart discards saved steps and checkpoints, and also reruns a completed job. acceptChange lets a held job go on with its new code. fromStep runs that step again, and what came after it."
    ${byId("retryJob", retryRequestSchema)}: Job
    runJob(id: ID!): Job
    revokeJob(id: ID!): Job
    "Updates a waiting job."
    updateJob(id: ID!, changes: JobUpdateInput!): Job
    "Permanently deletes a finished job and returns its id."
    purgeJob(id: ID!): ID
    ${byFilter("cancelJobs", jobActionSchema)}: BulkAction
    ${byFilter("retryJobs", jobRetryActionSchema)}: BulkAction
    ${byFilter("runJobs", jobRunActionSchema)}: BulkAction
    ${byFilter("purgeJobs", jobPurgeActionSchema)}: BulkAction
    ${byFilter("dismissJobs", jobActionSchema)}: BulkAction
    ${byFilter("restoreJobs", jobActionSchema)}: BulkAction
    ${byId("silenceFailure", silenceSchema)}: FailureGroup
    "Creates a schedule. Fails if the id is already in use."
    createSchedule(schedule: ScheduleInput!): Schedule
    "Creates or replaces a schedule. Safe to retry."
    putSchedule(id: ID!, schedule: ScheduleInput!): Schedule
    deleteSchedule(id: ID!): Schedule
    ${byId("pauseSchedule", pauseSchema)}: Schedule
    resumeSchedule(id: ID!): Schedule
    ${byId("triggerSchedule", triggerQuery)}: Triggered
    ${byId("backfillSchedule", backfillSchema)}: Backfilled
    "flow is the body of POST /flow."
    submitFlow(flow: JSON!, idempotencyKey: String): Flow
    cancelFlow(id: ID!): Flow
    retryFlow(id: ID!): Flow
    setQueue(name: ID!, settings: QueueInput!): Queue
    resetQueue(name: ID!, dryRun: Boolean): Queue
    setTenant(key: ID!, limits: TenantInput!, namespace: String): Tenant
    "Removes a tenant's own limits. Its jobs stay."
    deleteTenant(key: ID!, namespace: String): Tenant
    setTenantDefaults(limits: TenantInput!, namespace: String): TenantDefaults
    deleteTenantDefaults(namespace: String): TenantDefaults
    ${byId("silenceAlert", silenceSchema)}: Incident
    ${byId("closeAlert", closeSchema)}: Incident
    "rule is the body of PUT /alerts/rules/{name}."
    putAlertRule(name: ID!, rule: JSON!): AlertRule
    deleteAlertRule(name: ID!): ID
    putAlertChannel(name: ID!, channel: AlertChannelInput!): AlertChannel
    deleteAlertChannel(name: ID!): ID
    "Reloads the handlers folder on the node that receives the request."
    reloadHandlers: NodeHandlers
    drainNode(id: ID!): Drained
  }
  type Subscription {
    "The changes of all jobs that the key may see."
    ${field("jobEvents", eventsQuery)}: JobEvent
    "One job's changes: its current state, then each change until it finishes."
    job(id: ID!): JobEvent
  }
`;

/** The schema as text. */
export const TYPE_DEFS: string = [SCALARS, apiTypes(), ARGUMENTS.text, LISTS, ROOTS].join("\n");
