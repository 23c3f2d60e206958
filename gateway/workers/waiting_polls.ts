/**
 * WaitingPolls: the polls that wait at this gateway. They end when it stops, and don't count as requests under way.
 * @module
 */
import type { Clock } from "../../runtime/clock.ts";
import { ChurnSet } from "../../runtime/memory/churn_map.ts";
import type { RequestRate } from "../../services/rates/token_bucket.ts";
import type { OpenPoll } from "../../services/workers/worker_service.ts";
import type { Lifecycle } from "../http/lifecycle.ts";

/** A poll that has waited this long begins its response, so that it is noticed when its worker goes, ms. */
const HEADERS_AFTER_MS = 25;
/** Libraries give a node 3 s beyond this wait, so a short one finds a frozen node behind any proxy, ms. */
const WAIT_MS = { min: 3_000, max: 10_000 } as const;

type Signals = readonly (AbortSignal | undefined)[];

export class WaitingPolls {
  readonly #polls = new ChurnSet<OpenPoll>();

  constructor(private readonly lifecycle: Lifecycle, private readonly clock: Clock) {
    lifecycle.stopping.addEventListener("abort", () => {
      for (const poll of this.#polls.values()) poll.stopWaiting();
    });
  }

  /**
   * The wait that a key's workers should ask for. It grows with the number of all polls, so that 10,000 idle workers poll
   * 1,000 times a second. It is the longest if the key's rate has less than a request a second for each of its workers.
   */
  advisedWaitMs(rate: RequestRate | null, workersOfKey: number): number {
    if (rate !== null && rate.requests * 1_000 < workersOfKey * rate.perMs) return WAIT_MS.max;
    return Math.min(WAIT_MS.max, Math.max(WAIT_MS.min, this.#polls.size));
  }

  /** Abandons the poll when one of the signals aborts. Returns the function to call when it is answered. */
  watch(poll: OpenPoll, signals: Signals): () => void {
    this.#polls.add(poll);
    signals.forEach((signal) => signal?.addEventListener("abort", poll.abandon));
    if (signals.some((signal) => signal?.aborted)) poll.abandon();
    if (this.lifecycle.stopping.aborted) poll.stopWaiting();
    return () => {
      this.#polls.delete(poll);
      signals.forEach((signal) => signal?.removeEventListener("abort", poll.abandon));
    };
  }

  /** The same for a poll whose response hasn't begun. Calls `respond` when it must. */
  hold(poll: OpenPoll, signals: Signals, respond: () => void): () => void {
    this.lifecycle.end();
    const unwatch = this.watch(poll, signals);
    let isCounted = false;
    // Its request counts again for the moment in which its response is made.
    const count = () => {
      if (!isCounted) this.lifecycle.begin();
      isCounted = true;
    };
    const timer = this.clock.after(HEADERS_AFTER_MS, () => {
      count();
      respond();
    });
    return () => {
      timer.cancel();
      count();
      unwatch();
    };
  }
}
