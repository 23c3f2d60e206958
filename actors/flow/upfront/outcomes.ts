/**
 * Outcomes: where an upfront flow keeps its jobs' results and errors. Their lines are numbered from 1, through as many
 * journals as they fill.
 * @module
 */
import { JOURNAL_LINES_MAX } from "../../../runtime/limits.ts";

export function placeOfLine(line: number): { readonly stream: string; readonly after: number } {
  const page = Math.floor((line - 1) / JOURNAL_LINES_MAX);
  return { stream: `outcomes-${page}`, after: (line - 1) % JOURNAL_LINES_MAX };
}

/** The number of the first of `count` lines after the line `last`. A commit can write to one journal only. */
export function nextLine(last: number, count: number): number {
  const room = JOURNAL_LINES_MAX - last % JOURNAL_LINES_MAX;
  return last + (count > room ? room : 0) + 1;
}

export function journalsUpTo(last: number): string[] {
  const length = Math.ceil(last / JOURNAL_LINES_MAX);
  return Array.from({ length }, (_, page) => placeOfLine(page * JOURNAL_LINES_MAX + 1).stream);
}
