/**
 * Failures: the stored errors of a job's history that its retry takes back, by running their steps and calls again.
 * @module
 */
import { isToRerun, waitId } from "../../../actors/job/attempt/waits.ts";
import type { JobState } from "../../../actors/job/state.ts";
import { causesOf } from "../../../actors/job/waits/failed_calls.ts";
import { idOfLine, stepId } from "./entries.ts";
import type { Outline } from "./journal.ts";

/** Their last lines, by the ids of the steps and calls. */
export function failuresOf(job: JobState, lines: readonly Outline[]): Map<string, Outline> {
  const calls = new Set(causesOf(job).map(waitId));
  const rerun = Map.groupBy(job.waits?.rerun ?? [], ([name, turn]) => stepId({ name, turn }));
  const last = new Map(lines.map((line) => [idOfLine(line), line]));
  return new Map([...last].filter(([id, line]) => {
    if ("wait" in line) return calls.has(id);
    const [name, , turn = 1, effects] = line.step;
    return effects?.error !== undefined &&
      isToRerun(rerun.get(id) ?? [], [name, turn, effects.try ?? 1], line.atMs);
  }));
}
