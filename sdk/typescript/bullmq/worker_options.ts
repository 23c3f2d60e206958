/**
 * WorkerOptions: checks a worker's options, which often come from the environment as text, or are null. Errors have
 * BullMQ's words.
 * @module
 */
import { firstChars } from "../../../runtime/cut.ts";
import { warnOfOptions, warnOnce } from "./differences.ts";
import type { WorkerOptions } from "./options.ts";

const LOCK_MS = { standard: 30_000, min: 1_000, max: 3_600_000 };
/** The most jobs that a worker of Orrery holds. */
const SLOTS_MAX = 10_000;
const NAME_CHARS_MAX = 200;
/** After one more stall, the node fails the job by itself. */
const STALLS_MAX = 2;
/** A job's history has no more attempts. */
const STARTS_MAX = 20;

/** With their defaults, and numbers as numbers. */
export function checkedOptions(given: WorkerOptions | null): WorkerOptions {
  const { autorun = true, ...opts } = given ?? {};
  for (const name of ["maxStalledCount", "maxStartedAttempts"] as const) {
    if (opts[name]! < 0) throw new Error(`${name} must be greater or equal than 0`);
  }
  const lockDuration = Number(opts.lockDuration) || LOCK_MS.standard;
  const maxStalledCount = Number(opts.maxStalledCount ?? 1);
  if (lockDuration < LOCK_MS.min || lockDuration > LOCK_MS.max || maxStalledCount > STALLS_MAX) {
    warnOnce("stalls");
  }
  if (opts.maxStartedAttempts! > STARTS_MAX) warnOnce("stalls");
  warnOfOptions(opts, "stalls", [
    "stalledInterval",
    "skipStalledCheck",
    "skipLockRenewal",
    "lockRenewTime",
  ]);
  warnOfOptions(opts, "keep-by-worker", ["removeOnComplete", "removeOnFail"]);
  warnOfOptions(opts, "tuning", [
    "drainDelay",
    "runRetryDelay",
    "maximumRateLimitDelay",
    "metrics",
  ]);
  const concurrency = checkedConcurrency(opts.concurrency ?? 1);
  return { ...opts, autorun, concurrency, lockDuration, maxStalledCount };
}

export function checkedConcurrency(given: number): number {
  const concurrency = Number(given);
  if (Number.isFinite(concurrency) && concurrency >= 1) return concurrency;
  throw new Error("concurrency must be a finite number greater than 0");
}

export function slotsOf(concurrency: number): number {
  return Math.min(Math.ceil(concurrency), SLOTS_MAX);
}

/** What `createWorker` takes of checked options. */
export function settingsOf(
  queueName: string,
  { name, concurrency, lockDuration }: WorkerOptions,
): { name: string; concurrency: number; lease: number } {
  return {
    name: firstChars(String(name ?? queueName), NAME_CHARS_MAX),
    concurrency: slotsOf(concurrency!),
    lease: Math.min(Math.max(Math.ceil(lockDuration!), LOCK_MS.min), LOCK_MS.max),
  };
}
