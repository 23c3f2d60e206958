/**
 * CommitTimer: measures how long the store takes for a commit, and how much of that is the way there and back.
 * @module
 */
import type { Clock } from "../clock.ts";
import type { Store } from "./port.ts";
import { type StoreOp, wrapStore } from "./wrapped_driver.ts";

/** Commits in a row that must be slow: single ones are on any store. */
const SAMPLES = 3;
/** Frequent calls that always go to the store. The reads among them don't wait for its disk. */
const TIMED: ReadonlySet<StoreOp> = new Set(["apply", "renew", "sessions", "tallies"]);
/**
 * The time constant with which the round trip rises, ms; it falls at once. A busy store must not pass for a distant one,
 * which gets more commits.
 */
const RISE_MS = 300_000;

/** One per node. */
export class CommitTimer {
  /** The store whose commits are measured. */
  readonly store: Store;
  readonly #samplesMs = new Array<number>(SAMPLES).fill(0);
  #commits = 0;
  #roundTripMs = 0;
  #answeredMs = -Infinity;

  constructor(store: Store, clock: Pick<Clock, "monotonicMs">) {
    this.store = wrapStore(store, (op, work) => {
      if (!TIMED.has(op)) return work();
      const beganMs = clock.monotonicMs();
      const answer = work();
      answer.then(
        () => this.#answered(op, beganMs, clock.monotonicMs()),
        () => {},
      );
      return answer;
    });
  }

  /** The fastest of the last commits, ms. */
  get commitMs(): number {
    return Math.min(...this.#samplesMs);
  }

  /** How long a call takes that waits for nothing but the network, ms. */
  get roundTripMs(): number {
    return this.#roundTripMs;
  }

  #answered(op: StoreOp, beganMs: number, nowMs: number): void {
    const tookMs = nowMs - beganMs;
    if (op === "apply") this.#samplesMs[this.#commits++ % SAMPLES] = tookMs;
    const weight = tookMs < this.#roundTripMs
      ? 1
      : Math.min(1, (nowMs - this.#answeredMs) / RISE_MS);
    this.#roundTripMs += weight * (tookMs - this.#roundTripMs);
    this.#answeredMs = nowMs;
  }
}
