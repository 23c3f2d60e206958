/**
 * The handlers' record, as attempts by job.
 * @module
 */
import type { Entry } from "./interpreter.ts";

/** One call of a handler. */
export interface Attempt {
  readonly begin: Extract<Entry, { what: "begin" }>;
  /** Absent while it runs, and if its process died. */
  end?: Extract<Entry, { what: "end" }>;
  readonly entries: Entry[];
}

/** The attempts of each job, in the order in which they began. */
export function attemptsByJob(record: readonly Entry[]): ReadonlyMap<string, readonly Attempt[]> {
  const byJob = new Map<string, Attempt[]>();
  for (const entry of record) {
    const attempts = byJob.get(entry.job) ?? [];
    byJob.set(entry.job, attempts);
    if (entry.what === "begin") attempts.push({ begin: entry, entries: [] });
    const attempt = attempts.findLast(({ begin }) =>
      begin.fence === entry.fence && begin.process === entry.process
    );
    attempt?.entries.push(entry);
    if (attempt !== undefined && entry.what === "end") attempt.end = entry;
  }
  return byJob;
}

/** The entries of one kind in these attempts. */
export function entriesOf<What extends Entry["what"]>(
  attempts: readonly Attempt[],
  what: What,
): Extract<Entry, { what: What }>[] {
  return attempts.flatMap(({ entries }) => entries)
    .filter((entry): entry is Extract<Entry, { what: What }> => entry.what === what);
}
