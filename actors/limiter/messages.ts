/**
 * Messages: a limiter's messages, replies and effects.
 * @module
 */
import type { InstanceId } from "../../runtime/ids.ts";
import type { KeyLimits, RunLimits } from "./limits.ts";
import type { Starts } from "./rate_window.ts";

/** One node's claim for one limit. */
export interface PermitClaim {
  /** The key; empty: the queue itself. */
  readonly gate: string;
  /** Permits that the node keeps, whatever the answer: never fewer than its running attempts. */
  readonly keep: number;
  /** Permits that it wants in all. */
  readonly want: number;
  /** Starts of the rate that it wants. */
  readonly starts: number;
  /** How far ahead they may be, ms; absent: `RATE_AHEAD_MS`. */
  readonly aheadMs?: number;
  /** Granted starts that it does not need. */
  readonly unused: readonly Starts[];
  /** Those of a tenant. They go before the message's, and count until a claim brings others. */
  readonly limits?: RunLimits;
}

/** A limiter's message. */
export type LimiterMessage = {
  readonly kind: "claim";
  readonly boot: InstanceId;
  /** Grows with every claim of an instance to a limiter: an overtaken claim is ignored. */
  readonly turn: number;
  /** The version of the settings with `limits`: the newest counts. */
  readonly version: number;
  readonly limits: RunLimits;
  /** Those of the limiter's keys that have their own. */
  readonly keys?: KeyLimits;
  readonly gates: readonly PermitClaim[];
  /** See lag.ts. The limiter's own node adds it; absent: 0. */
  readonly lagMs?: number;
};

/** The grant for one limit. */
export interface PermitGrant {
  readonly gate: string;
  /** Permits that the node has now. */
  readonly held: number;
  /** The number to reduce to, as its attempts end; null: no need. */
  readonly share: number | null;
  /** Starts, each some ms from now on. */
  readonly starts: readonly {
    readonly inMs: number;
    readonly atMs: number;
    readonly count: number;
  }[];
  /** In how many ms there may be more; null: no starts were claimed. */
  readonly nextInMs: number | null;
  /** See lag.ts; absent: 0. */
  readonly lagMs?: number;
}

/** A limiter's reply. `overtaken`: a later claim came first. `isCrowded`: it knows more than `LIMITER_KEYS_FAST_MAX` keys. */
export type LimiterReply =
  | { readonly kind: "granted"; readonly gates: readonly PermitGrant[]; readonly isCrowded?: true }
  | { readonly kind: "overtaken" };

/** A limiter's effect. */
export type LimiterEffect = {
  /** Ask these instances to claim again: there are permits for them, or others want theirs. */
  readonly kind: "call";
  readonly queue: string;
  readonly calls: readonly { readonly boot: InstanceId; readonly gates: readonly string[] }[];
};
