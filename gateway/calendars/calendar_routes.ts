/**
 * Calendar: `GET /calendars`, `GET|PUT|DELETE /calendar/{name}`.
 * @module
 */
import type { CalendarOutcome, CalendarService } from "../../actors/calendar/service.ts";
import { z } from "../../deps.ts";
import type { Problem } from "../http/problem.ts";
import { missing, unmetProblem } from "../http/refusals.ts";
import { type Route, route } from "../http/route.ts";
import { calendarResponseSchema, calendarsResponseSchema } from "../schemas/responses.ts";
import { calendarRequestSchema } from "./calendar_request.ts";
import { simpleName } from "../schemas/fields.ts";

const params = z.strictObject({ name: simpleName });

/** The routes of calendars. */
export function calendarRoutes(calendars: CalendarService): Route[] {
  return [listRoute(calendars), getRoute(calendars), putRoute(calendars), deleteRoute(calendars)];
}

function listRoute(calendars: CalendarService): Route {
  return route({
    method: "GET",
    path: "/calendars",
    access: { scope: "read", over: "queues" },
    id: "listCalendars",
    tag: "calendars",
    summary: "List calendars",
    responses: {
      200: { description: "All calendars, sorted by name", schema: calendarsResponseSchema },
    },
    handle: async () => ({
      calendars: (await calendars.list())
        .map(({ name, source, dates }) => ({ name, source, dates: dates.length })),
    }),
  });
}

function getRoute(calendars: CalendarService): Route {
  return route({
    method: "GET",
    path: "/calendar/{name}",
    access: { scope: "read", over: "queues" },
    id: "getCalendar",
    tag: "calendars",
    summary: "Get a calendar",
    params,
    responses: { 200: { description: "The calendar", schema: calendarResponseSchema } },
    handle: async ({ params: { name } }) => await calendars.get(name) ?? missing("calendar", name),
  });
}

function putRoute(calendars: CalendarService): Route {
  return route({
    method: "PUT",
    path: "/calendar/{name}",
    access: { scope: "write", over: "cluster" },
    id: "putCalendar",
    tag: "calendars",
    summary: "Create a calendar or replace its dates",
    description:
      "Schedules that use the calendar apply the new dates from their next run. All nodes " +
      "see the change within about a second.",
    params,
    body: { schema: calendarRequestSchema },
    responses: {
      200: { description: "The updated calendar", schema: calendarResponseSchema },
      409: {
        description:
          "The calendar is defined in a file on the node, or there are too many calendars",
      },
    },
    handle: async ({ params: { name }, body: { dates } }) =>
      result(await calendars.put(name, dates), name),
  });
}

function deleteRoute(calendars: CalendarService): Route {
  return route({
    method: "DELETE",
    path: "/calendar/{name}",
    access: { scope: "write", over: "cluster" },
    id: "deleteCalendar",
    tag: "calendars",
    summary: "Delete a calendar",
    params,
    responses: {
      200: { description: "The deleted calendar", schema: calendarResponseSchema },
      409: { description: "A schedule names the calendar, or it is defined in a file on the node" },
    },
    handle: async ({ params: { name } }) => result(await calendars.remove(name), name),
  });
}

function result(
  outcome: CalendarOutcome,
  name: string,
): Extract<CalendarOutcome, { readonly kind: "done" }>["calendar"] | Problem {
  return outcome.kind === "done" ? outcome.calendar : unmetProblem(outcome, "calendar", name);
}
