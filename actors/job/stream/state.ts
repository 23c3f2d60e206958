/**
 * JobStream: what a job's head knows of its stream, whose lines are in journals.
 *
 * Intuition: a commit has lines for one journal, so the one that ends an attempt, or reruns the job, can't write its
 * discards. They wait in the head, and begin the next line. Readers take them for that line's beginning already, so for
 * them the stream only ever grows.
 * @module
 */
import { JOURNAL_LINES_MAX } from "../../../runtime/limits.ts";
import { withFields } from "../../../runtime/unreadable.ts";
import { lineOf, type StreamLine } from "./line.ts";

/** The size of a stream as it is stored, with its discarded chunks. */
export const STREAM_BYTES_MAX = 8 * 1024 * 1024;

export interface JobStream {
  /** The job's version at its first chunk. It names the journals, since a name must not be used again. */
  readonly since: number;
  readonly lines: number;
  readonly bytes: number;
  /** The check after its last line. */
  readonly check: number;
  /** The steps whose discards begin the next line. */
  readonly discards: readonly string[];
  /** How many entries of the running attempt are stored. */
  readonly entries: number;
  /** The steps of that attempt that have chunks and no stored result, each with the number of its last chunk. */
  readonly open: readonly (readonly [step: string, last: number])[];
}

/** Checks a stored stream; throws if it is of another form. */
export function readStream(stored: unknown): JobStream {
  return withFields(stored as JobStream, {
    since: "number",
    lines: "number",
    bytes: "number",
    check: "number",
    discards: "array",
    entries: "number",
    open: "array",
  });
}

/** What is known of the line after the last stored one. */
export function nextLineOf(
  { check, discards }: Pick<JobStream, "check" | "discards">,
): StreamLine {
  return lineOf(check, discards.map((step) => ({ step })));
}

/** The journal with line `n`, from 1, and how many lines come before it there. */
export function placeOfLine(
  { since }: Pick<JobStream, "since">,
  n: number,
): { readonly stream: string; readonly after: number } {
  const page = Math.floor((n - 1) / JOURNAL_LINES_MAX);
  return { stream: `stream-${since}-${page}`, after: n - 1 - page * JOURNAL_LINES_MAX };
}

export function journalsOfStream(stream: JobStream): string[] {
  return Array.from(
    { length: Math.ceil(stream.lines / JOURNAL_LINES_MAX) },
    (_, page) => placeOfLine(stream, page * JOURNAL_LINES_MAX + 1).stream,
  );
}
