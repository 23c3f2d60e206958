/**
 * TimeLimits: which `timeout` and `idleTimeout` an attempt has, and the error when it exceeds one.
 *
 * Invariant: job.TL1. Each limit is the job's, or else its handler's, or else that of its worker or node. But the
 * `idleTimeout` of a worker or node is only for attempts that have no `timeout` of their job or handler: whoever gives
 * a job two hours means that it may take them.
 * @module
 */
import type { ErrorReport } from "./error.ts";

/** Those of a handler, or of an attempt, ms. */
export interface TimeLimits {
  /** For the whole attempt. */
  readonly timeoutMs: number | null;
  /** Each stored step, checkpoint, cursor and progress begins it anew. */
  readonly idleTimeoutMs?: number | undefined;
  /** These limits come from the worker or node. */
  readonly hasDefaultTimeout?: true | undefined;
  readonly hasDefaultIdleTimeout?: true | undefined;
}

/** Which limit an attempt has exceeded. */
export type Exceeded = "timeout" | "idle";

export const NO_LIMITS: TimeLimits = { timeoutMs: null };

/** Tells whether this report, or the request in a report `wait`, begins its attempt's `idleTimeout` anew. */
export function isProgress({ kind }: { readonly kind: string }): boolean {
  return kind === "step" || kind === "checkpoint" || kind === "cursor" || kind === "progress";
}

/** The limits of an attempt (job.TL1). A worker's `job.timeoutMs` may also be that of its handler. */
export function limitsOf(job: TimeLimits, handler: TimeLimits = NO_LIMITS): TimeLimits {
  const timeoutMs = job.timeoutMs ?? handler.timeoutMs;
  const isHandlers = timeoutMs === handler.timeoutMs;
  const inheritsIdle = job.idleTimeoutMs === undefined &&
    (isHandlers || !handler.hasDefaultIdleTimeout);
  const idle = inheritsIdle ? handler : job;
  return {
    timeoutMs,
    ...(isHandlers && handler.hasDefaultTimeout && { hasDefaultTimeout: true }),
    ...(idle.idleTimeoutMs !== undefined && { idleTimeoutMs: idle.idleTimeoutMs }),
    ...(idle.hasDefaultIdleTimeout && { hasDefaultIdleTimeout: true }),
  };
}

/** When an attempt that began at `startMs`, and last stored something at `progressMs`, times out; Infinity: never. */
export function timesOutAtMs(
  { timeoutMs, idleTimeoutMs }: Partial<TimeLimits>,
  { startMs, progressMs }: { readonly startMs: number; readonly progressMs: number },
): number {
  const idleFromMs = Math.max(startMs, progressMs);
  return Math.min(startMs + (timeoutMs ?? Infinity), idleFromMs + (idleTimeoutMs ?? Infinity));
}

/** The limit that has ended an attempt after it has run for `ranMs`. */
export function exceededAfter({ timeoutMs, idleTimeoutMs }: TimeLimits, ranMs: number): Exceeded {
  return idleTimeoutMs === undefined || ranMs >= (timeoutMs ?? Infinity) ? "timeout" : "idle";
}

/** It names a default as such, because the handler's own code doesn't mention it. */
export function timeoutError(limits: TimeLimits, exceeded: Exceeded): ErrorReport {
  const message = exceeded === "idle"
    ? "the attempt has stored no step, checkpoint, cursor or progress within its idleTimeout of " +
      `${limits.idleTimeoutMs} ms${limits.hasDefaultIdleTimeout ? IDLE_ADVICE : ""}`
    : `the attempt exceeded its timeout of ${limits.timeoutMs ?? 0} ms` +
      (limits.hasDefaultTimeout ? TIMEOUT_ADVICE : "");
  return { name: "TimeoutError", message };
}

const TIMEOUT_ADVICE =
  '. That is the default `timeout` here: give the handler a longer one, or "none"';
const IDLE_ADVICE =
  ". That is the default `idleTimeout` here: let the handler report its progress, " +
  'or give it a longer one, or "none"';
