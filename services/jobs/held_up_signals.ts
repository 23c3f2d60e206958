/**
 * HeldUpSignals: the warnings for signals of a unique key that lie in the mailbox of a delayed or held job.
 * @module
 */
import { isBlockedBy } from "../../actors/job/blockers.ts";
import { isExhausted, isHeld } from "../../actors/job/failure/hold.ts";
import type { JobState } from "../../actors/job/state.ts";
import { unreadByKey } from "../../actors/job/waits/key_signal_state.ts";
import { NEVER_MS } from "../../actors/job/waits/state.ts";
import type { CommandOutcome, JobRecord } from "./requests.ts";

/** For the sender of a signal that this job has got; undefined: the job is neither delayed nor held. */
export function whyNotReadSoon({ id, job }: JobRecord, nowMs: number): string | undefined {
  const stays = `the signal stays in the mailbox of the job ${id} for now, because that job`;
  if (isExhausted(job)) return `${stays} is held instead of failed: retry, complete or cancel it`;
  if (isHeld(job)) {
    return `${stays} is held: its handler's code doesn't fit its history. Its error says what to do`;
  }
  if (!isDelayed(job, nowMs)) return undefined;
  return `${stays} isn't due until ${
    new Date(job.runAtMs).toISOString()
  }. To start it earlier, update its runAt`;
}

/** The outcome of an update, with a warning if it leaves such signals in a delayed job. */
export function withHeldUpWarning(outcome: CommandOutcome, nowMs: number): CommandOutcome {
  if (outcome.kind !== "done") return outcome;
  const { job } = outcome.record;
  if (!isDelayed(job, nowMs) || unreadByKey(job).length === 0) return outcome;
  const warning = "the job has unread signals of its unique key. They and all later ones stay in " +
    `its mailbox until it is due, at ${new Date(job.runAtMs).toISOString()}`;
  return { ...outcome, warnings: [...outcome.warnings ?? [], warning] };
}

function isDelayed(job: JobState, nowMs: number): boolean {
  return job.state === "scheduled" && job.runAtMs > nowMs && job.runAtMs !== NEVER_MS &&
    !isBlockedBy(job, "waits");
}
