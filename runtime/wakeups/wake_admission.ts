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

/** A limit for whose room the actors of other pools wait, too. */
export interface Contest {
  /** Those pools. */
  readonly rivals: readonly string[];
  /** What it limits: the lane's key, its queue, or all queues for which this is true. */
  readonly scope: "key" | "queue" | ((queue: string) => boolean);
  /** Called if an actor of a rival goes first. */
  readonly yielded: () => void;
}

/** A request for up to `count` due actors of these pools. */
export interface Demand {
  readonly pools: readonly string[];
  readonly count: number;
  /** Reserves capacity for the first actors of `run`, and returns for how many; it is asked again about the others. */
  readonly reserve: (run: Run, pool: string) => number | NoRoom;
  readonly contestOf?: ((lane: string) => Contest | undefined) | undefined;
  /** Tells whether a `no-queue` holds for that pool, too; absent: for no other. */
  readonly sharesLimits?: ((pool: string) => boolean) | undefined;
}

/** The due actors of a node (matcher.ts). */
export interface DueActors {
  /** The pools that have actors which are not blocked. */
  pools(): readonly string[];
  /** About how many of those the pool has in memory. */
  sizeOf(pool: string): number;
  /** The actors that are reserved will be woken. */
  take(demand: Demand): void;
  /** Lets the queues and keys that have yielded in a contest be chosen again; false: there are none. */
  reconsider(): boolean;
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
  reserve(run: Run): number | NoRoom;
}
