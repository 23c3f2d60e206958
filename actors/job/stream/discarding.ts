/**
 * Discarding: takes back chunks, in the commit after which their results can no longer be stored, or no longer count.
 *
 *     change                       discards
 *     an attempt ends              its steps without a stored result
 *     a retry after undos          the steps that run again
 *     a rerun from a step          the steps that don't stay
 *     any other new run            the whole stream, whose journals are deleted (job.J25)
 *
 * Invariant: stream.D1. While no attempt runs, the chunks that aren't discarded are those of the results in force.
 * @module
 */
import type { JobState } from "../state.ts";
import { type JobChange, type JobStep, withState } from "../step.ts";
import { undoneStepsOf } from "../waits/undo.ts";
import { stepOf } from "./line.ts";
import { journalsOfStream } from "./state.ts";

/** Notes the chunks that no longer count after this change (stream.D1). */
export function discardChunks(step: JobStep, { before, message }: JobChange): JobStep {
  const job = step.state;
  const { stream } = job;
  if (stream === undefined) return step;
  const isNewRun = job.run !== before.run;
  if (isNewRun && message.kind !== "rerun") {
    const droppedJournals = [...step.carries?.droppedJournals ?? [], ...journalsOfStream(stream)];
    const { stream: _, ...state } = job;
    return { ...withState(step, state), carries: { ...step.carries, droppedJournals } };
  }
  const steps = message.kind === "rerun" ? message.discards ?? [] : undoneBy(job, before);
  const isOver = job.running?.token !== before.running?.token && stream.entries > 0;
  if (!isOver && steps.length === 0) return step;
  const unstored = stream.open.map(([step]) => step);
  const discards = [...new Set([...stream.discards, ...unstored, ...steps])];
  return withState(step, { ...job, stream: { ...stream, discards, entries: 0, open: [] } });
}

function undoneBy({ waits }: JobState, before: JobState): readonly string[] {
  if (before.waits === undefined || waits?.undoRounds === before.waits.undoRounds) return [];
  return undoneStepsOf(before.waits).map(([name, turn]) => stepOf({ name, turn }));
}
