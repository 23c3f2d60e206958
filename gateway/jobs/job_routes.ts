/**
 * Job: the routes of one job: get, cancel, revoke, retry, run now, update, purge, logs, steps.
 *
 * Intuition: what a job's state allows is decided by the job, and every outcome has one status: done 200, begun 202;
 * the rest is in http/refusals.ts. `DELETE /job/{id}` cancels, and refuses what is over, so deleting for good has a path
 * of its own: whoever does not know it, such as a proxy that drops queries, refuses it instead of cancelling.
 * @module
 */
import type { JobSpec } from "../../actors/job/spec.ts";
import { controlKindOf, isControlChange } from "../../actors/queue/own_traffic.ts";
import { z } from "../../deps.ts";
import type { Clock } from "../../runtime/clock.ts";
import type { CommandOutcome, RetryOptions } from "../../services/jobs/requests.ts";
import { Problem } from "../http/problem.ts";
import { missing, unmetProblem } from "../http/refusals.ts";
import { JsonText, Reply } from "../http/reply.ts";
import { type Route, route, type RouteRequest } from "../http/route.ts";
import type { Caller } from "../auth/access_requirements.ts";
import { jobBodyBytesMax, LIST_BYTES_MAX, LOG_LINES_MAX } from "../limits.ts";
import { logResponseSchema, purgedResponseSchema, stepsResponseSchema } from "./job_responses.ts";
import { jobResponseSchema } from "./job_view.ts";
import { eventLogExemption, jobExemption, markExemption } from "./remote_control.ts";
import { jobId } from "../schemas/fields.ts";
import { jobWarnings, senderOf } from "../schemas/request_warnings.ts";
import { given } from "../schemas/validate.ts";
import { payloadText, retryRequestSchema, templateProblem } from "./job_request.ts";
import { jobChangesOf, jobUpdateSchema } from "./job_update_request.ts";
import { logQuery, stepsQuery } from "./job_filter.ts";
import { jobJson, type JobView } from "./job_view.ts";
import { rerunWishOf } from "./rerun_request.ts";
import { noteForAudit } from "../audit/audit_notes.ts";

/** The path parameters of the routes of one job. */
export const jobParams = z.strictObject({ id: jobId });

const WRITE = { scope: "write", over: "queues" } as const;
const READ = { scope: "read", over: "queues" } as const;
const NOT_ALLOWED = { 409: { description: "Not allowed in the job's current state" } };
const DONE = { 200: { description: "Done", schema: jobResponseSchema }, ...NOT_ALLOWED };
/** The responses to a cancellation. */
export const CANCELLED = {
  ...DONE,
  202: { description: "A running attempt is being stopped", schema: jobResponseSchema },
};

/** `GET|PATCH|DELETE /job/{id}`, `POST /job/{id}/revoke|retry|run|purge`, `GET /job/{id}/logs|steps`. */
export function jobRoutes(clock: Clock, valueBytesMax: number): Route[] {
  return [
    getRoute(clock),
    cancelRoute(clock),
    revokeRoute(clock),
    retryRoute(clock, valueBytesMax),
    runRoute(clock),
    logsRoute(),
    stepsRoute(),
    updateRoute(clock, valueBytesMax),
    purgeRoute(),
  ].map(pointingToSchedules);
}

/** `POST /job` with `schedule` returns the id of a schedule, which people then take for a job's. */
function pointingToSchedules(jobRoute: Route): Route {
  return {
    ...jobRoute,
    handle: async (request, caller) => {
      const answer = await jobRoute.handle(request, caller);
      if (!(answer instanceof Problem) || answer.kind !== "not-found") return answer;
      const { id } = request.params as z.output<typeof jobParams>;
      if (await caller.schedules.get(id).catch(() => undefined) === undefined) return answer;
      const advice = `use /schedule/${encodeURIComponent(id)}, or the orrery schedule commands`;
      return new Problem("not-found", `${answer.detail}, but a schedule has this id: ${advice}`);
    },
  };
}

function getRoute(clock: Clock): Route {
  return route({
    method: "GET",
    path: "/job/{id}",
    access: READ,
    id: "getJob",
    tag: "jobs",
    summary: "Get a job",
    remoteControl: ({ params: { id } }, caller) => eventLogExemption(id, caller),
    params: jobParams,
    responses: { 200: { description: "The job", schema: jobResponseSchema } },
    handle: currentJob(clock),
  });
}

function currentJob(clock: Clock) {
  return async ({ params: { id } }: RouteRequest<{ id: string }>, { jobs }: Caller) => {
    const record = await jobs.get(id);
    return record === undefined ? missing("job", id) : jobJson(record, clock.wallMs());
  };
}

function cancelRoute(clock: Clock): Route {
  return route({
    method: "DELETE",
    path: "/job/{id}",
    access: WRITE,
    id: "cancelJob",
    tag: "jobs",
    summary: "Cancel a job",
    remoteControl: ({ params: { id } }, caller) =>
      jobExemption(id, caller, (job) => controlKindOf(job) === "replies"),
    params: jobParams,
    responses: CANCELLED,
    handle: async ({ params: { id } }, { jobs }) =>
      cancelResult(await jobs.command(id, "cancel", {}), { id, nowMs: clock.wallMs() }),
  });
}

/** The answer to a cancellation. */
export function cancelResult(
  outcome: CommandOutcome,
  { id, nowMs }: { readonly id: string; readonly nowMs: number },
) {
  return outcome.kind === "stopping"
    ? new Reply(202, jobJson(outcome.record, nowMs, outcome.warnings))
    : commandResult(outcome, { id, nowMs });
}

function revokeRoute(clock: Clock): Route {
  return route({
    method: "POST",
    path: "/job/{id}/revoke",
    access: WRITE,
    id: "revokeJob",
    tag: "jobs",
    summary: "Cancel a job unless it has started",
    description:
      "A job that has started or finished stays as it is. Its state tells what happened.",
    params: jobParams,
    responses: {
      200: { description: "The job, cancelled or unchanged", schema: jobResponseSchema },
    },
    handle: async ({ params: { id } }, { jobs }) => {
      const outcome = await jobs.command(id, "revoke", {});
      return commandResult(outcome, { id, nowMs: clock.wallMs() });
    },
  });
}

function retryRoute(clock: Clock, valueBytesMax: number): Route {
  return route({
    method: "POST",
    path: "/job/{id}/retry",
    access: WRITE,
    id: "retryJob",
    tag: "jobs",
    summary: "Run a job again, or a part of it",
    description:
      "A payload in the body replaces the job's payload, and the old one is recorded in its " +
      "log. Completed steps and the checkpoint are kept unless fromStart is true. A completed " +
      "job can only be rerun with fromStart or fromStep, and a waiting one only with fromStep. A " +
      "held job is tried at once, and takes only acceptChange or fromStep. For a dry run, give " +
      "the job's id to POST /jobs/retry.",
    params: jobParams,
    body: {
      schema: retryRequestSchema,
      optional: true,
      bytesMax: jobBodyBytesMax(valueBytesMax),
      hasPayload: true,
    },
    responses: DONE,
    repetition: currentJob(clock),
    handle: async ({ params: { id }, body, raw }, { jobs }) => {
      const edit = retryOptions(body, valueBytesMax);
      if (edit instanceof Problem) return edit;
      if (edit.fromStep) noteForAudit(raw, { fromStep: edit.fromStep.step });
      const terms = { ...edit, ...(body.resumeFlow && { resumesFlow: true }) };
      const outcome = await jobs.command(id, "retry", terms);
      return commandResult(outcome, { id, nowMs: clock.wallMs() });
    },
  });
}

function retryOptions(
  { payload, fromStart = false, acceptChange = false, ...rest }: z.output<
    typeof retryRequestSchema
  >,
  valueBytesMax: number,
): RetryOptions | Problem {
  const fromStep = rerunWishOf(rest);
  if (fromStep !== undefined) return { fromStep };
  const terms = { ...(fromStart && { fromStart }), ...(acceptChange && { acceptChange }) };
  if (payload === undefined) return terms;
  const text = payloadText(payload, valueBytesMax);
  return typeof text === "string" ? { ...terms, payload: text } : templateProblem(text.errors);
}

function runRoute(clock: Clock): Route {
  return route({
    method: "POST",
    path: "/job/{id}/run",
    access: WRITE,
    id: "runJob",
    tag: "jobs",
    summary: "Run a scheduled or retrying job now",
    params: jobParams,
    responses: DONE,
    repetition: currentJob(clock),
    handle: async ({ params: { id } }, { jobs }) => {
      const outcome = await jobs.command(id, "run-now", {});
      return commandResult(outcome, { id, nowMs: clock.wallMs() });
    },
  });
}

function updateRoute(clock: Clock, valueBytesMax: number): Route {
  return route({
    method: "PATCH",
    path: "/job/{id}",
    access: WRITE,
    id: "updateJob",
    tag: "jobs",
    summary: "Update a waiting job",
    description:
      "Omitted fields stay unchanged. The update is atomic: if the job has already started, " +
      "nothing changes and the response is 409.",
    params: jobParams,
    body: { schema: jobUpdateSchema, bytesMax: jobBodyBytesMax(valueBytesMax), hasPayload: true },
    responses: {
      200: { description: "Changed", schema: jobResponseSchema },
      409: {
        description: "The job is running or finished, or would expire before its new start time",
      },
    },
    remoteControl: ({ params: { id }, body, raw }, caller) => {
      if (body.delay === undefined || body.payload !== undefined) return undefined;
      const changes = jobChangesOf(body, { nowMs: clock.wallMs(), valueBytesMax });
      const isControl = (job: JobSpec) => !("errors" in changes) && isControlChange(job, changes);
      return body.tags
        ? markExemption(id, caller, { request: raw, isMark: isControl })
        : eventLogExemption(id, caller, isControl);
    },
    handle: async ({ params: { id }, body, sent, raw }, caller) => {
      const nowMs = clock.wallMs();
      const changes = jobChangesOf(body, { nowMs, valueBytesMax });
      if ("errors" in changes) return templateProblem(changes.errors);
      const outcome = await caller.jobs.update(id, changes);
      const warnings = "record" in outcome ? jobWarnings(sent, senderOf(raw)) : [];
      return commandResult(outcome, { id, nowMs, warnings });
    },
  });
}

function purgeRoute(): Route {
  return route({
    method: "POST",
    path: "/job/{id}/purge",
    access: WRITE,
    id: "purgeJob",
    tag: "jobs",
    summary: "Permanently delete a finished job",
    description:
      "Deletes the job's record, log and steps, and the copies of its data in its flow and in " +
      "that flow's dependent jobs. Its id and Idempotency-Key can be used again. Jobs that still " +
      "wait for it in an upfront flow are cancelled. To delete its descendants too, use " +
      "`POST /jobs/purge` with `ids` and `descendants`.",
    params: jobParams,
    responses: {
      200: { description: "Deleted", schema: purgedResponseSchema },
      409: { description: "The job has not finished: cancel it first" },
    },
    handle: async ({ params: { id } }, { jobs }) => {
      const outcome = await jobs.purge(id);
      if (outcome.kind !== "purged") return unmetProblem(outcome, "job", id);
      return { id, ...given({ cancels: outcome.cancels, warnings: outcome.warnings }) };
    },
  });
}

/** What became of a command that nothing has to be waited for. */
function commandResult(
  outcome: CommandOutcome,
  { id, nowMs, warnings = [] }: {
    readonly id: string;
    readonly nowMs: number;
    /** About what was asked for. */
    readonly warnings?: readonly string[];
  },
): JsonText<JobView> | Problem {
  return "record" in outcome
    ? jobJson(outcome.record, nowMs, [
      ...outcome.kind === "done" && outcome.warnings || [],
      ...warnings,
    ])
    : unmetProblem(outcome, "job", id);
}

function logsRoute(): Route {
  return route({
    method: "GET",
    path: "/job/{id}/logs",
    access: READ,
    id: "getJobLogs",
    tag: "jobs",
    summary: "Get a job's log",
    remoteControl: ({ params: { id } }, caller) => eventLogExemption(id, caller),
    params: jobParams,
    query: logQuery,
    responses: {
      200: { description: "A page of lines, oldest first", schema: logResponseSchema },
    },
    handle: async ({ params: { id }, query: { after = 0, limit = LOG_LINES_MAX } }, { jobs }) => {
      const lines = await jobs.logs(id, { after, limit });
      if (lines === undefined) return missing("job", id);
      // Even if no line was found: a follower can keep asking with it.
      return { lines, next: lines.at(-1)?.n ?? after };
    },
  });
}

function stepsRoute(): Route {
  return route({
    method: "GET",
    path: "/job/{id}/steps",
    access: READ,
    id: "getJobSteps",
    tag: "jobs",
    summary: "List a job's completed steps and their results",
    params: jobParams,
    query: stepsQuery,
    responses: { 200: { description: "The steps, in order", schema: stepsResponseSchema } },
    handle: async ({ params: { id }, query: { after = 0 } }, { jobs }) => {
      const steps = await jobs.steps(id, { after, bytesMax: LIST_BYTES_MAX });
      if (steps === undefined) return missing("job", id);
      // Results are JSON text already, and are spliced.
      const texts = steps.filter(({ isHidden }) => !isHidden).map(({ name, result }) =>
        `{"name":${JSON.stringify(name)},"result":${result}}`
      );
      const end = after + steps.length;
      const following = steps.length === 0 ? [] : await jobs.steps(id, { after: end, bytesMax: 1 });
      const next = following?.length ? `,"next":${end}` : "";
      return new JsonText(`{"steps":[${texts.join(",")}]${next}}`);
    },
  });
}
