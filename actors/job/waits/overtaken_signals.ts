/**
 * OvertakenSignals: tells when a signal from `ctx.submit` comes after one that was sent later.
 *
 * Intuition: such a signal counts as sent when its job completes, but a relay brings it only afterwards. The job that a
 * signal would create is due when that signal was sent, so the latest submission, which its receiver keeps, has that time.
 * @module
 */
import type { JobSpec } from "../spec.ts";
import type { KeySignals } from "../state.ts";
import { decodeBody } from "../stored/body.ts";

/** When the sender of this signal's submission completed, ms; undefined: it comes from no job. */
export function relayedAtMsOf({ submittedBy, runAtMs }: JobSpec): number | undefined {
  return submittedBy === undefined ? undefined : runAtMs;
}

/** The index of the first of these signals that comes after a later one, or -1. `before`: what their key's job has got. */
export function firstOvertaken(
  signals: readonly { readonly relayedAtMs?: number | undefined }[],
  before: KeySignals | undefined,
): number {
  if (signals.every(({ relayedAtMs }) => relayedAtMs === undefined)) return -1;
  let latestMs = before ? decodeBody(before.submission, before.submittedAtMs).runAtMs : -Infinity;
  return signals.findIndex(({ relayedAtMs = latestMs }) => {
    latestMs = Math.max(latestMs, relayedAtMs);
    return relayedAtMs < latestMs;
  });
}

/** For the log of the job that has got the signal `name` with this submission. */
export function whyOvertaken(name: string, { submittedBy }: JobSpec): string {
  return `the signal "${name}" from the job ${submittedBy} was overtaken by one that was sent ` +
    "after that job had completed. ctx.submit sends a signal a moment after its job's end. If the " +
    "signal must have arrived by then, call a client in a step instead. This job logs that only once";
}
