/**
 * Probation: when a worker that keeps failing a handler's jobs gets its next one from this node, as a probe.
 *
 * Invariant: worker.PB1. A probe is a retry only if the other workers have left that waiting, and the worker has had
 * nothing to fail for twice as long as its probation had lasted. A shorter time suffices if the job has attempts to
 * spare. So a worker that has recovered can always show it, and a broken one costs few jobs.
 * @module
 */
import type { RefusedRetries } from "../../actors/job/messages.ts";
import { laneWithoutKey } from "../../runtime/snapshot.ts";
import type { Blame } from "./failure_streaks.ts";
import type { WorkerEnd } from "./worker_ends.ts";

/** The pause after a probe, which doubles with each, ms. */
const PAUSE_MS = { min: 1_000, max: 8_000 } as const;
/** How long a retry is left to the other workers, ms. */
const RETRY_WAIT_MS = 5_000;
/**
 * The longest time without a failure that a retry requires, ms: one with attempts to spare, and one that may be the last.
 * Both exceed the longest pause, so first attempts are preferred.
 */
const QUIET_MS_MAX = { spare: 10_000, last: 240_000 } as const;
/** The pause after a search that found only retries is this much longer for each, which bounds their wake-ups, ms. */
const PASSED_RETRY_MS = 10;

/** Of one worker with one handler. Times are of the monotonic clock. */
export class Probation {
  readonly workerId: string;
  readonly name: string;
  /** The worker gets all jobs for now (worker.PB2). */
  isSuspended = false;
  readonly #beganMs: number;
  #nextProbeMs: number;
  #failedMs: number;
  #search: "none" | "waking" | "passed" = "none";
  #pauseMs: number = PAUSE_MS.min;

  constructor(
    { workerId, name }: Pick<WorkerEnd, "workerId" | "name">,
    public blame: Blame,
    private readonly nowMs: () => number,
  ) {
    this.workerId = workerId;
    this.name = name;
    this.#beganMs = nowMs();
    this.#nextProbeMs = nowMs() + PAUSE_MS.min;
    this.#failedMs = nowMs();
  }

  get isSearching(): boolean {
    return this.#search !== "none";
  }

  get isPausing(): boolean {
    return this.nowMs() < this.#nextProbeMs;
  }

  get isProbeDue(): boolean {
    return !this.isPausing && this.#search !== "waking";
  }

  covers(baseLane: string): boolean {
    return this.blame.lanes.has(this.blame.hasAllKeys ? laneWithoutKey(baseLane) : baseLane);
  }

  /** A job that has been due for so long is woken as a probe. Returns which retries must not start (worker.PB1). */
  reserveProbe({ dueForMs }: { readonly dueForMs: number }): RefusedRetries {
    this.#search = "waking";
    const quietMs = this.nowMs() - this.#failedMs;
    if (Math.min(dueForMs, quietMs) < RETRY_WAIT_MS) return "all";
    if (quietMs >= Math.min(QUIET_MS_MAX.last, 2 * (this.#failedMs - this.#beganMs))) return "none";
    return quietMs >= QUIET_MS_MAX.spare ? "last" : "all";
  }

  /** That job was a retry, so the next one is tried at once. */
  retryPassed(): void {
    this.#search = "passed";
  }

  searchEnded({ passed }: { readonly passed: number }): void {
    this.#search = "none";
    this.#nextProbeMs = this.nowMs() + PAUSE_MS.min + passed * PASSED_RETRY_MS;
  }

  probeStarted(): void {
    this.#pauseMs = Math.min(PAUSE_MS.max, 2 * this.#pauseMs);
    this.#nextProbeMs = this.nowMs() + this.#pauseMs;
  }

  /** The probe has reached a wait before the place where the worker fails, so it doesn't count. */
  probeShowedNothing(): void {
    this.#pauseMs = Math.max(PAUSE_MS.min, this.#pauseMs / 2);
    this.#nextProbeMs = this.nowMs();
  }

  /** The worker has failed another attempt, at any node. */
  failed(): void {
    this.#failedMs = this.nowMs();
  }
}
