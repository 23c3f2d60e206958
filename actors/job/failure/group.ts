/**
 * Failure groups: which failed, held or retrying jobs have the same error.
 *
 * Intuition: those of one queue and handler whose errors read the same, once ids, numbers and quoted values are left
 * out; HTTP statuses and exit codes count. The stack doesn't count, because its lines move with every release. A group is a label of its jobs and nothing
 * else, so it always agrees with them (store.S6). Dismissed jobs form a group of their own, and so do those that
 * wait for a retry, and held ones,
 * for each change: whoever accepts a group's change accepts no other.
 * @module
 */
import { fingerprint } from "../../alert/ids.ts";
import type { ErrorReport } from "../attempt/error.ts";
import type { AttemptRecord, JobState } from "../state.ts";
import { isInStepBackoff } from "../waits/step_backoff.ts";
import { changeOf, deferredEndOf, heldSinceMs, isExhausted, isHeld } from "./hold.ts";

/** The form of a group's id: `QUEUE~HASH`, alone or followed by `~dismissed`, `~held` or `~retrying`. */
export const FAILURE_ID = /^[^~]{1,200}~[a-z0-9]{10}(~dismissed|~held|~retrying)?$/;
const DISMISSED = "~dismissed";
const HELD = "~held";
const RETRYING = "~retrying";
/** Characters at the start of a message that count. */
const MESSAGE_CHARS = 300;

/** What tells errors apart although it looks like a value: a status, an exit code, the name of a property. */
const TELLING =
  /\b(?:status|code|http|answered|returned|responded|responded with|exit|exited|exited with)[ :=]+\d{1,3}\b|\((?:reading|setting) '\w+'\)/;
/** Quoted texts, JSON, and words with a digit, an @ or a slash. */
const VALUE = /"[^"]*"|(?<!\w)'[^']*'|\{.*|[\w.:+-]*[\d@/][\w.:+@/?&=%~-]*/;
const TELLING_OR_VALUE = new RegExp(`(${TELLING.source})|${VALUE.source}`, "gi");

/** The id of the job's group; null unless it is failed and not handled, held, or waits for a retry, its own or a step's. */
export function failureOf(job: JobState): string | null {
  if (deferredEndOf(job)) return null; // (job.DE2)
  if (isExhausted(job)) return groupId(job, essenceOf(job.error?.cause)) + HELD;
  if (isHeld(job)) return groupId(job, changeOf(job)) + HELD;
  if (awaitsRetry(job)) return groupId(job, essenceOf(job.error?.cause)) + RETRYING;
  if (job.state !== "failed" || job.handled) return null;
  return groupId(job, essenceOf(job.error?.cause)) + (job.dismissed ? DISMISSED : "");
}

/** Also once its backoff is over, and it is pending. A job that was postponed since keeps its error, but is past it. */
function awaitsRetry(job: JobState): boolean {
  const { state, error, attempts } = job;
  if (error === null) return false;
  return (state === "retrying" || state === "pending") && hasFailed(attempts.at(-1)) ||
    isInStepBackoff(job);
}

/** Tells whether an attempt has thrown, timed out, or was lost. */
export function hasFailed(attempt: AttemptRecord | undefined): boolean {
  const outcome = attempt?.outcome;
  return outcome === "error" || outcome === "timeout" || outcome === "lost";
}

function groupId({ spec, error }: JobState, reason: unknown): string {
  const hash = fingerprint(JSON.stringify([spec.name, essenceOf(error), reason]));
  return `${spec.queue}~${hash.slice(-10)}`;
}

/** When a job of a group last failed, or was first held. */
export function failedAtMs(job: JobState): number {
  return job.finishedAtMs ?? heldSinceMs(job) ?? job.attempts.at(-1)?.finishedAtMs ??
    job.createdAtMs;
}

/** The handled jobs of a queue are counted like a group, which nobody is shown. */
export function handledGroupOf(queue: string): string {
  return `${queue}~handled`;
}

/** Tells whether a group is one of held jobs. */
export function isHeldGroup(id: string): boolean {
  return id.endsWith(HELD);
}

/** Tells whether a group is one of jobs that wait for a retry. */
export function isRetryingGroup(id: string): boolean {
  return id.endsWith(RETRYING);
}

/** The queue of a group's jobs. */
export function queueOfFailure(id: string): string {
  return id.slice(0, id.indexOf("~"));
}

/** Tells whether a group is one of dismissed jobs. */
export function isDismissed(id: string): boolean {
  return id.endsWith(DISMISSED);
}

/** The group that new failures with the same error go to. */
export function openGroupOf(id: string): string {
  return isDismissed(id) || isRetryingGroup(id) ? id.slice(0, id.lastIndexOf("~")) : id;
}

function essenceOf(error: ErrorReport | null | undefined): unknown {
  if (!error) return null;
  // Not `firstChars`: this text is only hashed, and stored jobs must keep their group.
  const [line = ""] = error.message.trimStart().slice(0, MESSAGE_CHARS).split("\n");
  const text = line.replace(TELLING_OR_VALUE, (_, kept) => kept ?? "*");
  const { status, statusCode, exitCode } = error.details ?? {};
  // Only those that the text and the code don't have already, so that other groups keep their ids.
  const codes = [status, statusCode, exitCode]
    .filter((code) => typeof code === "number" && code !== error.code && !text.includes(`${code}`));
  return [error.name, error.code, text, ...new Set(codes)];
}

const FOREIGN_FRAME =
  /node_modules|\b(?:node|ext):|\/actors\/|\/handler\/(?:attempt|replay|steps|waits)\//;

/** The first `file:line` of a stack that is neither in a package nor in the runtime; null: there is none. */
export function locationOf(error: ErrorReport | null | undefined): string | null {
  if (!error) return null;
  for (const frame of error.stack?.split("\n") ?? []) {
    if (!/^\s+at /.test(frame) || FOREIGN_FRAME.test(frame)) continue;
    const [, file, line] = /([^/\\\s(?#]+)(?:[?#]\S*)?:(\d+):\d+\)?$/.exec(frame.slice(-200)) ?? [];
    if (file !== undefined) return `${file}:${line}`;
  }
  return locationOf(error.cause);
}
