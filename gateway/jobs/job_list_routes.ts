/**
 * JobList: the routes over many jobs: list and counts.
 *
 * Intuition: every answer is bounded, and says with a cursor where to go on. A cursor is sealed with
 * the filter it belongs to (cursor.ts).
 *
 * Not here: what a filter may contain (job_filter.ts).
 * @module
 */
import { JOB_STATES, type JobStateName } from "../../actors/job/state.ts";
import { controlKindOfQueue } from "../../actors/queue/own_traffic.ts";
import type { z } from "../../deps.ts";
import type { Clock } from "../../runtime/clock.ts";
import { assertQueueAccess } from "../../services/access/permissions.ts";
import { type Route, route } from "../http/route.ts";
import { LIST_LIMIT_DEFAULT } from "../limits.ts";
import {
  countsResponseSchema,
  jobPageResponseSchema,
  matchesResponseSchema,
} from "./job_responses.ts";
import {
  countsQuery,
  jobFilter,
  jobListQuery,
  matchesQuery,
  otherFilterProblem,
} from "./job_filter.ts";
import type { JobService } from "../../services/jobs/service.ts";
import { listExemption } from "./remote_control.ts";
import { jobText } from "./job_view.ts";
import { iso } from "../schemas/moment.ts";
import { openCursor, sealCursor } from "../routes/cursor.ts";
import { BAD_CURSOR, pageResult } from "../routes/page.ts";

/** `GET /jobs`, `GET /jobs/counts|matches`. */
export function jobListRoutes(clock: Clock): Route[] {
  return [listRoute(clock), countsRoute(), matchesRoute(clock)];
}

function listRoute(clock: Clock): Route {
  return route({
    method: "GET",
    path: "/jobs",
    access: { scope: "read", over: "queues" },
    id: "listJobs",
    tag: "jobs",
    summary: "List jobs",
    description:
      "Jobs must match all given filters. A page may be shorter than its limit, even empty: " +
      "only a null cursor ends the list. `previous` pages backwards, and also reaches jobs " +
      "created since the first page.",
    query: jobListQuery,
    remoteControl: ({ query, raw }) => listExemption(query, raw),
    responses: { 200: { description: "A page", schema: jobPageResponseSchema } },
    handle: async ({ query }, { jobs }) => {
      const { order = "newest", limit = LIST_LIMIT_DEFAULT, cursor, before } = query;
      const filter = jobFilter(query);
      return await pageResult({
        name: "jobs",
        terms: JSON.stringify([filter, order]),
        cursor,
        before,
        goesBack: true,
        limit,
        fetch: (step) => jobs.list({ filter, order, ...step }),
        textOf: (record) => jobText(record, clock.wallMs()),
      });
    },
  });
}

function countsRoute(): Route {
  return route({
    method: "GET",
    path: "/jobs/counts",
    access: { scope: "read", over: "queues" },
    id: "countJobs",
    tag: "jobs",
    summary: "Count jobs by state and by queue",
    query: countsQuery,
    responses: {
      200: { description: "The number of jobs by state and queue", schema: countsResponseSchema },
    },
    handle: async ({ query: { queue, waitingFor }, raw }, { jobs, principal }) => {
      assertQueueAccess(principal, queue);
      const waits = waitingFor === "any";
      const applied = waits ? ["queue", "waitingFor"] : ["queue"];
      return otherFilterProblem(raw.url, applied, "use GET /jobs/matches, which takes all") ??
        await counts(jobs, { only: queue, waits });
    },
  });
}

function matchesRoute(clock: Clock): Route {
  return route({
    method: "GET",
    path: "/jobs/matches",
    access: { scope: "read", over: "queues" },
    id: "countMatchingJobs",
    tag: "jobs",
    summary: "Count the jobs that match a filter",
    description:
      "Repeat the request with the returned cursor until it is null, and add up the counts.",
    query: matchesQuery,
    responses: {
      200: { description: "The number of matching jobs", schema: matchesResponseSchema },
    },
    handle: async ({ query }, { jobs }) => {
      const filter = jobFilter(query);
      const terms = JSON.stringify([filter, "count"]);
      const cursor = query.cursor === undefined ? null : openCursor(query.cursor, terms);
      if (cursor === undefined) return BAD_CURSOR;
      const at = iso(Math.min(clock.wallMs() + 1, filter.toMs ?? Infinity));
      const found = await jobs.matches({
        filter,
        id: query.id,
        ids: query.ids,
        asOfMs: query.asOf,
        byKey: query.by === "concurrencyKey",
        ...(query.by === "priority" && { byPriority: true }),
        byWait: query.by === "waitingFor",
        ...(cursor !== null && { cursor }),
      });
      return {
        states: { ...zeros(), ...Object.fromEntries(found.states) },
        total: [...found.states.values()].reduce((sum, count) => sum + count, 0),
        waiting: found.waiting,
        ...(query.by === "waitingFor" && {
          waits: [...found.waits].map(([waitingFor, count]) => ({ waitingFor, count }))
            .sort((one, other) =>
              other.count - one.count || (one.waitingFor < other.waitingFor ? -1 : 1)
            ),
        }),
        ...(query.by === "concurrencyKey" && {
          keys: found.keys.map(({ states, ...key }) => ({
            ...key,
            states: { ...zeros(), ...Object.fromEntries(states) },
          })),
        }),
        ...(found.priorities && {
          priorities: Array.from(found.priorities, ([priority, count]) => ({ priority, count }))
            .sort((one, other) => other.priority - one.priority),
        }),
        at,
        cursor: found.cursor === null ? null : sealCursor(found.cursor, terms),
      };
    },
  });
}

/** Every state is told, the zeros too, so that clients need no defaults. */
async function counts(
  jobs: JobService,
  { only, waits }: { readonly only: string | undefined; readonly waits: boolean },
): Promise<z.output<typeof countsResponseSchema>> {
  const states = zeros();
  const queues: [string, Record<JobStateName, number>][] = [];
  let total = 0;
  const all = only !== undefined && !waits && controlKindOfQueue(only) !== undefined
    ? await withRemoteControl(jobs, only)
    : await jobs.counts(waits ? "waiting" : undefined);
  for (const [queue, byState] of all) {
    if (only !== undefined && queue !== only) continue;
    const counted = zeros();
    for (const [state, count] of byState) {
      counted[state] += count;
      states[state] += count;
      total += count;
    }
    queues.push([queue, counted]);
  }
  queues.sort(([a], [b]) => (a < b ? -1 : 1));
  return { states, queues: Object.fromEntries(queues), total };
}

/** The counts of one queue, including the jobs that other counts leave out. */
async function withRemoteControl(
  jobs: JobService,
  queue: string,
): ReturnType<JobService["counts"]> {
  const { states } = await jobs.matches({ filter: { queue } });
  return new Map(states.size === 0 ? [] : [[queue, states]]);
}

function zeros(): Record<JobStateName, number> {
  return Object.fromEntries(JOB_STATES.map((state) => [state, 0])) as Record<JobStateName, number>;
}
