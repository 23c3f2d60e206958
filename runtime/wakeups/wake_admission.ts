/**
 * WakeAdmission: the port through which those who have capacity ask for due actors.
 * @module
 */
import type { DueEntry } from "../snapshot.ts";

/**
 * Why an actor is not taken. A limit of its key (`no-key`) or its queue (`no-queue`) is reached, which blocks that key
 * or queue until its capacity is freed. Or the reason lies with whoever asks, and holds only for this demand: it has no
 * room for actors of this pool (`no-slot`), or not for those of this lane (`pass`).
 */
export type NoRoom = "no-key" | "no-queue" | "no-slot" | "pass";

/** The outcome of a reservation for one actor. */
export type AdmissionResult = "held" | NoRoom;

/** The next due actors of one lane, in their order. */
export type Run<Entry = DueEntry> = readonly [Entry, ...Entry[]];

/** What becomes of an entry that was held: its actor is woken, it returns to its lane, or it is dropped from memory. */
export type WakeDecision = "wake" | "again" | "drop";

/** Wake-ups that one demand should begin; the rest follow in the next turn of the event loop, so that requests don't wait. */
export const WAKES_AT_ONCE_MAX = 128;

/**
 * For how many actors a consumer has reserved capacity, or why for none. `expected`: it has been sent for, and until it
 * comes, no later actor may have this one's room under its limit.
 */
export type Reserved = number | NoRoom | "expected";

/** A consumer's request for up to `count` due actors of these pools. */
export interface Demand {
  readonly pools: readonly string[];
  readonly count: number;
  /** Reserves capacity for the first actors of `run`; it is asked again about the others. */
  readonly reserve: (run: Run, pool: string) => Reserved;
  /** How many turns a queue has in a row (wakeups.L10); absent: one. */
  readonly weightOf?: (queue: string) => number;
}

/** What a lane's tightest limit applies to: its key, its queue, or all queues for which this is true. */
export type LimitScope = "key" | "queue" | ((queue: string) => boolean);

/** Those who wait for due actors, and share limits: a node's free slots, and the polls of workers. */
export interface Consumers {
  /** In the order in which they are served. One that waits for several pools is the same object in each. */
  waitingFor(pool: string): Iterable<Demand>;
  /** Undefined: the lane has no limit, or no room under it. */
  limitOf(lane: string): LimitScope | undefined;
  /** The keys of other queues that share a limit with this key, and get its room first, in their order; absent: none. */
  rivalsOf?(key: string): readonly string[];
  /** Tells whether a `no-queue` of another pool holds for this one, too. */
  sharesLimits(pool: string): boolean;
}

/** The actor that is next in a pool. */
export interface PoolFront {
  /** Its base lane. */
  readonly key: string;
  readonly rank: number;
}

/** The due actors of a node (matcher.ts). */
export interface DueActors {
  /** The pools that have actors which are not blocked. */
  pools(): readonly string[];
  /** About how many of those the pool has in memory. */
  sizeOf(pool: string): number;
  /** Undefined if the pool has several keys: those take turns, whatever their ranks. */
  frontOf(pool: string): PoolFront | undefined;
  /** Pairs actors and consumers until no pair is left. The actors that are reserved will be woken. */
  match(consumers: Consumers): void;
  /** The same for one consumer that shares no limit with others. */
  take(demand: Demand): void;
}

/** Learns how the wake-ups go for which it has reserved capacity. */
export interface WakeObserver {
  /** Called for each entry that was held. A promise, which must not reject, puts off its wake-up; undefined: now. */
  beforeWake?(entry: DueEntry): Promise<WakeDecision> | undefined;
  /** Called when the actor has handled its wake-up. A promise keeps its capacity, and decides again; undefined: over. */
  afterWake?(entry: DueEntry): Promise<WakeDecision> | undefined;
  /** The wake-up of `entry` has ended, or failed: capacity that it did not use is free again. */
  wakeEnded(entry: DueEntry): void;
}

/** Decides which due actors are woken now. */
export interface WakeAdmission extends WakeObserver {
  /** Names the pool of a lane: the lanes of one pool can be taken by the same runners. */
  poolOf(lane: string): string;
  /** Tells whether nobody takes the lane's actors until limits change (wakeups.L9); absent: no lane is paused. */
  isPaused?(lane: string): boolean;
  /** Called whenever due actors or capacity may have changed: takes those for which there is capacity. */
  match(due: DueActors): void;
}

/** The admission control of a kind whose actors all share one capacity. */
export interface WakeLimit extends WakeObserver {
  /** As in {@link Demand}. */
  reserve(run: Run): Reserved;
}
