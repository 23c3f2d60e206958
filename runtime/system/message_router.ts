/**
 * MessageRouter: delivers messages and journal lines to actors, on this node or others.
 *
 * Intuition: a sender names an actor, never a node. Messages for actors in this node's shards go to the directory, all
 * others through {@link RemoteNodes} to the owner.
 *
 * Invariants: system.N2. A write that was refused because this node has re-acquired the shard since is repeated under
 * the new epoch. system.N3. An unknown outcome of an append is reported only when the write can no longer take effect, so
 * that a read of the journal settles it.
 * @module
 */
import type { ActorRef, AskOptions, AskOutcome } from "../actor/behaviour.ts";
import type { MessageOutcome } from "../actor/envelope.ts";
import type { Clock } from "../clock.ts";
import { Fault } from "../fault.ts";
import { type ActorId, type ShardId, shardOf } from "../ids.ts";
import { ASK_DEADLINE_MS } from "../limits.ts";
import type { ShardOwnership } from "../shards/shard_ownership_driver.ts";
import { newWorkRefused } from "../data_loss.ts";
import type { GroupCommit } from "../store/group_commit.ts";
import { TimeoutQueue } from "../timeout_queue.ts";
import type { Directory } from "./directory.ts";
import type { ActorMessage, JournalAppend, RemoteNodes } from "./remote_nodes.ts";

/** What the router needs of its node. */
export interface MessageRouterOptions {
  readonly clock: Clock;
  /** Number of shards of the cluster. */
  readonly shards: number;
  readonly ownership: ShardOwnership;
  readonly commits: GroupCommit;
  readonly directory: Directory;
  readonly remoteNodes: RemoteNodes | undefined;
}

/** An actor's kind and id. */
export interface ActorIdentity {
  readonly kind: string;
  readonly id: ActorId;
}

/** Called once with the outcome of a message. */
export type OnOutcome = (settled: MessageOutcome<unknown>) => void;

/** One per node. */
export class MessageRouter {
  readonly #deadlines: TimeoutQueue;

  constructor(private readonly options: MessageRouterOptions) {
    this.#deadlines = new TimeoutQueue(options.clock, ASK_DEADLINE_MS);
  }

  /** A handle on an actor; nothing is loaded yet. */
  ref<Message, Reply>(to: ActorIdentity): ActorRef<Message, Reply> {
    return {
      id: to.id,
      tell: (message) => {
        let refused = false;
        this.send(to, { lane: "user", message }, ({ kind }) => refused = kind === "busy");
        return refused ? "busy" : "accepted";
      },
      ask: (message, options) => this.#ask(to, message, options),
    };
  }

  /** Sends a message to an actor, whichever node owns it. */
  send(to: ActorIdentity, message: ActorMessage, settle: OnOutcome): void {
    const shard = shardOf(to.id, this.options.shards);
    const { remoteNodes: elsewhere } = this.options;
    if (elsewhere === undefined || this.#owns(shard)) {
      return this.#deliver({ kind: to.kind, id: to.id, shard }, message, settle);
    }
    elsewhere.deliver({ kind: to.kind, id: to.id, shard }, message, settle);
  }

  /** Delivers to an actor of this node; `busy` when the node does not own it. */
  deliver({ kind, id }: ActorIdentity, message: ActorMessage, settle: OnOutcome): void {
    this.#deliver({ kind, id, shard: shardOf(id, this.options.shards) }, message, settle);
  }

  #deliver(
    to: ActorIdentity & { readonly shard: ShardId },
    { lane, message, needsRoom }: ActorMessage,
    settle: OnOutcome,
  ): void {
    this.options.directory.deliver(to, { lane, message, needsRoom, settle, crashes: 0 });
  }

  /** Adds lines to an actor's journal through its owner; false when there is none, or no such actor. */
  append(entry: JournalAppend): Promise<boolean> {
    const shard = shardOf(entry.id, this.options.shards);
    const { remoteNodes: elsewhere } = this.options;
    if (elsewhere === undefined || this.#owns(shard)) return this.appendHere(entry);
    return elsewhere.append(entry, shard);
  }

  /** The same for an actor of this node; false when the node does not own it. */
  appendHere(entry: JournalAppend): Promise<boolean> {
    const { ownership, commits, directory, shards } = this.options;
    const shard = shardOf(entry.id, shards);
    const epoch = ownership.epochOf(shard);
    if (epoch === undefined) return Promise.resolve(false);
    return new Promise((resolve, reject) => {
      commits.submit({ kind: "append", ...entry, shard, epoch }, (outcome) => {
        if (outcome instanceof Fault) {
          if (!outcome.ambiguous) return reject(outcome);
          return void directory.fence(shard).then(() => reject(outcome)); // (system.N3)
        }
        if (outcome.kind !== "fenced") return resolve(outcome.kind === "applied");
        // This node has re-acquired the shard meanwhile: once more under the new epoch (system.N2).
        ownership.fenced(shard, epoch);
        resolve(this.appendHere(entry));
      });
    });
  }

  #owns(shard: ShardId): boolean {
    return this.options.ownership.epochOf(shard) !== undefined;
  }

  #ask<Message, Reply>(
    to: ActorIdentity,
    message: Message,
    { deadlineMs = ASK_DEADLINE_MS, needsRoom }: AskOptions = {},
  ): Promise<AskOutcome<Reply>> {
    return new Promise((resolve, reject) => {
      const giveUp = () => resolve({ kind: "deadline" });
      const timer = deadlineMs === ASK_DEADLINE_MS
        ? this.#deadlines.set(giveUp)
        : this.options.clock.after(deadlineMs, giveUp);
      this.send(
        to,
        { lane: "user", message, deadlineMs, ...(needsRoom && { needsRoom }) },
        (settled) => {
          timer.cancel();
          if (settled.kind === "busy" && settled.isFull) {
            return reject(newWorkRefused(settled.risk));
          }
          if (settled.kind === "unknown") return resolve({ kind: "deadline" });
          if (settled.kind !== "handled") return resolve(settled);
          resolve({ kind: "replied", reply: settled.reply as Reply, snapshot: settled.snapshot });
        },
      );
    });
  }
}
