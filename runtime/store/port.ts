/**
 * Store: the port for durable state. Drivers: memory (the reference), and those in `kinds.ts`.
 *
 * Intuition: the store is the authority, everything else is a hint. Writers hand over batches; one
 * call is one durable commit. Each write in a batch succeeds or is refused on its own.
 *
 * Invariants:
 *   store.S1. A shard's epoch only grows; a write with an owner's epoch is applied only when it equals the stored one.
 *   store.S2. A transition is applied only when the stored version equals `expectedVersion`; the version grows by one,
 *     and by `skippedVersions`.
 *   store.S3. An insert is applied only when the id is absent.
 *   store.S4. A write whose outcome was reported is durable, and every later read sees it.
 *   store.S5. Writes of one batch take effect in their order; reads see whole batches. (A read of more than
 *       `REDIS_READ_BYTES_MAX` may be made in parts, each of which does.)
 *   store.S6. Due index, labels, tallies and expiry always agree with the snapshot they belong to.
 *   store.S7. Every read, list and sweep is bounded by its limit, whatever the store holds; a page of a search also by
 *       `PAGE_BYTES_MAX`.
 *   store.S8. What a transition carries is applied with it or not at all.
 *   store.S9. A store whose memory is full refuses batches with a write that needs room, and lets sessions, sweeps and
 *       other batches in: what it has accepted can end, and make room. (A full disk takes nothing.)
 *
 * Every method rejects with a `Fault` (`store.<method>`) and nothing else. A fault other than `timeout`
 * means: nothing of the call was applied. `timeout` means: unknown; re-acquire the shard, then read.
 * @module
 */
import type { ServerWatch } from "./server_watch.ts";
import type { ActorId, InstanceId, NodeName, ShardId } from "../ids.ts";
import type { Draft, DueEntry, Indexing, Snapshot } from "../snapshot.ts";
import type { Inbox } from "./inbox.ts";

/** Adds an actor if its id is absent (store.S3). Needs no ownership, unless it has a `transition`. */
export interface Insert {
  readonly kind: "insert";
  readonly draft: Draft;
  /** The version that it starts with, when it is copied from another store; absent: 1. */
  readonly version?: number;
  /** The number of the row of the store's inbox that it replaces (store.I1). */
  readonly receipt?: number;
  /** Its first change: it is stored with that, as version 2, or not at all (store.S1). Not with `version`. */
  readonly transition?: Pick<Transition, "epoch" | "head" | "index">;
  /** False: even a store whose memory is full takes it (store.S9); absent: it doesn't. */
  readonly needsRoom?: false;
  /** The next write goes in the same batch (store.G7). Stores ignore this. */
  readonly staysWithNext?: true;
}

/** What is applied together with a transition, in the same commit (store.S8). */
export interface TransitionWrites {
  /** The actor's body from now on; absent: it stays. */
  readonly body?: string;
  /**
   * Actors to insert in the same shard; those whose ids exist are left out (store.S3). At most `CARRIED_INSERTS_MAX`.
   */
  readonly inserts?: readonly Draft[];
  /** Lines for one of the actor's own journals. */
  readonly lines?: { readonly stream: string; readonly texts: readonly string[] };
  /** Journals of the actor to delete. Lines that are added to them at the same time may stay. */
  readonly droppedJournals?: readonly string[];
}

/**
 * Moves an actor to its next version (store.S1, store.S2). Kind and creation time stay, and the body unless it carries
 * one.
 */
export interface Transition {
  readonly kind: "transition";
  readonly id: ActorId;
  readonly shard: ShardId;
  readonly epoch: number;
  readonly expectedVersion: number;
  /** Absent: 0. */
  readonly skippedVersions?: number;
  /** If it stores two changes at once: the actor after the first, whose version is skipped. Stores ignore it. */
  readonly between?: Pick<Transition, "head" | "index">;
  readonly head: string;
  readonly index: Indexing;
  readonly carries?: TransitionWrites;
  /** Nobody waits for it (store.G6). Stores ignore this. */
  readonly isDeferrable?: true;
  /** The size of the head that it replaces, if that is large: stores read it, so it counts for the size of a batch. */
  readonly replacedBytes?: number;
  /** It brings new work or data, so a store whose memory is full refuses it (store.S9); absent: it takes it. */
  readonly needsRoom?: true;
}

/** Adds lines to one of an actor's journals (store.S1); the oldest beyond `JOURNAL_LINES_MAX` are dropped. */
export interface Append {
  readonly kind: "append";
  readonly id: ActorId;
  readonly shard: ShardId;
  readonly epoch: number;
  /** The journal's name: `log`, `step`. */
  readonly stream: string;
  /** Text, one entry each. */
  readonly lines: readonly string[];
}

/** One write of a batch. */
export type Write = Insert | Transition | Append;

/**
 * The outcome of one write: `applied`; `exists` (insert, store.S3); `fenced` (store.S1: `epoch` is the stored one);
 * `conflict` (store.S2: `version` is the stored one); `missing` (transition or append: no such actor).
 */
export type WriteOutcome =
  | { readonly kind: "applied" }
  | { readonly kind: "exists" }
  | { readonly kind: "fenced"; readonly epoch: number }
  | { readonly kind: "conflict"; readonly version: number }
  | { readonly kind: "missing" };

/** How actors are read. */
export interface ReadOptions {
  /** Heads and bodies are not read, and come as empty texts: for counts, and for callers that only need ids or labels. */
  readonly indexOnly?: boolean;
}

/** How actors are read by their ids. */
export interface LoadOptions extends ReadOptions {
  /** `indexOnly` for the actors with `LARGE_LABEL`. Not with `indexOnly`. */
  readonly withoutLarge?: boolean;
}

/** Selects lines of one journal. */
export interface JournalQuery {
  readonly id: ActorId;
  readonly stream: string;
  /** The number of the line before the first; 0: from the start. */
  readonly after: number;
  readonly limit: number;
  /** The lines end with the one that brings them to so many bytes; absent: no such bound. */
  readonly bytesMax?: number;
}

/** A search: every given condition must hold. */
export interface FindQuery extends ReadOptions {
  readonly kind: string;
  /** All of these labels. */
  readonly labels: readonly string[];
  /** At least one of these labels, of which there are at most `FIND_ANY_MAX`; absent: no such condition. */
  readonly anyOf?: readonly string[];
  /** Only actors created at or after (ms). */
  readonly fromMs?: number;
  /** Only actors created before (ms). */
  readonly toMs?: number;
  /**
   * A hint: only actors with this text in id, head or body are wanted, in any case. It is ASCII in lower case. A store may
   * return others as well. Not with `indexOnly`.
   */
  readonly text?: string;
  readonly order: "newest" | "oldest";
  /** 1 to `FIND_LIMIT_MAX`. */
  readonly limit: number;
  /** The cursor of the previous page; opaque. Actors that stay are seen once, however many come and go. */
  readonly cursor?: string;
}

/** A page of a search. It may be short, even empty, before the end: only a null cursor ends it (store.S7). */
export interface FoundPage {
  readonly snapshots: readonly Snapshot[];
  readonly cursor: string | null;
}

/** Selects labels to count. Only those that begin with `#` can be: stores keep a list of these. */
export interface LabelsQuery {
  readonly kind: string;
  /** ASCII. */
  readonly prefix: `#${string}`;
  /** If more labels have the prefix, the first in alphabetical order are counted. */
  readonly limit: number;
  /** The last are counted instead, from the end. */
  readonly descending?: boolean;
}

/** One page of the lanes. */
export interface LanesQuery {
  /** `next` of the previous page; null: the first. */
  readonly after: string | null;
  /** About how many groups. */
  readonly limit: number;
  /**
   * A hint for the first page: only lanes with an actor of `shards` that wakes at or before `untilMs` are wanted, and
   * further pages only if a lane with a key has one. A store may list others as well.
   */
  readonly due?: DueFilter;
}

/** A page of lanes; `next` is null on the last one. */
export interface LanesPage {
  readonly lanes: readonly string[];
  readonly next: string | null;
}

/** Selects due actors of a lane. */
export interface LaneQuery {
  readonly lane: string;
  /** Leaves out what goes before this rank and wake time; absent: nothing. */
  readonly from?: Pick<DueEntry, "rank" | "wakeAtMs">;
  readonly untilMs: number;
  readonly limit: number;
  /** Only actors of these shards; absent: of all. */
  readonly shards?: readonly ShardId[];
}

/** Selects the actors of some shards that wake by some time. */
export type DueFilter = Pick<LaneQuery, "untilMs" | "shards">;

/** One page of the lanes with keys of a group. */
export interface KeyedLanesQuery extends DueFilter {
  /** What its lanes have before their keys: `laneWithoutKey`. */
  readonly group: string;
  /** Only lanes behind this one of the group; null: from the first. */
  readonly after: string | null;
  /** About how many. */
  readonly limit: number;
}

/** Selects due actors of several lanes with keys. */
export interface ManyLanesQuery extends DueFilter {
  readonly lanes: readonly Pick<LaneQuery, "lane" | "from" | "limit">[];
}

/** Selects due actors of all lanes by time. */
export interface RangeQuery {
  /** Only lanes with keys, at a cost that doesn't grow with the number of queues. */
  readonly keyed?: true;
  readonly fromMs: number;
  readonly untilMs: number;
  readonly limit: number;
  /** Only actors of these shards; absent: of all. */
  readonly shards?: readonly ShardId[];
}

/** Due actors of all lanes in `[fromMs, untilMs)`, ordered by wake time. */
export interface DueRange {
  readonly entries: readonly DueEntry[];
  /** Every due actor of the asked range before this moment is in `entries`. */
  readonly completeToMs: number;
}

/** One line of a journal; `n` grows by one per line, from 1, and is never reused. */
export interface JournalLine {
  readonly n: number;
  readonly text: string;
}

/** A node's session, by the store's own clock. */
export interface Session {
  readonly node: NodeName;
  readonly boot: InstanceId;
  readonly leaseUntilMs: number;
  /** See {@link RenewOptions}. */
  readonly contact?: string;
}

/** How a session is started or prolonged. */
export interface RenewOptions {
  readonly ttlMs: number;
  readonly opening: boolean;
  /** What the node tells the others: not empty. Each renewal replaces it. */
  readonly contact?: string | undefined;
}

/** The owner of a shard and its epoch. It never expires; `owner` is null after a release. */
export interface Fence {
  readonly shard: ShardId;
  readonly epoch: number;
  readonly owner: { readonly node: NodeName; readonly boot: InstanceId } | null;
  /** Of a released shard; over at `untilMs`. Absent: any node can take the shard. */
  readonly reservation?: { readonly for: NodeName; readonly untilMs: number };
}

/** Reserves a released shard: for `forMs`, by the store's clock, only `for` can take it. */
export interface Reservation {
  readonly for: NodeName;
  readonly forMs: number;
}

/** `live`; `lapsed`: it had run out, or there was none; `replaced`: another instance of the node has opened one since. */
export interface Renewal {
  readonly kind: "live" | "lapsed" | "replaced";
  readonly storeNowMs: number;
  /** True: the store may have lost acknowledged writes since the previous renewal. */
  readonly forgetful?: boolean;
}

/** The outcome of acquiring one shard: owned with `epoch`, or held: by a live session, or reserved for another node. */
export type AcquireOutcome =
  | { readonly kind: "acquired"; readonly shard: ShardId; readonly epoch: number }
  | { readonly kind: "held"; readonly shard: ShardId; readonly fence: Fence };

/** One instance of one node, as the store knows it. */
export interface Claimant {
  readonly node: NodeName;
  readonly boot: InstanceId;
}

/** The whole store at one moment, as a file. */
export interface StoreBackup {
  /** It has every write that was acknowledged before. */
  readonly atMs: number;
  readonly bytes: number;
  /** To be read to its end, or cancelled. */
  readonly content: ReadableStream<Uint8Array>;
}

/** The port. All times are the wall clock in ms; `storeNowMs` is the store's own clock. */
export interface Store {
  /** The preferred number of writes in a commit; absent: `BATCH_WRITES_MAX`. More are still one commit. */
  readonly commitWritesMax?: number;
  /** How many commits it can send at present without waiting for an answer; absent: one. */
  readonly pipelineDepth?: (() => number) | undefined;
  /** Absent unless a restart or failover of its server can lose acknowledged writes. */
  readonly server?: ServerWatch | undefined;
  /**
   * For a store whose reads may show writes that aren't durable yet. Call it before reading; the returned function
   * resolves when all that was read since is durable. Undefined: there is nothing to wait for.
   */
  readonly beginReads?: (() => (() => Promise<void>) | undefined) | undefined;
  /**
   * Sends a text to the server, which sends it back: a test of the link. `isAside`: not on the connection for renewals,
   * which may be blocked. Absent if the store is a file.
   */
  echo?(text: string, options?: { readonly isAside: boolean }): Promise<string>;
  /**
   * A small round trip on a connection that carries nothing else, where each lost packet shows as a delay. Absent if
   * renewals share no connection with commits, and so show that themselves.
   */
  ping?(): Promise<void>;
  /** Submissions from SQL. Absent unless applications can write to the store's database. */
  readonly inbox?: Inbox | undefined;
  /** Begins a backup; null while another is under way. Absent unless the store is a file. */
  readonly backup?: (() => Promise<StoreBackup | null>) | undefined;
  /**
   * Removes from the store's files what was deleted or replaced. That is costly, so without `again` a store does it at
   * most once in its life. Absent if the store has no files.
   */
  readonly eraseOldData?: ((request: { readonly again: boolean }) => Promise<void>) | undefined;

  /**
   * One durable commit of up to `BATCH_WRITES_MAX` writes; the outcomes are in the writes' order (store.S1–store.S5).
   */
  apply(batch: readonly Write[]): Promise<readonly WriteOutcome[]>;

  /** The snapshots of `ids` (at most `LOAD_IDS_MAX`), in their order; undefined where there is none. */
  load(ids: readonly ActorId[], options?: LoadOptions): Promise<readonly (Snapshot | undefined)[]>;
  /** One page of a search. Cost: O(limit) typical, bounded by a time slice. */
  find(query: FindQuery): Promise<FoundPage>;
  /** How many actors of `kind` are in each tally; zeros are left out. Cost: O(tallies). */
  tallies(kind: string): Promise<ReadonlyMap<string, number>>;
  /** How many actors carry each of some labels; zeros are left out. No actor is read. */
  labelCounts(query: LabelsQuery): Promise<ReadonlyMap<string, number>>;
  /** Lines of one journal, oldest first. */
  journal(query: JournalQuery): Promise<readonly JournalLine[]>;

  /**
   * Lanes with entries in the due index, of all shards: the first page has all those without a key, the others the
   * groups of those with keys, and perhaps empty ones. Over a round of pages, one that stays is listed at least once.
   */
  lanes(query: LanesQuery): Promise<LanesPage>;
  /**
   * Lanes of a group that have due actors, perhaps only in other shards, at a cost that no other group adds to. The pages
   * follow the order of the keys, at least of printable ASCII; `next` is the last lane passed. A page may be empty.
   */
  keyedLanes(query: KeyedLanesQuery): Promise<LanesPage>;
  /** `dueInLane` for each of the lanes, in their order. */
  dueInLanes(query: ManyLanesQuery): Promise<readonly (readonly DueEntry[])[]>;
  /** The first `limit` actors of `lane` with `wakeAtMs <= untilMs`: highest rank first, then oldest wake time. */
  dueInLane(query: LaneQuery): Promise<readonly DueEntry[]>;
  /** Due actors of all lanes in `[fromMs, untilMs)`; cut by wake time, at `limit` or earlier: see `completeToMs`. */
  dueBetween(query: RangeQuery): Promise<DueRange>;

  /** Deletes up to `limit` actors with `expireAtMs <= nowMs`, with all that belongs to them; returns how many. */
  sweep(query: { nowMs: number; limit: number }): Promise<number>;

  /**
   * Starts (`opening`) or prolongs `claimant`'s session for `ttlMs`; starting one ends that of the node's other
   * instances.
   */
  renew(claimant: Claimant, options: RenewOptions): Promise<Renewal>;
  /** Ends the session, if there is one, and releases its fences. */
  leave(claimant: Claimant): Promise<void>;
  /** The sessions that the store knows, lapsed ones included for a while. */
  sessions(): Promise<readonly Session[]>;

  /**
   * Acquires each shard that is unowned, owned by a lapsed session, or the claimant's already; its epoch grows, by one
   * if it was the claimant's (store.S1).
   */
  acquire(claimant: Claimant, shards: readonly ShardId[]): Promise<readonly AcquireOutcome[]>;
  /** Releases shards that `claimant` owns, with a reservation for the next owner; others are left alone. */
  release(
    claimant: Claimant,
    shards: readonly ShardId[],
    reservation?: Reservation,
  ): Promise<void>;
  /** Every shard's fence that was ever acquired. */
  fences(): Promise<readonly Fence[]>;

  /** Closes the store; later calls reject with `unavailable`. Idempotent. */
  close(): Promise<void>;
}

/** Parameters of a store; the number of shards is set when it is created and must match ever after. */
export interface StoreParameters {
  readonly shards: number;
}
