/**
 * Timed pauses: those that end by themselves. A cooldown is one for a provider's rate limit, which jobs can ask for.
 *
 * Intuition: each is a record of its own, apart from the queues' settings. So thousands of tenants can have one, and a
 * node before 0.7.0 doesn't see it, where it would take it for an endless one. Its end needs no write: every node
 * compares it with its clock.
 *
 * Invariants: pause.TP1. The endless pause, the timed pause and the cooldown of one thing never change each other.
 * pause.TP2. A job never shortens a cooldown.
 * @module
 */

/** The widest first. */
export const TIMED_KINDS = ["queues", "queue", "handler", "tenant", "worker"] as const;

/** Enough for a provider's daily quota, and a wrong `Retry-After` doesn't stop a queue for a year, ms. */
export const COOLDOWN_MS_MAX = 86_400_000;
/** Only who has begun a hold knows its name, so it must end soon by itself, ms. */
export const HOLD_MS_MAX = 60_000;
/** In one queue or pattern: each node of a cluster reads all of them every few seconds. */
export const TIMED_PAUSES_MAX = 10_000;
/** A record outlasts its pause by this, ms: nodes that missed an early end read it, and a next cooldown counts on. */
export const KEPT_MS = 60_000;

/** What is paused. */
export interface TimedTarget {
  readonly kind: typeof TIMED_KINDS[number];
  /** Of the queue, handler, concurrency key or worker; empty for `queues`. */
  readonly name: string;
  /** Where: in one queue, or in those of a pattern (actors/queue/pauses.ts). */
  readonly place: string;
  readonly isCooldown: boolean;
  /** The name of a hold: a queue's cooldown apart from all others, while somebody removes its jobs. */
  readonly hold?: string | undefined;
}

/** A new end. 0 ends the pause, whatever a node's clock says. */
export interface TimedChange extends TimedTarget {
  readonly untilMs: number;
  /** The job that asks for it; absent: a request does. */
  readonly jobId?: string | undefined;
}

export interface TimedPause extends TimedChange {
  readonly sinceMs: number;
  /** How often jobs have asked for it since then. */
  readonly count: number;
}

/** The cooldown of a queue, or of one key in it. */
export function cooldownOf(queue: string, key?: string): TimedTarget {
  const kind = key === undefined ? "queue" : "tenant";
  return { kind, name: key ?? queue, place: queue, isCooldown: true };
}

/** The same text for the same target (pause.TP1). */
export function keyOf({ kind, name, place, isCooldown, hold }: TimedTarget): string {
  return JSON.stringify([kind, name, place, isCooldown, ...hold === undefined ? [] : [hold]]);
}

/** When its record is no longer needed. */
export function keptUntilMs({ sinceMs, untilMs }: TimedPause): number {
  return Math.ceil(Math.max(sinceMs, untilMs)) + KEPT_MS;
}

/** The pause after a change at `nowMs` (pause.TP2). */
export function changed(
  before: TimedPause | undefined,
  { change, nowMs }: { readonly change: TimedChange; readonly nowMs: number },
): TimedPause {
  const isByJob = change.jobId !== undefined;
  const goesOn = before !== undefined && before.untilMs + (isByJob ? KEPT_MS : 0) > nowMs;
  if (!goesOn || change.untilMs === 0) {
    return { ...change, sinceMs: nowMs, count: Number(isByJob) };
  }
  const latest = isByJob && before.untilMs > change.untilMs ? before : change;
  return { ...latest, sinceMs: before.sinceMs, count: before.count + Number(isByJob) };
}
