/**
 * LateVerdicts: answers `retry` for reports whose supervisor is slow, so that they hold up none of the worker's others.
 *
 * Invariants: workers.LV1. The repeated report gets the verdict on the first, so it gets one however slow the way is.
 * workers.LV2. No report overtakes an earlier one of its attempt. workers.LV3. A repetition that has been answered while
 * it waited is not passed on any more. Otherwise they would queue up, each for a time-out at the same node.
 * @module
 */
import type { Sender } from "../../dispatch/workers/leases_driver.ts";
import { PEER_WAIT } from "../../dispatch/workers/limits.ts";
import type { Report, Verdict } from "../../dispatch/workers/protocol.ts";
import type { Clock } from "../../runtime/clock.ts";
import { TimeoutQueue } from "../../runtime/timeout_queue.ts";

/** How long a late verdict waits for its worker, ms. */
const KEPT_MS = 5_000;
const LATE: Verdict = {
  verdict: "retry",
  message: "the node that supervises the attempt hasn't answered yet",
};

type Ask = (reports: readonly Report[]) => Promise<Verdict[]>;

/** One per node. */
export class LateVerdicts {
  readonly #waits: TimeoutQueue;
  readonly #expiries: TimeoutQueue;
  readonly #late = new Map<string, Promise<Verdict>>();

  constructor(clock: Clock) {
    this.#waits = new TimeoutQueue(clock, PEER_WAIT.deadlineMs);
    this.#expiries = new TimeoutQueue(clock, KEPT_MS);
  }

  /** `ask` passes reports on. Those that can't be told from their repetitions wait for it. */
  of(sender: Sender, reports: readonly Report[], ask: Ask): Promise<Verdict[]> {
    if (!reports.every(({ kind, seq }) => seq !== undefined || kind === "end")) return ask(reports);
    const keys = () => reports.map((report) => keyOf(sender, report));
    let isAnswered = false;
    const askInTime: Ask = (rest) => isAnswered ? Promise.resolve(rest.map(() => LATE)) : ask(rest); // (workers.LV3)
    const verdicts = this.#late.size === 0
      ? ask(reports)
      : this.#withEarlier(reports, keys(), askInTime);
    return new Promise((resolve, reject) => {
      const timer = this.#waits.set(() => {
        isAnswered = true;
        this.#keep(keys(), verdicts);
        resolve(reports.map(() => LATE));
      });
      verdicts.then((all) => (timer.cancel(), resolve(all)), reject);
    });
  }

  /** (workers.LV1, workers.LV2) */
  #withEarlier(reports: readonly Report[], keys: readonly string[], ask: Ask): Promise<Verdict[]> {
    const earlier = keys.map((key) => this.#late.get(key));
    if (!earlier.some(Boolean)) return ask(reports);
    for (const key of keys) this.#late.delete(key);
    return Promise.all(earlier).then(async (known) => {
      const isOpen = (at: number) => (known[at] ?? LATE).verdict === "retry";
      const rest = reports.filter((_, at) => isOpen(at));
      const others = (rest.length === 0 ? [] : await ask(rest)).values();
      return known.map((verdict, at) => isOpen(at) ? others.next().value! : verdict!);
    });
  }

  #keep(keys: readonly string[], verdicts: Promise<Verdict[]>): void {
    keys.forEach((key, at) => {
      const verdict = verdicts.then((all) => all[at]!, () => LATE);
      this.#late.set(key, verdict);
      const forget = () => this.#late.get(key) === verdict && this.#late.delete(key);
      void verdict.then(() => this.#expiries.set(forget));
    });
  }
}

function keyOf({ id, key }: Sender, report: Report): string {
  const which = report.kind === "end" ? report.outcome.kind : report.seq;
  return JSON.stringify([key.name, id, report.token, report.kind, which]);
}
