/**
 * Blockers: what a job waits for, apart from its time and from room to run.
 *
 *     blocker      it waits for                             set and lifted in
 *     parents      its parents in a flow                    upfront.ts, rerun_order.ts
 *     schedule     another run of its schedule              schedule_overlap.ts
 *     turn         the earlier jobs of its ordered key      ../order/turns.ts
 *     unique-key   the previous job with its unique key     commands/shared_key.ts
 *     waits        a sleep, signal or child of its handler  waits/
 *
 * Each is stored in its own way, which only those files and the codec may read. Everything else asks here.
 * Not here: pauses, limits and slots, which hold back lanes and leave the job unchanged.
 * @module
 */
import type { JobState } from "./state.ts";
import { NEVER_MS } from "./waits/state.ts";

export type Blocker = "parents" | "schedule" | "turn" | "unique-key" | "waits";

type Waiter = Partial<
  Pick<
    JobState,
    | "state"
    | "runAtMs"
    | "upfront"
    | "afterParentsMs"
    | "awaitsSchedule"
    | "turn"
    | "waiting"
    | "waits"
  >
>;

const NONE: readonly Blocker[] = [];

/** In the order of the table. The first one is what users are told. */
export function blockersOf(
  { state, runAtMs, upfront, afterParentsMs, awaitsSchedule, turn, waiting, waits }: Waiter,
): readonly Blocker[] {
  let blockers = NONE;
  const isUntimed = state === "scheduled" && runAtMs === NEVER_MS;
  const isParked = upfront?.isParked || afterParentsMs !== undefined;
  if (isParked && isUntimed && !waits?.suspended) blockers = ["parents"];
  if (awaitsSchedule) blockers = [...blockers, "schedule"];
  if (turn?.isHeld) blockers = [...blockers, "turn"];
  if (waiting === "key") blockers = [...blockers, "unique-key"];
  if (waits?.suspended) blockers = [...blockers, "waits"];
  return blockers;
}

export function isBlockedBy(job: Waiter, blocker: Blocker): boolean {
  return blockersOf(job).includes(blocker);
}

/** Tells whether the job's deadlines have yet to begin, because it waits for its parents or was cancelled meanwhile. */
export function isUnreleased(job: JobState): boolean {
  return job.runAtMs === NEVER_MS && isBeforeFirstStart(job);
}

/** Tells whether the job has not started, at least since it was retried from the start. */
export function isBeforeFirstStart({ startedAtMs, firstStartedAtMs, running }: JobState): boolean {
  return startedAtMs === null || firstStartedAtMs === null && running === null;
}

/** Tells whether only another actor can let the job start. A handler's waits can also end with the job's time. */
export function waitsForOthers(job: JobState): boolean {
  const first = blockersOf(job)[0];
  return first !== undefined && first !== "waits";
}
