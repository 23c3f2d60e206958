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
import type { JobState } from "../state.ts";
import { type JobChange, type JobStep, withLogLine, withState } from "../step.ts";
import { DEADLINE_ERROR_NAME } from "./cancel_after.ts";
import { firstChanceMs, isCancelledByDeadline } from "./cancel_time.ts";

/** The `sla.cancelAfter` that the job's handler declares, ms. */
export type DeclaredCancelAfter = (job: Pick<JobSpec, "name" | "queue">) => number | undefined;

interface DeadlineTerms {
  readonly cancelAfterOf: DeclaredCancelAfter;
}

/** Says in the error of a job that its deadline has cancelled if its handler allows more time by now. */
export function explainDeadline(
  step: JobStep,
  { before }: JobChange,
  terms: DeadlineTerms,
): JobStep {
  const { error, spec } = step.state;
  if (!isNewlyLate(error, before)) return step;
  const note = longerNote(spec, terms);
  if (note === undefined) return step;
  const message = `${error.message}. ${note}`;
  return withState(step, { ...step.state, error: { ...error, message } });
}

/** Logs that a job is retried with the time that has cancelled it, although its handler declares a longer one. */
export function logKeptDeadline(
  step: JobStep,
  { before, context }: JobChange,
  terms: DeadlineTerms,
): JobStep {
  const { spec, finishedAtMs } = step.state;
  const keptMs = spec.sla.cancelAfterMs;
  const isRetried = finishedAtMs === null && before.finishedAtMs !== null;
  if (keptMs === undefined || !isRetried || !isCancelledByDeadline(before)) return step;
  const note = longerNote(spec, terms);
  if (note === undefined) return step;
  const text = `the job has an sla.cancelAfter of ${writtenDuration(keptMs)}. ${note}`;
  return withLogLine(step, `${new Date(context.nowMs).toISOString()} ${text}`);
}

/** Undefined: its handler declares no longer time. */
function longerNote(spec: JobSpec, { cancelAfterOf }: DeadlineTerms): string | undefined {
  const declaredMs = cancelAfterOf(spec) ?? 0;
  if (declaredMs <= (spec.sla.cancelAfterMs ?? Infinity)) return undefined;
  return `${spec.name} declares ${writtenDuration(declaredMs)}, but a job keeps the time with ` +
    "which it was accepted, also in a retry. To get the handler's, submit the job or store its " +
    "schedule again, without a cancelAfter of its own";
}

/** (job.CA4) */
export function takeDeclaredDeadline(
  step: JobStep,
  { before, context }: JobChange,
  { cancelAfterOf }: DeadlineTerms,
): JobStep {
  const { spec, running } = step.state;
  const starts = running !== null && running.token !== before.running?.token;
  if (!starts || spec.sla.cancelAfterMs !== undefined || hasList(spec)) return step;
  const cancelAfterMs = cancelAfterOf(spec);
  if (cancelAfterMs === undefined) return step;
  const sla = { ...spec.sla, cancelAfterMs };
  const taken = withBody(withState(step, { ...step.state, spec: { ...spec, sla } }));
  const atMs = firstChanceMs(step.state, context.nowMs) + cancelAfterMs;
  const effects = taken.effects.map((one) =>
    one.kind === "run" ? { ...one, order: { ...one.order, cancelAtMs: atMs } } : one
  );
  const line = `${new Date(context.nowMs).toISOString()} the job was accepted without the ` +
    `sla.cancelAfter that ${spec.name} declares, so its ${
      writtenDuration(cancelAfterMs)
    } count from now`;
  return withLogLine({ ...taken, effects }, line);
}

/** Tells whether this change has given the job its deadline's error. */
function isNewlyLate(
  error: JobState["error"],
  before: JobState,
): error is NonNullable<JobState["error"]> {
  return error?.name === DEADLINE_ERROR_NAME && before.error?.name !== DEADLINE_ERROR_NAME;
}
