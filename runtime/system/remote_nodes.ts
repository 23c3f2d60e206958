/**
 * RemoteNodes: the port to the other nodes: their actors, and the ownership of shards.
 *
 * A node that is alone has none, and owns every shard.
 * @module
 */
import type { MessageOutcome } from "../actor/envelope.ts";
import type { MessagePriority } from "../actor/mailbox.ts";
import type { SessionsReading } from "../cluster/ownership_view.ts";
import type { ActorId, InstanceId, NodeName, ShardId } from "../ids.ts";
import type { PeerLinks } from "../roster/roster_view_driver.ts";
import type { DueEntry } from "../snapshot.ts";
import type { Fence } from "../store/port.ts";

/** An actor and its shard. */
export interface ActorLocation {
  readonly kind: string;
  readonly id: ActorId;
  readonly shard: ShardId;
}

/** A message for an actor, with its priority. */
export interface ActorMessage {
  readonly lane: MessagePriority;
  readonly message: unknown;
  /** How long its sender waits for the outcome, ms. */
  readonly deadlineMs?: number;
  /** As in `AskOptions`. */
  readonly needsRoom?: boolean | undefined;
}

/** Lines for one of an actor's journals. */
export interface JournalAppend {
  readonly id: ActorId;
  readonly stream: string;
  readonly lines: readonly string[];
}

/** The other nodes, as a node's runtime needs them. */
export interface RemoteNodes extends PeerLinks {
  /** True once this node has been given its share of the shards. */
  readonly joined: boolean;
  /** True while no other node is known or expected. */
  readonly isOnlyNode: boolean;
  /** Delivers to an actor of another node; `settle` is called once, with `busy` when no owner is known or reached. */
  deliver(
    to: ActorLocation,
    message: ActorMessage,
    settle: (settled: MessageOutcome<unknown>) => void,
  ): void;
  /** Adds lines through the owner; false when it has no such actor. Rejects with a `Fault`. */
  append(entry: JournalAppend, shard: ShardId): Promise<boolean>;
  /** An actor was inserted that its owner must wake soon. If this is lost, the owner's next rescan finds it. */
  scheduled(entry: InsertNotice, shard: ShardId): void;
  /** The fences and sessions in the store; about once a second. */
  observed(fences: readonly Fence[], sessions: SessionsReading): void;
  /** These shards were released: `nextOwner` may take them, or, when it is null, the node that should own them. */
  released(shards: readonly ShardId[], nextOwner: NodeName | null): void;
  /** False once the session of `boot` is known to have ended, and with it everything that it ran. */
  isAlive(boot: InstanceId): boolean;
}

/** What the owner of a new actor is told. */
export interface InsertNotice extends DueEntry {
  /** The size of its snapshot; absent: it is not known. */
  readonly chars?: number;
}
