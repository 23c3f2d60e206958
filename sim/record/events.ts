/**
 * Events: everything in a run that a checker may need to know.
 *
 * Intuition: events are reported by the environment (the store beneath its faults, the executor, the clients), never by
 * the code under test, which therefore cannot hide them.
 * @module
 */
import type { AttemptKey, AttemptOrder, AttemptOutcome } from "../../actors/job/attempt/attempt.ts";
import type { JobReply } from "../../actors/job/messages.ts";
import type { DedupRule } from "../../actors/unique/spec.ts";
import type { QueueSlotLimits } from "../../dispatch/slots.ts";
import type { JobState } from "../../actors/job/state.ts";
import type { ActorId, ShardId } from "../../runtime/ids.ts";
import type { DueEntry, Snapshot } from "../../runtime/snapshot.ts";
import type { Append, Transition } from "../../runtime/store/port.ts";
import type { ItemPayload } from "../plans/planned_item.ts";
import type { Observation } from "../workflows/interpreter.ts";

/** One committed version of a job. */
export interface Commit {
  /** Virtual time, ms. */
  readonly atMs: number;
  /** The instance that wrote it. */
  readonly boot: string;
  readonly snapshot: Snapshot;
  readonly job: JobState;
}

/** One committed version of an actor of another kind than jobs. */
export interface ActorCommit {
  /** Virtual time, ms. */
  readonly atMs: number;
  readonly boot: string;
  readonly snapshot: Snapshot;
}

/** A user's command to a schedule. */
export type ScheduleCommand = "pause" | "resume" | "trigger" | "replace" | "backfill" | "delete";

/** A user's command to a job. */
export type Command = "cancel" | "retry" | "run-now" | "update" | "rerun" | "purge";

/** The answer to a client's submission. */
export type Submitted =
  | { readonly kind: "created" }
  /** The id exists; `same`: by the same request. */
  | { readonly kind: "exists"; readonly same: boolean }
  /** Refused by `code`: the client was told that nothing was stored. */
  | { readonly kind: "refused"; readonly code: string }
  /** No answer, or one that leaves it open. */
  | { readonly kind: "unknown" };

/** The answer to a client's command. */
export type Commanded =
  | { readonly kind: "replied"; readonly reply: JobReply; readonly snapshot: Snapshot }
  | { readonly kind: "missing" | "busy" | "deadline" | "crashed" | "unanswered" };

/** `boot` names the instance in which the event happened. */
export type SimEvent =
  | { readonly kind: "booted"; readonly boot: string }
  | { readonly kind: "gone"; readonly boot: string; readonly how: "crashed" | "left" }
  | { readonly kind: "paused"; readonly boot: string; readonly forMs: number }
  | { readonly kind: "resumed"; readonly boot: string }
  | { readonly kind: "jumped"; readonly clock: string; readonly byMs: number }
  | { readonly kind: "cut"; readonly node: string; readonly forMs: number }
  | { readonly kind: "weather"; readonly profile: string }
  | { readonly kind: "healed" }
  /** A client sent a submission. */
  | { readonly kind: "submitting"; readonly id: ActorId }
  | { readonly kind: "submitted"; readonly id: ActorId; readonly outcome: Submitted }
  /** A submission with a key was answered; `job`: the one that covers it, if any. */
  | {
    readonly kind: "keyed";
    readonly gate: DedupRule;
    /** Virtual time, ms. */
    readonly sentAtMs: number;
    /** Unique for each submission. */
    readonly payload: string;
    readonly outcome: string;
    readonly job: string | null;
  }
  /** A node answered that this job has the item. `sentAtMs`: virtual time, ms. */
  | {
    readonly kind: "item-acknowledged";
    readonly id: string;
    readonly item: ItemPayload;
    readonly sentAtMs: number;
    /** Of its first try. */
    readonly firstSentAtMs: number;
  }
  /** A team sent a command to the job with this id, whoever owns it. */
  | {
    readonly kind: "team-commanding";
    readonly id: ActorId;
    readonly command: Command;
    readonly team: string;
  }
  /** A client sent a command. */
  | { readonly kind: "commanding"; readonly id: ActorId; readonly command: Command }
  | {
    readonly kind: "commanded";
    readonly id: ActorId;
    readonly command: Command;
    /** Virtual time, ms. */
    readonly askedAtMs: number;
    /** No other client sent the same command to the job meanwhile. */
    readonly alone: boolean;
    readonly outcome: Commanded;
  }
  | { readonly kind: "limited"; readonly lane: string; readonly limits: QueueSlotLimits }
  /** The store applied an insert. */
  | { readonly kind: "inserted"; readonly id: ActorId; readonly after: Commit }
  /** The store applied a transition; `epoch`: the shard's epoch as the store had given it. */
  | {
    readonly kind: "moved";
    readonly id: ActorId;
    readonly transition: Transition;
    readonly epoch: number;
    readonly before: Commit | undefined;
    readonly after: Commit;
  }
  /** The store inserted an actor that is not a job. */
  | { readonly kind: "actor-inserted"; readonly id: ActorId; readonly after: ActorCommit }
  /** The store applied such an actor's transition, with the jobs inserted by it that did not exist yet. */
  | {
    readonly kind: "actor-moved";
    readonly id: ActorId;
    readonly transition: Transition;
    readonly epoch: number;
    readonly before: ActorCommit;
    readonly after: ActorCommit;
    readonly made: readonly ActorId[];
  }
  | {
    readonly kind: "schedule-commanded";
    readonly id: ActorId;
    readonly command: ScheduleCommand;
    readonly outcome: string;
  }
  | {
    readonly kind: "appended";
    readonly id: ActorId;
    readonly boot: string;
    readonly append: Append;
    readonly epoch: number;
  }
  | {
    readonly kind: "acquired";
    readonly boot: string;
    readonly shard: ShardId;
    readonly epoch: number;
  }
  /** A session was opened or renewed until `untilMs`, by the store's clock. 0: its node left. */
  | { readonly kind: "session"; readonly boot: string; readonly untilMs: number }
  | { readonly kind: "released"; readonly boot: string; readonly shard: ShardId }
  /** The admission control reserved capacity for a due job, or learnt that its wake-up has ended. */
  | { readonly kind: "reserved"; readonly boot: string; readonly entry: DueEntry }
  | { readonly kind: "wake-over"; readonly boot: string; readonly entry: DueEntry }
  /** A committed start takes effect: its attempt uses the reserved capacity. */
  | {
    readonly kind: "starting";
    readonly boot: string;
    readonly id: ActorId;
    readonly token: string;
    readonly lane: string;
  }
  | { readonly kind: "ordered"; readonly boot: string; readonly order: AttemptOrder }
  /** The handler was called. */
  | { readonly kind: "begun"; readonly boot: string; readonly key: AttemptKey }
  /** The attempt ended in the executor; its job may not know yet. */
  | {
    readonly kind: "ended";
    readonly boot: string;
    readonly key: AttemptKey;
    readonly outcome: AttemptOutcome;
  }
  /** A report was confirmed to an attempt, so it must be stored. */
  | {
    readonly kind: "kept";
    readonly key: AttemptKey;
    readonly what: { readonly step: string } | { readonly checkpoint: string };
  }
  /** The handler of a workflow has got a value. */
  | { readonly kind: "observed"; readonly key: AttemptKey; readonly observation: Observation }
  /** A message to a job got its outcome; `times`: how many it has got by now. */
  | {
    readonly kind: "settled";
    readonly boot: string;
    readonly id: ActorId;
    readonly message: string;
    readonly times: number;
  }
  /** A process called the store more often within one second than it should ever need to. */
  | { readonly kind: "hammered"; readonly boot: string; readonly calls: number }
  /** The code under test logged this. */
  | { readonly kind: "logged"; readonly boot: string; readonly text: string };

/** Receives each event when it happens. */
export type Observe = (event: SimEvent) => void;

/** The job that an event is about, or null. */
export function jobOf(event: SimEvent): string | null {
  if ("id" in event) return event.id;
  if ("entry" in event) return event.entry.id;
  if ("order" in event) return event.order.key.jobId;
  if ("key" in event) return event.key.jobId;
  return null;
}
