/**
 * Probation: when a worker that keeps failing a handler's jobs gets its next one from this node, as a probe.
 *
 * Invariant: worker.PB1. A probe is no retry, unless the other workers have left the jobs waiting for a time that doubles
 * with each such probe. So no job waits for ever, and few retries are spent however long the others' jobs take.
 * @module
 */
import type { Blame } from "./failure_streaks.ts";

/** The pause after a probe, which doubles with each, ms. */
const PAUSE_MS = { min: 1_000, max: 60_000 } as const;
const PATIENCE_MS = 60_000;

/** Of one worker with one handler. Times are of the monotonic clock. */
export class Probation {
  #nextProbeMs: number;
  #pauseMs: number = PAUSE_MS.min;
  #patienceMs = PATIENCE_MS;
  #patientSinceMs: number;

  constructor(public blame: Blame, private readonly nowMs: () => number) {
    this.#patientSinceMs = nowMs();
    this.#nextProbeMs = nowMs() + PAUSE_MS.min;
  }

  get isProbeDue(): boolean {
    return this.nowMs() >= this.#nextProbeMs;
  }

  covers(baseLane: string): boolean {
    return this.blame.isGeneral || this.blame.lanes.includes(baseLane);
  }

  /** A job that the other workers have left for so long is woken as a probe. True: it may be a retry (worker.PB1). */
  reserveProbe({ leftForMs }: { readonly leftForMs: number }): boolean {
    this.#nextProbeMs = this.nowMs() + PAUSE_MS.min;
    return Math.min(leftForMs, this.nowMs() - this.#patientSinceMs) >= this.#patienceMs;
  }

  probeStarted({ isRetry }: { readonly isRetry: boolean }): void {
    this.#pauseMs = Math.min(PAUSE_MS.max, 2 * this.#pauseMs);
    this.#nextProbeMs = this.nowMs() + this.#pauseMs;
    if (!isRetry) return;
    this.#patienceMs *= 2;
    this.#patientSinceMs = this.nowMs();
  }
}
