/**
 * History: `GET /history`.
 * @module
 */
import { RANGE_NAMES } from "../../actors/history/ranges.ts";
import { z } from "../../deps.ts";
import type { HistoryService } from "../../services/history/history_service.ts";
import { type Route, route } from "../http/route.ts";
import { simpleName } from "../schemas/fields.ts";
import { historyResponseSchema, historyView } from "./history_view.ts";

/** The query of `GET /history`. */
export const historyQuery = z.strictObject({
  range: z.enum(RANGE_NAMES, "must be hour, day or week").optional().meta({ default: "hour" }),
  name: simpleName.optional(),
  queue: simpleName.optional(),
  by: z.enum(["name", "queue"], "must be name or queue").optional()
    .describe("Also break the figures down by handler or by queue."),
});

/** `GET /history`. A key with namespaces gets the figures of its own queues. */
export function historyRoute(history: HistoryService): Route {
  return route({
    method: "GET",
    path: "/history",
    access: { scope: "read", over: "queues" },
    id: "getHistory",
    tag: "jobs",
    summary: "Throughput, failures, start lag and run times of the last hour, day or week",
    query: historyQuery,
    responses: {
      200: { description: "Totals for the whole cluster", schema: historyResponseSchema },
    },
    handle: async ({ query: { range = "hour", ...filter } }, { principal: { namespaces } }) =>
      historyView(await history.read({ ...filter, range, namespaces })),
  });
}
