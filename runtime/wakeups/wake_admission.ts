/**
 * WakeAdmission: the port through which the owner of a capacity limits wake-ups.
 * @module
 */
import type { DueEntry } from "../snapshot.ts";

/**
 * Why there is no capacity: none in this `lane`, while others of its queue may have some; none in the whole queue now;
 * or no slot, neither for this queue nor for any other that has ever got this answer, except in their sub-lanes.
 */
export type NoRoom = "no-lane" | "no-queue" | "no-slot";

/** The outcome of a reservation for one actor. */
export type AdmissionResult = "held" | NoRoom;

/** The next due actors of one lane, in their order. */
export type Run<Entry = DueEntry> = readonly [Entry, ...Entry[]];

/** What becomes of an entry that was held: its actor is woken, it returns to its lane, or it is dropped from memory. */
export type WakeDecision = "wake" | "again" | "drop";

/** Decides which due actors may be woken now, and learns when their wake-ups end. */
export interface WakeAdmission {
  /** Reserves capacity for the first actors of `run`, and returns for how many; it is asked again about the others. */
  reserve(run: Run): number | NoRoom;
  /** Called for each entry that was held. A promise, which must not reject, puts off its wake-up; undefined: now. */
  beforeWake?(entry: DueEntry): Promise<WakeDecision> | undefined;
  /** Called when the actor has handled its wake-up. A promise keeps its capacity, and decides again; undefined: over. */
  afterWake?(entry: DueEntry): Promise<WakeDecision> | undefined;
  /** The wake-up of `entry` has ended, or failed: capacity that it did not use is free again. */
  wakeEnded(entry: DueEntry): void;
}
