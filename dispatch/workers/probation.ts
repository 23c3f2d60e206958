/**
 * Probation: when a worker that keeps failing a handler's jobs gets its next one from this node, as a probe.
 *
 * Invariant: worker.PB1. A probe is no retry, unless the other workers have left the jobs waiting for a time that doubles
 * with each such probe, up to a bound. So no job waits for ever, and few retries are spent while the others are busy.
 * @module
 */
import { laneWithoutKey } from "../../runtime/snapshot.ts";
import type { Blame } from "./failure_streaks.ts";

/** The pause after a probe, which doubles with each, ms. */
const PAUSE_MS = { min: 1_000, max: 8_000 } as const;
const PATIENCE_MS = { min: 60_000, max: 240_000 } as const;
/** The pause after a search that found only retries is this much longer for each, which bounds their wake-ups, ms. */
const PASSED_RETRY_MS = 10;

/** Of one worker with one handler. Times are of the monotonic clock. */
export class Probation {
  #nextProbeMs: number;
  #isWaking = false;
  #pauseMs: number = PAUSE_MS.min;
  #patienceMs: number = PATIENCE_MS.min;
  #patientSinceMs: number;

  constructor(public blame: Blame, private readonly nowMs: () => number) {
    this.#patientSinceMs = nowMs();
    this.#nextProbeMs = nowMs() + PAUSE_MS.min;
  }

  get isPausing(): boolean {
    return this.nowMs() < this.#nextProbeMs;
  }

  get isProbeDue(): boolean {
    return !this.isPausing && !this.#isWaking;
  }

  covers(baseLane: string): boolean {
    return this.blame.lanes.has(this.blame.hasAllKeys ? laneWithoutKey(baseLane) : baseLane);
  }

  /** A job that the other workers have left for so long is woken as a probe. True: it may be a retry (worker.PB1). */
  reserveProbe({ leftForMs }: { readonly leftForMs: number }): boolean {
    this.#isWaking = true;
    return Math.min(leftForMs, this.nowMs() - this.#patientSinceMs) >= this.#patienceMs;
  }

  /** That job was a retry, so the next one is tried at once. */
  retryPassed(): void {
    this.#isWaking = false;
  }

  searchEnded({ passed }: { readonly passed: number }): void {
    this.#isWaking = false;
    this.#nextProbeMs = this.nowMs() + PAUSE_MS.min + passed * PASSED_RETRY_MS;
  }

  probeStarted({ isRetry }: { readonly isRetry: boolean }): void {
    this.#pauseMs = Math.min(PAUSE_MS.max, 2 * this.#pauseMs);
    this.#nextProbeMs = this.nowMs() + this.#pauseMs;
    if (!isRetry) return;
    this.#patienceMs = Math.min(PATIENCE_MS.max, 2 * this.#patienceMs);
    this.#patientSinceMs = this.nowMs();
  }
}
