/**
 * TimedPoll: ends the wait of a request's poll when its time is up, or with the request's verdicts.
 *
 * A poll waits at least for those verdicts: the reported ends may make room for jobs.
 * @module
 */
import type { OpenPoll } from "../../dispatch/workers/polls_driver.ts";
import type { Clock, Timer } from "../../runtime/clock.ts";

export class TimedPoll {
  /** False: it is answered together with the verdicts of its request. */
  waits = false;
  readonly #clock: Clock;
  readonly #untilMs: number;
  #timer: Timer | undefined;
  #isAnswered = false;

  constructor(readonly open: OpenPoll, waitMs: number, clock: Clock) {
    this.#clock = clock;
    this.#untilMs = clock.monotonicMs() + waitMs;
  }

  /** It goes on for so long. */
  wait(forMs: number): void {
    this.waits = true;
    this.#timer = this.#clock.after(forMs, this.open.stopWaiting);
  }

  /** The verdicts are known. It waits for the rest of its time if `sendAhead` has sent them. */
  waitAfter(sendAhead: () => boolean): void {
    const { open } = this;
    if (this.#isAnswered) return open.stopWaiting();
    // Attempts that were started in the commit of the ends still make it into a plain answer, which is cheaper.
    this.#timer = this.#clock.after(0, () => {
      const leftMs = this.#untilMs - this.#clock.monotonicMs();
      if (leftMs <= 0 || !sendAhead()) return open.stopWaiting();
      this.wait(leftMs);
      open.keepWaiting();
    });
  }

  answered(): void {
    this.#isAnswered = true;
    this.#timer?.cancel();
  }
}
