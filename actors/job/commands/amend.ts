/**
 * Amend: a user writes what usually a job's handler does, or corrects its payload, whatever the job's state.
 * A running attempt doesn't notice. Users remove secrets in this way, so nothing keeps the previous values.
 * @module
 */
import { firstChars } from "../../../runtime/cut.ts";
import { LOG_LINE_CHARS_MAX } from "../attempt/attempt.ts";
import { whyNotReplaced } from "../collect/list.ts";
import type { JobAmendment } from "../spec.ts";
import { type JobState, LOG_STREAM } from "../state.ts";
import { type CommandContext, type JobStep, refused, transitionTo } from "../step.ts";
import { isChildId } from "../submitting/child_ids.ts";
import { parking } from "../upfront.ts";
import { withBody } from "./respec.ts";

export const HAS_CHANGED = "it has changed in the meantime";

export function amend(
  job: JobState,
  { payload = job.spec.payload, log = [], parks, retention, releasesKey: _asked, ...patch }:
    JobAmendment,
  { id, nowMs }: CommandContext,
): JobStep {
  if (parks && job.upfront === undefined) return refused(job, "the job is in no upfront flow");
  const why = whyNotReplaced(job.spec, payload);
  if (why !== undefined) return refused(job, why);
  const spec = { ...job.spec, payload, retention: { ...job.spec.retention, ...retention } };
  const isShorter = spec.retention.completedMs < job.spec.retention.completedMs ||
    spec.retention.failedMs < job.spec.retention.failedMs;
  // A flow or a relay that misses its job loses the result, or creates the job again.
  if (isShorter && (spec.flowId !== undefined || isChildId(id))) {
    return refused(
      job,
      "its retention can't be shortened, because the flow or job that created it may need it: purge it instead",
    );
  }
  const changed = transitionTo({ ...job, spec }, {
    ...patch,
    ...(parks && { upfront: parking(job) }),
  }, { nowMs });
  const step = payload === job.spec.payload && !retention ? changed : withBody(changed);
  if (log.length === 0) return step;
  const time = new Date(nowMs).toISOString();
  const texts = log.map((line) => firstChars(`${time} ${line}`, LOG_LINE_CHARS_MAX));
  return { ...step, carries: { ...step.carries, lines: { stream: LOG_STREAM, texts } } };
}
