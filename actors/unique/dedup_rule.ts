/**
 * DedupRule: the decision on a submission that shares its key with others: unique jobs, debounce, throttle.
 *
 * Intuition: of the jobs of one key the latest is remembered, the holder. A submission reads it and creates a job of
 * its own, replaces the spec of the holder's job, or creates nothing.
 *
 *   unique    the holder holds while its job is not over; with a window for that long from its acceptance at
 *             most, and then also while it is completed. Held: refused, kept, replaced before it has started, or, by
 *             `queue-one`, made into the one job that follows: it waits, and all that come meanwhile take its place.
 *             With `ifDelayed`, a new job displaces one that isn't due; with `ifRunning`, it follows one that runs.
 *   debounce  before its job has started, every submission takes its place and puts it off by `wait` again.
 *   throttle  the first runs at once, and its start begins a period of `every`; the next one is for the period's end.
 *             Until a job has started, however late that is, later submissions take its place.
 *
 * Invariants: unique.Q1. At most one job of a unique key holds it, and at most one waits for it. unique.Q2. Of
 * submissions that a debounce or a throttle takes together, the last one's spec is what runs. unique.Q3. A throttle
 * has at most one job that has not started, and it is due `every` after the start of the one before, or later.
 * unique.Q9. A job that takes signals by its key holds that key until it has ended and passed them on. Nothing replaces,
 * displaces or follows it meanwhile. If it keeps them instead, the key goes only to a job that gets them.
 * unique.Q11. A job that is being cancelled or is winding down absorbs no submission, whatever its `onConflict`: that
 * gets a job of its own, which follows.
 * unique.Q13. An undo that is retried by hand is noted beside the ended holder, which keeps its window and its signals.
 * The key's next job follows that undo.
 * Not here: simultaneous submissions (behaviour.ts), reads and writes
 * (services/jobs/submit/deduplicated_submission.ts).
 * @module
 */
import { isExhausted } from "../job/failure/hold.ts";
import { countsAsFailed } from "../job/deadlines/cancel_time.ts";
import { isBlockedBy } from "../job/blockers.ts";
import { unreachable } from "../../runtime/fault.ts";
import { isUntouched } from "../job/start.ts";
import type { JobState } from "../job/state.ts";
import { isUndoId } from "../job/submitting/child_ids.ts";
import type { DedupRule } from "./spec.ts";
import { isPassingOn, owesSignals } from "../job/waits/key_signal_state.ts";

/** How long the first job of a throttle is given to start before a later submission replaces it, ms. */
export const THROTTLE_START_WAIT_MS = 500;

/** A delay is counted from up to so long before the window of the same submission, ms. */
const ACCEPTANCE_MS_MAX = 1_000;

/** The `untilMs` of a holder that has given up its key, or its unused turn of a throttle. */
export const RELEASED_UNTIL_MS = 0;

/** The latest job of a key. */
export interface KeyHolder {
  readonly jobId: string;
  /** When it is due by the rule, ms. */
  readonly dueAtMs: number;
  /** Until when it can hold the key, ms; null: until it has ended. */
  readonly untilMs: number | null;
  /** Until when the key must be remembered, ms, even if its job has ended. */
  readonly keptToMs: number;
  /** The previous job of the key, until whose end it waits; absent: there was none, or it had ended. */
  readonly after?: string;
  /** That job was stopping already, so signals by the key are for this one (unique.Q11). */
  readonly followsStopping?: true;
  /** A throttle's period, ms: the key is remembered for so long after its job's start. */
  readonly everyMs?: number;
  /** Its job had ended, with this version, and got the key back for a manual retry (unique.Q7). */
  readonly retriedVersion?: number;
  /** Its job has ended, and this undo got the key for a manual retry, at this version and time (unique.Q13). */
  readonly undo?:
    | { readonly jobId: string; readonly version: number; readonly atMs: number }
    | undefined;
  /** For a job with an id of its own: tells it from others that have had this id (unique.Q8). */
  readonly claim?: string;
  /** Such a job may not exist yet (`reserved`), or waits to be released (`stored`); absent: neither. */
  readonly stage?: "reserved" | "stored";
  readonly reservedAtMs?: number;
  /** Set before its job gets the first signal by the key (unique.Q9). */
  readonly takesSignals?: true;
  /** For a list of an ordered key: that key's `PageMark` from before the list's place (order/standing_driver.ts). */
  readonly pageMark?: readonly [series: string, nextPage: number];
}

/** The relevant fields of the holder's job. */
export type HolderJob =
  & Pick<
    JobState,
    "state" | "createdAtMs" | "startedAtMs" | "finishedAtMs" | "attempts"
  >
  & Partial<Pick<JobState, "runAtMs" | "waiting" | "waits" | "keySignals" | "cancelledBy">>;

/** A key as read. `job` is null when it is missing, and so had ended; both are null for a new key. */
export interface KeyLookup {
  readonly holder: KeyHolder | null;
  readonly job: HolderJob | null;
  /** The job is being cancelled, or is winding down. */
  readonly isStopping?: boolean;
}

/** The decision on a submission. */
export type DedupDecision =
  /** It gets a job of its own, which holds the key from then on. `displaces`: the holder's job is then deleted. */
  | { readonly kind: "admit"; readonly holder: Omit<KeyHolder, "jobId">; readonly displaces?: true }
  /** The holder's job, which has not started, gets its spec. */
  | { readonly kind: "merge"; readonly dueAtMs: number }
  /** The holder's job is about to start, with its own spec: decide again in a moment. */
  | { readonly kind: "wait" }
  /** The holder's job is stopping, and may pass the key on to a successor: decide again in a moment (unique.Q9). */
  | { readonly kind: "wait-for-end" }
  /** Nothing: the holder's job covers it. `extended`: the holder from now on. */
  | { readonly kind: "keep"; readonly extended?: KeyHolder }
  | { readonly kind: "refuse"; readonly why: string };

/** `runAtMs`: when the submission itself should run. */
export function decide(
  gate: DedupRule,
  found: KeyLookup,
  time: { readonly nowMs: number; readonly runAtMs: number },
): DedupDecision {
  switch (gate.mode) {
    case "unique":
      return unique(gate, found, time);
    case "debounce":
      return debounce(gate, found, time);
    case "throttle":
      return throttle(gate, found, time);
    default:
      return unreachable(gate);
  }
}

type Of<Mode extends DedupRule["mode"]> = Extract<DedupRule, { readonly mode: Mode }>;
type Time = Parameters<typeof decide>[2];

function unique(gate: Of<"unique">, found: KeyLookup, { nowMs, runAtMs }: Time): DedupDecision {
  const { job } = found;
  const { holder } = found;
  const windowTo = (untilMs: number | null) => ({ untilMs, keptToMs: untilMs ?? nowMs });
  const newWindow = windowTo(windowEndMs(gate, { nowMs, runAtMs }));
  const holdsFailed = gate.ifFailed && job !== null && countsAsFailed(job) &&
    nowMs < (holder?.untilMs ?? 0);
  if (holder === null || job === null || !(holds(found, nowMs) || holdsFailed)) {
    return { kind: "admit", holder: { dueAtMs: runAtMs, ...newWindow, ...behind(found, nowMs) } };
  }
  // What is left of a job that has ended, and holds its key for a window, is its outcome.
  const isStopping = job.finishedAtMs === null ? found.isStopping : isPassingOn(job);
  if (holder.takesSignals) {
    return isStopping && gate.onConflict !== "reject"
      ? { kind: "wait-for-end" }
      : besideSignals(gate);
  }
  // A job that is replaced has new deadlines, so it is no longer stopping.
  const isReplaced = isUntouched(job) && ["replace", "queue-one"].includes(gate.onConflict);
  if (isStopping && !isReplaced) { // (unique.Q11)
    return { kind: "admit", holder: { dueAtMs: runAtMs, ...newWindow, ...behind(found, nowMs) } };
  }
  const isFollower = isWaitingFollower(holder, job);
  // A handler that waits has done half of its work.
  const isSuspended = job.finishedAtMs === null && isBlockedBy(job, "waits");
  const isDisplaced = gate.ifDelayed && !isSuspended && isDelayed(job, holder, nowMs);
  // Only the key releases a follower, so it must not forget that one.
  if (isDisplaced && isFollower && holder.followsStopping) {
    return { kind: "merge", dueAtMs: runAtMs };
  }
  if (isDisplaced && !isFollower) {
    const window = gate.extend || gate.windowMs === null ? newWindow : windowTo(holder.untilMs);
    // A job that waits for a retry may have children and undos.
    const place = behind({ ...found, isStopping: job.waits !== undefined }, nowMs);
    return { kind: "admit", holder: { dueAtMs: runAtMs, ...window, ...place }, displaces: true };
  }
  switch (
    (job.state === "running" || isSuspended || isFollower) && gate.ifRunning || gate.onConflict
  ) {
    case "reject":
      return { kind: "refuse", why: "another job has this key" };
    case "keep":
      // With `ifDelayed`, only a new job extends the window: otherwise steady submissions would all be dropped.
      if (!gate.extend || gate.ifDelayed) return { kind: "keep" };
      return { kind: "keep", extended: { ...holder, ...newWindow } };
    case "replace":
      if (isUntouched(job)) return { kind: "merge", dueAtMs: runAtMs };
      return { kind: "refuse", why: "the job that has this key has started" };
    case "queue-one":
      if (isUntouched(job)) return { kind: "merge", dueAtMs: runAtMs };
      if (job.finishedAtMs !== null) {
        return {
          kind: "refuse",
          why: "the job that has this key has completed, and the key is still reserved",
        };
      }
      return {
        kind: "admit",
        holder: { dueAtMs: runAtMs, untilMs: null, keptToMs: nowMs, after: holder.jobId },
      };
  }
}

/** What makes the key's next job wait for a stopping one, unless that has outlasted its window (unique.Q11). */
export function behind(
  { holder, job, isStopping }: KeyLookup,
  nowMs: number,
): Pick<KeyHolder, "after" | "followsStopping"> {
  if (holder?.undo) return { after: holder.undo.jobId, followsStopping: true }; // (unique.Q13)
  if (holder === null || job === null) return {};
  const { after } = holder;
  // A job that was never released has done nothing, but the one before it is at work.
  const isUnreleased = isWaitingFollower(holder, job) ||
    job.startedAtMs === null && owesSignals(job);
  if (after !== undefined && isUnreleased) return { after, followsStopping: true };
  const isAwaited = isStopping && nowMs < (holder.untilMs ?? Infinity);
  return isAwaited ? { after: holder.jobId, followsStopping: true } : {};
}

/** The retried undo that the key's next job may have to follow. A follower that has gone passes it on (unique.Q13). */
export function retriedUndoOf({ undo, after, jobId }: KeyHolder): string | undefined {
  return undo?.jobId ?? [after, jobId].find((id) => id !== undefined && isUndoId(id));
}

function isWaitingFollower({ after }: KeyHolder, job: HolderJob): boolean {
  return after !== undefined && job.finishedAtMs === null && isBlockedBy(job, "unique-key");
}

/** (unique.Q9) */
function besideSignals({ onConflict, ifDelayed, ifRunning }: Of<"unique">): DedupDecision {
  if (onConflict === "reject") return { kind: "refuse", why: "another job has this key" };
  if (onConflict === "keep" && (ifDelayed ?? ifRunning) === undefined) return { kind: "keep" };
  const why = "the job that has this key gets signals by it, so no job can replace or follow it";
  return { kind: "refuse", why };
}

/** The holder for a job that is created for signals. */
export function holderOfSignals(
  jobId: string,
  { dueAtMs, nowMs }: { readonly dueAtMs: number; readonly nowMs: number },
): KeyHolder {
  return { jobId, dueAtMs, untilMs: null, keptToMs: nowMs, takesSignals: true };
}

/** With `ifDelayed`, a window as long as the delay ends with it: a submission in between would be dropped. */
function windowEndMs({ windowMs, ifDelayed }: Of<"unique">, { nowMs, runAtMs }: Time) {
  if (windowMs === null) return null;
  const endMs = nowMs + windowMs;
  const isAsLong = endMs - runAtMs < Math.min(ACCEPTANCE_MS_MAX, windowMs / 2);
  return ifDelayed && isAsLong ? Math.min(endMs, runAtMs) : endMs;
}

/** It isn't due, although its start may be committed ahead; or its own delay is over, but nobody has taken it. */
function isDelayed(job: HolderJob, { dueAtMs }: KeyHolder, nowMs: number): boolean {
  if (isExhausted(job)) return false;
  const { state, runAtMs = 0, createdAtMs, finishedAtMs } = job;
  return finishedAtMs === null && state !== "pending" && runAtMs > nowMs ||
    isUntouched(job) && runAtMs === dueAtMs && runAtMs > createdAtMs;
}

/** A job that failed or was cancelled releases its key at once, though the next one may have to wait (unique.Q1). */
export function holds({ holder, job }: KeyLookup, nowMs: number): boolean {
  if (holder === null || job === null) return false;
  if (isPassingOn(job)) return true; // (unique.Q9)
  // Its window may end before it can start.
  if (isWaitingFollower(holder, job)) return true;
  const { untilMs } = holder;
  if (untilMs !== null && nowMs >= untilMs) return false;
  return job.finishedAtMs === null || (untilMs !== null && job.state === "completed");
}

function debounce(gate: Of<"debounce">, { job }: KeyLookup, { nowMs }: Time): DedupDecision {
  const quietAtMs = nowMs + gate.waitMs;
  const atMs = (firstMs: number) =>
    gate.maxWaitMs === null ? quietAtMs : Math.min(quietAtMs, firstMs + gate.maxWaitMs);
  if (job !== null && isUntouched(job)) return { kind: "merge", dueAtMs: atMs(job.createdAtMs) };
  const dueAtMs = atMs(nowMs);
  return { kind: "admit", holder: { dueAtMs, untilMs: null, keptToMs: dueAtMs } };
}

function throttle(
  { everyMs }: Of<"throttle">,
  { holder, job }: KeyLookup,
  { nowMs }: Time,
): DedupDecision {
  const admitted = (dueAtMs: number): DedupDecision => ({
    kind: "admit",
    holder: { dueAtMs, untilMs: null, keptToMs: dueAtMs + everyMs, everyMs },
  });
  if (holder === null) return admitted(nowMs);
  const { dueAtMs } = holder;
  if (job !== null && isUntouched(job)) {
    const isFirst = dueAtMs <= job.createdAtMs;
    const mayStart = isFirst && Math.abs(nowMs - dueAtMs) < THROTTLE_START_WAIT_MS;
    return mayStart ? { kind: "wait" } : { kind: "merge", dueAtMs };
  }
  // It ended without a start: another job may use its turn.
  const neverStarted = job === null
    ? nowMs < dueAtMs || holder.untilMs === RELEASED_UNTIL_MS
    : job.startedAtMs === null;
  if (neverStarted) return admitted(Math.max(nowMs, dueAtMs));
  const startMs = Math.max(dueAtMs, (job && firstStartMs(job)) ?? dueAtMs);
  return admitted(Math.max(nowMs, startMs + everyMs));
}

/** When the job's first attempt started, ms; null: none has. */
export function firstStartMs({ attempts, startedAtMs }: HolderJob): number | null {
  return attempts[0]?.startedAtMs ?? startedAtMs;
}
