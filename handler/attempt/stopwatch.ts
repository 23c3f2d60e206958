/**
 * Stopwatch: measures the run times of the handlers that share a thread.
 *
 * Handlers are called in batches, so the result of one that never pauses is only seen when the rest of its batch has
 * been called. That time is not its own.
 * @module
 */
import type { AttemptOutcome } from "../../actors/job/attempt/attempt.ts";

/** More microtasks than a result takes through the wrappers of a handler. No timer or I/O comes between them. */
const BATCH_MICROTASKS = 16;
const { max, round } = Math;

interface Batch {
  /** When its last call gave the thread back, ms. */
  pausedAtMs: number;
}

/** The measurement of one attempt. */
export interface Lap {
  readonly batch: Batch;
  readonly beganAtMs: number;
  pausedAtMs: number;
}

export class Stopwatch {
  #batch: Batch | undefined;

  constructor(private readonly nowMs: () => number) {}

  /** Runs `call`, which calls a handler. */
  start(call: (lap: Lap) => unknown): void {
    if (this.#batch === undefined) void this.#endBatchSoon();
    const beganAtMs = this.nowMs();
    const batch = this.#batch ??= { pausedAtMs: beganAtMs };
    const lap = { batch, beganAtMs, pausedAtMs: batch.pausedAtMs };
    call(lap);
    lap.pausedAtMs = batch.pausedAtMs = this.nowMs();
  }

  /** `outcome`, with the time until now if its handler has returned or thrown. */
  stop({ batch, beganAtMs, pausedAtMs }: Lap, outcome: AttemptOutcome): AttemptOutcome {
    if (outcome.kind !== "ok" && outcome.kind !== "error") return outcome;
    const othersMs = batch === this.#batch ? batch.pausedAtMs - pausedAtMs : 0;
    return { runMs: max(0, round(this.nowMs() - beganAtMs - othersMs)), ...outcome };
  }

  async #endBatchSoon(): Promise<void> {
    for (let left = BATCH_MICROTASKS; left > 0; left--) await undefined;
    this.#batch = undefined;
  }
}
