/**
 * StraySignals: tells a job's log when a signal seems to have gone to a wait that has lost a race inside a function.
 * Races are seen only if the wait is given directly. This changes nothing but the log.
 * @module
 */
import { JSON, Map } from "../attempt/primordials.ts";
import type { DeliveryQueue } from "./delivery_queue.ts";
import type { Listeners } from "./watched.ts";

/** One `waitFor`. */
export interface Receiver {
  readonly signal: string;
  /** It takes only signals with its key. */
  readonly hasKey: boolean;
  readonly listeners: Listeners;
}

export class StraySignals {
  readonly #deliveries: DeliveryQueue;
  readonly #log: (line: string) => void;
  /** With the number of results that the handler had got when it called each. */
  readonly #pending = new Map<Receiver, number>();
  /** The wait whose signal the handler has just got, and the steps and waits that it had begun before. */
  #delivered: { readonly wait: Receiver; readonly uses: number } | undefined;
  /** The signals that the handler has done nothing with, and those that the log has been told of. */
  readonly #unused = new Set<string>();
  readonly #logged = new Set<string>();

  constructor(deliveries: DeliveryQueue, log: (line: string) => void) {
    this.#deliveries = deliveries;
    this.#log = log;
  }

  begin(wait: Receiver): Receiver {
    this.#pending.set(wait, this.#deliveries.given);
    if (this.#unused.delete(wait.signal)) this.#tell(wait.signal);
    return wait;
  }

  deliver(wait: Receiver, { hasSignal }: { readonly hasSignal: boolean }): void {
    const { givenAtLastUse, uses } = this.#deliveries;
    const hasGoneOn = givenAtLastUse > this.#pending.get(wait)!;
    this.#pending.delete(wait);
    if (hasSignal && hasGoneOn && wait.listeners.races.length === 0) {
      this.#delivered = { wait, uses };
    }
  }

  /** The handler has run as far as it can. */
  reacted(): void {
    const { wait, uses } = this.#delivered ?? {};
    this.#delivered = undefined;
    if (wait === undefined || uses !== this.#deliveries.uses) return;
    const hasRival = !wait.hasKey &&
      [...this.#pending.keys()].some(({ signal, hasKey }) => signal === wait.signal && !hasKey);
    if (hasRival) this.#tell(wait.signal);
    else this.#unused.add(wait.signal);
  }

  #tell(signal: string): void {
    if (this.#logged.has(signal) || this.#deliveries.isReplaying) return;
    this.#logged.add(signal);
    this.#log(
      `the signal ${JSON.stringify(signal)} went to an earlier waitFor, and the handler did ` +
        "nothing with it. If that wait has lost a race, give it directly to the race, or use its " +
        "timeout",
    );
  }
}
