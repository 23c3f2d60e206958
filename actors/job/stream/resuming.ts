/**
 * Resuming: warns of a step that both emits and saves its place. A try that resumes from there doesn't emit the earlier
 * chunks, which were discarded with their try. The warning comes with the first try, since a later one may emit nothing.
 * @module
 */
import type { JobState } from "../state.ts";
import type { JobChange, JobStep } from "../step.ts";
import { stepOf } from "./line.ts";

/** Adds that warning to the reply. */
export function warnOfResumedStream(
  step: JobStep,
  { before, message: { kind } }: JobChange,
): JobStep {
  const { stream } = step.state;
  if (stream === undefined) return step;
  if (kind === "checkpoint") return warned(step, stream.open[0]?.[0], "a checkpoint");
  if (kind !== "cursor" && kind !== "emit") return step;
  const known = new Set(emittersWithCursor(before));
  return warned(step, emittersWithCursor(step.state).find((one) => !known.has(one)), "its cursor");
}

function emittersWithCursor({ waits, stream }: JobState): string[] {
  if (waits?.cursors === undefined) return [];
  const open = new Map(stream?.open);
  return waits.cursors.map(stepOf).filter((step) => open.has(step));
}

function warned(step: JobStep, name: string | undefined, place: string): JobStep {
  if (name === undefined) return step;
  const warning = `the step ${JSON.stringify(name)} emits, and may resume from ${place}, but the ` +
    "stream keeps only the chunks of a step's last try. Emit the earlier ones again when the step " +
    "resumes, or give each part an inner step of its own";
  return { ...step, reply: { kind: "done", warning } };
}
