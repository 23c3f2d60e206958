/**
 * What the reader of a job's stream asks for, and what it gets.
 * @module
 */
import type { JobState, JobStateName } from "../../actors/job/state.ts";
import type { JobStream } from "../../actors/job/stream/state.ts";

/** A job without its values, which may be large. */
export type WatchedJob = Pick<JobState, "state" | "progress" | "status"> & {
  readonly stream: JobStream | undefined;
  readonly queue: string;
  readonly attempt: number;
  readonly hasFinished: boolean;
};

/** Where a reader is: in this line, after so many of its entries. */
export interface StreamPlace {
  readonly line: number;
  readonly entries: number;
  readonly check: number;
}

/** `place` is the one after the event. A chunk's `value` is JSON text in one line. */
export type StreamEvent =
  | {
    readonly kind: "chunk";
    readonly step: string;
    readonly value: string;
    readonly place: StreamPlace;
  }
  /** Null: of all steps. */
  | { readonly kind: "discard"; readonly step: string | null; readonly place: StreamPlace }
  | { readonly kind: "job"; readonly job: WatchedJob }
  | { readonly kind: "end"; readonly state: JobStateName; readonly place: StreamPlace }
  | { readonly kind: "gone" };

/** What a reader asks for. */
export interface StreamWish {
  /** Absent: it begins at the start. */
  readonly after?: StreamPlace | undefined;
  /** False: `end` comes when it has what is stored, also if the job goes on. */
  readonly follows?: boolean | undefined;
  /** Absent: it may see the jobs of all queues. */
  readonly maySee?: ((queue: string) => boolean) | undefined;
}

export interface StreamReader {
  /** The job's state, if it has finished and the reader has all of its stream. */
  readonly endedAs: JobStateName | undefined;
  /** Waits for the next events. After `end` or `gone`, and once it is closed, there are none. Rejects with `Fault`. */
  next(): Promise<readonly StreamEvent[]>;
  close(): void;
}
