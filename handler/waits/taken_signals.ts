/**
 * TakenSignals: finds the signals that an attempt's waits have taken, but that its handler never got.
 *
 * A `waitFor` inside an `async` function stays awaited when that function loses a race, so it takes the next signal. That
 * shows when the signal is delivered: the handler begins nothing, and only the loser comes closer to its end. Such a
 * signal is spare, and the next `waitFor` of its name gets it. Every replay finds the same, so nothing is stored.
 * @module
 */
import type { TakenSignal } from "../../actors/job/attempt/attempt.ts";
import type { Stretch } from "./combinators.ts";
import type { Listeners } from "./watched.ts";

/** One `waitFor`. */
export interface SignalWait {
  readonly signal: string;
  readonly listeners: Listeners;
  readonly stretch: Stretch;
  /** The signal that it has taken, if any. */
  taken?: { readonly body: string; readonly position: number };
  /** Set by the delivery: `count` of its listeners if nobody awaited it, otherwise null. */
  unheardAt?: number | null;
  /** The promises that have lost a race, and that its signal went to. */
  losers: readonly Listeners[];
  /** Another wait has its signal now. */
  isPassedOn?: true;
}

export class TakenSignals {
  readonly #waits: SignalWait[] = [];
  /** The wait whose signal the handler is reacting to. */
  #delivered: SignalWait | undefined;

  begin(wait: Pick<SignalWait, "signal" | "listeners" | "stretch">): SignalWait {
    const begun = { ...wait, losers: [] };
    this.#waits.push(begun);
    return begun;
  }

  deliver(wait: SignalWait): void {
    const { listeners } = wait;
    wait.unheardAt = listeners.interest === "awaited" ? null : listeners.count;
    this.#delivered = wait;
  }

  /** A promise that has lost a race has settled. */
  unheard(loser: Listeners): void {
    if (this.#delivered !== undefined) this.#delivered.losers = loser.losers;
  }

  /** The handler begins a step or wait, or ends. */
  used(): void {
    if (this.#delivered !== undefined) this.#delivered.losers = [];
    this.#delivered = undefined;
  }

  /** The handler has run as far as it can. */
  reacted(): void {
    const wait = this.#delivered;
    this.#delivered = undefined;
    // In a `Promise.all` that lacks another value, a signal doesn't reach the end of its function.
    if (wait?.losers.length !== 0 || !wait.listeners.isStuck) return;
    wait.losers = wait.stretch.racers.filter((one) => !one.isSettled && one.interest === "lost");
  }

  /** The oldest spare signal of this name, which is then no longer spare. */
  takeSpare(signal: string): SignalWait["taken"] {
    const [wait] = inOrder(this.#waits.filter((one) => one.signal === signal && isSpare(one)));
    if (wait !== undefined) wait.isPassedOn = true;
    return wait?.taken;
  }

  /** Oldest first. */
  unread(): TakenSignal[] {
    return inOrder(this.#waits.filter((wait) => isSpare(wait) || isUnheard(wait)))
      .map(({ signal, taken }) => ({ name: signal, body: taken!.body }));
  }
}

function isSpare({ taken, losers, isPassedOn }: SignalWait): boolean {
  return taken !== undefined && !isPassedOn && losers.length > 0 &&
    losers.every(({ interest }) => interest === "lost");
}

function isUnheard({ taken, unheardAt, listeners, isPassedOn }: SignalWait): boolean {
  return taken !== undefined && !isPassedOn &&
    (unheardAt === undefined || unheardAt === listeners.count || listeners.isStuck);
}

function inOrder(waits: SignalWait[]): SignalWait[] {
  return waits.sort((one, other) => one.taken!.position - other.taken!.position);
}
