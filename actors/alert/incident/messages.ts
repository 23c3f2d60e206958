/**
 * Messages: what an incident can be told, what it answers, and what it asks of the world.
 * @module
 */
import type { AlertEvent, AlertKind } from "../event.ts";

/** What an incident receives. */
export type IncidentMessage =
  /** Its time has come. */
  | { readonly kind: "wake" }
  /** These happened. */
  | { readonly kind: "events"; readonly events: readonly AlertEvent[] }
  /** So many jobs of its queue ended since this was last told by whoever tells it. */
  | { readonly kind: "ends"; readonly ok: number; readonly failed: number }
  /** One of the jobs that tell its channels is over: a look says how. */
  | { readonly kind: "job-over"; readonly jobId: string }
  /** Of those jobs these are over, or gone: what `look` asked for. */
  | ({ readonly kind: "looked"; readonly over: readonly string[] } & JobEnds)
  /** Somebody says that it is over, and perhaps why. */
  | { readonly kind: "close"; readonly note: string | null }
  /** Nothing is told until then (ms), but that it is over; null: no longer silent. */
  | { readonly kind: "silence"; readonly untilMs: number | null; readonly note: string | null };

/** How jobs that tell channels ended. */
export interface JobEnds {
  /** These have told nobody. */
  readonly failed?: readonly string[];
  /** By which key the receiver took it, where it knows several, by job (delivery/routing_keys.ts). */
  readonly keys?: Readonly<Record<string, string>>;
}

/** What an incident answers. */
export type IncidentReply = { readonly kind: "done" };

/** What an incident asks of the world. */
export type IncidentEffect =
  /** Find out which of these jobs are over, and tell it by `looked`. */
  | { readonly kind: "look"; readonly jobIds: readonly string[] }
  /** Find out which subjects are no longer affected, and tell it by `events` (recheck_driver.ts). */
  | {
    readonly kind: "recheck";
    readonly alert: AlertKind;
    readonly subjects: readonly string[];
    /** When its latest event happened, ms. */
    readonly sinceMs: number;
  };
