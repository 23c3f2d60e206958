/**
 * DeclaredDeadline: a handler's `sla.cancelAfter` also holds for jobs that were accepted before it was known, such as
 * those of an older schedule.
 *
 * Invariant: job.CA4. Such a job gets it with its next start, and has its whole time from then on.
 * @module
 */
import { writtenDuration } from "../../../runtime/duration.ts";
import { hasList } from "../collect/list.ts";
import { withBody } from "../commands/respec.ts";
import type { JobSpec } from "../spec.ts";
import { LOG_STREAM } from "../state.ts";
import { type JobChange, type JobStep, withState } from "../step.ts";
import { DEADLINE_ERROR_NAME } from "./cancel_after.ts";

/** The `sla.cancelAfter` that the job's handler declares, ms. */
export type DeclaredCancelAfter = (job: Pick<JobSpec, "name" | "queue">) => number | undefined;

/** Adds to the error of a job that its deadline has just cancelled that its handler allows more by now. */
export function noteLongerDeadline(
  step: JobStep,
  { before }: JobChange,
  { cancelAfterOf }: { readonly cancelAfterOf: DeclaredCancelAfter },
): JobStep {
  const { error, spec } = step.state;
  if (error?.name !== DEADLINE_ERROR_NAME || before.error?.name === DEADLINE_ERROR_NAME) {
    return step;
  }
  const declaredMs = cancelAfterOf(spec) ?? 0;
  if (declaredMs <= (spec.sla.cancelAfterMs ?? Infinity)) return step;
  const message = `${error.message}. ${spec.name} declares ${writtenDuration(declaredMs)}, but a ` +
    "job keeps the time with which it was accepted, also in a retry, and so does a schedule. " +
    "To get the new time, submit the job or store the schedule again";
  return withState(step, { ...step.state, error: { ...error, message } });
}

/** (job.CA4) */
export function takeDeclaredDeadline(
  step: JobStep,
  { before, context }: JobChange,
  { cancelAfterOf }: { readonly cancelAfterOf: DeclaredCancelAfter },
): JobStep {
  const { spec, running } = step.state;
  const starts = running !== null && running.token !== before.running?.token;
  if (!starts || spec.sla.cancelAfterMs !== undefined || hasList(spec)) return step;
  const cancelAfterMs = cancelAfterOf(spec);
  if (cancelAfterMs === undefined) return step;
  const sla = { ...spec.sla, cancelAfterMs };
  const taken = withBody(withState(step, { ...step.state, spec: { ...spec, sla } }));
  // A commit adds lines to one journal only.
  const { stream = LOG_STREAM, texts = [] } = taken.carries?.lines ?? {};
  if (stream !== LOG_STREAM) return taken;
  const line = `${new Date(context.nowMs).toISOString()} the job was accepted without the ` +
    `sla.cancelAfter that ${spec.name} declares, so its ${
      writtenDuration(cancelAfterMs)
    } count from now`;
  return { ...taken, carries: { ...taken.carries, lines: { stream, texts: [...texts, line] } } };
}
