/**
 * ScheduleList: `GET /schedules`.
 * @module
 */
import { type Route, route } from "../http/route.ts";
import { LIST_LIMIT_DEFAULT } from "../limits.ts";
import { schedulePageResponseSchema } from "./schedule_responses.ts";
import { scheduleListQuery } from "./schedule_request.ts";
import { scheduleText } from "./schedule_view.ts";
import { pageResult } from "../routes/page.ts";

/** `GET /schedules`. */
export function scheduleListRoute(): Route {
  return route({
    method: "GET",
    path: "/schedules",
    access: { scope: "read", over: "queues" },
    id: "listSchedules",
    tag: "schedules",
    summary: "List schedules",
    description:
      "Newest first. A page may be shorter than its limit, even empty: only a null cursor " +
      "ends the list.",
    query: scheduleListQuery,
    responses: { 200: { description: "A page", schema: schedulePageResponseSchema } },
    handle: async ({ query }, { schedules }) => {
      const { state, name, queue, calendar, problems, search = "", cursor } = query;
      const { limit = LIST_LIMIT_DEFAULT } = query;
      const filter = {
        ...(state !== undefined && { state }),
        ...(name !== undefined && { name }),
        ...(queue !== undefined && { queue }),
        ...(calendar !== undefined && { calendar }),
        ...(problems && { problems }),
      };
      return await pageResult({
        name: "schedules",
        terms: JSON.stringify(["schedules", filter]),
        cursor,
        limit,
        fetch: (step) => schedules.list({ ...filter, search, ...step }),
        textOf: scheduleText,
      });
    },
  });
}
