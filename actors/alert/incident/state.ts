/**
 * IncidentState: what is known of one incident: what happened, and what its channels were told.
 *
 * Bound: it is a few KB whatever happens: counts go on, samples and ids are the latest of their kind.
 * @module
 */
import type { AlertStatus } from "../event.ts";
import type { IncidentSubject } from "../ids.ts";
import type { Sample } from "../notification.ts";

/** What one channel was told. */
export interface ChannelState {
  /** What it was told last; null: nothing yet. */
  readonly told: AlertStatus | null;
  /** The episode, the count and the time of that. */
  readonly episode: number;
  readonly count: number;
  readonly atMs: number;
  /** The job that is telling it. */
  readonly job: { readonly id: string; readonly tells: AlertStatus } | null;
  /** By which name of the installation it knows the incident; absent: by none, as before there were names. */
  readonly installation?: string;
  /** By which number it knows the episode; absent: by the incident's own. */
  readonly asEpisode?: number;
  /** By which keys the receiver knows it, where it knows several (delivery/routing_keys.ts); absent: nobody has noted it. */
  readonly keys?: readonly string[];
  /** When the latest of those jobs failed, ms; absent: it did not. */
  readonly failedAtMs?: number;
  /** That job, which has the error. */
  readonly failedJobId?: string;
}

/** Jobs that ended within a step of the window of a failure rate: since when, and how many of each. */
export type RateStep = readonly [fromMs: number, ok: number, failed: number];

/** One incident. */
export interface IncidentState {
  readonly subject: IncidentSubject;
  /** When its actor came to be. */
  readonly bornAtMs: number;
  /** `quiet`: not enough has happened. */
  readonly status: AlertStatus | "quiet";
  /** How often it was opened. */
  readonly episode: number;
  readonly openedAtMs: number;
  readonly resolvedAtMs: number | null;
  /** It is over because there was no news of it, not because anybody said that it is mended. */
  readonly quieted?: true | undefined;
  /** When the last event came. */
  readonly lastAtMs: number;
  /** True: what is wrong is so until it is told otherwise; absent: until there is no news for long. */
  readonly lasts?: boolean;
  /** Nothing is told before: what belongs together is gathered. */
  readonly notifyAtMs: number;
  /** Events of this episode. */
  readonly count: number;
  /** What is still wrong, the latest last; and how many that found no place here. */
  readonly open: readonly string[];
  readonly openMore: number;
  readonly first: Sample | null;
  readonly last: Sample | null;
  /** Marks of the ids of the latest events. */
  readonly seen: readonly string[];
  /** Times of the events that a threshold counts, ms. */
  readonly recent: readonly number[];
  readonly rate: readonly RateStep[];
  /** Somebody asked for silence. */
  readonly silence: { readonly untilMs: number; readonly note: string | null } | null;
  readonly channels: Readonly<Record<string, ChannelState>>;
  /** When it must look whether jobs that tell its channels are over, ms: they say so themselves, unless a crash came between. */
  readonly lookAtMs: number | null;
  readonly wakeAtMs: number | null;
}

/** Subjects of an incident that are known by name. */
export const OPEN_KEPT_MAX = 100;
/** Events that are known again, and the characters by which each is. */
export const SEEN_KEPT_MAX = 200;
export const SEEN_CHARS = 12;
/** Steps of the window of a failure rate. */
export const RATE_STEPS = 20;
/** How long an incident that is over can still be seen, ms. */
export const INCIDENT_KEPT_MS = 7 * 86_400_000;
/** A channel that could not be told is tried anew after this long, ms. */
export const RENOTIFY_AFTER_MS = 15 * 60_000;
/** How often jobs that tell channels are looked after, ms. */
export const CHECK_JOBS_EVERY_MS = 60_000;

/**
 * When an incident that lasts next checks its rule and its subjects, ms: after about a minute at first, after ten once
 * it is an hour old, and hourly after a day. These are no whole minutes, so that it doesn't always meet a schedule at the
 * same point of its run.
 */
export function nextRecheckMs({ openedAtMs }: IncidentState, nowMs: number): number {
  const ageMs = Math.max(0, nowMs - openedAtMs);
  const everyMs = ageMs < 3_600_000 ? 67_000 : ageMs < 86_400_000 ? 607_000 : 3_547_000;
  return nowMs + everyMs - ageMs % everyMs;
}
