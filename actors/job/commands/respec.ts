/**
 * Respec: changes of a job's spec. The spec is the job's body, which is rewritten only here, in the commit of the
 * transition that changes it.
 * @module
 */
import { firstChars } from "../../../runtime/cut.ts";
import { draftOfDeadline } from "../../deadline/behaviour.ts";
import { LOG_LINE_CHARS_MAX } from "../attempt/attempt.ts";
import { encodeSpec } from "../codec.ts";
import type { JobSpec } from "../spec.ts";
import { type CommandContext, type JobStep, withInserts } from "../step.ts";
import { type JobState, LOG_STREAM } from "../state.ts";

/** `step` with its job's spec as the new body. */
export function withBody(step: JobStep): JobStep {
  return { ...step, carries: { ...step.carries, body: encodeSpec(step.state) } };
}

/** The same, with a deadline actor for the new spec: the previous one reports times that no longer apply. */
export function withTimes(step: JobStep, context: CommandContext): JobStep {
  const deadline = draftOfDeadline(step.state.spec, context);
  const carried = withBody(step);
  return deadline === undefined ? carried : withInserts(carried, [deadline]);
}

/** `step` with a log line about the previous payload, if the payload has changed. */
export function withFormerPayload(
  step: JobStep,
  { job, why, nowMs }: { readonly job: JobState; readonly why: string; readonly nowMs: number },
): JobStep {
  const { payload } = job.spec;
  if (payload === step.state.spec.payload) return step;
  const line = `${new Date(nowMs).toISOString()} ${why}; the previous payload was ${payload}`;
  const lines = { stream: LOG_STREAM, texts: [firstChars(line, LOG_LINE_CHARS_MAX)] };
  return { ...step, carries: { ...step.carries, lines } };
}

/** `spec` with another time. A schedule's job keeps its nominal time. */
export function dueAt(spec: JobSpec, runAtMs: number): JobSpec {
  const { scheduleId, nominalAtMs = spec.runAtMs } = spec;
  return { ...spec, ...(scheduleId !== undefined && { nominalAtMs }), runAtMs };
}

/** `spec` without an expiry. */
export function withoutExpiry({ expiry: _, ...spec }: JobSpec): JobSpec {
  return spec;
}
