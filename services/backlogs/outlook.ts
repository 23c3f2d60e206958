/**
 * Outlook: what becomes of a queue's backlog if jobs go on coming and leaving as they lately have.
 * @module
 */
import type { JobWaitReason } from "../jobs/requests.ts";
import type { Traffic } from "./traffic.ts";

/** A queue is behind when a job has been due for this long, ms. */
export const BEHIND_MS = 5_000;
/** Arrivals that differ from departures by no more than this share are no trend. */
const STEADY_SHARE = 0.02;

/** The most urgent first. */
export const TRENDS = [
  "stalled",
  "growing",
  "steady",
  "paused",
  "unknown",
  "shrinking",
  "keeping-up",
] as const;
type Trend = (typeof TRENDS)[number];

/** What is known of a queue at `nowMs`. */
export interface BacklogFacts {
  readonly nowMs: number;
  /** Jobs that are due and not running. */
  readonly due: number;
  /** There may be more. */
  readonly isPartial: boolean;
  /** Since when the oldest is due; `nowMs` without one. */
  readonly oldestMs: number;
  readonly isPaused: boolean;
  readonly traffic: Traffic | null;
  /** Why its first pending job doesn't start, and how many remote workers take that job. */
  readonly waiting: JobWaitReason | null;
  readonly workers: number;
}

export interface Outlook {
  readonly trend: Trend;
  /** Null: never, or it can't be told. */
  readonly goneInMs: number | null;
  /** By what factor slots must grow to end it in time; null: they are not what it lacks, or it can't be told. */
  readonly capacityFactor: number | null;
}

/** `withinMs`: the time in which the backlog should be gone. */
export function outlookOf(facts: BacklogFacts, withinMs: number): Outlook {
  const { nowMs, due, oldestMs, traffic, waiting } = facts;
  const trend = trendOf(facts);
  if (traffic === null || trend !== "shrinking" && trend !== "growing" && trend !== "steady") {
    return { trend, goneInMs: null, capacityFactor: null };
  }
  const { fromMs, arrived, departed } = traffic;
  const periodMs = nowMs - fromMs;
  const isStuck = waiting?.reason === "handler-unknown" || waiting?.reason.endsWith("-paused");
  // Slots may have been idle before the backlog began.
  const lacksSlots = waiting?.reason === "no-free-slot" && oldestMs < fromMs;
  return {
    trend,
    goneInMs: trend === "shrinking" && !isStuck
      ? Math.round(due * periodMs / (departed - arrived))
      : null,
    capacityFactor: lacksSlots ? (arrived + due * periodMs / withinMs) / departed : null,
  };
}

function trendOf({ nowMs, oldestMs, isPaused, traffic }: BacklogFacts): Trend {
  if (isPaused) return "paused";
  if (nowMs - oldestMs < BEHIND_MS) return "keeping-up";
  if (traffic === null) return "unknown";
  const { arrived, departed } = traffic;
  if (departed === 0) return "stalled";
  if (Math.abs(arrived - departed) <= departed * STEADY_SHARE) return "steady";
  return arrived > departed ? "growing" : "shrinking";
}
