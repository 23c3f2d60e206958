/**
 * Backlogs: `GET /backlogs`.
 * @module
 */
import { z } from "../../deps.ts";
import type { BacklogService } from "../../services/backlogs/backlog_service.ts";
import { TRENDS } from "../../services/backlogs/outlook.ts";
import { type Route, route } from "../http/route.ts";
import { durationText, simpleName } from "../schemas/fields.ts";
import { backlogSchema, backlogView } from "./backlog_view.ts";

const WITHIN_MS = { min: 1_000, standard: 15 * 60_000, max: 30 * 86_400_000 };

const backlogsSchema = z.strictObject({ queues: z.array(backlogSchema) }).meta({ id: "Backlogs" });

/** A key with namespaces gets its own queues. */
export function backlogRoute(backlogs: BacklogService): Route {
  return route({
    method: "GET",
    path: "/backlogs",
    access: { scope: "read", over: "queues" },
    id: "listBacklogs",
    tag: "queues",
    summary: "Tell whether each queue keeps up, and when its backlog will be gone",
    query: z.strictObject({
      queue: simpleName.optional(),
      within: durationText({ minMs: WITHIN_MS.min, maxMs: WITHIN_MS.max }).optional()
        .describe("The time in which a backlog should be gone; default: 15m."),
    }),
    responses: {
      200: { description: "The queues that have jobs, most urgent first", schema: backlogsSchema },
    },
    handle: async ({ query: { queue, within = WITHIN_MS.standard } }, { principal }) => {
      const found = await backlogs.list({ queue, namespaces: principal.namespaces });
      const queues = found.map((one) => backlogView(one, within)).sort((a, b) =>
        TRENDS.indexOf(a.trend) - TRENDS.indexOf(b.trend) || (a.queue < b.queue ? -1 : 1)
      );
      return { queues };
    },
  });
}
