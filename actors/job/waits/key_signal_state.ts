/**
 * What a job's state says about the signals that were sent to its unique key (key_signals.ts).
 * @module
 */
import { withFields } from "../../../runtime/unreadable.ts";
import type { JobState, KeySignals } from "../state.ts";
import { NO_WAITS, type Signal } from "./state.ts";

type Recipient = Pick<JobState, "state" | "finishedAtMs" | "waits" | "keySignals">;

/** Why a job refuses whatever would change or delete the signals that it is passing on (waits.KS2). */
export const PASSING_ON =
  "its unread signals are on their way to a new job of its unique key: try again in a moment";

/** What a job begins with that is created for signals. */
export interface FirstSignals {
  readonly mailbox: readonly Signal[];
  readonly keySignals: KeySignals;
}

export function withFirstSignals(job: JobState, signals: FirstSignals | undefined): JobState {
  if (signals === undefined) return job;
  const { mailbox, keySignals } = signals;
  return { ...job, waits: { ...NO_WAITS, mailbox }, keySignals };
}

/** Checks stored ones; throws if they are of another form. */
export function readKeySignals(stored: unknown): KeySignals {
  return withFields(stored as KeySignals, {
    count: "number",
    recent: "string",
    submission: "string",
    submittedAtMs: "number",
  });
}

/** Oldest first. */
export function unreadByKey({ waits }: Recipient): readonly Signal[] {
  return waits?.mailbox.filter(({ byKey }) => byKey) ?? [];
}

/** Tells whether the job has ended, and doesn't know yet that its successor exists. */
export function isPassingOn(job: Recipient): boolean {
  return job.keySignals?.successor !== undefined && unreadByKey(job).length > 0;
}

/** Tells whether the job has ended, and its unread signals wait for its key's next submission (waits.KS4). */
export function keepsSignals(job: Recipient): boolean {
  // A retry by version 0.10.0 leaves `keptAs` in place.
  return job.keySignals?.keptAs !== undefined && job.finishedAtMs !== null &&
    unreadByKey(job).length > 0;
}

/** Tells whether the job has ended with signals that another job has yet to get (waits.KS2). */
export function owesSignals(job: Recipient): boolean {
  return isPassingOn(job) || keepsSignals(job);
}

/** The end of a refusal because of a job that keeps signals. */
export const KEEPS_SIGNALS = "keeps unread signals for the next job of its unique key. Retry it, " +
  "send the key another signal, or drop them with: orrery drop-signals ID NAME";

/** For a job that a person cancels while it is stopping already (waits.KS5). */
export function withSignalsStopped(job: JobState): JobState {
  const { keySignals } = job;
  if (keySignals === undefined || keySignals.wasStopped) return job;
  return { ...job, keySignals: { ...keySignals, wasStopped: true } };
}

/** The signals that stay in the job's mailbox, and the name of the one that its failure or cancellation has cut short. */
export function leftByKey(
  job: Recipient,
): { readonly unread: readonly Signal[]; readonly interrupted: string | undefined } {
  const isCutShort = job.state === "failed" || job.state === "cancelled";
  return {
    unread: job.keySignals?.successor === undefined ? unreadByKey(job) : [],
    interrupted: isCutShort ? job.waits?.handlingByKey : undefined,
  };
}
