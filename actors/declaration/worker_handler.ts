/**
 * What a worker declares, and the key that bounds it.
 * @module
 */
import type { HandlerRetry } from "../../handler/define.ts";
import type { DefaultOptions } from "../job/default_options.ts";

/** A handler as its worker announces it. */
export interface WorkerHandler {
  readonly name: string;
  /** The queue that it declares for its jobs. */
  readonly queue?: string;
  readonly retry?: HandlerRetry;
  readonly timeoutMs?: number;
  readonly idleTimeoutMs?: number;
  readonly graceMs?: number;
  readonly options?: DefaultOptions;
  /** The schedule that it declares, or a list of them, as it was sent. */
  readonly schedule?: unknown;
  /** That schedule's payload as JSON text, or one for each; absent or null: parsing it has changed nothing. */
  readonly schedulePayload?: string | readonly (string | null)[];
}

/** A handler's `schedule` as a list. */
export function scheduleList(schedule: unknown): readonly unknown[] {
  return schedule === undefined ? [] : [schedule].flat();
}

/** The key that a worker uses. */
export interface WorkerKey {
  readonly name: string;
  /** Null: all queues. */
  readonly namespaces: readonly string[] | null;
  /** Null: jobs of any name. */
  readonly handlers: readonly string[] | null;
  /** Its default queue and its quota, for the jobs of declared schedules. */
  readonly queue?: string;
  readonly waitingMax?: number;
}
