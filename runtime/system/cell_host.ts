/**
 * CellHost: what a {@link Cell} needs of its node.
 * @module
 */
import type { ReducerContext, Stored } from "../actor/behaviour.ts";
import type { Clock } from "../clock.ts";
import type { ActorId, ShardId } from "../ids.ts";
import type { Draft, DueEntry, Snapshot } from "../snapshot.ts";
import type { Transition } from "../store/port.ts";
import type { DeadLetter } from "../supervision/dead_letters.ts";
import type { Directive } from "../supervision/policy.ts";
import type { RoundMember, Rounds } from "./rounds.ts";

/** A cell as its host sees it. */
export interface HostedCell {
  readonly id: ActorId;
  readonly shard: ShardId;
  /** `state`: `snapshot`, decoded. */
  loaded(snapshot: Snapshot | undefined, state?: unknown): void;
  loadFailed(): void;
  drop(): void;
  retire(): void;
}

export interface CellHost<Effect> {
  readonly clock: Clock;
  readonly rounds: Pick<Rounds, "add" | "commit" | "applied">;
  /** As in `Store`. */
  readonly server?: { readonly intactSinceMs: number } | undefined;
  /** The epoch under which this node owns `shard`, or undefined. */
  epochOf(shard: ShardId): number | undefined;
  /** False while other nodes may have taken this node's shards without its knowing (shards.T1). */
  hasValidLease(): boolean;
  context(id: ActorId, nextVersion: number, nowMs: number): ReducerContext;
  /** Reads the cell's snapshot; answers with `loaded` or `loadFailed`. */
  load(cell: HostedCell): void;
  /**
   * Inserts the actor unless it exists, ahead of the writes of this round. Their outcomes tell what became of it. A full
   * store refuses it only together with its `first` change (store.S9).
   */
  insert(blank: Snapshot, first: Pick<Transition, "needsRoom">): void;
  /**
   * Re-acquires the shard, reads the actor, then calls `done`; repeats until the store answers (system.C3). `unread`: this
   * node has lost the shard or is giving it up, so nothing is known of the actor.
   */
  readBehindFence(
    id: ActorId,
    shard: ShardId,
    done: (found: Snapshot | undefined | "unread") => void,
  ): void;
  /** The store refused a write under `epoch`. */
  fenced(shard: ShardId, epoch: number): void;
  perform(effect: Effect, snapshot: Snapshot): void;
  deadLetter(
    id: ActorId,
    letter: { message: unknown; reason: DeadLetter["reason"]; error: unknown },
  ): void;
  /** The actor crashed, and supervision decided. */
  crashed(id: ActorId, crash: { directive: Directive; error: unknown }): void;
  /** The actor's record can't be read. `done` is called once, later, and told whether the record was deleted. */
  unreadable(snapshot: Snapshot, error: unknown, done: (deleted: boolean) => void): void;
  /** Throws if `before` could not be read back with these changes. */
  assertReadable(before: Snapshot, stored: Stored, body: string | undefined): void;
  /** Tells whether there is room for a resident actor that gives way (system.Y6). */
  mayStay(cell: HostedCell, snapshot: Snapshot): boolean;
  /** Keeps the committed snapshot of an actor that leaves, to save its next load. */
  keep(snapshot: Snapshot): void;
  /** Prepares the wake-ups that follow from a write of this round. The result is called with each of its answers. */
  prepareWakeUps(due: DueTransition): (isApplied: boolean) => void;
  /** The cell has ended; `idle`: for lack of messages, and its kind is cached. */
  left(cell: HostedCell, idle?: IdleActor): void;
  /** Calls `act` after the pause that a store fault asks for. */
  retryLater(act: () => void): void;
}

/** What is committed of an actor without a cell, and the state that it holds. */
export interface IdleActor {
  readonly snapshot: Snapshot;
  readonly state: unknown;
}

/** A transition that is about to be sent, and makes its own actor due, or inserts new ones. */
export interface DueTransition {
  readonly member: RoundMember;
  /** The actor's entry after it, if it may wake early. */
  readonly entry: DueEntry | undefined;
  readonly inserts: readonly Draft[];
  /** Tells whether the id of one of them is known to be new. */
  readonly isNew: (draft: Draft) => boolean;
  /** Calls `wake` if the actor can take its wake-up now. Returns the write that stores both, if one can (system.C8). */
  readonly wakeAhead: (wake: () => void) => Transition | undefined;
}

/** What the wake-up of an actor that is not stored yet has changed (system.C6). */
export interface FirstWrite {
  readonly transition: Transition;
  /** For `Rounds.applied`. */
  readonly member: RoundMember;
  /** Instead of that. `left-out`: the actor was inserted without the transition, which is to follow. */
  readonly notApplied: (why: "left-out" | "refused" | "unknown") => void;
}
