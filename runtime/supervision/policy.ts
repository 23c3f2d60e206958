/**
 * Supervision: what to do with an actor that crashed.
 *
 * Intuition: a crash is a bug, and most bugs hit one message. So the actor is restarted from its last committed state,
 * after a growing pause; a message that keeps crashing it becomes a dead letter; an actor that crashes on everything is
 * stopped; and an actor whose state cannot be read is escalated.
 *
 * States: running → restarting (crash) → running … → stopped (too many crashes) → escalated (cannot even load).
 * Invariants:
 *   supervision.V1. The same message crashes an actor at most `MESSAGE_CRASHES_MAX` times.
 *   supervision.V2. An actor is restarted at most `RESTARTS_MAX` times within `RESTARTS_WINDOW_MS`.
 *   supervision.V3. No directive loses committed state: restarts read the store again.
 * Not here: timers and the restart itself (system/cell.ts). Source: Erlang/OTP supervisor principles.
 * @module
 */
import { exponentialBackoff } from "../backoff.ts";
import { MESSAGE_CRASHES_MAX, RESTARTS_MAX, RESTARTS_WINDOW_MS } from "../limits.ts";

/** First pause before a restart, ms; it doubles with every restart in the window. */
export const RESTART_DELAY_MIN_MS = 10;
/** Longest pause before a restart, ms. */
export const RESTART_DELAY_MAX_MS = 1_000;

/** Times of an actor's recent restarts (ms, monotonic), oldest first. */
export type RestartHistory = readonly number[];

/** A crash, as far as it matters for what follows. */
export interface Crash {
  /** Monotonic, ms. */
  readonly nowMs: number;
  /** `message`: the reducer threw; `load`: the stored state could not be read. */
  readonly during: "message" | "load";
  /** How often this message crashed the actor, this time included; 0 when loading. */
  readonly messageCrashes: number;
}

/** The supervisor's decision. `setAside`: the message goes to the dead letters. */
export type Directive =
  /** Continue with the committed state. */
  | { readonly kind: "resume"; readonly setAside: boolean }
  /** Read the committed state again after `delayMs`, then continue. */
  | { readonly kind: "restart"; readonly delayMs: number; readonly setAside: boolean }
  /** Drop the actor; its waiting messages become dead letters. */
  | { readonly kind: "stop" }
  /** Drop the actor and report that its state cannot be read. */
  | { readonly kind: "escalate" };

/** Decides on a crash (supervision.V1, supervision.V2). */
export function supervise(
  history: RestartHistory,
  crash: Crash,
): { readonly directive: Directive; readonly history: RestartHistory } {
  const recent = history.filter((atMs) => crash.nowMs - atMs < RESTARTS_WINDOW_MS);
  if (recent.length >= RESTARTS_MAX) {
    const kind = crash.during === "load" ? "escalate" : "stop";
    return { directive: { kind }, history: recent };
  }
  const setAside = crash.messageCrashes >= MESSAGE_CRASHES_MAX;
  if (setAside) return { directive: { kind: "resume", setAside }, history: recent };
  const delayMs = exponentialBackoff(recent.length, {
    minTimeout: RESTART_DELAY_MIN_MS,
    maxTimeout: RESTART_DELAY_MAX_MS,
  });
  return {
    directive: { kind: "restart", delayMs, setAside },
    history: [...recent, crash.nowMs],
  };
}
