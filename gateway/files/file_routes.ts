/**
 * Files: `POST /files/jobs|calendar`, for clients that can't read such files themselves, like the dashboard.
 *
 * Intuition: reading a table takes longer than a due job may wait, so it is done in another process, which ends with
 * the request. Nothing is stored: the client looks at the answer, and submits it.
 * @module
 */
import { invalid, Problem } from "../http/problem.ts";
import { JsonText } from "../http/reply.ts";
import { type Route, route } from "../http/route.ts";
import type { Clock } from "../../runtime/clock.ts";
import { SMALL_BYTES } from "../../runtime/memory/budget.ts";
import {
  calendarFileResponseSchema,
  calendarFileSchema,
  FILE_BYTES_MAX,
  type FileRequest,
  jobFileResponseSchema,
  jobFileSchema,
} from "./file_request.ts";
import { readInProcess } from "./reader_driver.ts";

/** Files that a node reads at once: each takes a processor. A large one is read only when no other is, to save memory. */
const READERS_MAX = 2;

const access = { scope: "write", over: "queues" } as const;
const bytesMax = FILE_BYTES_MAX * 1.5;

/** The routes. */
export function fileRoutes(clock: Clock): Route[] {
  let readers = 0;
  const read = async (request: FileRequest): Promise<JsonText<never> | Problem> => {
    if (readers >= (request.content.length > SMALL_BYTES ? 1 : READERS_MAX)) {
      return new Problem("overloaded", "the node is reading other files: try again in a moment");
    }
    readers++;
    const outcome = await readInProcess(request, clock).finally(() => readers--);
    return "json" in outcome
      ? new JsonText(outcome.json)
      : invalid([{ path: "content", message: outcome.problem, choices: outcome.sheets }]);
  };
  return [
    route({
      method: "POST",
      path: "/files/jobs",
      access,
      id: "readJobFile",
      tag: "jobs",
      summary: "Parse a CSV, Excel, JSON or YAML file of jobs without submitting them",
      body: { schema: jobFileSchema, bytesMax },
      responses: {
        200: {
          description: "The jobs and errors found in the file",
          schema: jobFileResponseSchema,
        },
      },
      handle: ({ body }) => read({ kind: "jobs", ...body }),
    }),
    route({
      method: "POST",
      path: "/files/calendar",
      access,
      id: "readCalendarFile",
      tag: "calendars",
      summary: "Parse a calendar file without storing it",
      body: { schema: calendarFileSchema, bytesMax },
      responses: {
        200: { description: "The dates found in the file", schema: calendarFileResponseSchema },
      },
      handle: ({ body }) => read({ kind: "calendar", ...body }),
    }),
  ];
}
