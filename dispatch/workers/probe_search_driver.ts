/**
 * ProbeSearch: finds a due job that a worker on probation may have (worker.PB1).
 *
 * Intuition: only a job that is woken knows whether it is a retry. One that refuses to start stays out of its lane for a
 * moment, so that the worker's poll is matched with the job behind it. During a suspension, a search goes on after a
 * start, so that the same retries aren't woken again for each job.
 *
 * Invariant: worker.PB3. Retries that a search has passed hold no room, and return to their places when it ends.
 * @module
 */
import type { Clock, Timer } from "../../runtime/clock.ts";
import type { Reservation } from "../runner.ts";
import type { Probation } from "./probation.ts";

/** A search ends if no further job is matched for this long, ms; or after so many jobs. */
const NEXT_JOB_MS = 100;
const WOKEN_MAX = 1_000;

/** One for each probation. */
export class ProbeSearch {
  /** Each returns a retry to its lane. */
  readonly #passed: (() => void)[] = [];
  #woken = 0;
  #timer: Timer | undefined;

  constructor(private readonly probation: Probation, private readonly clock: Clock) {}

  /** Makes a probe of the room for one job, which has been due for so long. */
  probe(room: Reservation, job: { readonly dueForMs: number }): Reservation {
    const refusedRetries = this.probation.reserveProbe(job);
    let isPassed = false;
    this.#timer?.cancel();
    return {
      count: room.count,
      start: { ...room.start, refusedRetries },
      beforeWake: (entry) => room.beforeWake?.(entry),
      // Only a job that has not started gets here.
      afterWake: (entry) =>
        new Promise((decide) => {
          isPassed = true;
          this.#pass(() => decide("again"));
          room.release(entry);
        }),
      run: (effect) => {
        this.#started({ isRetry: refusedRetries === "none" && effect.repeated });
        room.run(effect);
      },
      release: (entry) => {
        if (isPassed) return;
        this.#end();
        room.release(entry);
      },
    };
  }

  #pass(putBack: () => void): void {
    this.#passed.push(putBack);
    this.probation.retryPassed();
    this.#goOn();
  }

  #started({ isRetry }: { readonly isRetry: boolean }): void {
    const { isSuspended, retries } = this.probation;
    retries.started({ isRetry, isSuspended });
    if (isSuspended) {
      this.probation.jobStarted();
      this.#goOn();
    } else {
      this.#end();
      this.probation.probeStarted();
    }
  }

  #goOn(): void {
    if (++this.#woken >= WOKEN_MAX) return this.#end();
    this.#timer = this.clock.after(NEXT_JOB_MS, () => this.#end());
  }

  #end(): void {
    this.#timer?.cancel();
    this.#woken = 0;
    this.probation.searchEnded({ passed: this.#passed.length });
    for (const putBack of this.#passed.splice(0)) putBack();
  }
}
