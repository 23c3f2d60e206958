/**
 * JobStats: what happened to some jobs in some time.
 * @module
 */
import type { JobEvent } from "../job/events.ts";
import { type JobState, lateFromMs } from "../job/state.ts";
import { Histogram } from "./histogram.ts";
import type { VarintReader } from "./varints.ts";

/** Behind a long backlog, a job's state changes long after it became due. After this long it is no new arrival, ms. */
const ARRIVAL_LAG_MS_MAX = 30_000;

/** What is counted of a job's event. */
export type Change = Pick<JobEvent, "atMs" | "before" | "after" | "runMs">;

/** Counts and durations, which can be added up. */
export class JobStats {
  completed = 0;
  failed = 0;
  cancelled = 0;
  /** Attempts that failed or were lost, and tries of steps that failed, if they are repeated. */
  retried = 0;
  /** Jobs that became due, also for a retry or after a wait. */
  arrived = 0;
  /** Jobs that were due or running, and have ended or go on later. */
  departed = 0;
  /** From an attempt's due time to its start. */
  readonly lag = new Histogram();
  /** Of attempts that returned, threw or timed out: the end of the others says nothing about the handler. */
  readonly runTime = new Histogram();

  /** How much happened, to tell the busy from the quiet. */
  get events(): number {
    return this.completed + this.failed + this.cancelled + this.retried + this.lag.count;
  }

  /** Counts the change of a job from one state to another. */
  observe({ atMs, before, after, runMs }: Change): void {
    const { state, running, attempts } = after;
    if (isDue(before) !== isDue(after)) {
      if (isDue(before)) this.departed++;
      else if (atMs - after.runAtMs < ARRIVAL_LAG_MS_MAX) this.arrived++;
    }
    if (running !== null) {
      // A job whose attempt was lost or interrupted keeps its due time, but has only waited since.
      const dueMs = Math.max(lateFromMs(after), attempts.at(-1)?.finishedAtMs ?? 0);
      return this.lag.observe(running.startedAtMs - dueMs);
    }
    if (state === "completed") this.completed++;
    else if (state === "failed") this.failed++;
    else if (state === "cancelled") this.cancelled++;
    if (before.running === null || attempts === before.attempts) return;
    const { outcome, startedAtMs, finishedAtMs } = attempts.at(-1)!;
    if (state === "retrying" || (state === "pending" && outcome === "lost")) this.retried++;
    if (outcome === "ok" || outcome === "error" || outcome === "timeout") {
      this.runTime.observe(runMs ?? finishedAtMs - startedAtMs);
    }
  }

  add(other: JobStats): void {
    this.completed += other.completed;
    this.failed += other.failed;
    this.cancelled += other.cancelled;
    this.retried += other.retried;
    this.arrived += other.arrived;
    this.departed += other.departed;
    this.lag.add(other.lag);
    this.runTime.add(other.runTime);
  }

  clear(): void {
    this.completed =
      this.failed =
      this.cancelled =
      this.retried =
        0;
    this.arrived = this.departed = 0;
    this.lag.clear();
    this.runTime.clear();
  }

  /** Appends its numbers to `out`, except `arrived` and `departed`; `width`: as for {@link Histogram.write}. */
  write(out: number[], width: number): void {
    out.push(this.completed, this.failed, this.cancelled, this.retried);
    this.lag.write(out, width);
    this.runTime.write(out, width);
  }

  /** Adds what {@link write} wrote with this `width`. */
  read(numbers: VarintReader, width: number): void {
    this.completed += numbers.next();
    this.failed += numbers.next();
    this.cancelled += numbers.next();
    this.retried += numbers.next();
    this.lag.read(numbers, width);
    this.runTime.read(numbers, width);
  }
}

function isDue({ state }: JobState): boolean {
  return state === "pending" || state === "running";
}
