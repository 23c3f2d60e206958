/**
 * Sweeper: deletes expired actors, a few at a time, for as long as the node lives.
 *
 * Intuition: every actor took a write to make. So a node that deletes one expired actor for each of its writes keeps up
 * with any rate, in a cluster of any size, and a large backlog of expired actors still doesn't take over the store.
 *
 * Invariant: system.W5. One sweep deletes at most `SWEEP_ACTORS_MAX`. Beyond the leader's one sweep after each pause of
 * `SWEEP_EVERY_MS`, a node deletes no more than it has written, with at most `SWEEPS_AT_ONCE_MAX` sweeps at once.
 * While it neither writes nor finds anything, the leader's pause doubles, up to `IDLE_PAUSE_MAX_MS`.
 * @module
 */
import { reportIfBug } from "../caught_bug.ts";
import type { Clock, Timer } from "../clock.ts";
import { BATCHES_IN_FLIGHT_MAX, SWEEP_ACTORS_MAX, SWEEP_EVERY_MS } from "../limits.ts";
import type { Store } from "../store/port.ts";

/** As many as a node has commits under way, with which they take turns in the store. */
const SWEEPS_AT_ONCE_MAX = BATCHES_IN_FLIGHT_MAX;

const IDLE_PAUSE_MAX_MS = 10_000;

/** Deletes while `may` allows it. */
export class Sweeper {
  #timer: Timer | undefined;
  #swept = 0;
  /** Writes for which an actor was deleted, or none had expired. */
  #matched = 0;
  /** The last sweep: when it began by the wall clock, the writes until then, and the pause after it if it was in vain. */
  #last = { atMs: 0, writes: 0, pauseMs: 0 };

  constructor(
    private readonly options: {
      readonly clock: Clock;
      readonly store: Pick<Store, "sweep">;
      readonly may: () => boolean;
      /** True for the one node that also sweeps while it writes nothing. */
      readonly leads: () => boolean;
      /** This node's writes so far. */
      readonly writes: () => number;
    },
  ) {}

  /** Actors deleted since the start. */
  get swept(): number {
    return this.#swept;
  }

  /** Starts. */
  start(): void {
    this.#timer = this.options.clock.after(SWEEP_EVERY_MS, () => void this.#run());
  }

  /** Stops. Idempotent. */
  close(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  async #run(): Promise<void> {
    const { may, leads, writes } = this.options;
    let sweeps = leads() && !this.#pauses() ? 1 : Math.min(1, this.#owed());
    while (sweeps > 0 && this.#timer && may()) {
      const counts = await Promise.all(Array.from({ length: sweeps }, () => this.#sweep()));
      const isDone = counts.some((count) => count < SWEEP_ACTORS_MAX);
      const matched = this.#matched + sweeps * SWEEP_ACTORS_MAX;
      this.#matched = isDone ? writes() : Math.min(writes(), matched);
      sweeps = Math.min(SWEEPS_AT_ONCE_MAX, this.#owed());
    }
    if (this.#timer) this.start();
  }

  #pauses(): boolean {
    const { clock, writes } = this.options;
    const last = this.#last;
    return writes() === last.writes && Math.abs(clock.wallMs() - last.atMs) < last.pauseMs;
  }

  /** Whole sweeps that this node's writes call for. */
  #owed(): number {
    return Math.floor((this.options.writes() - this.#matched) / SWEEP_ACTORS_MAX);
  }

  async #sweep(): Promise<number> {
    const { clock, store } = this.options;
    const [atMs, writes] = [clock.wallMs(), this.options.writes()];
    try {
      const count = await store.sweep({ nowMs: atMs, limit: SWEEP_ACTORS_MAX });
      const longerMs = Math.min(IDLE_PAUSE_MAX_MS, 2 * this.#last.pauseMs + SWEEP_EVERY_MS);
      const wasInVain = count === 0 && writes === this.#last.writes;
      this.#last = { atMs, writes, pauseMs: wasInVain ? longerMs : 0 };
      this.#swept += count;
      return count;
    } catch (error) {
      reportIfBug(error);
      return 0; // The session reports an unreachable store; expired actors can wait.
    }
  }
}
