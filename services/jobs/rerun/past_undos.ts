/**
 * PastUndos: the undos that a job had when it completed. Its head has dropped their list, but its journals have them.
 * @module
 */
import { readJournal } from "../../../actors/job/attempt/journal_driver.ts";
import type { HistoryLine } from "../../../actors/job/attempt/step_journal.ts";
import { submitterOf } from "../../../actors/job/start.ts";
import type { JobState } from "../../../actors/job/state.ts";
import { childId, childPlace } from "../../../actors/job/submitting/child_ids.ts";
import { companionId } from "../../../actors/job/submitting/ids.ts";
import { submittedName } from "../../../actors/job/submitting/names_driver.ts";
import type { Submission } from "../../../actors/job/submitting/submission.ts";
import { undoOfCall } from "../../../actors/job/waits/change.ts";
import {
  NO_WAITS,
  type StepUndo,
  type UndoLine,
  undoStream,
} from "../../../actors/job/waits/state.ts";
import { type ActorId, fnv1a } from "../../../runtime/ids.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";

interface PastJob {
  readonly id: ActorId;
  readonly job: JobState;
  /** In the order of their delivery. */
  readonly lines: readonly HistoryLine[];
}

/** An undo, and the place of its step or call in the history. */
interface Placed {
  readonly undo: StepUndo;
  readonly at: number;
}

/** In the order of their steps and calls. Rejects with `Fault`. */
export async function readPastUndos(
  system: Pick<ActorSystem, "journal">,
  past: PastJob,
): Promise<readonly StepUndo[]> {
  const { id, job, lines } = past;
  const { undoLines, undoRounds, redoneAtMs = 0 } = job.waits ?? NO_WAITS;
  const placed = lines.flatMap((line, at): Placed[] => {
    if (!("wait" in line)) return [];
    const { wait } = line;
    const isReady = wait.undo !== undefined && !wait.error && wait.sinceMs >= redoneAtMs;
    return isReady ? [{ undo: undoOfCall(wait, wait.number), at }] : [];
  });
  const findStep = stepFinder(past);
  const replaced = new Set<number>();
  let at = 0;
  const stored = undoLines ? readJournal(system, { id, stream: undoStream(job) }) : [];
  for await (const { n: line, text } of stored) {
    const child: UndoLine = JSON.parse(text);
    for (const earlier of child.replaces ?? []) replaced.add(earlier); // (waits.U4)
    const step = findStep(child);
    // Those from before a retry have run, and had other ids.
    if (step === undefined && undoRounds !== undefined) continue;
    const { at: stepAt = at, ...use } = step ??
      { at, name: child.job.name, turn: 1, try: 1, superseded: true as const };
    at = stepAt;
    placed.push({ undo: { ...use, check: fnv1a(child.job.payload), line, state: "ready" }, at });
  }
  return placed.sort((one, other) => one.at - other.at).map(({ undo }) => undo)
    .filter(({ line }) => !replaced.has(line));
}

type FoundStep = Pick<StepUndo, "name" | "turn" | "try"> & Pick<Placed, "at">;

/** An undo's id follows from its handler and its step. Undefined: that step was never stored. */
function stepFinder({ id, job, lines }: PastJob): (undo: Submission) => FoundStep | undefined {
  const { series, childSeries = series } = submitterOf(job);
  const steps = lines.flatMap((line, at): FoundStep[] => {
    if ("wait" in line) return [];
    const [name, , turn = 1, effects] = line.step;
    return [{ name, turn, try: effects?.try ?? 1, at }];
  });
  const byHandler = new Map<string, ReadonlyMap<string, FoundStep>>();
  return ({ id: undoId, job: { name: handler } }) => {
    const idOf = (step: FoundStep) => {
      const place = childPlace({ ...step, kind: "undo" }, handler);
      return childId(companionId(id, submittedName(id, { series: childSeries }, place)));
    };
    const byId = byHandler.getOrInsertComputed(
      handler,
      () => new Map(steps.map((step) => [idOf(step), step])),
    );
    return byId.get(undoId);
  };
}
