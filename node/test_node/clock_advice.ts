/**
 * ClockAdvice: explains the results that come from a test node's clock not being the real one.
 * @module
 */
import type { AttemptOutcome } from "../../actors/job/attempt/attempt.ts";
import type { ErrorReport } from "../../actors/job/attempt/error.ts";

const PATIENCE = " on the test node's clock, which skips ahead once a handler has waited for " +
  "`patienceMs` of real time: raise that option of createTestNode if the handler needs longer";

export function isTimeout(outcome: AttemptOutcome): boolean {
  return outcome.kind === "timeout" || outcome.kind === "error" && isStepTimeout(outcome.error);
}

export function isStepTimeout(error: ErrorReport | undefined): boolean {
  return error?.name === "StepTimeoutError";
}

/** Adds advice to the timeout of an attempt or a step. */
export function withPatienceAdvice(outcome: AttemptOutcome): AttemptOutcome {
  if (outcome.kind !== "timeout" && outcome.kind !== "error") return outcome;
  if (!isTimeout(outcome) || outcome.error.message.includes(PATIENCE)) return outcome;
  return { ...outcome, error: { ...outcome.error, message: outcome.error.message + PATIENCE } };
}

/** The result gets the attempts that have timed out, or one of whose steps has, and warns once for each handler. */
export function watchForTimeouts(): (job: { readonly id: string; readonly name: string }) => void {
  const warned = new Set<string>();
  return ({ id, name }) => {
    if (warned.has(name)) return;
    warned.add(name);
    console.warn(
      `orrery: job ${id} (${name}) or one of its steps has timed out${PATIENCE}. ` +
        "Its work may be repeated. If the test expects the timeout, any `patienceMs` ends this warning",
    );
  };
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
