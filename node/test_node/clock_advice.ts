/**
 * ClockAdvice: explains the results that come from a test node's clock not being the real one.
 * @module
 */
import type { AttemptOutcome } from "../../actors/job/attempt/attempt.ts";

const PATIENCE = " on the test node's clock, which skips ahead once a handler has waited for " +
  "`patienceMs` of real time: raise that option of createTestNode if the handler needs longer";

/** Adds advice to the timeout of an attempt or a step. */
export function withPatienceAdvice(outcome: AttemptOutcome): AttemptOutcome {
  const isTimeout = outcome.kind === "timeout" ||
    outcome.kind === "error" && outcome.error.name === "StepTimeoutError";
  if (!isTimeout || outcome.error.message.includes(PATIENCE)) return outcome;
  return { ...outcome, error: { ...outcome.error, message: outcome.error.message + PATIENCE } };
}

/** The result gets the times that jobs ask for, and warns of the first that seems to come from the real clock. */
export function watchForRealTimes(startMs: number): (atMs: number) => void {
  let hasWarned = false;
  return (atMs) => {
    if (hasWarned || atMs >= startMs || atMs <= Date.now()) return;
    hasWarned = true;
    const [at, start] = [atMs, startMs].map((ms) => new Date(ms).toISOString());
    console.warn(
      `orrery: a job doesn't wait until ${at}, because the test node's clock began at ${start}: ` +
        "compute times from `node.now`, or give createTestNode `now: new Date()`",
    );
  };
}
