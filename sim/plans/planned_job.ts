/**
 * A job of a plan, and users' commands to it.
 * @module
 */
import type { RetryPolicy, SlaSpec } from "../../actors/job/spec.ts";
import type { Command } from "../record/events.ts";

/** The fields of an update. */
export interface PlannedUpdate {
  /** Measured from the update on. */
  readonly delayMs?: number;
  readonly queue?: string;
  readonly priority?: number;
  readonly attempts?: number;
}

/** A user's command to a job. */
export interface PlannedChange {
  readonly kind: "command";
  readonly atMs: number;
  readonly id: string;
  readonly command: Command;
  /** Only for an update. */
  readonly changes?: PlannedUpdate;
}

/** A job to be submitted; times are virtual, ms. */
export interface PlannedJob {
  readonly id: string;
  readonly atMs: number;
  readonly delayMs: number;
  readonly name: string;
  /** JSON text; absent: null. */
  readonly payload?: string;
  readonly queue: string;
  /** Absent: none. */
  readonly concurrencyKey?: string | null;
  readonly sla?: SlaSpec;
  readonly priority: number;
  readonly retry: RetryPolicy;
  readonly timeoutMs: number | null;
  readonly atMostOnce: boolean;
  readonly retention: { readonly completedMs: number; readonly failedMs: number };
  /** How long after its time it may begin; absent: without limit. */
  readonly expiresMs?: number;
  /** When the same request is sent again, whatever the first outcome; empty: never. */
  readonly repeatsAtMs: readonly number[];
}
