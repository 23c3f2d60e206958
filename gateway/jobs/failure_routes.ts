/**
 * Failures: `GET /failures`, `GET /failures/{id}`, `POST /failures/{id}/silence`.
 *
 * Not here: a group's jobs, and what can be done with them: `failure` is a condition of job filters (job_list_routes.ts).
 * @module
 */
import {
  isDismissed,
  isHeldGroup,
  isRetryingGroup,
  locationOf,
  queueOfFailure,
} from "../../actors/job/failure/group.ts";
import { z } from "../../deps.ts";
import type { Clock } from "../../runtime/clock.ts";
import type { AlertSettingsService } from "../../services/alerts/settings_service.ts";
import {
  type FailureGroup,
  TENANT_SAMPLE_MAX,
  TENANTS_NAMED_MAX,
  WORKERS_NAMED_MAX,
} from "../../services/jobs/find/failures.ts";
import type { JobService } from "../../services/jobs/service.ts";
import { alertResponseSchema, silenceSchema } from "../alerts/alert_schemas.ts";
import { Problem } from "../http/problem.ts";
import { missing, unmetProblem } from "../http/refusals.ts";
import { type Route, route } from "../http/route.ts";
import { booleanText, jobId, simpleName, wholeText } from "../schemas/fields.ts";
import { iso } from "../schemas/moment.ts";
import { moment } from "../schemas/responses.ts";
import { failureId } from "./job_filter.ts";
import { errorReport } from "./job_view.ts";

/** Groups of one answer: each costs up to six reads. */
const GROUPS_DEFAULT = 100;
const GROUPS_MAX = 500;

const groupSchema = z.strictObject({
  id: z.string().meta({ description: "Use it as `failure` in a job filter." }),
  queue: z.string(),
  name: z.string(),
  count: z.int(),
  firstAt: moment,
  lastAt: moment,
  jobId: jobId.meta({ description: "The job that failed at `lastAt`." }),
  error: errorReport.nullable(),
  location: z.string().nullable().meta({
    description: "Where the handler threw the error, as `file:line`.",
  }),
  dismissed: z.boolean(),
  held: z.boolean().meta({
    description:
      "Its jobs have not failed: they are held for a mismatch of their code, or by retry.exhausted.",
  }),
  retrying: z.boolean().meta({
    description: "Its jobs have not failed for good: they wait for their next attempt.",
  }),
  workers: z.array(z.strictObject({ id: z.string(), count: z.int() }).meta({ id: "FailureWorker" }))
    .meta({
      description:
        `The workers of its jobs' last attempts: the ${WORKERS_NAMED_MAX} with the most jobs.`,
    }),
  workerCount: z.int().meta({ description: "How many such workers there are in all." }),
  tenants: z.array(
    z.strictObject({ concurrencyKey: z.string(), count: z.int() }).meta({ id: "FailureTenant" }),
  ).optional().meta({
    description:
      `The ${TENANTS_NAMED_MAX} tenants with the most of its newest \`tenantSample\` jobs.`,
  }),
  tenantCount: z.int().optional().meta({ description: "How many tenants those jobs have in all." }),
  tenantSample: z.int().optional().meta({
    description:
      `At most ${TENANT_SAMPLE_MAX}; 0 if neither its first nor its last job has a concurrency key.`,
  }),
  silence: alertResponseSchema.shape.silence,
}).meta({ id: "FailureGroup" });

/** The inbox. */
export const failuresResponseSchema = z.strictObject({
  failures: z.array(groupSchema),
  unlisted: z.int().meta({ description: "Jobs in other groups, or not grouped yet." }),
  pastDeadline: z.int().optional().meta({
    description:
      "Jobs that their `sla.cancelAfter` has cancelled, if there are any. They are in no " +
      "group: select them with the state `cancelled` and the search `JobDeadlineExceeded`.",
  }),
}).meta({ id: "FailureGroups" });

/** The query of `GET /failures`. */
export const failureListQuery = z.strictObject({
  queue: simpleName.optional(),
  dismissed: booleanText.optional()
    .meta({ description: "If true, list groups of dismissed jobs instead of open ones." }),
  retrying: booleanText.optional()
    .meta({ description: "If true, list groups of jobs that wait for a retry instead." }),
  limit: wholeText(1, GROUPS_MAX).optional().meta({
    description: "If there are more groups, the largest are listed.",
  }),
}).refine(({ dismissed, retrying }) => !(dismissed && retrying), {
  path: ["retrying"],
  message: "dismissed and retrying can't be used together",
});

const params = z.strictObject({ id: failureId });
const ONE = { 200: { description: "The group", schema: groupSchema } };

/** The routes. */
export function failureRoutes(settings: AlertSettingsService, clock: Clock): Route[] {
  return [
    route({
      method: "GET",
      path: "/failures",
      access: { scope: "read", over: "queues" },
      id: "listFailures",
      tag: "jobs",
      summary: "List failed and held jobs grouped by error, the latest first",
      query: failureListQuery,
      responses: { 200: { description: "The groups", schema: failuresResponseSchema } },
      handle: async ({ query }, { jobs }) => {
        const { queue, dismissed = false, retrying, limit = GROUPS_DEFAULT } = query;
        const { groups, ...counts } = await jobs.failures({ queue, dismissed, retrying, limit });
        return { failures: groups.map((group) => groupView(group, settings)), ...counts };
      },
    }),
    route({
      method: "GET",
      path: "/failures/{id}",
      access: { scope: "read", over: "queues" },
      id: "getFailure",
      tag: "jobs",
      summary: "Get a failure group",
      params,
      responses: ONE,
      handle: async ({ params: { id } }, { jobs }) => {
        const group = await groupOf(jobs, id);
        return group instanceof Problem ? group : groupView(group, settings);
      },
    }),
    silenceRoute(settings, clock),
  ];
}

function silenceRoute(settings: AlertSettingsService, clock: Clock): Route {
  return route({
    method: "POST",
    path: "/failures/{id}/silence",
    access: { scope: "write", over: "queues" },
    id: "silenceFailure",
    tag: "jobs",
    summary: "Silence job.failed alerts for a failure group",
    params,
    body: { schema: silenceSchema },
    responses: ONE,
    handle: async ({ params: { id }, body: { for: spanMs, note = null } }, { jobs }) => {
      const group = await groupOf(jobs, id);
      if (group instanceof Problem) return group;
      const outcome = await settings.silence(id, {
        untilMs: spanMs && clock.wallMs() + spanMs,
        note,
      });
      return outcome.kind === "done"
        ? groupView(group, settings)
        : unmetProblem(outcome, "failure group", id);
    },
  });
}

async function groupOf(jobs: JobService, id: string): Promise<FailureGroup | Problem> {
  const { groups } = await jobs.failures({ id, dismissed: isDismissed(id), limit: 1 });
  return groups[0] ?? missing("failure group", id);
}

function groupView(
  { firstAtMs, lastAtMs, ...group }: FailureGroup,
  settings: AlertSettingsService,
) {
  const silence = settings.silenceOf(group.id);
  return {
    ...group,
    queue: queueOfFailure(group.id),
    firstAt: iso(firstAtMs),
    lastAt: iso(lastAtMs),
    location: locationOf(group.error),
    dismissed: isDismissed(group.id),
    held: isHeldGroup(group.id),
    retrying: isRetryingGroup(group.id),
    silence: silence === undefined ? null : { until: iso(silence.untilMs), note: silence.note },
  };
}
