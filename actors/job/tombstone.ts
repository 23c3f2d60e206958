/**
 * Tombstone: an empty record that says that a job had this id. A client's repetition that finds no job looks for it.
 *
 * Intuition: a repetition can tell from its own request how long its job is kept at least. A command that deletes the job,
 * or lets it go earlier than that, stores a tombstone in the same commit. It is named after the minute of the job's
 * creation, so an id can be used again, and the jobs from before a submission's first try don't count for it.
 *
 * Invariants: job.TS1. For `TOMBSTONE_KEPT_MS` after a job's creation, the store has the job or its tombstone, unless the
 * retention that it was submitted with is over. job.TS2. A first try looks for no tombstone, and can arrive after its
 * repetition. So a job that a repetition has created keeps its id for that time, if need be as an empty row, or until a
 * first try has asked for the id (submit.F3).
 * Not here: the repetition's side (services/jobs/submit/earlier_job.ts).
 * @module
 */
import { type ActorId, actorId } from "../../runtime/ids.ts";
import { passiveIndexing } from "../../runtime/snapshot.ts";
import { RECEIPT_KEPT_MIN_MS, RECEIPT_KIND } from "./collect/receipt_kind.ts";
import type { JobState } from "./state.ts";
import { type CommandContext, type JobStep, withInserts } from "./step.ts";

/** Counted from the job's creation, ms. */
export const TOMBSTONE_KEPT_MS = RECEIPT_KEPT_MIN_MS;
/** Tombstones are stored as receipts, and counted separately. */
export const TOMBSTONE_TALLY = "tombstone";
const MINUTE_MS = 60_000;

/** `step`, with a tombstone if it deletes the job `before`, or lets it be deleted earlier (job.TS1). */
export function withTombstone(
  step: JobStep,
  before: JobState,
  { id, nowMs }: CommandContext,
): JobStep {
  const minute = minuteOf(before.createdAtMs);
  const expireAtMs = (minute + 1) * MINUTE_MS + TOMBSTONE_KEPT_MS;
  const goesEarlier = keptUntilMs(step.state) < Math.min(keptUntilMs(before), expireAtMs);
  // The items of a list have receipts.
  if (!goesEarlier || nowMs >= expireAtMs || before.spec.collect) return step;
  return withInserts(step, [{
    id: tombstoneId(id, minute),
    kind: RECEIPT_KIND,
    createdAtMs: nowMs,
    head: JSON.stringify({ j: "" }),
    body: "null",
    index: { ...passiveIndexing(RECEIPT_KIND, { expireAtMs }), tally: TOMBSTONE_TALLY },
  }]);
}

/** The tombstones that a job would have which was created between these times. */
export function tombstoneIds(id: ActorId, fromMs: number, untilMs: number): ActorId[] {
  const first = minuteOf(fromMs);
  return Array.from(
    { length: minuteOf(untilMs) - first + 1 },
    (_, at) => tombstoneId(id, first + at),
  );
}

/** Until then the job is kept, however it ends. */
function keptUntilMs({ purged, createdAtMs, runAtMs, spec: { retention } }: JobState): number {
  if (purged) return -Infinity;
  return Math.min(createdAtMs + retention.failedMs, runAtMs + retention.completedMs);
}

function minuteOf(atMs: number): number {
  return Math.floor(atMs / MINUTE_MS);
}

/** It lies in the job's shard, and has a form that users' jobs can't have. */
function tombstoneId(id: ActorId, minute: number): ActorId {
  return actorId(`${id}@${minute.toString(36)}@unique`);
}
