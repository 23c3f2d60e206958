/**
 * RemoteDelivery: sends messages, journal lines and wake-ups to actors that other nodes own, and takes theirs.
 *
 * Intuition: a message goes to the shard's owner as last seen. A node that is not the owner answers with the address of
 * the owner that it knows, and the message is sent there once; if that is wrong, too, the outcome is `busy`, and its
 * sender decides. Without an answer the outcome is `unknown`.
 *
 * Invariants: cluster.CO1. Every message has one outcome. cluster.CO2. Only its sender forwards a message, and once:
 * messages never circle between nodes that do not agree.
 * @module
 */
import type { MessageOutcome } from "../actor/envelope.ts";
import { Fault } from "../fault.ts";
import { type ActorId, type InstanceId, type ShardId, shardOf } from "../ids.ts";
import { ASK_DEADLINE_MS, REMOTE_WAKEUPS_MAX } from "../limits.ts";
import type {
  ActorLocation,
  ActorMessage,
  InsertNotice,
  JournalAppend,
} from "../system/remote_nodes.ts";
import type { MessageRouter, OnOutcome } from "../system/message_router.ts";
import type { Transport } from "../transport/port.ts";
import type { Owner, OwnershipView } from "./ownership_view.ts";

/** What remote delivery needs of its node. */
export interface RemoteDeliveryOptions {
  readonly transport: Transport;
  readonly owners: OwnershipView;
  /** The address of an instance; undefined when it is not known. */
  readonly addressOf: (boot: InstanceId) => string | undefined;
  /** Number of shards of the cluster. */
  readonly shards: number;
  /** This node's own handlers. */
  readonly local: {
    readonly router: Pick<MessageRouter, "deliver" | "appendHere">;
    readonly hosts: (id: ActorId) => boolean;
    readonly scheduled: (entries: readonly InsertNotice[]) => void;
  };
}

/** The answer to a message: its outcome, or the owner that it should have gone to. */
type DeliveryAnswer = MessageOutcome<unknown> | {
  readonly kind: "not-mine";
  readonly owner: Owner | null;
};
type AppendAnswer = { readonly appended: boolean } | {
  readonly kind: "not-mine";
  readonly owner: Owner | null;
};

const ACTOR_MESSAGE = "actor/letter";
const APPEND = "actor/append";
const INSERTED = "actor/inserted";

/** See the module's header. */
export class RemoteDelivery {
  readonly #options: RemoteDeliveryOptions;
  /** Wake-ups to send at the end of this turn of the event loop, by address. */
  readonly #inserted = new Map<string, InsertNotice[]>();

  constructor(options: RemoteDeliveryOptions) {
    this.#options = options;
    const { transport } = options;
    transport.serve(
      ACTOR_MESSAGE,
      (body) => this.#takeMessage(body as ActorLocation & ActorMessage),
    );
    transport.serve(APPEND, (body) => this.#takeAppend(body as JournalAppend));
    transport.serve(INSERTED, (body) => options.local.scheduled(body as readonly InsertNotice[]));
  }

  /** Delivers to an actor that another node owns (cluster.CO1). */
  deliver(to: ActorLocation, { deadlineMs, ...message }: ActorMessage, settle: OnOutcome): void {
    const body = { ...to, ...message };
    this.#ask<DeliveryAnswer>(ACTOR_MESSAGE, { shard: to.shard, body, deadlineMs }).then(
      (answer) => settle(answer.kind === "not-mine" ? { kind: "busy" } : answer),
      (error) => settle({ kind: isUndelivered(error) ? "busy" : "unknown" }),
    );
  }

  /** Adds lines to a journal of another node's actor; false when no owner is found. */
  async append(entry: JournalAppend, shard: ShardId): Promise<boolean> {
    const answer = await this.#ask<AppendAnswer>(APPEND, { shard, body: entry });
    return "appended" in answer && answer.appended;
  }

  /** Tells the owner that it must wake this actor, together with all others of this turn. May be lost. */
  scheduled(entry: InsertNotice, shard: ShardId): void {
    const owner = this.#options.owners.ownerOf(shard);
    const address = owner === null ? undefined : this.#options.addressOf(owner.boot);
    if (address === undefined) return;
    const waiting = this.#inserted.get(address);
    if (waiting !== undefined) return void waiting.push(entry);
    if (this.#inserted.size === 0) queueMicrotask(() => this.#tellInserted());
    this.#inserted.set(address, [entry]);
  }

  /** Asks the owner of `shard`, and then once the owner that the answer names (cluster.CO2). */
  async #ask<Answer extends { readonly kind: string } | object>(
    channel: string,
    { shard, body, deadlineMs = ASK_DEADLINE_MS }: {
      shard: ShardId;
      body: unknown;
      deadlineMs?: number | undefined;
    },
  ): Promise<Answer | { readonly kind: "not-mine"; readonly owner: Owner | null }> {
    const { owners } = this.#options;
    let owner = owners.ownerOf(shard);
    let answer: Answer | { readonly kind: "not-mine"; readonly owner: Owner | null } = {
      kind: "not-mine",
      owner,
    };
    for (let tries = 0; tries < 2; tries++) {
      const address = owner === null ? undefined : this.#options.addressOf(owner.boot);
      if (address === undefined) return answer;
      answer = await this.#options.transport.ask(address, channel, body, { deadlineMs }) as Answer;
      if (!isNotMine(answer)) return answer;
      if (answer.owner === null || answer.owner.boot === owner?.boot) return answer;
      owner = answer.owner;
    }
    return answer;
  }

  #takeMessage(
    { kind, id, lane, message, needsRoom }: ActorLocation & ActorMessage,
  ): Promise<DeliveryAnswer> {
    return new Promise((resolve) => {
      if (!this.#options.local.hosts(id)) return resolve(this.#notMine(id));
      this.#options.local.router.deliver({ kind, id }, { lane, message, needsRoom }, resolve);
    });
  }

  async #takeAppend(entry: JournalAppend): Promise<AppendAnswer> {
    const { hosts, router } = this.#options.local;
    return hosts(entry.id) ? { appended: await router.appendHere(entry) } : this.#notMine(entry.id);
  }

  #notMine(id: ActorId): { readonly kind: "not-mine"; readonly owner: Owner | null } {
    const { owners, shards } = this.#options;
    return { kind: "not-mine", owner: owners.ownerOf(shardOf(id, shards)) };
  }

  #tellInserted(): void {
    for (const [address, entries] of this.#inserted) {
      for (let at = 0; at < entries.length; at += REMOTE_WAKEUPS_MAX) {
        this.#options.transport.tell(address, INSERTED, entries.slice(at, at + REMOTE_WAKEUPS_MAX));
      }
    }
    this.#inserted.clear();
  }
}

function isNotMine(answer: object): answer is { kind: "not-mine"; owner: Owner | null } {
  return "kind" in answer && answer.kind === "not-mine";
}

/** The message never reached its receiver: nothing happened. */
function isUndelivered(error: unknown): boolean {
  return error instanceof Fault && error.code !== "timeout";
}
