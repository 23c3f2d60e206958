/**
 * The port through which a node's slots get permits of cluster-wide limits.
 * @module
 */
import type { Refusal } from "../limits.ts";

/** Whose limit refuses a job: its key's, or its queue's. */
export type LimitReached = "no-key" | "no-queue";

/** `claiming`: a permit is missing, but the limiter will say in a moment whether there is one. */
export type PermitAnswer = "held" | "claiming" | { readonly refusedBy: string };

/** How many jobs of a queue, or of a key's lane, wait for a claim and go first. */
export type JobsAhead = (name: string) => number;

/** The permits of cluster-wide limits (dispatch.Q4). */
export interface Admission {
  /**
   * Takes a permit of each of these limits for one more attempt, or none. `names`: the widest first, and the job's lane
   * last. After a refusal, capacity is freed when there may be a permit.
   * `waitersMax`: how many jobs may wait for the claims of one limit; absent: 1.
   */
  admit(names: readonly string[], ahead?: JobsAhead, waitersMax?: number): PermitAnswer;
  /** After `claiming`: calls `then`, later, when the limiters of these lanes have answered or take too long. */
  afterClaims(lanes: readonly string[], then: () => void): void;
  /**
   * How many more attempts this node's permits allow now, for a queue or for a key's lane alone. Of a low rate at most
   * one: each of its starts is scarce.
   */
  roomIn(name: string): number;
  /** The limit of this lane that is known to be reached; null: none. */
  refusalOf(lane: string): Refusal | null;
  /** A permit did not lead to an attempt. */
  returned(lane: string): void;
  /** The attempt of a permit has ended. */
  freed(lane: string): void;
}
