/**
 * CheckInterval: how often a host's watchdog checks.
 *
 * Intuition: most attempts spend their time waiting, and each check wakes the process. So checks are frequent only
 * while the watchdog may soon have to act. Its limits that count checks assume the frequent ones.
 * @module
 */
import { BEAT_EVERY_MS } from "../pool/claims.ts";
import type { HostScheduler } from "./scheduler.ts";
import type { HostedAttempt, WorkerRecord } from "./worker_record.ts";

/** While an attempt is about to begin or to be stopped, or a worker may be blocked, ms. */
export const CHECK_MS = 10;
/** While attempts run on turning event loops, or workers start: often enough to see each beat, ms. */
export const CHECK_CALM_MS = 40;
/** Otherwise, ms. */
export const CHECK_IDLE_MS = 500;

/** The time from the check at `nowMs` to the next, if nothing happens meanwhile. */
export function checkInterval(host: HostScheduler, nowMs: number): number {
  const workers = [...host.workers.values()];
  if (host.load === 0) return workers.every(({ up }) => up) ? CHECK_IDLE_MS : CHECK_CALM_MS;
  const calm = workers.every((worker) => isTurning(worker, nowMs)) &&
    host.attempts().every((attempt) => mayRunUntil(attempt, nowMs + CHECK_CALM_MS));
  return calm ? CHECK_CALM_MS : CHECK_MS;
}

function isTurning(worker: WorkerRecord, nowMs: number): boolean {
  return !worker.stalled && worker.table.busySlot() === null &&
    worker.silentMs(nowMs) <= BEAT_EVERY_MS;
}

function mayRunUntil({ order, startedAtMs, stopping }: HostedAttempt, untilMs: number): boolean {
  return startedAtMs !== null && stopping === null &&
    untilMs - startedAtMs < (order.timeoutMs ?? Infinity);
}
