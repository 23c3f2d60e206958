/**
 * SubmitMany: `POST /jobs`, a JSON array or an endless stream of lines.
 *
 * Intuition: an array is read as a whole and so is bounded in bytes and items; a stream is read line by
 * line, as fast as its jobs become durable, and may go on for ever. Either way the jobs are submitted
 * a list at a time, and a bad one spoils nothing but itself.
 *
 * Not here: pace and bounds (bulk_run.ts, line_reader.ts), the forms of the answer (bulk_response.ts).
 * @module
 */
import { senderOf } from "../../schemas/request_warnings.ts";
import { type BulkReport, BulkRun } from "./bulk_run.ts";
import { AuditedReport } from "./audited_report.ts";
import { CollectedResponse, StreamedResponse } from "./bulk_response.ts";
import { BulkSubmitter } from "./bulk_submitter.ts";
import { arrayItems } from "./json_array.ts";
import { readLines } from "./line_reader.ts";
import { z } from "../../../deps.ts";
import type { JobTrace } from "../../../actors/job/job_trace.ts";
import type { Clock } from "../../../runtime/clock.ts";
import type { Claim } from "../../../runtime/memory/budget.ts";
import { Pacer } from "../../../runtime/pacer.ts";
import type { Submission } from "../../../services/jobs/service.ts";
import { type Audit, originOf } from "../../audit/audit.ts";
import type { Caller } from "../../auth/access_requirements.ts";
import { type BodyReader, mediaType } from "../../http/body.ts";
import { decodeUtf8 } from "../../http/json_body.ts";
import type { Deadlines } from "../../http/deadlines.ts";
import type { Lifecycle } from "../../http/lifecycle.ts";
import { addressOf } from "../../http/connection.ts";
import { invalid, Problem } from "../../http/problem.ts";
import { traceId } from "../../http/request_headers.ts";
import { retryAgeOfJobs, type RetryAges } from "../../http/retry_age.ts";
import { type Route, route, type RouteRequest } from "../../http/route.ts";
import { BULK_IN_FLIGHT_MAX, BULK_ITEMS_MAX, JOB_STREAMS_MAX } from "../../limits.ts";
import { bulkResponseSchema } from "../job_responses.ts";
import { jobRequestSchema } from "../job_request.ts";
import type { SubmissionParser } from "./submission_parser.ts";

/** What the route needs. */
export interface BulkDeps {
  readonly clock: Clock;
  readonly audit: Audit | undefined;
  readonly bodies: BodyReader;
  readonly submissions: SubmissionParser;
  readonly bulkBytesMax: number;
  /** Longest line of a stream, bytes. */
  readonly lineBytesMax: number;
  /** Watches over the silence of streams. */
  readonly idle: Deadlines;
  readonly lifecycle: Lifecycle;
  /** Told of failures that nobody expected. */
  readonly unexpected: (error: unknown, where: string) => void;
  /** Where a request stands in a trace: its jobs are part of it, without spans of their submissions; undefined: nowhere. */
  readonly traceOf: (() => JobTrace | undefined) | undefined;
}

/** A request, with what answers it. */
interface Asked extends BulkDeps {
  readonly request: RouteRequest;
  readonly caller: Caller;
  readonly ageOf: RetryAges;
  readonly pacer: Pacer;
}

const OPERATION = "submitJobs";
const LINES = "application/x-ndjson";
const TYPES = ["application/json", LINES];
const TOO_MANY = new Problem(
  "overloaded",
  `too many streams of jobs are in progress: a node takes ${JOB_STREAMS_MAX.key} of one key, ` +
    `and ${JOB_STREAMS_MAX.all} in all. Send fewer at once`,
);

/** `POST /jobs`. */
export function bulkRoute(deps: BulkDeps): Route {
  /** The keys of the streams under way. */
  const streams: string[] = [];
  return route({
    method: "POST",
    path: "/jobs",
    access: { scope: "write", over: "queues" },
    id: OPERATION,
    tag: "jobs",
    summary: "Submit many jobs",
    description:
      `A JSON array (at most ${BULK_ITEMS_MAX} jobs), or a ${LINES} stream of any length ` +
      "with one job per line, read as fast as the jobs are stored. An invalid job is " +
      "rejected without affecting the others. The response is sent after the last line. With " +
      `Accept: ${LINES} it is streamed instead: one line per job as soon as it is durable, ` +
      "then a summary line. Read a streamed response while you write.",
    headers: { "Retry-Age": retryAgeOfJobs(deps.clock) },
    rawBody: { schema: z.array(jobRequestSchema).max(BULK_ITEMS_MAX), types: TYPES },
    responses: { 202: { description: "The result for each job", schema: bulkResponseSchema } },
    handle: async (request, caller) => {
      const { name } = caller.principal;
      const type = mediaType(request.raw.headers, TYPES);
      if (type === LINES) {
        const own = streams.filter((key) => key === name).length;
        if (own >= JOB_STREAMS_MAX.key || streams.length >= JOB_STREAMS_MAX.all) return TOO_MANY;
        streams.push(name);
      }
      deps.lifecycle.begin();
      const done = (): void => {
        if (type === LINES) streams.splice(streams.indexOf(name), 1);
        deps.lifecycle.end();
      };
      const ageOf = request.headers["Retry-Age"];
      const asked = { ...deps, request, caller, ageOf, pacer: new Pacer(deps.clock) };
      return await submitMany(asked, { type, done });
    },
  });
}

/** `done` is called once, when nothing of the request is under way any more. */
async function submitMany(
  asked: Asked,
  { type, done }: { type: string | Problem; done: () => void },
): Promise<Response | Problem> {
  const request = asked.request.raw;
  const streamed = type === LINES && (request.headers.get("accept") ?? "").includes(LINES);
  const keyed = request.headers.has("idempotency-key");
  if (streamed && !keyed && request.body !== null) return streamAnswer(asked, request.body, done);
  try {
    if (type instanceof Problem) return type;
    if (keyed) {
      const message =
        "only applies to a single job: give each job of a bulk request a custom id instead";
      return invalid([{ path: "Idempotency-Key", message }]);
    }
    return type === LINES ? await collectLines(asked) : await collectArray(asked);
  } finally {
    done();
  }
}

async function collectArray(asked: Asked): Promise<Response | Problem> {
  const bytes = await asked.bodies.bytes(asked.request, asked.bulkBytesMax);
  const text = bytes instanceof Problem ? bytes : decodeUtf8(bytes);
  const items = text instanceof Problem ? text : await arrayItems(text, asked.pacer);
  if (items instanceof Problem) return items;
  const answer = new CollectedResponse();
  const { run, settled } = newRun(asked, answer);
  for (const item of items) {
    const wait = run.add(item);
    if (wait !== undefined) await wait;
  }
  await settled();
  return answer.response(run);
}

/** The answer waits for the end of the stream (bulk_response.ts says why). */
async function collectLines(asked: Asked): Promise<Response | Problem> {
  const answer = new CollectedResponse();
  const { run, settled } = newRun(asked, answer, asked.request.memory.body);
  const { body } = asked.request.raw;
  const incomplete = body === null
    ? undefined
    : await readLines(body.getReader(), { ...lineOptions(asked), run });
  await settled();
  return answer.response(run, incomplete);
}

/** The response is on its way while lines are still read; `done` comes when both have ended. */
function streamAnswer(
  asked: Asked,
  body: ReadableStream<Uint8Array>,
  done: () => void,
): Response | Problem {
  const reader = body.getReader();
  const answer = new StreamedResponse(() => void reader.cancel().catch(() => {}));
  const { run, settled } = newRun(asked, answer, asked.request.memory.body);
  readLines(reader, { ...lineOptions(asked), run, answer })
    .then(async (incomplete) => {
      await settled();
      answer.end(run, incomplete);
    })
    .catch((error) => asked.unexpected(error, "POST /jobs"))
    .finally(done);
  return new Response(answer.body, {
    status: 202,
    headers: { "content-type": LINES, "cache-control": "no-store", "x-accel-buffering": "no" },
  });
}

function lineOptions({ idle, lifecycle, lineBytesMax, pacer }: Asked) {
  return { idle, pacer, stopping: lifecycle.stopping, lineBytesMax };
}

function newRun(asked: Asked, answer: BulkReport, claim?: Claim): {
  readonly run: BulkRun<Submission>;
  /** Resolves when every item is reported, and written down. */
  readonly settled: () => Promise<void>;
} {
  const { submissions, unexpected, caller, request: { raw } } = asked;
  const submitter = new BulkSubmitter({ caller, trace: asked.traceOf?.(), unexpected });
  const sentIn = traceId(raw.headers);
  const audited = auditedReport(asked, answer);
  const run = new BulkRun<Submission>({
    read: (value, index) => {
      return submissions.parse(value, {
        idempotencyKey: null,
        ageS: asked.ageOf(index),
        traceId: sentIn,
        caller: caller.principal,
        isTold: !(answer instanceof CollectedResponse) || answer.listsErrors,
      });
    },
    submit: (list, tell) => submitter.submit(list, tell),
    report: audited ?? answer,
    sender: senderOf(raw),
    inFlightMax: BULK_IN_FLIGHT_MAX,
    pacer: asked.pacer,
    claim,
  });
  return { run, settled: () => run.settled().then(() => audited?.flush()) };
}

/** Where nothing is written down, fates go to the answer alone. */
function auditedReport(
  { audit, clock, caller, request: { raw, context } }: Asked,
  answer: BulkReport,
): AuditedReport | undefined {
  if (audit?.isOn !== true) return undefined;
  const facts = {
    who: caller.principal.name,
    action: OPERATION,
    target: context.req.path,
    status: 202,
    ...originOf(raw.headers, addressOf(context)),
  };
  return new AuditedReport(answer, { clock, write: (ids) => audit.record({ ...facts, ids }) });
}
