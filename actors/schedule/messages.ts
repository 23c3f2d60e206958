/**
 * Messages: a schedule's messages, replies and effects.
 * @module
 */
import type { AheadFinding } from "./ahead.ts";
import type { ProblemKind } from "./problems.ts";
import type { RunEnds } from "./run/streak.ts";
import type { ScheduleSpec } from "./spec.ts";
import type { Undeclared, WaitingRetry } from "./state.ts";

/** The messages that a schedule actor handles. */
export type ScheduleMessage =
  /** Its time has come; it may be slightly early. */
  | { readonly kind: "wake" }
  /** These of its jobs have ended, or are missing: the answer to a `look` at `asked`, by default all. */
  | ({
    readonly kind: "looked";
    readonly asked?: readonly string[];
    /** Those that have started, and are not over. */
    readonly started?: readonly string[];
    /** Those of `over` whose undos or children are at work (schedule.H9). */
    readonly windingDown?: readonly string[];
  } & RunEnds)
  /** One of its jobs has ended. `leavesWork`: it may have left undos or children (schedule.H9). */
  | { readonly kind: "job-over"; readonly jobId: string; readonly leavesWork?: true }
  /** A job of an ended run waits to run again. Refused if it has to ask again later. */
  | ({ readonly kind: "retried" } & WaitingRetry)
  /** These jobs no longer wait: the answer to `release`. */
  | { readonly kind: "released"; readonly jobIds: readonly string[] }
  /** An earlier version has indexed it in another way. */
  | { readonly kind: "reindex" }
  /** No code declares it any more; null: some does again. */
  | { readonly kind: "undeclared"; readonly mark: Undeclared | null }
  /** Pauses it, if it is still marked as undeclared. */
  | { readonly kind: "pause-undeclared" }
  /** It has decided times that are still to come, or is marked so. */
  | ({ readonly kind: "ahead" } & AheadFinding)
  | ScheduleCommand;

/** A user's command. */
export type ScheduleCommand =
  & {
    /** The jobs named by a `look-first` that are no longer open; absent: they were not checked. */
    readonly over?: readonly string[];
  }
  & (
    /** Sets another spec; also restores a deleted schedule. */
    | {
      readonly kind: "replace";
      readonly spec: ScheduleSpec;
      /** Only if it still has this revision of a handler's declaration; null: only if it is deleted. */
      readonly ifRevision?: number | null;
    }
    | { readonly kind: "pause"; readonly note: string | null }
    | { readonly kind: "resume" }
    | { readonly kind: "delete" }
    /** Fires now, whatever its rule, unless its overlap policy forbids a run beside an open one. */
    | { readonly kind: "trigger"; readonly unlessRunSinceMs?: number }
    /**
     * Creates the missing jobs of these nominal times: at most `ATOMIC_INSERTS_MAX`; times that are no decided fires
     * are left out.
     */
    | { readonly kind: "backfill"; readonly nominalAtMs: readonly number[] }
  );

/** A schedule's replies. */
export type ScheduleReply =
  | { readonly kind: "done" }
  /** These jobs were created; `full`: there was no room in the commit for others of a backfill. */
  | { readonly kind: "fired"; readonly jobIds: readonly string[]; readonly full?: boolean }
  | { readonly kind: "refused"; readonly why: string }
  /** Nothing happened yet: repeat the command with those of these jobs that have ended. */
  | { readonly kind: "look-first"; readonly jobIds: readonly string[]; readonly nowMs: number };

/** A schedule's effects. */
export type ScheduleEffect =
  /** Read which of these jobs have ended, and, if `quotas` matter, count their use; reply with `looked`. */
  | { readonly kind: "look"; readonly jobIds: readonly string[]; readonly quotas: boolean }
  /** Log that a problem has begun or ended. */
  | { readonly kind: "log"; readonly about: ProblemKind | "end"; readonly text: string }
  /** Let these retried jobs start; reply with `released`. */
  | { readonly kind: "release"; readonly jobIds: readonly string[] }
  /** Cancel these jobs. */
  | { readonly kind: "cancel"; readonly jobIds: readonly string[] };
