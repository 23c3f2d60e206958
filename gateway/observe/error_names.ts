/**
 * ErrorNames: which names of errors observers get.
 *
 * Intuition: a handler can put a value into an error's name, as `Object.assign(new Error(), user)` does. A name is only
 * shown if it says that it is an error's, or if Orrery gives it.
 * @module
 */

/** Such as `TypeError`, `java.io.IOException`, `Net::ReadError` and `*url.Error`. */
const CLASS_NAME =
  /^(?!.*\d{4})\*?(?:[A-Za-z_]\w*(?:\.|::|\\))*(?:[A-Za-z_]\w*)?(?:Error|Exception)$/;

/** The other names that nodes and libraries give to the errors of jobs, attempts and steps. */
const OWN_NAMES: ReadonlySet<string> = new Set(
  [
    "AttemptInterrupted AttemptLost AttemptStopped CommandFailed Continued FlowNotResumed",
    "HistoryTooLarge HookTimeout IdTaken Interrupted ItemSkipped ItemsMissing JobCancelled",
    "JobDeadlineExceeded JobExpired MemoryLimitExceeded NoRoom Panic PostponeRefused Postponed",
    "ReportRefused RetryRefused StepJournalUnreadable SubmissionRefused TaskRevoked",
    "TooManyPostponements UnknownHandler Waiting WorkerDied",
  ].flatMap((some) => some.split(" ")),
);

export function shownErrorName(name: unknown): string {
  return typeof name === "string" && (OWN_NAMES.has(name) || CLASS_NAME.test(name))
    ? name
    : "(name hidden)";
}
