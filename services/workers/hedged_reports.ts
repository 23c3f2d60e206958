/**
 * HedgedReports: passes a worker's reports on to another node, and sends copies while there is no answer.
 *
 * Intuition: on a flapping link, the worker's own few retries may all meet a break. But the answer may also be waiting
 * for a slow store, so copies must do no harm.
 *
 * Invariants: workers.HR1. Only reports whose copies the supervisor recognizes are copied (worker.L4). workers.HR2. The
 * unanswered copies have `COPIES_CHARS_MAX` at most.
 * @module
 */
import { reportIfBug } from "../../runtime/caught_bug.ts";
import type { LocalVerdict } from "../../dispatch/workers/lease_driver.ts";
import type { Report } from "../../dispatch/workers/protocol.ts";
import type { Clock } from "../../runtime/clock.ts";
import { TimeoutQueue } from "../../runtime/timeout_queue.ts";

const RESEND_MS = 1_000;
/** A small part of what may wait for one peer. */
const COPIES_CHARS_MAX = 1024 * 1024;

/** One per node. */
export class HedgedReports {
  readonly #resends: TimeoutQueue;
  #copiesChars = 0;

  constructor(clock: Clock) {
    this.#resends = new TimeoutQueue(clock, RESEND_MS);
  }

  /** `ask` sends the reports. Resolves with the first answer, and rejects if the first call does. */
  send(reports: readonly Report[], ask: () => Promise<LocalVerdict[]>): Promise<LocalVerdict[]> {
    if (!mayCopy(reports)) return ask();
    const { promise, resolve, reject } = Promise.withResolvers<LocalVerdict[]>();
    let knownChars: number | undefined;
    const again = () => {
      timer = this.#resends.set(again);
      const chars = knownChars ??= JSON.stringify(reports).length;
      if (this.#copiesChars + chars > COPIES_CHARS_MAX) return; // (workers.HR2)
      this.#copiesChars += chars;
      void ask().then(resolve, reportIfBug).then(() => this.#copiesChars -= chars);
    };
    let timer = this.#resends.set(again);
    ask().then(resolve, reject);
    return promise.finally(() => timer.cancel());
  }
}

/** (workers.HR1) */
function mayCopy(reports: readonly Report[]): boolean {
  return reports.every(({ kind, seq }) => seq !== undefined || kind === "end");
}
