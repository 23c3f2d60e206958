/**
 * Complete: a user ends a job that isn't running, as if its handler had returned a result.
 *
 *     state                                complete
 *     scheduled, pending, retrying, held   completed: its attached children are cancelled, and nothing is undone
 *     failed                               completed, unless undos have run
 *     completed by hand                    gets the result that its held parent has taken (../waits/given_results.ts)
 *     running, cancelled, completed        refused
 *
 * Invariants: job.CH1. It changes the job in one commit, so of a completion and a start, a cancellation or another
 * completion exactly one succeeds. So it is with a retry that comes after the user's request has read the job.
 * job.CH2. A repetition with the same idempotency key and result succeeds, and changes nothing.
 * Not here: what its parent, its flow and its history have against it (services/jobs/completion.ts).
 * @module
 */
import { afterAttempt } from "../attempt/step_starts.ts";
import { briefError } from "../attempt/error.ts";
import { isBlockedBy } from "../blockers.ts";
import { isOpen } from "../collect/list.ts";
import { undismissed } from "../failure/dismiss.ts";
import type { JobMessage } from "../messages.ts";
import type { JobState } from "../state.ts";
import {
  type CommandContext,
  type JobStep,
  refused,
  transitionTo,
  unchanged,
  withLogLine,
} from "../step.ts";
import { unsuspected } from "../suspicion.ts";
import { isUndoing } from "../waits/state.ts";

type Message = Extract<JobMessage, { kind: "complete" }>;

/** Stands for a user without a key. */
const ANONYMOUS = "(anonymous)";

/** `complete`: see the table. */
export function complete(job: JobState, message: Message, { nowMs }: CommandContext): JobStep {
  const { result, receipt, by, ifRead } = message;
  if (isRepetition(job, receipt)) return unchanged(job); // (job.CH2)
  if (message.corrects) return corrected(job, message, nowMs);
  const why = whyNoCompletion(job) ?? (isAsRead(job, ifRead) ? null : CHANGED); // (job.CH1)
  if (why !== null) return refused(job, why);
  // Others tell a job's ends apart by their times.
  const atMs = Math.max(nowMs, (job.finishedAtMs ?? -1) + 1, job.startedAtMs ?? 0);
  const step = transitionTo(unsuspected(undismissed(job)), {
    state: "completed",
    runAtMs: Math.min(job.runAtMs, atMs),
    finishedAtMs: atMs,
    waiting: null,
    result,
    error: null,
    ...(job.begun && { begun: afterAttempt(job.begun, { nowMs, isComplete: true }) }),
    completion: { atMs, ...(by !== undefined && { by }), ...(receipt && { receipt }) },
  }, { nowMs });
  const error = job.error && briefError(job.error);
  const line = `${new Date(nowMs).toISOString()} the job was completed by hand` +
    (by === undefined ? "" : `, by ${by}`) +
    (error === null ? "" : `. Its last error was ${error.name}: ${error.message}`);
  return withLogLine(step, line);
}

function corrected(
  job: JobState,
  { result, receipt, by, ifRead }: Message,
  nowMs: number,
): JobStep {
  if (completedByOf(job) === undefined || !isAsRead(job, ifRead)) return refused(job, CHANGED);
  const { atMs } = job.completion!;
  const completion = { atMs, ...(by !== undefined && { by }), ...(receipt && { receipt }) };
  const line = `${new Date(nowMs).toISOString()} the result was corrected by hand` +
    (by === undefined ? "" : `, by ${by}`);
  return withLogLine(unchanged({ ...job, result, completion }), line);
}

/** Tells whether the job has taken the request with this receipt. */
export function isRepetition({ completion }: JobState, receipt: string | undefined): boolean {
  return receipt !== undefined && completion?.receipt === receipt;
}

/** Who has given the job its result by hand; undefined: nobody has. */
export function completedByOf({ completion, state, finishedAtMs }: JobState): string | undefined {
  const isInForce = state === "completed" && completion?.atMs === finishedAtMs;
  return isInForce ? completion.by ?? ANONYMOUS : undefined;
}

const CHANGED = "the job was started or retried at the same time: look at it again";

function isAsRead(job: JobState, read: Message["ifRead"]): boolean {
  return job.finishedAtMs === read.finishedAtMs && job.startedAtMs === read.startedAtMs &&
    job.maxAttempts === read.maxAttempts;
}

/** Null: the job itself has nothing against it. */
export function whyNoCompletion(job: JobState): string | null {
  const { state, waits } = job;
  if (state === "running") return "the job is running: wait for its attempt to end";
  if (state === "cancelled") return "the job was cancelled, so it can't be completed: retry it";
  if (state === "completed") {
    const by = completedByOf(job);
    return `the job is already completed${by === undefined ? "" : `: ${by} did that by hand`}`;
  }
  // After a retry, a new undo shows that the undone work is being done again.
  const isUndone = state === "failed" && waits?.undos !== undefined || isUndoing(job) ||
    Boolean(waits?.undoRounds) && waits?.undos === undefined;
  if (isUndone) {
    return "the job has begun to undo its steps, so a result would report work that no longer " +
      `holds: ${state === "failed" ? "retry it instead" : "let it run"}`;
  }
  if (isBlockedBy(job, "parents")) {
    return "the job waits for its parents in a flow: complete those first";
  }
  if (isBlockedBy(job, "unique-key")) {
    return "the job waits for the previous job with its unique key: let that end first";
  }
  return isOpen(job.spec)
    ? "the job's list still takes items, which would be lost: wait until it is closed"
    : null;
}
