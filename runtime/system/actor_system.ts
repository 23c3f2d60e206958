/**
 * ActorSystem: the interface of this node's runtime for the rest of the program.
 *
 * Not here: how it is done (`node_system.ts`), and anything about jobs.
 * @module
 */
import type { ActorRef } from "../actor/behaviour.ts";
import type { ActorId, ShardId } from "../ids.ts";
import type { Draft, Snapshot } from "../snapshot.ts";
import type { FindQuery, LoadOptions, Store } from "../store/port.ts";
import type { Content, ReadablePage } from "../unreadable.ts";

/** The outcome of a creation. */
export type CreateOutcome =
  | { readonly kind: "created"; readonly snapshot: Snapshot }
  | { readonly kind: "exists" };

/** An actor to insert; `receipt`: in place of this row of the store's inbox (store.I1). The others are as in `Insert`. */
export type NewActor = Omit<Draft, "shard"> & {
  readonly receipt?: number | undefined;
  readonly needsRoom?: false | undefined;
  readonly staysWithNext?: true | undefined;
};

/** Called once for each actor of a batch, with its place there, and before its wake-up has any effect. It must not throw. */
export type OnCreated = (at: number, outcome: CreateOutcome | Error) => void;

/** Spares actors their loads, for a caller that reads them before it asks them. */
export interface KeptReads {
  /** The snapshot must be whole, and its read must have begun after this was opened. */
  keep(snapshot: Snapshot): void;
  close(): void;
}

/** Whether this node can do its work now, and if not, why. */
export interface Readiness {
  readonly ready: boolean;
  /** E.g. `store: unavailable`, `draining`; empty when ready. */
  readonly reasons: readonly string[];
}

/** One node's view of the shards and their owners. */
export interface ShardView {
  readonly shard: ShardId;
  readonly owner: string | null;
  readonly epoch: number;
}

/** See the module's header. Methods that reach the store reject with `Fault` (see its codes). */
export interface ActorSystem
  extends Pick<Store, "tallies" | "labelCounts" | "journal" | "sweep" | "beginReads"> {
  /** One page of a search. Unless it is `indexOnly`, records that can't be read are listed apart. */
  find(query: FindQuery): Promise<ReadablePage>;
  /** Replaces a record that can't be read by `content`, or deletes it. Returns what was committed, or why nothing was. */
  repair(id: ActorId, content?: Content): Promise<Snapshot | "readable" | "missing">;
  /** Inserts an actor; once that is durable, it is woken at its time. */
  create(draft: NewActor): Promise<CreateOutcome>;
  /** The same for a batch, in its order. */
  createAll(drafts: readonly NewActor[], done: OnCreated): void;
  /** True: `create` may refuse everything, so no message of this node should create an actor either. */
  readonly mayRefuseActors?: boolean | undefined;
  /** A handle on an actor of `kind`; nothing is loaded yet. */
  ref<Message, Reply>(kind: string, id: ActorId): ActorRef<Message, Reply>;
  /** The committed snapshot of `id`. */
  read(id: ActorId): Promise<Snapshot | undefined>;
  /** The same of up to `LOAD_IDS_MAX` actors, in the order of their ids. */
  readAll(
    ids: readonly ActorId[],
    options?: LoadOptions,
  ): Promise<readonly (Snapshot | undefined)[]>;
  /** To be closed once the actors have been asked. */
  keepReads(): KeptReads;
  /** Adds durable lines to one of an actor's journals; false when the actor does not exist or this node lost its shard. */
  append(entry: { id: ActorId; stream: string; lines: readonly string[] }): Promise<boolean>;
  /** The shard of `id`. */
  shardOf(id: ActorId): ShardId;
  readiness(): Readiness;
  shards(): Promise<readonly ShardView[]>;
}
