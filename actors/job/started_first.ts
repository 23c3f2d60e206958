/**
 * StartedFirst: with `jobs.finishStartedFirst`, the jobs of a workflow or flow keep the place of its first job.
 *
 * Intuition: a place is a time and a number of starts. A parent lends each child a share of its starts, and the child
 * returns the rest with its end, together with its time. So no counter is shared, and the jobs of a tree of any shape
 * can't use more starts than its root had. Each start moves the time forward in the lane by a millisecond: of work that
 * came together, that which has got furthest goes first. design/started-first.md has the reasons.
 *
 * Invariants: place.KP1. The jobs of a workflow or flow start in its place at most `KEPT_STARTS_MAX` times together.
 * place.KP2. After a wait of any kind that is longer than `KEPT_WAIT_MS_MAX`, the work has the place of
 * the moment at which it became due again. place.KP3. A job that has continued as new has no place. place.KP4. No child
 * gets an earlier place than an unfinished child that its parent has created before. A flow's later jobs stay behind
 * its open ones, except first jobs that became due after the one that has ended.
 * Not here: how a place becomes a wake time (kept_place.ts), and its priority (passed_priority.ts).
 * @module
 */
import type { ReducerContext } from "../../runtime/actor/behaviour.ts";
import { ATOMIC_INSERTS_MAX } from "../../runtime/limits.ts";
import type { Draft, Snapshot } from "../../runtime/snapshot.ts";
import { draftOfDeadline } from "../deadline/behaviour.ts";
import { isBlockedBy } from "./blockers.ts";
import { decodeJob, draftOfState, JOB_KIND } from "./codec.ts";
import {
  isPaused,
  keepsPlace,
  KEPT_STARTS_MAX,
  resumesInPlace,
  returnsToPlace,
} from "./kept_place.ts";
import type { JobMessage } from "./messages.ts";
import { priorityPassedBy, withPassedPriority } from "./passed_priority.ts";
import { SPEC_DEFAULTS } from "./spec.ts";
import type { JobState, Place } from "./state.ts";
import { type JobChange, type JobStep, withInserts, withState } from "./step.ts";
import { isChildId, itemIndexOf } from "./submitting/child_ids.ts";
import type { JobTerms } from "./terms.ts";
import { itemsLeftOf } from "./waits/state.ts";

/** Gives the job the place that follows from its change. A node without the setting takes it away. */
export function movePlace(step: JobStep, change: JobChange, terms: JobTerms): JobStep {
  const job = step.state;
  let place = terms.settings.jobs.finishStartedFirst ? placeAfter(job, change, terms) : undefined;
  if (place === job.place) return step;
  if (place && job.place && keepsChildren(job, change.before)) {
    place = { ...place, atMs: Math.max(place.atMs, job.place.atMs) }; // (place.KP4)
  }
  const { place: _, ...rest } = job;
  return withState(step, place === undefined ? rest : { ...rest, place });
}

function placeAfter(job: JobState, change: JobChange, terms: JobTerms): Place | undefined {
  const { before, message, context: { nowMs } } = change;
  const isRunAgain = before.finishedAtMs !== null && job.finishedAtMs === null;
  if (isRunAgain || job.purged || job.waits?.continuedAtMs !== undefined) return undefined; // (place.KP3)
  if (message.kind === "release" && message.place && isBlockedBy(before, "parents")) {
    return { ...message.place, ...(job.place && { starts: job.place.starts }) }; // (place.KP1)
  }
  let { place } = job;
  if (place === undefined) return firstPlaceOf(job, change, terms);
  if (message.kind === "children-ended" && message.ends.length > 0) {
    return afterChildren(place, message, { before, job, nowMs });
  }
  const dueMs = Math.min(before.runAtMs, nowMs);
  if (isPaused(before) && !isPaused(job) && !resumesInPlace(before, dueMs)) {
    place = { ...place, atMs: Math.max(place.atMs, dueMs) }; // (place.KP2)
  }
  if (before.running !== null || job.running === null) return place;
  if (place.starts === 0) return { atMs: before.runAtMs - 1, starts: 0 };
  // Work that starts from a new place may have become due together with other work.
  const atMs = place.atMs < dueMs
    ? place.atMs - 1
    : terms.tieBreaker.take(place.atMs, job.spec.queue);
  return { atMs, starts: place.starts - 1 };
}

/** A job that nothing has called becomes a workflow with its first wait or undo. Its start has been its first. */
function firstPlaceOf(
  job: JobState,
  { before, context }: JobChange,
  { tieBreaker }: JobTerms,
): Place | undefined {
  if (job.waits === undefined || before.running === null) return undefined;
  if (isChildId(context.id) || job.spec.flowId !== undefined || job.upfront) return undefined;
  const starts = KEPT_STARTS_MAX - 1;
  // The children that it has already have no place (place.KP4).
  if (keepsChildren(job, before)) return { atMs: context.nowMs, starts };
  const dueMs = keepsPlace(before) ? job.createdAtMs : before.runAtMs;
  return { atMs: tieBreaker.take(dueMs, job.spec.queue), starts };
}

/** The parent goes on from the place of the child that has ended last, or from now if that had none. */
function afterChildren(
  place: Place,
  { ends, places = [] }: Extract<JobMessage, { kind: "children-ended" }>,
  { before, job, nowMs }: { before: JobState; job: JobState; nowMs: number },
): Place {
  let { atMs, starts } = place;
  ends.forEach(({ jobId }, at) => {
    // News may come twice.
    if (!awaits(before, jobId) || awaits(job, jobId)) return;
    atMs = places[at]?.atMs ?? nowMs;
    starts += places[at]?.starts ?? 0;
  });
  return { atMs, starts };
}

function awaits({ waits }: JobState, id: string): boolean {
  if (waits?.undos?.some(({ jobId, state }) => jobId === id && state === "running")) return true;
  return waits !== undefined &&
    waits.open.some(({ child, fanOut }) =>
      fanOut === undefined ? child === id : fanOut.active.includes(itemIndexOf(id, child!) ?? -1)
    );
}

/** Tells whether a call or fan-out that was under way `before` still is. */
function keepsChildren({ waits }: JobState, before: JobState): boolean {
  const earlier = before.waits?.open.filter(({ child }) => child !== undefined) ?? [];
  if (earlier.length === 0) return false;
  const open = new Set(waits?.open.map(({ child }) => child));
  return earlier.some(({ child }) => open.has(child));
}

function itemsToCome({ waits }: JobState): number {
  const open = waits?.open ?? [];
  return open.reduce((sum, { fanOut }) => sum + (fanOut ? itemsLeftOf(fanOut) : 0), 0);
}

/** Lends the children and undos that this commit creates an equal share of the job's starts (place.KP1). */
export function lendPlace(step: JobStep, { context }: JobChange): JobStep {
  const { state: job, carries } = step;
  const { place, waits } = job;
  if (place === undefined || waits === undefined || carries?.inserts === undefined) return step;
  const isChild = ({ kind, id }: Omit<Draft, "shard">) => kind === JOB_KIND && awaits(job, id);
  const children = carries.inserts.filter(isChild);
  if (children.length === 0) return step;
  // One share stays with the job.
  const starts = Math.floor(place.starts / (children.length + itemsToCome(job) + 1));
  // These children go to the back, and so does all that follows them, also the last items of a fan-out (place.KP4).
  if (starts === 0) {
    return withState(step, { ...job, place: { atMs: context.nowMs + 1, starts: 0 } });
  }
  const lent = { atMs: place.atMs, starts };
  let room = ATOMIC_INSERTS_MAX - carries.inserts.length;
  const inserts = carries.inserts.flatMap((draft) => {
    if (!children.includes(draft)) return [draft];
    const fresh = decodeJob(draft as Snapshot);
    const spec = withPassedPriority(fresh.spec, [priorityPassedBy(job)]);
    const child = { ...fresh, spec, place: lent };
    const placed = { ...draft, ...draftOfState(child, draft.id) };
    const wake = draftOfWake(child, { id: draft.id, nowMs: context.nowMs });
    return wake !== undefined && room-- > 0 ? [wake, placed] : [placed];
  });
  // Jobs with the same time start in the order of their creation (place.KP4).
  const left = { ...place, starts: place.starts - starts * children.length };
  return withState({ ...step, carries: { ...carries, inserts } }, { ...job, place: left });
}

/** Adds the deadline that brings a job back to its place after a short wait. */
export function wakeInPlace(step: JobStep, { before, context }: JobChange): JobStep {
  const job = step.state;
  if (job.place === undefined || isPaused(before) && before.runAtMs === job.runAtMs) return step;
  // Without it, the job is still woken when its own time gets near the front of its lane.
  if ((step.carries?.inserts?.length ?? 0) >= ATOMIC_INSERTS_MAX) return step;
  const wake = draftOfWake(job, context);
  return wake === undefined ? step : withInserts(step, [wake]);
}

function draftOfWake(
  job: JobState,
  { id, nowMs }: Pick<ReducerContext, "id" | "nowMs">,
): Omit<Draft, "shard"> | undefined {
  if (!returnsToPlace(job)) return undefined;
  // A retry without a backoff needs it too.
  const runAtMs = Math.max(job.runAtMs, nowMs + 1);
  const { payload } = job.spec;
  return draftOfDeadline({ sla: SPEC_DEFAULTS.sla, payload, runAtMs, keepsPlace: true }, {
    id,
    nowMs,
  });
}
