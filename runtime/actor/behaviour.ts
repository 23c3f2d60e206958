/**
 * Behaviour: what a kind of actor is: a pure reducer over its state, and how that state is stored.
 *
 * Intuition: the runtime hosts actors without knowing what they are about. A kind tells it how to
 * read a snapshot, how to answer a message, and how to write the result back. Everything that the
 * reducer wants done comes out as data.
 *
 * Invariants (kept by the host, cited there):
 *   actor.B1. One message at a time: a reducer never sees a state that is not committed, except with
 *       `sharesCommits`.
 *   actor.B2. Effects are performed in order after the commit of the state that asked for them, and not at all if it
 *       fails.
 *   actor.B3. Reducers are pure: time, chance and names come in with {@link ReducerContext}.
 * @module
 */
import type { ActorId, InstanceId, NodeName } from "../ids.ts";
import type { Draft, Indexing, Snapshot } from "../snapshot.ts";

/** What a reducer may know of the world. */
export interface ReducerContext {
  readonly id: ActorId;
  /** Wall clock, ms. */
  readonly nowMs: number;
  /** Uniform in [0, 1), drawn for this message. */
  readonly chance: number;
  /** Text that is unique within the cluster and for all time: for tokens. */
  readonly unique: string;
  readonly node: NodeName;
  readonly boot: InstanceId;
  /** False when that instance is known to have ended, and with it everything that ran there. */
  readonly isAlive: (boot: InstanceId) => boolean;
  /** The version that the state will have if it changes. */
  readonly nextVersion: number;
  /** How many versions before that are left out (`needsUnusedVersion`); absent: none. */
  readonly skippedVersions?: number;
}

/** A reducer's answer. The same `state` object means: nothing to commit. */
export interface Step<State, Reply, Effect> {
  readonly state: State;
  /** The answer to an `ask`; ignored after a `tell`. */
  readonly reply?: Reply;
  readonly effects: readonly Effect[];
  /** The body of the snapshot that comes with the answer, if its sender doesn't need the whole; absent: the actor's own. */
  readonly repliedBody?: string;
  /** What is committed together with `state` (store.S8); ignored when `state` does not change. */
  readonly carries?: AtomicWrites;
  /** As in `AskOptions`, where only the step knows that it brings new work or data. If it is refused, its message is dropped. */
  readonly needsRoom?: true;
  /** Nobody waits for this change, so it may wait a moment to share the commit of another (store.G6). */
  readonly isDeferrable?: true;
}

/** What a reducer wants committed together with its state. */
export interface AtomicWrites {
  /** The actor's body from now on; absent: it stays. */
  readonly body?: string;
  /** In place of `body`: it isn't written, because a read makes it of the stored body and `lines`. */
  readonly bodyInMemory?: string;
  /** Actors to insert in the actor's own shard, unless their ids exist; at most `CARRIED_INSERTS_MAX`. */
  readonly inserts?: readonly Omit<Draft, "shard">[];
  /** Lines for one of the actor's own journals. */
  readonly lines?: { readonly stream: string; readonly texts: readonly string[] };
  /** Journals of the actor to delete. It must not use their names again. */
  readonly droppedJournals?: readonly string[];
}

/** A state in its stored form: the part that changes. */
export interface Stored {
  readonly head: string;
  readonly index: Indexing;
}

/** Finds actors that an earlier version has indexed in another way; the owner of their shard writes them anew. */
export interface Reindexing<Message> {
  /** Each of those actors carries one of these labels; absent: they have none, and the whole store is searched. */
  readonly among?: readonly string[];
  /** Recognises them by their tally. */
  readonly isOld: (tally: string) => boolean;
  /** Where the tally doesn't tell: recognises them among the actors with such a tally. A mark ends that search (system.RM1). */
  readonly isOldIndex?: (index: Indexing) => boolean;
  /** The message that makes an actor commit its present state again. */
  readonly message: Message;
}

/** How a message creates its own recipient (system.C7). */
export interface BlankActors<Message> {
  /** The actor before its first message. Version 1 of every actor of the kind must mean the same as this. */
  readonly draft: (id: ActorId, nowMs: number) => Omit<Draft, "shard">;
  /** Whether the message creates it. `unread`: its sender has just found it missing, so it isn't read again. */
  createdBy(message: Message): "never" | "if-missing" | "unread";
}

/** A kind of actor. `State`s are immutable. */
export interface Behaviour<State, Message, Reply, Effect> {
  /** As stored in `Snapshot.kind`. */
  readonly kind: string;
  /** Reads a snapshot; throws an `UnreadableRecord` when it cannot be read. */
  decode(snapshot: Snapshot): State;
  /** Writes a state. */
  encode(state: State): Stored;
  /** The reducer (actor.B3). */
  receive(state: State, message: Message, context: ReducerContext): Step<State, Reply, Effect>;
  /** True: the message doesn't fit this state, so its sender may know a later one (system.C5); absent: never. */
  mayBeOutdated?(state: State, message: Message): boolean;
  /** True: this system message has nothing left to do if its actor is missing, so it is no dead letter; absent: never. */
  isDoneIfMissing?(message: Message): boolean;
  /** True: the version that this message makes must also exceed those that the store has lost; absent: never. */
  needsUnusedVersion?(message: Message): boolean;
  /** True while the actor must stay in memory, e.g. because an attempt of it is running here; absent: never. */
  resident?(state: State): boolean;
  /** True: a resident actor stays only while there is room (system.Y6); absent: it always does. */
  givesWay?(state: State): boolean;
  /** Its state is dear to read, and is kept between messages while there is room; absent: it is read each time. */
  readonly cached?: true;
  /** The same for some states only. Unlike a resident actor, such a one is found in the due index (wakeups.IR1). */
  isCached?(state: State): boolean;
  /**
   * The messages that wait for it are committed together, so that a sender doesn't wait for a commit of each other one.
   * They get the same context, and its steps must have no `carries`.
   */
  readonly sharesCommits?: true;
  /** True: it only waits for capacity or for an answer, so its snapshot is kept with those of new actors; absent: never. */
  wakesSoon?(state: State): boolean;
  /** Absent: no message creates an actor. */
  readonly blank?: BlankActors<Message>;
  /** True: no actor has the id of this one, which the message inserts. So its wake-up needs no read, and may be early. */
  insertsNewId?(message: Message, draft: Draft): boolean;
  /** An actor may handle its wake-up before the write that makes it due is sent, so that one commit does for both. */
  readonly wakesEarly?: true;
  /**
   * The message that a wake-up becomes, by the lane that had room for the actor; and, if it has any, the message for an
   * actor that is due but waits for room. Absent: actors of this kind are never woken.
   */
  readonly wakes?: {
    readonly wake: (id: ActorId, lane: string) => Message;
    readonly overdue: (() => Message) | null;
  };
  /** A new owner of a shard sends this message to every actor there that carries the label. */
  readonly adopts?: { readonly label: string; readonly message: Message };
  /** Absent: all versions have indexed these actors alike. */
  readonly reindexes?: readonly Reindexing<Message>[];
}

/** What happened to a `tell`. */
export type TellOutcome = "accepted" | "busy" | "closed";

/** What happened to an `ask`. */
export type AskOutcome<Reply> =
  | { readonly kind: "replied"; readonly reply: Reply; readonly snapshot: Snapshot }
  /** There is no such actor. */
  | { readonly kind: "missing" }
  /** Its mailbox, or the node, is full, or the node drains: try again later; nothing happened. */
  | { readonly kind: "busy" }
  /** No certain answer in time: the message may have been, or may still be handled. */
  | { readonly kind: "deadline" }
  /** The actor crashed on the message; supervision has it. `unreadable`: the actor, if its record can't be read. */
  | { readonly kind: "crashed"; readonly unreadable?: ActorId };

export interface AskOptions {
  /** How long to wait for the answer; absent: `ASK_DEADLINE_MS`. */
  readonly deadlineMs?: number;
  /**
   * The message brings new work or data. If the store is full, and would hold more afterwards, nothing happens, and the
   * call rejects with a `full` fault (store.S9).
   */
  readonly needsRoom?: boolean;
}

/** A typed handle on one actor, wherever it lives. */
export interface ActorRef<Message, Reply> {
  readonly id: ActorId;
  /** Sends and forgets. */
  tell(message: Message): TellOutcome;
  /** Sends and waits for the committed answer. */
  ask(message: Message, options?: AskOptions): Promise<AskOutcome<Reply>>;
}
