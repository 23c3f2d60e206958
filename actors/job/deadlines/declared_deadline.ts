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

/** The `sla.cancelAfter` that the job's handler declares, ms. */
export type DeclaredCancelAfter = (job: Pick<JobSpec, "name" | "queue">) => number | undefined;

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
