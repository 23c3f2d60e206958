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
import { cancelAtMs, firstChanceMs, isCancelledByDeadline } from "./cancel_time.ts";

/** The `sla.cancelAfter` that the job's handler declares, ms. */
export type DeclaredCancelAfter = (job: Pick<JobSpec, "name" | "queue">) => number | undefined;

interface DeadlineTerms {
  readonly cancelAfterOf: DeclaredCancelAfter;
}

/** Says in the error of a job that its deadline has cancelled if its handler allows more time by now, or any. */
export function explainDeadline(
  step: JobStep,
  { before }: JobChange,
  { cancelAfterOf }: DeadlineTerms,
): JobStep {
  const { error, spec } = step.state;
  const keptMs = spec.sla.cancelAfterMs;
  if (keptMs === undefined || !isNewlyLate(error, before)) return step;
  const declaredMs = cancelAfterOf(spec);
  const note = declaredMs === undefined
    ? spec.scheduleId && `${spec.name} declares no such time, but ${scheduleNote(spec)}`
    : declaredMs > keptMs && longerNote(spec, declaredMs);
  if (!note) return step;
  const message = `${error.message}. ${note}`;
  return withState(step, { ...step.state, error: { ...error, message } });
}

/**
 * Logs that a job has another time than its handler declares: when it is retried after a shorter one has cancelled it,
 * and when a schedule's run has outlasted the handler's.
 */
export function logKeptDeadline(
  step: JobStep,
  { before, context }: JobChange,
  { cancelAfterOf }: DeadlineTerms,
): JobStep {
  const { spec, finishedAtMs } = step.state;
  const keptMs = spec.sla.cancelAfterMs;
  if (keptMs === undefined || (finishedAtMs === null) === (before.finishedAtMs === null)) {
    return step;
  }
  const declaredMs = cancelAfterOf(spec) ?? keptMs;
  const logged = (text: string) =>
    withLogLine(step, `${new Date(context.nowMs).toISOString()} the job ${text}`);
  const kept = writtenDuration(keptMs);
  if (finishedAtMs === null) {
    if (declaredMs <= keptMs || !isCancelledByDeadline(before)) return step;
    return logged(`has an sla.cancelAfter of ${kept}. ${longerNote(spec, declaredMs)}`);
  }
  if (!spec.scheduleId || declaredMs >= keptMs) return step;
  if (finishedAtMs <= (cancelAtMs(before) ?? Infinity) - keptMs + declaredMs) return step;
  return logged(
    `has outlasted the ${writtenDuration(declaredMs)} that ${spec.name} declares, because it ` +
      `had ${kept}: ${scheduleNote(spec)}`,
  );
}

function longerNote({ name }: JobSpec, declaredMs: number): string {
  return `${name} declares ${writtenDuration(declaredMs)}, but a ` +
    "job keeps the time with which it was accepted, also in a retry, and so does a schedule. " +
    "Unless its own sla names the shorter time, submit the job or store the schedule again to " +
    "get the handler's";
}

function scheduleNote({ scheduleId }: JobSpec): string {
  return "a schedule keeps the sla.cancelAfter with which it was stored, also one from its " +
    `handler. Unless its own sla names that time, store the schedule ${scheduleId} again`;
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
