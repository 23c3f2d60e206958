/**
 * AmendRoute: `POST /job/{id}/amend`, which writes to a job from outside its handler.
 * @module
 */
import { CHECKPOINT_CHARS_MAX, STATUS_CHARS_MAX } from "../../actors/job/attempt/attempt.ts";
import { z } from "../../deps.ts";
import type { Clock } from "../../runtime/clock.ts";
import { parseExact } from "../../runtime/json/numbers.ts";
import { JsonPart } from "../../runtime/json/part.ts";
import { unmetProblem } from "../http/refusals.ts";
import { type Route, route } from "../http/route.ts";
import { jobBodyBytesMax } from "../limits.ts";
import { jobId } from "../schemas/fields.ts";
import { given } from "../schemas/validate.ts";
import { standInError } from "../observe/stand_ins.ts";
import { jobShape, payloadText, templateProblem } from "./job_request.ts";
import { jobJson, jobResponseSchema } from "./job_view.ts";
import { eventLogExemption } from "./remote_control.ts";

const LINES_MAX = 100;

/** The value as JSON text, with all digits of long integers. */
function exactText(value: unknown): string | undefined {
  return JSON.stringify(value instanceof JsonPart ? parseExact(value.text) : value);
}

const jsonUpTo = (chars: number) =>
  z.unknown().refine(
    (value) => (exactText(value) ?? "").length <= chars,
    `must be at most ${chars} characters of JSON`,
  ).optional();

const amendmentSchema = z.strictObject({
  payload: jobShape.payload,
  status: jsonUpTo(STATUS_CHARS_MAX).meta({ description: "As with ctx.status." }),
  checkpoint: jsonUpTo(CHECKPOINT_CHARS_MAX).meta({ description: "As with ctx.checkpoint." }),
  log: z.array(z.string()).max(LINES_MAX).optional().meta({ description: "Lines to add." }),
  retention: jobShape.retention,
  releaseUniqueKey: z.boolean().optional().meta({
    description: "Frees its unique key for another job. The job itself goes on.",
  }),
  awaitParents: z.boolean().optional().meta({
    description: "Its next attempt starts when its parents in upfront flows let it.",
  }),
}).meta({ id: "JobAmendment" });

export function amendRoute(clock: Pick<Clock, "wallMs">, valueBytesMax: number): Route {
  return route({
    method: "POST",
    path: "/job/{id}/amend",
    access: { scope: "write", over: "queues" },
    id: "amendJob",
    tag: "jobs",
    summary: "Write to a job in any state",
    description:
      "Omitted fields stay unchanged. An attempt that is running doesn't see the change.",
    params: z.strictObject({ id: jobId }),
    body: {
      schema: amendmentSchema,
      bytesMax: jobBodyBytesMax(valueBytesMax),
      hasPayload: true,
      valueFields: ["payload", "status", "checkpoint"],
    },
    responses: {
      200: { description: "Changed", schema: jobResponseSchema },
      409: {
        description:
          "awaitParents was set, but the job is in no upfront flow, or would close a circle of waiting jobs; it still waits for its key; or its retention can't be shortened",
      },
    },
    remoteControl: ({ params: { id }, body }, caller) =>
      Object.keys(body).join() === "log" ? eventLogExemption(id, caller) : undefined,
    handle: async ({ params: { id }, body }, { jobs }) => {
      const payload = body.payload === undefined
        ? undefined
        : payloadText(body.payload, valueBytesMax);
      if (typeof payload === "object") return templateProblem(payload.errors);
      const texts = { status: exactText(body.status), checkpoint: exactText(body.checkpoint) };
      const hidden = Object.entries(texts).flatMap(([path, text]) =>
        standInError(path, text ?? "") ?? []
      );
      if (hidden.length > 0) return templateProblem(hidden);
      const outcome = await jobs.amend(
        id,
        given({
          payload,
          ...texts,
          log: body.log,
          retention: body.retention &&
            given({ completedMs: body.retention.completed, failedMs: body.retention.failed }),
          releasesKey: body.releaseUniqueKey,
          parks: body.awaitParents,
        }),
      );
      return "record" in outcome
        ? jobJson(outcome.record, clock.wallMs(), outcome.warnings)
        : unmetProblem(outcome, "job", id);
    },
  });
}
