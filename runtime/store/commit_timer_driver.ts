/**
 * CommitTimer: measures how long the store takes for a commit.
 * @module
 */
import type { Clock } from "../clock.ts";
import type { Store } from "./port.ts";
import { wrapStore } from "./wrapped_driver.ts";

/** Commits in a row that must be slow: single ones are on any store. */
const SAMPLES = 3;

/** One per node. */
export class CommitTimer {
  /** The store whose commits are measured. */
  readonly store: Store;
  readonly #samplesMs = new Array<number>(SAMPLES).fill(0);
  #commits = 0;

  constructor(store: Store, clock: Pick<Clock, "monotonicMs">) {
    this.store = wrapStore(store, (op, work) => {
      if (op !== "apply") return work();
      const beganMs = clock.monotonicMs();
      const answer = work();
      answer.then(
        () => this.#samplesMs[this.#commits++ % SAMPLES] = clock.monotonicMs() - beganMs,
        () => {},
      );
      return answer;
    });
  }

  /** The fastest of the last commits, ms. */
  get commitMs(): number {
    return Math.min(...this.#samplesMs);
  }
}
