/**
 * Leftovers: has the far deadlines and the key of a deleted job end soon, instead of at the times that they wait for.
 *
 * Intuition: those records end when they look for the job and miss it. They plan their looks by what they know of the
 * job, so a change that can let it go earlier than they expect asks them to look earlier.
 *
 * Invariant: job.LO1. The commit of such a change stores an outbox entry, if the job may have such records. Other jobs
 * pay nothing.
 * Not here: what the entry does (leftovers_driver.ts), and receipts (services/jobs/submit/receipts.ts).
 * @module
 */
import { FIRST_LOOK_AFTER_MS, LOOK_AGAIN_MS } from "../deadline/looks.ts";
import { hasSla } from "./deadlines/sla.ts";
import { isUntouched } from "./start.ts";
import type { JobState } from "./state.ts";
import { type JobChange, type JobStep, withInserts, withState } from "./step.ts";
import { expireAtMs } from "./stored/indexing.ts";
import { draftOfChildNews, type Leftovers } from "./waits/outbox.ts";
import { NEVER_MS } from "./waits/state.ts";

/** The hash of a unique, debounce, throttle or list's key, and a list's variant. */
const NAMED_AFTER_KEY = /^([udt][\w-]{43})@|^(c[\w-]{43})@\w+(?:\.([\w-]+))?$/;

/** (job.LO1) */
export function noteLeftovers(step: JobStep, change: JobChange): JobStep {
  const { before, context: { nowMs } } = change;
  const job = step.state;
  if (job.purged) {
    const hasDeadlines = hasTimeLimits(before) || isToldItsTime(before);
    return withEntry(step, change, { hasDeadlines, keyInMs: LOOK_AGAIN_MS });
  }
  const isEarly = before.runAtMs > nowMs + FIRST_LOOK_AFTER_MS && before.finishedAtMs === null &&
    (job.finishedAtMs !== null || job.runAtMs < before.runAtMs);
  const hasDeadlines = hasTimeLimits(before) ||
    isToldItsTime(before) && (isEarly && before.runAtMs !== NEVER_MS || !isToldItsTime(job));
  const noted = hasDeadlines && !hasTimeLimits(job)
    ? withState(step, { ...job, hasOldDeadlines: true })
    : step;
  const goesSooner = job.finishedAtMs !== null &&
    (expireAtMs(job) ?? Infinity) < (expireAtMs(before) ?? Infinity);
  if (!goesSooner && !isEarly) return noted;
  // A key waits for its job's first time, and for the end of a window. Only a completed job is kept for as long.
  const outlastsJob = isEarly && isUntouched(before) ||
    goesSooner && (job.state !== "completed" || before.finishedAtMs !== null);
  const dueInMs = job.finishedAtMs === null ? Math.max(0, job.runAtMs - nowMs) : 0;
  return withEntry(noted, change, {
    // The deadlines of a young job have yet to look.
    hasDeadlines: hasDeadlines && goesSooner &&
      nowMs > job.createdAtMs + FIRST_LOOK_AFTER_MS - LOOK_AGAIN_MS,
    ...(outlastsJob && { keyInMs: dueInMs + FIRST_LOOK_AFTER_MS }),
  });
}

function withEntry(
  step: JobStep,
  { before, context: { id, nowMs, nextVersion: version } }: JobChange,
  { hasDeadlines, keyInMs }: { readonly hasDeadlines: boolean; readonly keyInMs?: number },
): JobStep {
  const key = keyInMs === undefined ? undefined : keyOf(id, before, keyInMs);
  if (!hasDeadlines && key === undefined) return step;
  const leftovers = { id, key, hasDeadlines };
  const name = { from: id, nowMs, version, topic: "leftovers-" };
  return withInserts(step, [draftOfChildNews(name, { leftovers })]);
}

function keyOf(id: string, { spec: { uniqueKey } }: JobState, afterMs: number): Leftovers["key"] {
  const [, ofKey, ofList, variant] = NAMED_AFTER_KEY.exec(id) ?? [];
  const hash = ofKey ?? ofList;
  if (hash !== undefined) return { hash, variant, afterMs };
  return uniqueKey === undefined ? undefined : { uniqueKey, afterMs };
}

function hasTimeLimits({ spec, hasOldDeadlines }: JobState): boolean {
  return hasSla(spec) || (spec.expiry ?? hasOldDeadlines) !== undefined;
}

/** Such a job may have a deadline for the time at which it is due. */
function isToldItsTime({ spec, place }: JobState): boolean {
  return spec.keyOrigin === "submitter" || (spec.keepsPlace ?? place) !== undefined;
}
