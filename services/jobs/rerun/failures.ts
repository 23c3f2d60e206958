/**
 * Failures: the stored errors of a job's history that its retry takes back, by running their steps and calls again.
 * @module
 */
import { isToRerun, waitId } from "../../../actors/job/attempt/waits.ts";
import type { JobState } from "../../../actors/job/state.ts";
import { causesOf } from "../../../actors/job/waits/failed_calls.ts";
import { type Entry, idOfLine, stepId } from "./entries.ts";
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

/**
 * Tells whether `later` is a step that has not completed, and that the handler began right after the error of the step
 * `failed`, or after further errors. It may have had its effect, so `failed` must not succeed in its place. Today's
 * libraries keep such an error themselves, but those of 0.10.0 had it taken back.
 */
export function isFallback(later: Entry, failed: Entry, lines: readonly Outline[]): boolean {
  const { kind, key, called, delivered, last } = later;
  const hasCompleted = delivered !== undefined && last?.error === undefined;
  const isOtherItem = key !== undefined && failed.key !== undefined && key !== failed.key;
  if (kind !== "step" || !called.isRecorded || hasCompleted || isOtherItem) return false;
  const from = lines.findLastIndex((line) => idOfLine(line) === failed.id);
  return from >= 0 && from < called.before &&
    lines.slice(from, called.before).every((line) => "step" in line && line.step[3]?.error);
}
