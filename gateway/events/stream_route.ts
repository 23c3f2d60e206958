/**
 * StreamRoute: `GET /job/{id}/stream`, the chunks that a job's steps emit, as server-sent events.
 *
 * Invariants: events.SR1. No event has the job's payload, result or error, so an application can pass all of them on.
 * events.SR2. Events are taken only when the reader has room, so none waits for a slow one.
 * Not here: which events a reader gets (services/streams/).
 * @module
 */
import { isDamage } from "../../actors/job/stream/line.ts";
import { z } from "../../deps.ts";
import { reportIfBug } from "../../runtime/caught_bug.ts";
import type { StreamEvent, StreamPlace, StreamReader } from "../../services/streams/events.ts";
import { Problem } from "../http/problem.ts";
import { missing } from "../http/refusals.ts";
import { INVALID_EVENT_ID, LAST_EVENT_ID, type RequestHeader } from "../http/request_headers.ts";
import { type Route, route } from "../http/route.ts";
import { jobParams } from "../jobs/job_routes.ts";
import { booleanText } from "../schemas/fields.ts";
import { type EventsDeps, openFor } from "./event_routes.ts";
import {
  EVENT_STREAM_TYPE,
  eventResponse,
  type EventStream,
  messageOfText,
  TOO_MANY_STREAMS,
} from "./event_streams.ts";

/** A place, and the job's state if the reader has got `end` there. */
const EVENT_ID = /^([1-9]\d{0,8})\.(\d{1,6})\.(\d{1,10})(?:\.([a-z]{1,20}))?$/;

const PLACE: RequestHeader<
  { readonly place: StreamPlace; readonly endedAs: string | undefined } | null
> = {
  description: LAST_EVENT_ID.description,
  read(headers) {
    const header = headers.get("last-event-id");
    if (!header) return null;
    const [, line, entries, check, endedAs] = EVENT_ID.exec(header) ?? [];
    if (line === undefined) return INVALID_EVENT_ID;
    const place = { line: Number(line), entries: Number(entries), check: Number(check) };
    return { place, endedAs };
  },
};

const streamQuery = z.strictObject({
  follow: booleanText.optional().meta({
    description: "With false, `end` follows what is stored now, even if the job hasn't finished.",
  }),
});

export function streamRoute(deps: EventsDeps): Route {
  return route({
    method: "GET",
    path: "/job/{id}/stream",
    access: { scope: "read", over: "queues" },
    id: "streamJob",
    tag: "jobs",
    summary: "Read what a job's steps emit",
    description: "`chunk` has `{step, value}`. `discard` has `{step}`: drop the chunks of that " +
      "step that you have, or all of them if `step` is null. `job` has the job's state, attempt, " +
      "progress and status. `end` follows the last chunk of a finished job. If the connection " +
      "closes before it, reconnect with Last-Event-ID, through any node.",
    params: jobParams,
    query: streamQuery,
    headers: { "Last-Event-ID": PLACE },
    responses: {
      200: { description: "Server-sent events", type: EVENT_STREAM_TYPE },
      204: { description: "Last-Event-ID is that of `end`, and nothing has happened since" },
    },
    handle: async ({ params: { id }, query, headers: { "Last-Event-ID": seen }, raw }, caller) => {
      const reader = await caller.jobs.stream(id, { after: seen?.place, follows: query.follow })
        // Clients would try again for ever after a status of 500.
        .catch((error) =>
          isDamage(error) ? new Problem("conflict", error.message) : Promise.reject(error)
        );
      if (reader instanceof Problem) return reader;
      if (reader === undefined) return missing("job", id);
      // A browser reconnects for ever, unless it gets this status.
      const isOver = seen?.endedAs !== undefined && seen.endedAs === reader.endedAs;
      if (isOver || raw.method === "HEAD") {
        reader.close();
        return isOver ? new Response(null, { status: 204 }) : eventResponse(null);
      }
      const stream = openFor(caller, deps);
      if (stream === undefined) {
        reader.close();
        return TOO_MANY_STREAMS;
      }
      stream.onEnd(() => reader.close());
      void pass(reader, { stream, id });
      return eventResponse(stream.body);
    },
  });
}

/** (events.SR2) */
async function pass(
  reader: StreamReader,
  { stream, id }: { readonly stream: EventStream; readonly id: string },
): Promise<void> {
  try {
    while (await stream.whenRoom()) {
      let text = "";
      for (const event of await reader.next()) {
        if (event.kind === "gone") return stream.end("bye", { detail: "the job no longer exists" });
        if (event.kind === "end") {
          const { state, place } = event;
          return stream.end("end", { state }, `${idOf(place)}.${state}`);
        }
        text += textOf(event, id);
      }
      stream.write(text);
    }
  } catch (error) {
    reportIfBug(error);
    const detail = isDamage(error)
      ? error.message
      : "the stream can't be read at present: reconnect with Last-Event-ID";
    stream.end("bye", { detail });
  }
}

/** (events.SR1) */
function textOf(event: Exclude<StreamEvent, { kind: "end" | "gone" }>, id: string): string {
  if (event.kind === "job") {
    const { state, attempt, progress, status = "null" } = event.job;
    const facts = JSON.stringify({ id, state, attempt, progress });
    return messageOfText("job", `${facts.slice(0, -1)},"status":${status}}`);
  }
  const value = event.kind === "chunk" ? `,"value":${event.value}` : "";
  const data = `{"step":${JSON.stringify(event.step)}${value}}`;
  return messageOfText(event.kind, data, idOf(event.place));
}

function idOf({ line, entries, check }: StreamPlace): string {
  return `${line}.${entries}.${check}`;
}
