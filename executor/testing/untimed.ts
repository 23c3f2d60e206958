/**
 * Outcomes that tests can compare, although their handlers ran on a real clock.
 * @module
 */
import type { AttemptOutcome } from "../../actors/job/attempt/attempt.ts";

/** Throws if a handler has returned without being timed. */
export function untimed(outcome: AttemptOutcome): AttemptOutcome {
  if (outcome.kind !== "ok" && outcome.kind !== "error") return outcome;
  const { runMs, ...rest } = outcome;
  if (rest.kind === "ok" && runMs === undefined) throw new Error("the outcome has no run time");
  return rest;
}
