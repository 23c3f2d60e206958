/**
 * Schedule: the routes of one schedule: create, get, replace, delete, pause, resume.
 *
 * Intuition: a PUT may be repeated until it is answered, so it is the way to keep schedules in a
 * repository; a POST makes a new one and refuses an id that is taken. What a schedule's state allows is
 * decided by the schedule.
 *
 * Not here: its fires (schedule_fires_routes.ts).
 * @module
 */
import { z } from "../../deps.ts";
import { Problem } from "../http/problem.ts";
import { missing } from "../http/refusals.ts";
import { JsonText, withWarnings } from "../http/reply.ts";
import { type Route, route } from "../http/route.ts";
import type { ScheduleParser } from "./schedule_parser.ts";
import {
  changeResult,
  creationResult,
  idempotencyKeyProblem,
  replacementResult,
} from "./schedule_results.ts";
import { scheduleWarnings, senderOf } from "../schemas/request_warnings.ts";
import { scheduleRequestResponseSchema, scheduleResponseSchema } from "./schedule_responses.ts";
import { pauseSchema, scheduleId, scheduleRequestSchema } from "./schedule_request.ts";
import { scheduleText } from "./schedule_view.ts";

/** The path parameters of the routes of one schedule. */
export const scheduleParams = z.strictObject({ id: scheduleId });

const WRITE = { scope: "write", over: "queues" } as const;
const BODY = { schema: scheduleRequestSchema };
const CHANGED = {
  200: { description: "Done", schema: scheduleResponseSchema },
  409: { description: "Not allowed in the schedule's current state" },
};

/** `POST /schedule`, `GET|PUT|DELETE /schedule/{id}`, `GET /schedule/{id}/request`, `POST /schedule/{id}/pause|resume`. */
export function scheduleRoutes(reader: ScheduleParser): Route[] {
  return [
    ...[createRoute(reader), getRoute(), requestRoute(reader), putRoute(reader)],
    ...[deleteRoute(), pauseRoute(), resumeRoute()],
  ];
}

function createRoute(reader: ScheduleParser): Route {
  return route({
    method: "POST",
    path: "/schedule",
    access: WRITE,
    id: "createSchedule",
    tag: "schedules",
    summary: "Create a recurring schedule",
    description:
      "A 504 means that the outcome is unknown. To retry safely, choose an id and use PUT " +
      "/schedule/{id}.",
    body: BODY,
    responses: {
      201: { description: "Created, and durable", schema: scheduleResponseSchema },
      409: { description: "A schedule with this id already exists" },
    },
    handle: async ({ body, sent, raw }, caller) => {
      const { schedules, principal } = caller;
      const asked = idempotencyKeyProblem(raw.headers) ??
        reader.parse(body, principal);
      if (asked instanceof Problem) return asked;
      return creationResult(
        await schedules.create(asked.spec, asked.id),
        scheduleWarnings(sent, senderOf(raw)),
      );
    },
  });
}

function getRoute(): Route {
  return route({
    method: "GET",
    path: "/schedule/{id}",
    access: { scope: "read", over: "queues" },
    id: "getSchedule",
    tag: "schedules",
    summary: "Get a schedule",
    params: scheduleParams,
    responses: { 200: { description: "The schedule", schema: scheduleResponseSchema } },
    handle: async ({ params: { id } }, { schedules }) => {
      const record = await schedules.get(id);
      if (record === undefined) return missing("schedule", id);
      return new JsonText(withWarnings(scheduleText(record), record.warnings ?? []));
    },
  });
}

function requestRoute(reader: ScheduleParser): Route {
  return route({
    method: "GET",
    path: "/schedule/{id}/request",
    access: { scope: "read", over: "queues" },
    id: "getScheduleRequest",
    tag: "schedules",
    summary: "Get a schedule as the body of a PUT",
    description:
      "Its jobs have only the options that don't come from their handlers. So if you change it " +
      "and send it back, they go on following their handlers.",
    params: scheduleParams,
    responses: { 200: { description: "The request", schema: scheduleRequestResponseSchema } },
    handle: async ({ params: { id } }, { schedules, principal }) => {
      const record = await schedules.get(id);
      if (record === undefined) return missing("schedule", id);
      const request = reader.requestText(record.schedule.spec, principal);
      return new JsonText(`{"id":${JSON.stringify(id)},"request":${request}}`);
    },
  });
}

function putRoute(reader: ScheduleParser): Route {
  return route({
    method: "PUT",
    path: "/schedule/{id}",
    access: WRITE,
    id: "putSchedule",
    tag: "schedules",
    summary: "Create or replace a schedule",
    description:
      "Omitted fields are reset to their defaults. Times that were already due follow the " +
      "old definition, so no run is lost or repeated. A paused schedule stays paused, and an " +
      "ended one becomes active again.",
    params: scheduleParams,
    body: BODY,
    responses: {
      200: { description: "The schedule was replaced", schema: scheduleResponseSchema },
      201: { description: "Created, and durable", schema: scheduleResponseSchema },
      409: { description: "A handler declares the schedule, or it would never fire again" },
    },
    handle: async ({ params: { id }, body, sent, raw }, caller) => {
      const { schedules, principal } = caller;
      const asked = reader.parseReplacement(id, body, principal);
      if (asked instanceof Problem) return asked;
      return replacementResult(
        await schedules.replace(id, asked.spec),
        id,
        scheduleWarnings(sent, senderOf(raw)),
      );
    },
  });
}

function deleteRoute(): Route {
  return route({
    method: "DELETE",
    path: "/schedule/{id}",
    access: WRITE,
    id: "deleteSchedule",
    tag: "schedules",
    summary: "Delete a schedule",
    description: "Jobs that it already created are kept. Queued runs are dropped.",
    params: scheduleParams,
    responses: CHANGED,
    handle: async ({ params: { id } }, { schedules }) =>
      changeResult(await schedules.remove(id), id),
  });
}

function pauseRoute(): Route {
  return route({
    method: "POST",
    path: "/schedule/{id}/pause",
    access: WRITE,
    id: "pauseSchedule",
    tag: "schedules",
    summary: "Pause a schedule",
    description:
      "Runs that fall in the pause are recorded in the schedule's ledger and are not caught up.",
    params: scheduleParams,
    body: { schema: pauseSchema, optional: true },
    responses: CHANGED,
    handle: async ({ params: { id }, body: { note = null } }, { schedules }) =>
      changeResult(await schedules.pause(id, note), id),
  });
}

function resumeRoute(): Route {
  return route({
    method: "POST",
    path: "/schedule/{id}/resume",
    access: WRITE,
    id: "resumeSchedule",
    tag: "schedules",
    summary: "Resume a paused schedule",
    description:
      "The schedule continues with its next run time. Has no effect if it is not paused.",
    params: scheduleParams,
    responses: CHANGED,
    handle: async ({ params: { id } }, { schedules }) =>
      changeResult(await schedules.resume(id), id),
  });
}
