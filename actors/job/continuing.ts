/**
 * Continuing: a job goes on under its id with a new payload and a fresh history (`ctx.continueAsNew`).
 *
 * Intuition: for everyone else the job has not ended: it is due again at once, and keeps its keys, its observer and its
 * parent. Its next run differs from a new job only by its mailbox.
 *
 * Invariants: job.J24. A signal that no handler got is in the next run's mailbox, in its order. job.J25. Nothing that is
 * stored grows with the number of runs.
 * Not here: the children of the earlier run, and the journals of its fan-outs (waits/outbox.ts).
 * @module
 */
import { continuedReport } from "./attempt/postponement.ts";
import { stepStream } from "./attempt/step_journal.ts";
import type { TakenSignal } from "./attempt/attempt.ts";
import { startSinceRetryOf } from "./first_start.ts";
import { type BeginTrace, traceparentOf } from "./job_trace.ts";
import { resetSetbacks } from "./setbacks.ts";
import type { JobSpec } from "./spec.ts";
import type { AttemptRecord, JobState } from "./state.ts";
import { type JobPatch, type JobStep, unchanged } from "./step.ts";
import { withSignalsReturned } from "./waits/signals.ts";
import { type JobRun, nextRunOf, NO_WAITS, undoStream } from "./waits/state.ts";

/** Idempotency keys of signals that a run passes on to the next, the latest ones (job.J25). */
const KEYS_PASSED_ON_MAX = 1_000;

/** What changes in a job whose attempt `last` continues it. */
export function nextRun(
  job: JobState,
  { last, unread }: { readonly last: AttemptRecord; readonly unread: readonly TakenSignal[] },
): JobPatch {
  const { waits = NO_WAITS } = job;
  const run = nextRunOf(job);
  const nowMs = last.finishedAtMs;
  return {
    run,
    state: "pending",
    runAtMs: nowMs,
    firstStartedAtMs: null,
    counted: 0,
    lost: 0,
    ...resetSetbacks(job),
    maxAttempts: job.spec.retry.attempts,
    attempts: [{ ...last, error: continuedReport(run) }],
    error: null,
    progress: null,
    statusBeforeError: undefined,
    begun: undefined,
    checkpoint: "null",
    checkpointNote: undefined,
    waits: {
      ...NO_WAITS,
      ...withSignalsReturned(waits, unread, nowMs), // (job.J24)
      keys: waits.keys.slice(-KEYS_PASSED_ON_MAX),
      ...(waits.warnedOfFill && { warnedOfFill: true }),
      continuedAtMs: nowMs,
      firstRunStartedAtMs: startSinceRetryOf(job) ?? last.startedAtMs,
      ...(waits.endedSignals && { endedSignals: waits.endedSignals }),
      ...(waits.reruns && { reruns: waits.reruns }), // (rerun.R1)
    },
  };
}

/** The spec of the next run. That has a trace of its own, which is linked to the one before. */
export function nextSpec(
  spec: JobSpec,
  { jobId, payload, beginTrace }: {
    readonly jobId: string;
    readonly payload: string;
    readonly beginTrace: BeginTrace | undefined;
  },
): JobSpec {
  const { parentSpanId: _, traceContext: _context, ...untraced } = spec;
  const { name, queue } = spec;
  const cause = traceparentOf(spec);
  const trace = beginTrace?.({ operation: "continue", jobId, name, queue, cause });
  return { ...untraced, ...trace, payload };
}

/** The journals that belong to one run, apart from those of its fan-outs. */
export function journalsOfRun(job: JobRun): readonly string[] {
  const copied = job.waits?.copiedRun;
  return [
    stepStream(job.run),
    undoStream(job),
    ...copied === undefined ? [] : [stepStream(copied)],
  ];
}

/** `step`, which begins another run of the job `before`, with the deletion of the earlier run's journals (job.J25). */
export function withoutEarlierRun(step: JobStep, before: JobState): JobStep {
  const kept = journalsOfRun(step.state);
  const droppedJournals = journalsOfRun(before).filter((stream) => !kept.includes(stream));
  return { ...step, carries: { ...step.carries, droppedJournals } };
}

/** `drop-journals`: deletes journals of an earlier run. */
export function dropJournals(job: JobState, streams: readonly string[]): JobStep {
  return { ...unchanged({ ...job }), carries: { droppedJournals: streams } };
}
