/**
 * JobUpdate: what a user may change of a job that waits, and the changes that it becomes.
 * @module
 */
import { inheritedOf } from "../../actors/job/retry_policy.ts";
import type { JobChanges, RetryPolicy } from "../../actors/job/spec.ts";
import { z } from "../../deps.ts";
import { checkExpires, duration, expires, instant, userDefinedName } from "../schemas/fields.ts";
import { type FieldError, given } from "../schemas/validate.ts";
import { priority } from "./job_options.ts";
import { EITHER_TIME_RULE, type JobRequest, jobShape, payloadText } from "./job_request.ts";

const { payload, retry, timeout, idleTimeout, tags, concurrencyKey } = jobShape;
const OR_NONE = "Null removes it.";

/** The body of `PATCH /job/{id}`. No field has a default: an omitted field stays as it is. */
export const jobUpdateSchema = z.strictObject({
  runAt: instant.optional(),
  delay: duration().optional().meta({ description: "Measured from now." }),
  payload,
  queue: userDefinedName.optional().meta({ description: "The queue." }),
  priority,
  retry: retry.meta({ description: "Omitted fields stay unchanged." }),
  timeout: timeout.nullable().meta({ description: OR_NONE }),
  idleTimeout: idleTimeout.nullable().meta({ description: OR_NONE }),
  expires: expires.nullable().optional().meta({ description: OR_NONE }),
  tags,
  concurrencyKey: concurrencyKey.nullable().meta({ description: OR_NONE }),
}).superRefine((request, context) => {
  const refuse = (path: string, message: string) =>
    context.addIssue({ code: "custom", path: [path], message });
  const { runAt, delay } = request;
  if (runAt !== undefined && delay !== undefined) refuse("delay", EITHER_TIME_RULE);
  checkExpires(request, refuse);
}).meta({ id: "JobUpdate" });

/** The changes that a validated request asks for, or why there can be none: its payload is too large. */
export function jobChangesOf(
  request: z.output<typeof jobUpdateSchema>,
  { nowMs, valueBytesMax }: { readonly nowMs: number; readonly valueBytesMax: number },
): JobChanges | { readonly errors: readonly FieldError[] } {
  const { runAt, delay, payload, retry, timeout, idleTimeout, expires, ...same } = request;
  const text = payload === undefined ? undefined : payloadText(payload, valueBytesMax);
  if (text !== undefined && typeof text !== "string") return text;
  const runAtMs = delay === undefined ? runAt : nowMs + delay;
  return given({
    ...same,
    runAtMs,
    payload: text,
    retry: retry && retryChanges(retry),
    exhausted: retry?.exhausted,
    timeoutMs: timeout,
    idleTimeoutMs: idleTimeout,
    expiry: expires,
  });
}

function retryChanges(
  rules: NonNullable<JobRequest["retry"]>,
): Partial<RetryPolicy> {
  const { base: baseMs, max: maxMs, inherit, exhausted: _, ...same } = rules;
  const inherited = inherit === undefined ? undefined : inheritedOf(rules);
  return given({ ...same, baseMs, maxMs, inherited });
}
