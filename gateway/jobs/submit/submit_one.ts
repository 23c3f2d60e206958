/**
 * SubmitOne: `POST /job`, the hot path.
 *
 * Intuition: headers are checked first, because they are free; then the body is read, parsed and validated
 * once, and its payload written back to JSON text once. Nothing else is copied on the way.
 * @module
 */
import { isRemoteControl } from "../../../actors/queue/own_traffic.ts";
import type { Clock } from "../../../runtime/clock.ts";
import { Pacer } from "../../../runtime/pacer.ts";
import { prepareFingerprints } from "../../../services/jobs/submit/fingerprint.ts";
import type { JobRecord } from "../../../services/jobs/requests.ts";
import type { Caller } from "../../auth/access_requirements.ts";
import { admitControl } from "../../auth/control_requests.ts";
import { submissionExemption } from "../remote_control.ts";
import { type BodyReader, JSON_TYPES, mediaType } from "../../http/body.ts";
import { invalid, Problem } from "../../http/problem.ts";
import { jsonText, withWarnings } from "../../http/reply.ts";
import {
  IDEMPOTENCY_KEY,
  PREFER,
  type RequestHeader,
  TRACEPARENT,
} from "../../http/request_headers.ts";
import { retryAgeOfJobs } from "../../http/retry_age.ts";
import { type Route, route } from "../../http/route.ts";
import type { ScheduleParser } from "../../schedules/schedule_parser.ts";
import { creationResult, idempotencyKeyProblem } from "../../schedules/schedule_results.ts";
import { submitResponseSchema } from "../job_responses.ts";
import { checkJobRequest, type JobRequest, jobRequestSchema } from "../job_request.ts";
import { jobWarnings, senderOf } from "../../schemas/request_warnings.ts";
import { scheduleResponseSchema } from "../../schedules/schedule_responses.ts";
import type { SubmitOutcome } from "../../../services/jobs/service.ts";
import { submitOne } from "../../../services/jobs/submit/lists.ts";
import { answerWarnings } from "./answer_warnings.ts";
import { BATCH_NAME, BATCH_NAME_CHARS_MAX, type BatchOrder } from "./batch_order.ts";
import { type SubmissionParser, submissionProblem } from "./submission_parser.ts";
import { jobText } from "../job_view.ts";

const BATCH_TOKEN: RequestHeader<string | null> = {
  description:
    "For a unique, debounced or throttled job: random text without a dot, the same in all tries. " +
    "If the first try was in a batch with a `token`: that token, a dot, and the job's index. " +
    "With `Retry-Age`, it finds what an earlier try has done with the job, even if that has ended",
  read(headers) {
    const token = headers.get("batch-token");
    return (token?.length ?? 0) <= 2 * BATCH_NAME_CHARS_MAX
      ? token
      : invalid([{ path: "Batch-Token", message: "is too long for a batch's token and an index" }]);
  },
};

/** What the route needs. */
export interface SubmitDeps {
  readonly clock: Clock;
  readonly order: BatchOrder;
  readonly bodies: BodyReader;
  readonly submissions: SubmissionParser;
  readonly bodyBytesMax: number;
  readonly schedules: ScheduleParser;
}

/** `POST /job`. It reads its body itself, with one promise less than others need. */
export function submitRoute({ clock, bodies, submissions, ...deps }: SubmitDeps): Route {
  const reading = { bytesMax: deps.bodyBytesMax, hasPayload: true };
  return route({
    method: "POST",
    path: "/job",
    access: { scope: "write", over: "queues", hasReserves: true },
    id: "submitJob",
    tag: "jobs",
    summary: "Submit a job",
    description:
      "A 202 means that the job is durable. A 504 means that the outcome is unknown: retry " +
      "with the same Idempotency-Key, which returns 200 and the job if it was accepted.",
    headers: {
      "Batch-Name": BATCH_NAME,
      "Batch-Token": BATCH_TOKEN,
      "Idempotency-Key": IDEMPOTENCY_KEY,
      "Prefer": PREFER,
      "Retry-Age": retryAgeOfJobs(clock),
      "traceparent": TRACEPARENT,
    },
    rawBody: { schema: jobRequestSchema, types: JSON_TYPES, isCompared: true },
    responses: {
      200: {
        description: "The same request was accepted before; or, with `Deduplicated: kept`, " +
          "another job has the unique key",
        schema: submitResponseSchema,
      },
      201: {
        description: "With a schedule: created, and durable",
        schema: scheduleResponseSchema,
      },
      202: {
        description:
          "Accepted and durable. With `Deduplicated`, it was merged into an earlier job with " +
          "the same key, or that job has got its signal",
        schema: submitResponseSchema,
      },
      409: {
        description:
          "The id is in use, or another job has the unique key; `id` identifies that job",
      },
    },
    handle: async ({ headers, raw, memory, misplaced }, caller) => {
      if (caller.overRate && headers["Batch-Name"] !== null) return caller.overRate.refusal;
      const type = mediaType(raw.headers, JSON_TYPES);
      if (type instanceof Problem) return type;
      const body = await bodies.json({ raw, memory }, reading);
      if (body instanceof Problem) return body;
      if (headers["Batch-Name"] !== null) deps.order.begun(headers["Batch-Name"]);
      const sent = body.value;
      const inQuery = misplaced?.refusal(sent);
      if (inQuery) return inQuery;
      const asked = checkJobRequest(sent);
      if (!asked.ok) return invalid(asked.errors);
      const warnings = jobWarnings(sent, senderOf(raw));
      const ageS = headers["Retry-Age"](0);
      if (asked.value.schedule !== undefined) {
        return caller.overRate?.refusal ?? idempotencyKeyProblem(raw.headers) ??
          await createSchedule(asked.value, {
            caller,
            warnings,
            reader: deps.schedules,
          });
      }
      const { "Idempotency-Key": idempotencyKey, Prefer: minimal, traceparent: traceId } = headers;
      const token = headers["Batch-Token"] ?? undefined;
      const context = { token, idempotencyKey, traceId, ageS, caller: caller.principal };
      const preparing = idempotencyKey !== null && prepareFingerprints([sent], new Pacer(clock));
      if (preparing) await preparing;
      const submission = submissions.submission(asked.value, sent, context);
      if (submission instanceof Problem) return submission;
      const isControl = submission.naming.kind !== "gated" && isRemoteControl(submission.spec);
      const refusal = isControl
        ? await admitControl(raw, caller, submissionExemption(submission.spec, raw))
        : caller.overRate?.refusal;
      if (refusal) return refusal;
      const outcome = await submitOne(caller.jobs, submission);
      return answer(outcome, {
        minimal,
        nowMs: clock.wallMs(),
        warnings: isControl ? pauseWarnings(outcome) : answerWarnings(outcome, warnings),
      });
    },
  });
}

/** Nobody looks at the jobs of remote control, so their sender is told that an operator holds them back. */
function pauseWarnings(outcome: SubmitOutcome): string[] {
  const waiting = "record" in outcome ? outcome.record.waiting : null;
  return waiting?.reason.endsWith("-paused")
    ? [`Celery's remote control is stopped, because ${waiting.detail}`]
    : [];
}

/** The job becomes the one of a new schedule, under its id. */
async function createSchedule(
  request: JobRequest,
  { caller, warnings, reader }: {
    readonly caller: Caller;
    readonly warnings: readonly string[];
    readonly reader: ScheduleParser;
  },
) {
  const asked = reader.parseFromJob(request, caller.principal);
  if (asked instanceof Problem) return asked;
  return creationResult(await caller.schedules.create(asked.spec, asked.id), warnings);
}

/** How the job is shown: whole as at `nowMs`, or by its id alone. */
interface Shown {
  readonly minimal: boolean;
  readonly nowMs: number;
  readonly warnings: readonly string[];
}

/** A replay is a 200, and so is a job that was kept: nothing new was accepted. */
function answer(outcome: SubmitOutcome, shown: Shown): Response | Problem {
  switch (outcome.kind) {
    case "accepted":
      return show(outcome.record, shown, { status: 202 });
    case "replayed":
      return show(outcome.record, shown, { headers: { "idempotency-replayed": "true" } });
    case "kept":
      return show(outcome.record, shown, { headers: { deduplicated: "kept" } });
    case "merged":
      return show(outcome.record, shown, { status: 202, headers: { deduplicated: outcome.how } });
    default:
      return submissionProblem(outcome);
  }
}

function show(
  record: JobRecord,
  { minimal, nowMs, warnings }: Shown,
  { status = 200, headers = {} }: { status?: number; headers?: Record<string, string> },
): Response {
  // No character of an id needs escaping in JSON.
  const text = minimal ? `{"id":"${record.id}"}` : jobText(record, nowMs);
  const location = `/job/${encodeURIComponent(record.id)}`;
  return jsonText(withWarnings(text, warnings), { status, headers: { ...headers, location } });
}
