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

/**
 * Says that a job's handler allows more time by now: in its error when its deadline cancels it, and in its log when it is
 * retried after that. It is no warning of the node, because the job's own `sla` may be shorter on purpose.
 */
export function noteLongerDeadline(
  step: JobStep,
  { before, context }: JobChange,
  { cancelAfterOf }: { readonly cancelAfterOf: DeclaredCancelAfter },
): JobStep {
  const { error, spec, finishedAtMs } = step.state;
  const keptMs = spec.sla.cancelAfterMs;
  if (keptMs === undefined) return step;
  const isLate = isNewlyLate(error, before);
  const runsAgain = finishedAtMs === null && isCancelledByDeadline(before);
  const declaredMs = (isLate || runsAgain) && cancelAfterOf(spec) || 0;
  if (declaredMs <= keptMs) return step;
  const note = `${spec.name} declares ${writtenDuration(declaredMs)}, but a ` +
    "job keeps the time with which it was accepted, also in a retry, and so does a schedule. " +
    "Unless its own sla names the shorter time, submit the job or store the schedule again to " +
    "get the handler's";
  const text = `the job has an sla.cancelAfter of ${writtenDuration(keptMs)}. ${note}`;
  if (!isLate) return withLogLine(step, `${new Date(context.nowMs).toISOString()} ${text}`);
  const message = `${error.message}. ${note}`;
  return withState(step, { ...step.state, error: { ...error, message } });
}

/**
 * Says that a schedule's run has the schedule's time, where that has made a difference: in its error if its handler
 * declares none, and in its log if it has outlasted the handler's.
 */
export function noteScheduleDeadline(
  step: JobStep,
  { before, context }: JobChange,
  { cancelAfterOf }: { readonly cancelAfterOf: DeclaredCancelAfter },
): JobStep {
  const { error, spec, finishedAtMs } = step.state;
  const keptMs = spec.sla.cancelAfterMs;
  if (keptMs === undefined || !spec.scheduleId) return step;
  const declaredMs = cancelAfterOf(spec);
  const note = "a schedule keeps the sla.cancelAfter with which it was stored, also one from its " +
    `handler. Unless its own sla names that time, store the schedule ${spec.scheduleId} again`;
  if (declaredMs === undefined) {
    if (!isNewlyLate(error, before)) return step;
    const message = `${error.message}. ${spec.name} declares no such time, but ${note}`;
    return withState(step, { ...step.state, error: { ...error, message } });
  }
  if (declaredMs >= keptMs || finishedAtMs === null || before.finishedAtMs !== null) return step;
  if (finishedAtMs <= (cancelAtMs(before) ?? Infinity) - keptMs + declaredMs) return step;
  const text = `the job has outlasted the ${writtenDuration(declaredMs)} that ${spec.name} ` +
    `declares, because it had ${writtenDuration(keptMs)}: ${note}`;
  return withLogLine(step, `${new Date(context.nowMs).toISOString()} ${text}`);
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
