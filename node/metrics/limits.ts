/**
 * Limits of metrics: the number of series, and how often the store is read.
 * @module
 */
import { isCommandName } from "../../actors/queue/own_traffic.ts";

/** Queues that have series of their own; the others share those of {@link OTHER}. */
export const QUEUES_SHOWN_MAX = 50;
/** Pairs of queue and job name with series of their own; with up to 120 lines each, a scrape stays within 2 MB. */
export const PAIRS_SHOWN_MAX = 100;
/** The label for everything beyond the bounds. */
export const OTHER = "other";

/** The label of a handler. Each start of a Celery worker invents a name for remote control; these share one label. */
export function handlerLabel(name: string): string {
  return isCommandName(name) ? "celery-control:*" : name;
}

/** The store is read at most this often, ms, however many scrapers there are. */
export const READING_EVERY_MS = 1_000;
/** A scrape waits at most this long for the store, ms: metrics that could not be read are left out. */
export const READING_WAIT_MS = 2_000;
/** Of that time, so much may go to counting due jobs, ms. A longer count serves a later scrape. */
export const DUE_COUNT_WAIT_MS = 1_000;
/** Pairs of a handler and a queue whose waiting jobs are counted. */
export const HANDLER_LANES_COUNTED_MAX = 500;

/** Interval of measurements of the event loop's delay, ms. */
export const LOOP_LOOK_MS = 250;

/** Seconds, for starts and submissions: from far below a promise of milliseconds to minutes. */
export const LAG_BOUNDS = [
  ...[0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.25, 0.5],
  ...[1, 2.5, 5, 15, 60, 300],
];
/** Seconds, for runs: up to hours. */
export const RUN_BOUNDS = [0.001, 0.01, 0.05, 0.1, 0.5, 1, 5, 15, 60, 300, 1_800, 7_200];
/** Seconds, for calls of the store. */
export const CALL_BOUNDS = [0.0005, 0.001, 0.002, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 1, 5];
/** Writes of one commit. */
export const BATCH_BOUNDS = [1, 2, 5, 10, 25, 50, 100, 250, 500, 1_000];
