/**
 * Purge: deletes a finished job permanently, with all of its users' data.
 *
 * Intuition: the transition leaves an empty row that no search finds, and that counts as long expired, so the next run
 * of expiry deletes it first, with its journals. A crash in between leaves only empty rows.
 *
 * Invariant: job.J17. A purged job only answers that it is missing, and never changes again.
 * Not here: copies held elsewhere (see services/jobs/purge.ts).
 * @module
 */
import type { ReducerContext } from "../../../runtime/actor/behaviour.ts";
import { withoutParent } from "../../flow/parents.ts";
import { newJob } from "../codec.ts";
import { withBody } from "./respec.ts";
import { SPEC_DEFAULTS } from "../spec.ts";
import { DONE, type JobStep, refused, transitionTo, unchanged } from "../step.ts";
import type { JobState } from "../state.ts";
import { indexingOf } from "../stored/indexing.ts";
import { isUndoing } from "../waits/state.ts";
import { isPassingOn, KEEPS_SIGNALS, keepsSignals, PASSING_ON } from "../waits/key_signal_state.ts";
import { isWindingDown } from "../waits/winding_down.ts";

/** `purge`: removes all data of the job, without any notification. */
export function purge(job: JobState): JobStep {
  const { state, createdAtMs, finishedAtMs } = job;
  if (finishedAtMs === null) {
    return refused(
      job,
      `only a finished job can be permanently deleted; this one is ${state}: cancel it first`,
    );
  }
  if (isPassingOn(job)) return refused(job, PASSING_ON); // (waits.KS2)
  if (keepsSignals(job)) return refused(job, `it ${KEEPS_SIGNALS}`);
  if (isUndoing(job)) {
    return refused(job, "its steps are being undone: delete it when that has ended");
  }
  if (isWindingDown(job)) { // (waits.WD1)
    return refused(job, "a key waits for its children to stop: delete it when they have");
  }
  const spec = { ...SPEC_DEFAULTS, name: "purged", runAtMs: createdAtMs };
  const gone: JobState = { ...newJob(spec, createdAtMs), state, finishedAtMs, purged: true };
  const { uniqueKey } = job.spec;
  const reply = uniqueKey === undefined ? DONE : { kind: "done", uniqueKey } as const;
  return withBody({ state: gone, reply, effects: [] });
}

/** The same for a job that could be swept by now. A clock that is behind its end doesn't keep it. */
export function purgeIfPastRetention(job: JobState, { nowMs }: ReducerContext): JobStep {
  const { expireAtMs } = indexingOf(job);
  const isPast = expireAtMs !== null && expireAtMs <= Math.max(nowMs, job.finishedAtMs ?? 0);
  return isPast ? purge(job) : refused(job, "its retention is not over");
}

/** `forget-parent`: removes the result of a purged job of its flow from this job's parents. */
export function forgetParent(job: JobState, key: string, { nowMs }: ReducerContext): JobStep {
  const { parents } = job.spec;
  const left = parents === undefined ? undefined : withoutParent(parents, key);
  if (left === undefined || left === parents) return unchanged(job);
  return withBody(transitionTo({ ...job, spec: { ...job.spec, parents: left } }, {}, { nowMs }));
}
