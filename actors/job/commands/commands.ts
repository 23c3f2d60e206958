/**
 * Commands: users' commands to a job, by its state.
 *
 *     state       cancel      run-now           supersede
 *     scheduled   cancelled   pending, now      as if new
 *     retrying    cancelled   pending, now      refused
 *     pending     cancelled   done, unchanged   as if new, before the first start
 *     running     stopping    refused           refused
 *     finished    refused     refused           refused
 *
 * Invariants: job.J5. A job cancelled before its start never starts (promise promise.P6): the start's commit depends on
 * the state, and so does that of `supersede`: either spec runs as a whole. job.J6. A running job that is being
 * cancelled stays `running` until its attempt has ended.
 * Not here: retry.ts, update.ts, purge.ts.
 * @module
 */
import { isBlockedBy } from "../blockers.ts";
import { isOvertaken } from "../call_order.ts";
import { newJob } from "../codec.ts";
import { AWAITS_PERSON, isExhausted } from "../failure/hold.ts";
import { withTimes } from "./respec.ts";
import type { JobSpec } from "../spec.ts";
import { isUntouched, isWaiting } from "../start.ts";
import { type CommandContext, type JobStep, refused, transitionTo, unchanged } from "../step.ts";
import { type JobState, LOG_STREAM } from "../state.ts";
import { withSignalsStopped } from "../waits/key_signal_state.ts";
import { isInStepBackoff, withBackoffsEndingBy } from "../waits/step_backoff.ts";

/** `cancel`: see the table. A second one repeats the abort, in case the first one was lost. */
export function cancel(job: JobState, context: CommandContext): JobStep {
  const { nowMs } = context;
  if (isWaiting(job.state)) {
    const timed = isExhausted(job) && { runAtMs: nowMs };
    const patch = { state: "cancelled", finishedAtMs: nowMs, waiting: null, ...timed } as const;
    return transitionTo(job, patch, { nowMs });
  }
  if (job.running === null) return refused(job, `the job is already ${job.state}`);
  const reply = { kind: "stopping" } as const;
  const effects = [{
    kind: "abort",
    boot: job.running.boot,
    key: { jobId: context.id, attempt: job.running.number, token: job.running.token },
    reason: "cancelled",
    ...(job.running.worker && { worker: job.running.worker }),
  }] as const;
  if (job.running.cancelling) return { state: withSignalsStopped(job), reply, effects };
  return transitionTo(job, { running: { ...job.running, cancelling: true } }, {
    nowMs,
    reply,
    effects,
  });
}

/** `cancel` with `ifQueuedBeforeMs`: it spares a job that has run since, or has only got its id since. */
export function cancelQueued(job: JobState, context: CommandContext, beforeMs: number): JobStep {
  return isWaiting(job.state) && lastActiveMs(job) < beforeMs
    ? cancel(job, context)
    : refused(job, "it has started or ended in the meantime");
}

/** When it was submitted, or its latest attempt ended. */
export function lastActiveMs({ createdAtMs, attempts }: JobState): number {
  return Math.max(createdAtMs, attempts.at(-1)?.finishedAtMs ?? 0);
}

/** `revoke`: cancels a job that has never started, and leaves any other as it is. */
export function revoke(job: JobState, context: CommandContext): JobStep {
  return isUntouched(job) ? cancel(job, context) : unchanged(job);
}

/** `run-now`: see the table. */
export function runNow(job: JobState, { nowMs }: CommandContext, atMs = 0): JobStep {
  if (job.state === "pending") return unchanged(job);
  if (isExhausted(job)) return refused(job, AWAITS_PERSON); // (job.EX1)
  if (!isWaiting(job.state)) {
    return refused(
      job,
      `only a scheduled or retrying job can be run now; this one is ${job.state}`,
    );
  }
  return transitionTo(job, dueWithin(job, { nowMs, atMs }), { nowMs });
}

/** `hurry`: as `run-now`, but of a handler's waits it ends only the backoffs of steps. */
export function hurry(job: JobState, context: CommandContext, atMs = 0): JobStep {
  const { state, waits } = job;
  if (isBlockedBy(job, "parents")) return refused(job, "it waits for its parents in a flow");
  if (state !== "scheduled" || !isBlockedBy(job, "waits")) return runNow(job, context, atMs);
  if (!isInStepBackoff(job)) {
    return refused(job, "its handler waits for a sleep, a signal or a child job");
  }
  const { nowMs } = context;
  const shortened = withBackoffsEndingBy(waits!, Math.max(nowMs, atMs));
  return transitionTo(job, { ...dueWithin(job, { nowMs, atMs }), waits: shortened }, { nowMs });
}

/** The time and state of a waiting job that is due at `atMs` at the latest. */
export function dueWithin(
  job: JobState,
  { nowMs, atMs }: { readonly nowMs: number; readonly atMs: number },
): Pick<JobState, "state" | "runAtMs"> {
  const runAtMs = Math.min(job.runAtMs, Math.max(nowMs, atMs));
  return { state: runAtMs <= nowMs ? "pending" : job.state, runAtMs };
}

/** `supersede`: the job gets another spec, and keeps its id, creation and incarnation; no attempt of it was ever ordered. */
export function supersede(job: JobState, spec: JobSpec, context: CommandContext): JobStep {
  if (!isUntouched(job)) {
    return refused(
      job,
      `only a job that has not started can be replaced; this one is ${job.state}`,
    );
  }
  if (job.keySignals !== undefined) return refused(job, "it has got signals by its key");
  if (isOvertaken(spec, job.spec)) return refused(job, "a later call has replaced it");
  const { nowMs } = context;
  const { createdAtMs, newsVersion, waits, upfront, keepsId, hasOldDeadlines } = job;
  // Versions of webhook events go on, so that those of the earlier spec come first.
  const told = newsVersion !== undefined && { newsVersion };
  const waiting = isBlockedBy(job, "unique-key") ? job.waiting : null;
  const { incarnation } = job.spec;
  const other = {
    ...newJob({ ...spec, ...(incarnation !== undefined && { incarnation }) }, nowMs),
    createdAtMs,
    waiting,
    ...told,
    ...(waits && { waits }),
    ...(upfront && { upfront }),
    ...(keepsId && { keepsId }),
    ...(hasOldDeadlines && { hasOldDeadlines }),
  };
  const step = withTimes(transitionTo(other, {}, { nowMs }), context);
  if (spec.name === job.spec.name) return step;
  const line =
    `${new Date(nowMs).toISOString()} this was a job of ${job.spec.name}, until one of ` +
    `${spec.name} with the same key replaced it`;
  return { ...step, carries: { ...step.carries, lines: { stream: LOG_STREAM, texts: [line] } } };
}
