/**
 * EventRoutes: `GET /events` and `GET /job/{id}/events`, server-sent events that can be resumed.
 *
 * Intuition: ids of the whole node's stream are `boot:place` (event_cursors.ts): they mean nothing to another
 * process start, so a client from before a restart is told `reset` and gets what is held. Ids of one job's
 * stream are the job's versions, which survive restarts and mean the same on every node; its stream always begins
 * with what the client does not know yet, so that nobody needs a second request.
 *
 * Invariants: events.ER1. A client that comes back gets every later event, or a `reset` first. Others in job_stream.ts.
 * @module
 */
import { z } from "../../deps.ts";
import type { Clock } from "../../runtime/clock.ts";
import { assertQueueAccess } from "../../services/access/permissions.ts";
import type { Caller } from "../auth/access_requirements.ts";
import { encryptedCursors, type EventCursors, PLAIN_CURSORS } from "./event_cursors.ts";
import {
  EVENT_STREAM_TYPE,
  eventResponse,
  type EventStream,
  type EventStreams,
  message,
  TOO_MANY_STREAMS,
} from "./event_streams.ts";
import { streamJob } from "./job_stream.ts";
import type { Problem } from "../http/problem.ts";
import { missing } from "../http/refusals.ts";
import { INVALID_EVENT_ID, LAST_EVENT_ID } from "../http/request_headers.ts";
import { type Route, route } from "../http/route.ts";
import { otherFilterProblem } from "../jobs/job_filter.ts";
import { jobStateName, simpleName } from "../schemas/fields.ts";
import type { StreamedEvent } from "../../services/jobs/service.ts";
import { eventView, outcomeView } from "../jobs/job_view.ts";
import { jobParams } from "../jobs/job_routes.ts";

/** What the routes need. */
export interface EventsDeps {
  readonly clock: Clock;
  readonly streams: EventStreams;
}

/** A stream looks at least so often whether its reader's key has expired, ms: timers hold no longer spans. */
const EXPIRY_LOOK_MS_MAX = 86_400_000;
const HEADERS = { "Last-Event-ID": LAST_EVENT_ID };
/** Where a reader was, as its `Last-Event-ID` says; null: nowhere. */
type Seen = { readonly boot: string; readonly place: string } | null;
const CONTROL =
  "Every node streams the changes from all nodes. Besides `job` events there are `reset` " +
  "(events were missed), `cut` (the client read too slowly), and `bye` (the stream is " +
  "ending). Reconnect with Last-Event-ID.";
const OTHER_BOOT =
  "the node has restarted, or the event id is from another node, so events may be missing; " +
  "those that follow may repeat what you have seen, or be older: tell them apart by jobId and version";
const GAP = "the events are no longer buffered, or never reached this node";
/** Parameters that are no filters of jobs are passed over: browsers and proxies are given some to keep answers apart. */
export const eventsQuery = z.object({
  queue: simpleName.optional(),
  name: simpleName.optional(),
  state: jobStateName.optional(),
  outcomes: z.string().optional().describe(
    "`true`: the end of a job whose retention is 0 comes with its result or error.",
  ),
});
type EventFilter = z.output<typeof eventsQuery>;

/** `GET /events`, `GET /job/{id}/events`. */
export function eventRoutes(deps: EventsDeps): Route[] {
  return [followAllRoute(deps), followJobRoute(deps)];
}

function followAllRoute(deps: EventsDeps): Route {
  const sealed = encryptedCursors();
  return route({
    method: "GET",
    path: "/events",
    access: { scope: "read", over: "queues" },
    id: "followEvents",
    tag: "jobs",
    summary: "Follow the changes of all jobs",
    description:
      `${CONTROL} The first event, \`hello\`, gives the stream's starting position. After a ` +
      "`reset`, fetch the current state again.",
    query: eventsQuery,
    headers: HEADERS,
    responses: { 200: { description: "Server-sent events", type: EVENT_STREAM_TYPE } },
    handle: ({ query, headers: { "Last-Event-ID": seen }, raw }, caller) => {
      assertQueueAccess(caller.principal, query.queue);
      const advice = "it has only queue, name and state, so filter the events yourself";
      const problem = otherFilterProblem(raw.url, Object.keys(eventsQuery.shape), advice);
      if (problem !== undefined) return problem;
      if (raw.method === "HEAD") return eventResponse(null);
      const places = caller.principal.namespaces === null ? PLAIN_CURSORS : sealed;
      return followAll({ ...deps, places, caller }, query, seen);
    },
  });
}

function followJobRoute(deps: EventsDeps): Route {
  return route({
    method: "GET",
    path: "/job/{id}/events",
    access: { scope: "read", over: "queues" },
    id: "followJob",
    tag: "jobs",
    summary: "Follow the changes of one job",
    description:
      `${CONTROL} Without Last-Event-ID, and after a \`reset\`, the stream starts with the ` +
      "job's current state.",
    params: jobParams,
    headers: HEADERS,
    responses: { 200: { description: "Server-sent events", type: EVENT_STREAM_TYPE } },
    handle: async ({ params: { id }, headers: { "Last-Event-ID": seen }, raw }, caller) => {
      const version = seen === null ? undefined : PLAIN_CURSORS.read(seen.place);
      if (seen !== null && version === undefined) return INVALID_EVENT_ID;
      // Known before a stream is opened for it; read again once its events are listened to.
      if (await caller.jobs.get(id) === undefined) return missing("job", id);
      return raw.method === "HEAD"
        ? eventResponse(null)
        : await followJob({ ...deps, caller }, id, version);
    },
  });
}

async function followAll(
  deps: EventsDeps & { readonly places: EventCursors; readonly caller: Caller },
  filter: EventFilter,
  seen: Seen,
): Promise<Response | Problem> {
  const { caller } = deps;
  const { feed } = caller.jobs;
  const idOf = (sequence: number) => `${feed.boot}:${deps.places.write(sequence)}`;
  const stream = openFor(
    caller,
    deps,
    (event) => {
      const view = { ...eventView(event), ...outcomeView(event, deps.clock.wallMs()) };
      return message("job", view, idOf(event.sequence));
    },
  );
  if (stream === undefined) return TOO_MANY_STREAMS;
  const remoteSubscription = feed.attend();
  stream.onEnd(() => remoteSubscription.stop());
  await remoteSubscription.heard;
  const wanted = (event: StreamedEvent) => isWanted(event, filter);
  const shown = (event: StreamedEvent) =>
    filter.outcomes === "true" || !event.outcome ? event : { ...event, outcome: undefined };
  const after = seen?.boot === feed.boot ? deps.places.read(seen.place) : undefined;
  const restarted = seen !== null && after === undefined;
  const missed = (detail: string) => stream.push(message("reset", { detail }));
  const subscription = feed.subscribe(
    { missed, ...(seen !== null && { after: after ?? 0 }) },
    (event) => {
      if (wanted(event)) stream.push(shown(event));
    },
  );
  stream.onEnd(() => subscription.stop());
  if (seen === null) {
    // Only what comes. The hello gives even a client that sees no event a place to come back to.
    const { latest } = subscription;
    stream.write(message("hello", { boot: feed.boot }, idOf(latest)));
    return eventResponse(stream.body);
  }
  if (restarted || subscription.gap) {
    stream.write(message("reset", { detail: restarted ? OTHER_BOOT : GAP }));
  }
  stream.replay(subscription.backlog.filter(wanted).map(shown));
  return eventResponse(stream.body);
}

/** A stream that ends with what its reader proved; undefined when there are too many. */
export function openFor(
  { principal: { untilMs, revoked } }: Caller,
  { streams, clock }: EventsDeps,
  encode = (event: StreamedEvent) => message("job", eventView(event), String(event.version)),
): EventStream | undefined {
  const stream = streams.open(encode);
  if (stream === undefined) return undefined;
  if (revoked !== undefined) {
    const end = () => stream.end("bye", { detail: String(revoked.reason) });
    revoked.addEventListener("abort", end);
    stream.onEnd(() => revoked.removeEventListener("abort", end));
    if (revoked.aborted) end();
  }
  if (untilMs === null) return stream;
  const expire = () => {
    const leftMs = untilMs - clock.wallMs();
    if (leftMs <= 0) return stream.end("bye", { detail: "the key has expired" });
    timer = clock.after(Math.min(leftMs, EXPIRY_LOOK_MS_MAX), expire);
  };
  let timer = clock.after(0, expire);
  stream.onEnd(() => timer.cancel());
  return stream;
}

function isWanted({ queue, name, state }: StreamedEvent, wanted: EventFilter): boolean {
  return (wanted.queue ?? queue) === queue && (wanted.name ?? name) === name &&
    (wanted.state ?? state) === state;
}

async function followJob(
  deps: EventsDeps & { readonly caller: Caller },
  id: string,
  seen: number | undefined,
): Promise<Response | Problem> {
  const { clock, caller, caller: { jobs } } = deps;
  const stream = openFor(caller, deps);
  if (stream === undefined) return TOO_MANY_STREAMS;
  try {
    if (await streamJob({ jobs, clock, stream, id, seen })) {
      return eventResponse(stream.body);
    }
    stream.end("bye", { detail: "the job no longer exists" });
    return missing("job", id);
  } catch (error) {
    stream.end("bye", { detail: "the job cannot be read" });
    throw error;
  }
}
