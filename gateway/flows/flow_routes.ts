/**
 * FlowRoutes: `POST /flow`, `GET|DELETE /flow/{id}`, `POST /flow/{id}/retry|revoke`, `GET /flows`.
 *
 * Every outcome has one status: accepted or begun 202, done 200, taken 409; the rest is in http/refusals.ts.
 * @module
 */
import { z } from "../../deps.ts";
import { failedSinceWarnings } from "../../services/jobs/in_flow/warnings.ts";
import { Problem } from "../http/problem.ts";
import { fieldProblem, keyReused, missing, unmetProblem } from "../http/refusals.ts";
import { JsonText, Reply, withWarnings } from "../http/reply.ts";
import { IDEMPOTENCY_KEY, TRACEPARENT } from "../http/request_headers.ts";
import { RETRY_AGE, untraceable } from "../http/retry_age.ts";
import { NO_MEMORY } from "../http/request_memory.ts";
import { type Route, route } from "../http/route.ts";
import {
  FLOW_BODY_BYTES_MAX,
  FLOW_COPIES,
  jobBodyBytesMax,
  LIST_LIMIT_DEFAULT,
} from "../limits.ts";
import { pageResult } from "../routes/page.ts";
import { flowId, flowListQuery, flowRequestSchema } from "./flow_request.ts";
import { simpleName } from "../schemas/fields.ts";
import { flowWarnings, senderOf } from "../schemas/request_warnings.ts";
import { flowPageResponseSchema, flowResponseSchema } from "./flow_responses.ts";
import { FLOW_NODES_MAX } from "../../actors/flow/spec.ts";
import type { Clock } from "../../runtime/clock.ts";
import { Pacer } from "../../runtime/pacer.ts";
import { prepareFingerprints } from "../../services/jobs/submit/fingerprint.ts";
import type { FlowParser } from "./flow_parser.ts";
import { flowSummaryView, flowView } from "./flow_view.ts";
import { detachRoute, parentsRoute } from "./parents_route.ts";
import type { FlowCreation, FlowRecord } from "../../services/flows/service.ts";

const flowParams = z.strictObject({ id: flowId });
const WRITE = { scope: "write", over: "queues" } as const;
const READ = { scope: "read", over: "queues" } as const;
const DONE = {
  200: { description: "Done", schema: flowResponseSchema },
  409: { description: "Not allowed in the flow's current state" },
};

/** Every route of flows. */
export function flowRoutes(reader: FlowParser, deps: FlowDeps): Route[] {
  return [
    createRoute(reader, deps),
    listRoute(),
    getRoute(),
    parentsRoute(),
    detachRoute(),
    cancelRoute(),
    retryRoute(),
    revokeRoute(),
  ];
}

interface FlowDeps {
  readonly clock: Clock;
  readonly valueBytesMax: number;
}

function createRoute(reader: FlowParser, { clock, valueBytesMax }: FlowDeps): Route {
  return route({
    method: "POST",
    path: "/flow",
    access: WRITE,
    id: "createFlow",
    tag: "flows",
    summary: "Submit a flow of jobs with dependencies",
    description:
      "A 202 means that the flow is durable: each job is created when its parents finish. A " +
      "504 means that the outcome is unknown: retry with the same Idempotency-Key or custom " +
      "id.",
    headers: {
      "Idempotency-Key": IDEMPOTENCY_KEY,
      "Retry-Age": RETRY_AGE,
      traceparent: TRACEPARENT,
    },
    // The reader counts the jobs before it looks at each.
    body: {
      schema: z.unknown(),
      shown: flowRequestSchema,
      bytesMax: Math.max(FLOW_BODY_BYTES_MAX, jobBodyBytesMax(valueBytesMax)),
    },
    responses: {
      200: { description: "The same request was accepted before", schema: flowResponseSchema },
      202: { description: "Accepted, and durable", schema: flowResponseSchema },
      409: { description: "A flow with this id already exists" },
      422: { description: "A dependency cycle, an unknown or duplicate key, or too many jobs" },
    },
    handle: async ({ headers, body, memory, raw }, caller) => {
      const { flows, principal } = caller;
      const { bytes } = memory.body;
      if (bytes > 0 && !await memory.roomForValues(FLOW_COPIES * bytes)) return NO_MEMORY;
      const { "Idempotency-Key": idempotencyKey, traceparent: traceId } = headers;
      const ageS = headers["Retry-Age"](0);
      const pacer = new Pacer(clock);
      if (idempotencyKey !== null) await prepareFingerprints(jobsIn(body), pacer);
      const asked = reader.parse(body, { idempotencyKey, traceId, ageS, caller: principal });
      if (asked instanceof Problem) return asked;
      await pacer.pause();
      const outcome = await flows.create(asked.plan, asked.naming);
      return creationResult(outcome, flowWarnings(body, senderOf(raw)));
    },
  });
}

/** The jobs of a body that is not checked yet. */
function jobsIn(body: unknown): unknown[] {
  const { jobs, callback } = Object(body);
  return [...[jobs].flat().slice(0, FLOW_NODES_MAX).map((node) => Object(node).job), callback];
}

function getRoute(): Route {
  return route({
    method: "GET",
    path: "/flow/{id}",
    access: READ,
    id: "getFlow",
    tag: "flows",
    summary: "Get a flow with the states of its jobs",
    params: flowParams,
    responses: { 200: { description: "The flow", schema: flowResponseSchema } },
    handle: async ({ params: { id } }, { flows }) => {
      const record = await flows.get(id);
      if (record === undefined) return missing("flow", id);
      return shown(record, failedSinceWarnings(await flows.failedSince(record)));
    },
  });
}

function listRoute(): Route {
  return route({
    method: "GET",
    path: "/flows",
    access: READ,
    id: "listFlows",
    tag: "flows",
    summary: "List flows",
    description:
      "Newest first, without their jobs. A page may be shorter than its limit, even empty: " +
      "only a null cursor ends the list.",
    query: flowListQuery,
    responses: { 200: { description: "A page", schema: flowPageResponseSchema } },
    handle: async ({ query: { state, limit = LIST_LIMIT_DEFAULT, cursor } }, { flows }) => {
      const filter = state === undefined ? {} : { state };
      return await pageResult({
        name: "flows",
        terms: JSON.stringify(["flows", filter]),
        cursor,
        limit,
        fetch: (step) => flows.list({ ...filter, ...step }),
        textOf: (record) => JSON.stringify(flowSummaryView(record)),
      });
    },
  });
}

function cancelRoute(): Route {
  return route({
    method: "DELETE",
    path: "/flow/{id}",
    access: WRITE,
    id: "cancelFlow",
    tag: "flows",
    summary: "Cancel a flow",
    description: "Unfinished jobs are cancelled. Jobs that have not been created yet, including " +
      "compensations, never run.",
    params: flowParams,
    responses: {
      ...DONE,
      202: { description: "Unfinished jobs are being cancelled", schema: flowResponseSchema },
    },
    handle: async ({ params: { id } }, { flows }) => {
      const outcome = await flows.cancel(id);
      if (outcome.kind === "stopping") return new Reply(202, flowView(outcome.record));
      return outcome.kind === "done" ? flowView(outcome.record) : unmetProblem(outcome, "flow", id);
    },
  });
}

function retryRoute(): Route {
  return route({
    method: "POST",
    path: "/flow/{id}/retry",
    access: WRITE,
    id: "retryFlow",
    tag: "flows",
    summary: "Retry the jobs of a flow that did not complete",
    description:
      "Failed, cancelled and skipped jobs run again in dependency order. Completed jobs are " +
      "not repeated. It is refused once a compensation has started.",
    params: flowParams,
    responses: DONE,
    repetition: async ({ params: { id } }, { flows }) => {
      const record = await flows.get(id);
      return record === undefined ? missing("flow", id) : flowView(record);
    },
    handle: async ({ params: { id } }, { flows }) => {
      const outcome = await flows.retry(id);
      return "record" in outcome ? flowView(outcome.record) : unmetProblem(outcome, "flow", id);
    },
  });
}

function revokeRoute(): Route {
  return route({
    method: "POST",
    path: "/flow/{id}/revoke",
    access: WRITE,
    id: "revokeFlowJob",
    tag: "flows",
    summary: "Cancel one job of a flow that still waits for its parents",
    description: "It never runs, and is not compensated. The jobs that need it are skipped, and " +
      "all others go on.",
    params: flowParams,
    query: z.strictObject({ key: simpleName.meta({ description: "The job's key in the flow." }) }),
    responses: { ...DONE, 409: { description: "No job with this key waits for its parents" } },
    handle: async ({ params: { id }, query: { key } }, { flows }) => {
      const outcome = await flows.revoke(id, key);
      return "record" in outcome ? flowView(outcome.record) : unmetProblem(outcome, "flow", id);
    },
  });
}

/** A flow in the words of the API. */
type FlowAnswer = z.output<typeof flowResponseSchema>;

function creationResult(
  outcome: FlowCreation,
  warnings: readonly string[],
): Reply<200, FlowAnswer> | Reply<202, FlowAnswer> | Problem {
  switch (outcome.kind) {
    case "accepted":
      return new Reply(
        202,
        shown(outcome.record, [...warnings, ...outcome.warnings ?? []]),
        located(outcome.record),
      );
    case "replayed": {
      const headers = { ...located(outcome.record), "idempotency-replayed": "true" };
      return new Reply(
        200,
        shown(outcome.record, [...warnings, ...outcome.warnings ?? []]),
        headers,
      );
    }
    case "key-reused":
      return keyReused({ id: outcome.id });
    case "untraceable":
      return untraceable("flow", outcome.id);
    case "taken":
      return fieldProblem("conflict", {
        path: "id",
        message: outcome.why,
        detail: `${outcome.why}: ${outcome.id}`,
      });
  }
}

function located({ id }: FlowRecord): Readonly<Record<string, string>> {
  return { location: `/flow/${encodeURIComponent(id)}` };
}

function shown(record: FlowRecord, warnings: readonly string[]): JsonText<FlowAnswer> {
  return new JsonText(withWarnings(JSON.stringify(flowView(record)), warnings));
}
