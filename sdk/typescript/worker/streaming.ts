/**
 * Streaming: whether the first line of an answer gets through to the worker before the rest. A proxy may buffer it.
 *
 * Intuition: a line that arrives sooner than the node's `waitedMs` has arrived before the node wrote the rest.
 * @module
 */

/** A shorter wait may be over before a line has crossed the network, so it is no sign of buffering, ms. */
const BUFFERED_MS = 100;
/** A line that was held back this long outweighs the lines that get through, which may take another way, ms. */
const LONG_BUFFERED_MS = 1_000;
const DISTRUST_MS = 60_000;

/** One for each address. */
export class Streaming {
  works = false;
  #distrustedUntilMs = 0;

  /** Notes the answer to a poll that could wait. `firstLineMs` counts from the request; infinite: there was none. */
  note(firstLineMs: number, waitedMs: number, nowMs: number): void {
    // `waitedMs` is rounded.
    if (firstLineMs + 1 < waitedMs) this.works = nowMs >= this.#distrustedUntilMs;
    else if (waitedMs >= BUFFERED_MS) {
      this.works = false;
      if (waitedMs >= LONG_BUFFERED_MS) this.#distrustedUntilMs = nowMs + DISTRUST_MS;
    }
  }
}
