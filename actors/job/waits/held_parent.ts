/**
 * HeldParent: a job that is retried takes the last place of its ordered key, and its attached children wait with it.
 * So do its undos, if it ends before its turn. One that first waits for its parents in a flow has no place yet, and holds
 * them from its retry on. So does one that waits for its schedule.
 *
 * Intuition: children take no place, so they would run beside the job that has the turn. Whoever is about to retry or
 * create one asks the job first. A held job notes that, and repeats the news when it is no longer held.
 *
 * Invariants: waits.HP1. A held job's attached children are neither retried nor created, and no undo begins.
 * waits.HP2. While they wait, the outbox has an entry for a later time with the same news, because a node of an earlier
 * release repeats none.
 * @module
 */
import type { ReducerContext } from "../../../runtime/actor/behaviour.ts";
import type { ActorId } from "../../../runtime/ids.ts";
import { needsTurn, type TurnTerms } from "../../order/turns.ts";
import { isBlockedBy } from "../blockers.ts";
import type { JobMessage } from "../messages.ts";
import type { JobState } from "../state.ts";
import {
  type JobChange,
  type JobStep,
  refused,
  unchanged,
  withInserts,
  withLogLine,
  withState,
} from "../step.ts";
import { orderedKeyOf } from "../submitting/callers_turns.ts";
import { largeInputChars } from "../value_limit.ts";
import { attachedChildrenOf, type ChildNews, draftOfChildNews, hasLargeChild } from "./outbox.ts";
import { isUndoing } from "./state.ts";

/** How long after its creation that entry is told, ms (waits.HP2). */
const REMINDER_AFTER_MS = 600_000;

export function isHeldParent(job: JobState): boolean {
  if (job.waits === undefined) return false;
  if (isBlockedBy(job, "schedule")) return true;
  if (isBlockedBy(job, "turn")) return job.finishedAtMs === null || isUndoing(job);
  return job.waits.holdsChildren === true && isBeforePlace(job);
}

function isBeforePlace(job: JobState): boolean {
  return job.turn === undefined && isBlockedBy(job, "parents");
}

/** `hold-children`: refused if the job's children may go on (waits.HP1). */
export function holdChildren(
  job: JobState,
  { isReminder }: Extract<JobMessage, { kind: "hold-children" }>,
  context: ReducerContext,
): JobStep {
  if (!isHeldParent(job)) return refused(job, "it doesn't wait for its turn");
  if (job.waits!.holdsChildren && !isReminder) return unchanged(job);
  const step = holding(unchanged(job), context);
  if (job.finishedAtMs === null || isReminder) return step;
  return withLogLine(
    step,
    `${new Date(context.nowMs).toISOString()} the undos wait for this job's turn in the order of ` +
      `its key "${orderedKeyOf(job.spec).concurrencyKey}"`,
  );
}

/**
 * Holds the children of a job that is retried before it may take its place. Repeats their news when the job has its turn
 * or needs none, and at its end, for which it needs its children's outcomes.
 */
export function holdOrReleaseChildren(
  step: JobStep,
  { before, context }: JobChange,
  terms: TurnTerms,
): JobStep {
  const job = step.state;
  if (job.waits === undefined) return step;
  if (!job.waits.holdsChildren) {
    const mustHold = before.finishedAtMs !== null && isBeforePlace(job) && needsTurn(job, terms) &&
      job.waits.open.some(({ child }) => child !== undefined);
    return mustHold ? holding(step, context) : step;
  }
  if (isHeldParent(job) && job.finishedAtMs === before.finishedAtMs) return step;
  const { id, nowMs } = context;
  const released = withState(step, { ...job, waits: { ...job.waits, holdsChildren: undefined } });
  // Without a version, because the commit may have other news of the job.
  return withInserts(released, [draftOfChildNews({ from: id, nowMs }, newsFor(id, job))]);
}

/** (waits.HP2) */
function holding(step: JobStep, { id, nowMs, nextVersion: version }: ReducerContext): JobStep {
  const job = step.state;
  const later = { from: id, nowMs: nowMs + REMINDER_AFTER_MS, version };
  return withInserts(withState(step, { ...job, waits: { ...job.waits!, holdsChildren: true } }), [
    draftOfChildNews(later, { ...newsFor(id, job), remind: id }),
  ]);
}

function newsFor(id: ActorId, { waits, spec }: JobState): ChildNews {
  const readsLarge = hasLargeChild(waits) || largeInputChars(spec) > 0 || undefined;
  return { retry: { parent: id, children: attachedChildrenOf(waits) }, fill: id, readsLarge };
}
