/**
 * The routes for jobs that wait: `POST|DELETE /job/{id}/signal/{name}` and `GET /job/{id}/timeline`.
 * @module
 */
import {
  SIGNAL_NAME,
  SIGNAL_NAME_RULE,
  WAIT_NAME_CHARS_MAX,
} from "../../actors/job/attempt/waits.ts";
import { z } from "../../deps.ts";
import type { Clock } from "../../runtime/clock.ts";
import { JsonPart } from "../../runtime/json/part.ts";
import { type BodyReader, JSON_TYPES } from "../http/body.ts";
import { invalid, Problem } from "../http/problem.ts";
import { keyReused, missing, unmetProblem } from "../http/refusals.ts";
import { JsonText, Reply } from "../http/reply.ts";
import { IDEMPOTENCY_KEY } from "../http/request_headers.ts";
import { objectionToRepeatedSignal, RETRY_AGE } from "../http/retry_age.ts";
import { type Route, route } from "../http/route.ts";
import { standInError } from "../observe/stand_ins.ts";
import { durationText, jobId } from "../schemas/fields.ts";
import { warnings } from "../schemas/responses.ts";
import { SIGNAL_BYTES_MAX } from "./signal_request.ts";
import { timelineSchema, timelineText } from "./timeline_view.ts";

const receiptSchema = z.strictObject({ id: jobId, signal: z.string(), warnings }).meta({
  id: "SignalReceipt",
});

const droppedSchema = z.strictObject({
  id: jobId,
  signal: z.string(),
  dropped: z.int().meta({ description: "How many signals were dropped." }),
}).meta({ id: "DroppedSignals" });

const signalParams = z.strictObject({
  id: jobId,
  name: z.string().regex(SIGNAL_NAME, SIGNAL_NAME_RULE),
});
const waitKey = z.string().min(1).max(WAIT_NAME_CHARS_MAX).optional();

export function waitRoutes(bodies: BodyReader, clock: Clock): Route[] {
  return [signalRoute(bodies, clock), dropRoute(), timelineRoute()];
}

function signalRoute(bodies: BodyReader, clock: Clock): Route {
  return route({
    method: "POST",
    path: "/job/{id}/signal/{name}",
    access: { scope: "write", over: "queues" },
    id: "signalJob",
    tag: "jobs",
    summary: "Send a job a signal",
    description:
      "The body is any JSON of up to 64 KiB; without one it is null. The signal is durable when it " +
      "is acknowledged, and stays in the job's mailbox until a ctx.waitFor of this name takes it.",
    params: signalParams,
    query: z.object({
      key: waitKey.meta({
        description: "Only the ctx.waitFor with this key takes the signal.",
      }),
    }),
    headers: {
      "Idempotency-Key": {
        ...IDEMPOTENCY_KEY,
        description: "1 to 255 visible characters; the job takes one signal with this name and key",
      },
      "Retry-Age": {
        ...RETRY_AGE,
        description: "When you repeat a signal whose outcome is unknown: the seconds since that " +
          "try began, rounded up. If the job is newer than that try, the answer is a 504, or close to it a warning",
      },
    },
    rawBody: { schema: z.unknown().meta({ id: "SignalBody" }), types: JSON_TYPES },
    responses: {
      200: { description: "The same signal was accepted before", schema: receiptSchema },
      202: { description: "Accepted, and durable", schema: receiptSchema },
      409: { description: "The job has finished or is being cancelled, or its mailbox is full" },
      422: { description: "The Idempotency-Key was used with another body" },
    },
    handle: async ({ params: { id, name }, query, headers, raw, memory }, { jobs }) => {
      const read = await bodies.typedJson({ raw, memory }, {
        bytesMax: SIGNAL_BYTES_MAX,
        optional: true,
        readNumbers: (text) => (JSON.parse(text), new JsonPart(text)),
      });
      if (read instanceof Problem) return read;
      const body = read.value instanceof JsonPart
        ? read.value.text
        : JSON.stringify(read.value ?? null);
      const hidden = standInError("", body);
      if (hidden !== undefined) return invalid([hidden]);
      const tried = { ageS: headers["Retry-Age"](0), nowMs: clock.wallMs() };
      const repeated = tried.ageS > 0
        ? objectionToRepeatedSignal((await jobs.get(id))?.job.createdAtMs, tried)
        : undefined;
      if (repeated instanceof Problem) return repeated;
      const outcome = await jobs.signal(id, {
        name,
        body,
        key: headers["Idempotency-Key"],
        ...(query.key && { waitKey: query.key }),
      });
      const receipt = { id, signal: name };
      if (outcome.kind === "accepted") {
        const { notTaken, crowded } = outcome;
        const warnings = [notTaken, crowded, repeated]
          .filter((text) => text !== undefined);
        return new Reply(202, { ...receipt, ...(warnings.length > 0 && { warnings }) });
      }
      if (outcome.kind === "repeated") {
        return new Reply(200, receipt, { "idempotency-replayed": "true" });
      }
      if (outcome.kind !== "refused" || outcome.reason === undefined) {
        return unmetProblem(outcome, "job", id);
      }
      if (outcome.reason === "key-reused") return keyReused();
      return new Problem("mailbox-full", outcome.why);
    },
  });
}

function dropRoute(): Route {
  return route({
    method: "DELETE",
    path: "/job/{id}/signal/{name}",
    access: { scope: "write", over: "queues" },
    id: "dropSignals",
    tag: "jobs",
    summary: "Drop a job's unread signals of one name",
    description: "Signals that a wait has taken stay in the job's history.",
    params: signalParams,
    query: z.strictObject({
      key: waitKey.meta({ description: "Only the signals with this key." }),
      olderThan: durationText().optional().meta({
        description: "Only the signals that came at least so long ago, as in 1h.",
      }),
    }),
    responses: {
      200: { description: "They are gone", schema: droppedSchema },
    },
    handle: async ({ params: { id, name }, query }, { jobs }) => {
      const choice = { name, waitKey: query.key, olderThanMs: query.olderThan };
      const outcome = await jobs.dropSignals(id, choice);
      if (outcome.kind !== "dropped") return unmetProblem(outcome, "job", id);
      return { id, signal: name, dropped: outcome.count };
    },
  });
}

function timelineRoute(): Route {
  return route({
    method: "GET",
    path: "/job/{id}/timeline",
    access: { scope: "read", over: "queues" },
    id: "getJobTimeline",
    tag: "jobs",
    summary: "Get a job's steps, waits and children in order, and its unread signals",
    params: z.strictObject({ id: jobId }),
    responses: { 200: { description: "The timeline", schema: timelineSchema } },
    handle: async ({ params: { id } }, { jobs }) => {
      const timeline = await jobs.timeline(id);
      return timeline === undefined ? missing("job", id) : new JsonText(timelineText(timeline));
    },
  });
}
