/**
 * Purge: deletes a finished job permanently, with all of its users' data.
 *
 * Intuition: the transition leaves an empty row that no search finds, and that counts as long expired, so the next run
 * of expiry deletes it first, with its journals. A crash in between leaves only empty rows.
 *
 * Invariant: job.J17. A purged job only answers that it is missing, and never changes again, except to give up its id (job.TS2).
 * Not here: copies held elsewhere (see services/jobs/purge.ts).
 * @module
 */
import type { ReducerContext } from "../../../runtime/actor/behaviour.ts";
import { withoutParent } from "../../flow/parents.ts";
import { newJob } from "../codec.ts";
import { whyUndosWait } from "../failure/hold.ts";
import { journalsOf } from "../journals.ts";
import { withBody } from "./respec.ts";
import { SPEC_DEFAULTS } from "../spec.ts";
import { DONE, type JobStep, refused, transitionTo, unchanged } from "../step.ts";
import type { JobState } from "../state.ts";
import { indexingOf, unlessIdIsKept } from "../stored/indexing.ts";
import { isUndoing } from "../waits/state.ts";
import { isPassingOn, KEEPS_SIGNALS, keepsSignals, PASSING_ON } from "../waits/key_signal_state.ts";
import { isWindingDown } from "../waits/winding_down.ts";

/** Only the pages of fan-outs can be more. */
const DROPPED_AT_ONCE_MAX = 64;

/** `purge`: removes all data of the job, without any notification. Without `nowMs`, the job also gives up its id. */
export function purge(job: JobState, nowMs = Infinity): JobStep {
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
    return refused(
      job,
      whyUndosWait(job) ?? "its steps are being undone: delete it when that has ended",
    );
  }
  if (isWindingDown(job)) { // (waits.WD1)
    return refused(job, "a key waits for its children to stop: delete it when they have");
  }
  const spec = { ...SPEC_DEFAULTS, name: "purged", runAtMs: createdAtMs };
  const gone: JobState = { ...newJob(spec, createdAtMs), state, finishedAtMs, purged: true };
  if (unlessIdIsKept(job, nowMs) === nowMs) {
    return withBody({ state: gone, reply: DONE, effects: [] });
  }
  // The row stays for some minutes, so its journals don't go with it at once.
  const carries = { droppedJournals: journalsOf(job).slice(0, DROPPED_AT_ONCE_MAX) };
  return withBody({ state: { ...gone, keepsId: true }, reply: DONE, effects: [], carries });
}

/** The same for a job that could be swept by now, if it didn't keep its id. A clock that is behind its end doesn't keep it. */
export function purgeIfPastRetention(job: JobState, { nowMs }: ReducerContext): JobStep {
  const { keepsId, ...plain } = job;
  if (job.purged) return keepsId ? { state: plain, reply: DONE, effects: [] } : unchanged(job);
  const { expireAtMs } = indexingOf(plain);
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
