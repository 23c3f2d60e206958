/**
 * RetryHeld: tries a held job now, and lets it go on with changed code if an operator accepts the change.
 * @module
 */
import { changeOf, hasHold, isExhausted, isHeld } from "../failure/hold.ts";
import type { RetryWish } from "../messages.ts";
import { type JobState, LOG_STREAM } from "../state.ts";
import { type CommandContext, type JobStep, refused, transitionTo } from "../step.ts";
import { NO_WAITS } from "../waits/state.ts";
import { dueWithin, runNow } from "./commands.ts";

/** Accepted changes of one run of a job; a further one is refused. */
export const ACCEPTED_MAX = 100;

/** `retry` for a job that is held, or with `acceptChange`. The budget of attempts stays as it is. */
export function retryHeld(job: JobState, context: CommandContext, wish: RetryWish): JobStep {
  if (!isHeld(job)) {
    const hint = hasHold(job) ? ": it is being tried again, so wait for the outcome" : "";
    return refused(job, `only a held job has a change to accept; this one is ${job.state}${hint}`);
  }
  if (isExhausted(job)) {
    const why = wish.fromStart
      ? "a held job can't be retried from the start: cancel it first, which undoes its steps"
      : "the job is held instead of failed, and has no change to accept: retry it without acceptChange";
    return refused(job, why);
  }
  if (wish.fromStart || (wish.payload ?? wish.parents) !== undefined) {
    return refused(
      job,
      "a held job can't be retried from the start or with another payload: cancel it first, which undoes its steps",
    );
  }
  return (wish.acceptChange ? accept : runNow)(job, context, wish.atMs);
}

function accept(job: JobState, context: CommandContext, atMs = 0): JobStep {
  const change = changeOf(job);
  if (change === undefined) {
    return refused(
      job,
      "the job's error names no change that can be accepted: fix the code or roll it back, or cancel the job",
    );
  }
  const { waits = NO_WAITS } = job;
  const { accepted = [] } = waits;
  if (accepted.includes(change)) return runNow(job, context, atMs);
  if (accepted.length >= ACCEPTED_MAX) {
    return refused(
      job,
      `a job can have ${ACCEPTED_MAX} accepted changes at most: roll the code back, or cancel the job`,
    );
  }
  const { nowMs } = context;
  const step = transitionTo(job, {
    ...dueWithin(job, { nowMs, atMs }),
    waits: { ...waits, accepted: [...accepted, change] },
  }, { nowMs });
  const line = `${new Date(nowMs).toISOString()} the change of ${
    JSON.stringify(change)
  } was accepted`;
  return { ...step, carries: { lines: { stream: LOG_STREAM, texts: [line] } } };
}
