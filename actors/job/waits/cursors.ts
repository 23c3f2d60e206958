/**
 * Cursors: how far a job's unfinished steps have come.
 * @module
 */
import { CURSOR_CHARS_MAX } from "../attempt/waits.ts";
import type { JobMessage } from "../messages.ts";
import type { JobState } from "../state.ts";
import { type JobStep, refused, unchanged } from "../step.ts";
import { NO_WAITS } from "./state.ts";

/** `cursor`: stores one, or deletes it. */
export function storeCursor(
  job: JobState,
  { token, cursor }: Extract<JobMessage, { kind: "cursor" }>,
): JobStep {
  if (job.running?.token !== token) return refused(job, "the attempt is no longer the current one");
  const { cursors: before = [], ...waits } = job.waits ?? NO_WAITS;
  const cursors = before.filter(({ name, turn }) => name !== cursor.name || turn !== cursor.turn);
  if (cursor.value !== "null") cursors.push(cursor);
  const chars = cursors.reduce((sum, { name, value }) => sum + name.length + value.length, 0);
  if (chars > CURSOR_CHARS_MAX.all) {
    const refusal = `the cursors of a job's unfinished steps can have ${CURSOR_CHARS_MAX.all} ` +
      "characters in all: save shorter ones, or run fewer such steps at once";
    return unchanged(job, { kind: "done", refusal });
  }
  return unchanged({ ...job, waits: cursors.length === 0 ? waits : { ...waits, cursors } });
}
