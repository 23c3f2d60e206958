/**
 * Chunks: what an attempt tells its node about `ctx.emit`. All its steps add to one list of entries, so the stream has
 * the order in which they were emitted.
 * @module
 */
import type { StepUse } from "./step_starts.ts";

/** Longest chunk, characters of JSON text. */
export const CHUNK_CHARS_MAX = 256 * 1024;
/** A report is full with so many entries, or with the one that brings their names and values to so many characters. */
export const EMIT_REPORT_MAX = { entries: 1_000, chars: 64 * 1024 } as const;

/** A chunk, whose `value` is JSON text, or the news that the chunks of a step's try don't count. */
export type EmitEntry = StepUse & ({ readonly value: string } | { readonly discard: true });

/** Entries are numbered from 1 in each attempt, so a report is safe to repeat. */
export interface EmitReport {
  /** The number of the first one. */
  readonly first: number;
  readonly entries: readonly EmitEntry[];
}

export function charsOfEntry(entry: EmitEntry): number {
  return entry.name.length + ("value" in entry ? entry.value.length : 0);
}

/** Tells whether no entry follows the one that has made a report full. */
export function fitsReport(entries: readonly EmitEntry[]): boolean {
  const chars = entries.slice(0, -1).reduce((sum, entry) => sum + charsOfEntry(entry), 0);
  return entries.length <= EMIT_REPORT_MAX.entries && chars < EMIT_REPORT_MAX.chars;
}
