/**
 * Alerts: `GET /alerts`, `GET /alerts/{id}`, `POST /alerts/{id}/silence`, `POST /alerts/{id}/close`, `POST
 * /alerts/test`, `GET /alerts/counts`.
 * @module
 */
import { z } from "../../deps.ts";
import type { Clock } from "../../runtime/clock.ts";
import { Problem } from "../http/problem.ts";
import { missing, unmetProblem } from "../http/refusals.ts";
import { type Route, route } from "../http/route.ts";
import { LIST_LIMIT_DEFAULT } from "../limits.ts";
import { pageResult } from "../routes/page.ts";
import {
  alertCountsResponseSchema,
  alertListQuery,
  alertPageResponseSchema,
  alertResponseSchema,
  channelTestResponseSchema,
  channelTestSchema,
  closeSchema,
  incidentName,
  silenceSchema,
} from "./alert_schemas.ts";
import { alertView, testView } from "./alert_view.ts";
import type { AlertService } from "../../services/alerts/alert_service.ts";

/** What the routes need. */
export interface AlertDeps {
  readonly alerts: AlertService;
  readonly clock: Pick<Clock, "wallMs">;
}

const params = z.strictObject({ id: incidentName });
const READ = { scope: "read", over: "cluster", or: "alerts" } as const;
const WRITE = { scope: "write", over: "cluster", or: "alerts" } as const;
const AS_NOW = { 200: { description: "The updated incident", schema: alertResponseSchema } };

/** The routes, those of fixed names first. */
export function alertRoutes(deps: AlertDeps): Route[] {
  return [
    ...[listRoute(deps), countsRoute(deps), testRoute(deps), getRoute(deps)],
    ...[silenceRoute(deps), closeRoute(deps)],
  ];
}

function listRoute({ alerts, clock }: AlertDeps): Route {
  return route({
    method: "GET",
    path: "/alerts",
    access: READ,
    id: "listAlerts",
    tag: "alerts",
    summary: "List incidents, including resolved ones",
    description: "Newest first. Only a null cursor ends the list.",
    query: alertListQuery,
    responses: { 200: { description: "A page", schema: alertPageResponseSchema } },
    handle: async ({ query: { status, limit = LIST_LIMIT_DEFAULT, cursor } }) => {
      const filter = status === undefined ? {} : { status };
      return await pageResult({
        name: "alerts",
        terms: JSON.stringify(["alerts", filter]),
        cursor,
        limit,
        fetch: (step) => alerts.list({ ...filter, ...step }),
        textOf: (record) => JSON.stringify(alertView(record, clock.wallMs())),
      });
    },
  });
}

function countsRoute({ alerts }: AlertDeps): Route {
  return route({
    method: "GET",
    path: "/alerts/counts",
    access: READ,
    id: "countAlerts",
    tag: "alerts",
    summary: "Count this node's alert events by kind since it started",
    responses: {
      200: { description: "The number of incidents", schema: alertCountsResponseSchema },
    },
    handle: () => ({ raised: Object.fromEntries(alerts.raised()) }),
  });
}

function testRoute({ alerts }: AlertDeps): Route {
  return route({
    method: "POST",
    path: "/alerts/test",
    access: WRITE,
    id: "testAlert",
    tag: "alerts",
    summary: "Send a test alert to a channel and wait for the result",
    body: { schema: channelTestSchema },
    responses: { 200: { description: "The delivery result", schema: channelTestResponseSchema } },
    repetition: "first-answer",
    handle: async ({ body: { channel } }) => {
      const outcome = await alerts.test(channel);
      if (outcome.kind === "tried") return testView(channel, outcome);
      const known = outcome.channels.length === 0 ? "none" : outcome.channels.join(", ");
      return new Problem("not-found", `no channel of this name is configured; known: ${known}`);
    },
  });
}

function getRoute({ alerts, clock }: AlertDeps): Route {
  return route({
    method: "GET",
    path: "/alerts/{id}",
    access: READ,
    id: "getAlert",
    tag: "alerts",
    summary: "Get an incident",
    params,
    responses: { 200: { description: "The incident", schema: alertResponseSchema } },
    handle: async ({ params: { id } }) => {
      const record = await alerts.get(id);
      return record === undefined ? missing("incident", id) : alertView(record, clock.wallMs());
    },
  });
}

function silenceRoute({ alerts, clock }: AlertDeps): Route {
  return route({
    method: "POST",
    path: "/alerts/{id}/silence",
    access: WRITE,
    id: "silenceAlert",
    tag: "alerts",
    summary: "Silence an incident for a while; its resolution is still sent",
    params,
    body: { schema: silenceSchema },
    responses: AS_NOW,
    handle: async ({ params: { id }, body: { for: spanMs, note = null } }) => {
      const nowMs = clock.wallMs();
      const outcome = await alerts.silence(id, spanMs === 0 ? null : nowMs + spanMs, note);
      return outcome.kind === "done"
        ? alertView(outcome.record, nowMs)
        : unmetProblem(outcome, "incident", id);
    },
  });
}

function closeRoute({ alerts, clock }: AlertDeps): Route {
  return route({
    method: "POST",
    path: "/alerts/{id}/close",
    access: WRITE,
    id: "closeAlert",
    tag: "alerts",
    summary: "Resolve an incident manually",
    description: "For example, an incident about a node that was removed. The channels that were " +
      "notified receive the resolution.",
    params,
    body: { schema: closeSchema, optional: true },
    responses: AS_NOW,
    handle: async ({ params: { id }, body: { note = null } }) => {
      const outcome = await alerts.close(id, note);
      return outcome.kind === "done"
        ? alertView(outcome.record, clock.wallMs())
        : unmetProblem(outcome, "incident", id);
    },
  });
}
