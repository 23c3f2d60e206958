/**
 * Entry: one thing of another scheduler, and what it becomes here. Sources yield entries; importer.ts stores them.
 *
 * Invariants: migrate.M1. An entry's id depends only on what the source holds, so a second run finds what the first one
 * made. migrate.M2. A source yields a queue before its schedules, and those before their jobs. migrate.M3. A source is
 * only read.
 * @module
 */
import type { Document } from "../../sdk/typescript/client.ts";

/** A job's fields, as `POST /job` takes them. */
export type JobFields = Document & {
  readonly name: string;
  readonly payload: unknown;
  readonly queue?: string;
};

interface Named {
  /** What the source calls it, such as `line 3` or `mail/17`. */
  readonly from: string;
  /** How it behaves differently here. The same text of many entries is shown once. */
  readonly notes?: readonly string[];
}

/** A job that has yet to run. */
export interface JobEntry extends Named {
  readonly kind: "job";
  readonly id: string;
  /** The jobs with which it is counted, such as `mail, delayed`. */
  readonly group: string;
  readonly job: JobFields;
  /** It is a schedule's next run, which the schedule makes itself if it was there by then. */
  readonly fire?: { readonly scheduleId: string; readonly atMs: number };
}

/** Something that repeats. */
export interface ScheduleEntry extends Named {
  readonly kind: "schedule";
  readonly id: string;
  readonly timing: Document;
  readonly job: JobFields;
  readonly paused?: boolean;
}

/** A queue that is paused or limited. */
export interface QueueEntry extends Named {
  readonly kind: "queue";
  readonly id: string;
  readonly settings: Document;
}

/** What a source yields. */
export type Entry =
  | JobEntry
  | ScheduleEntry
  | QueueEntry
  | { readonly kind: "skipped"; readonly from: string; readonly why: string }
  | { readonly kind: "note"; readonly from: string; readonly text: string }
  /** The other scheduler still runs its jobs; comes before all that is stored. */
  | { readonly kind: "in-use"; readonly text: string };

/** The options that all sources take. */
export interface SourceOptions {
  readonly idPrefix: string;
  /** For rules that go by their server's clock. */
  readonly timezone?: string | undefined;
}

/** The options of sources that are running stores. */
export interface StoreOptions extends SourceOptions {
  /** Only this queue, as the source calls it. */
  readonly queue?: string | undefined;
  /** The handler of all jobs. */
  readonly name?: string | undefined;
  /** Of Redis keys, or the schema of PostgreSQL. */
  readonly prefix?: string | undefined;
  /** BullMQ's jobs are written as `orrery/bullmq` would have written them. */
  readonly keepIds?: boolean | undefined;
  readonly nowMs: number;
}

/** Why one entry cannot be imported; the others go on. */
export class Unsupported extends Error {}

/** The source's store doesn't answer: another try may help. */
export class SourceUnreachable extends Error {}

/** What `convert` makes of a thing, or why it is skipped: it is unsupported, or holds broken JSON or times. */
export function entryOf(from: string, convert: () => Entry): Entry {
  try {
    return convert();
  } catch (error) {
    if (error instanceof Unsupported) return { kind: "skipped", from, why: error.message };
    if (!(error instanceof SyntaxError || error instanceof RangeError)) throw error;
    const why = error instanceof SyntaxError ? "its data is not JSON" : "its time is out of range";
    return { kind: "skipped", from, why };
  }
}
