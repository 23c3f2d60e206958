/**
 * TakenSignals: finds the signals that an attempt's waits have taken, but that its handler never got.
 *
 * A `waitFor` inside an `async` function stays awaited when that function loses a race, so it takes the next signal. That
 * shows when the signal is delivered: the handler begins nothing, and only the loser comes closer to its end. Such a
 * signal is spare, and the next `waitFor` of its name gets it, unless the loser ends without a value: then it was there for
 * what it does with the signal. Every replay finds the same, so nothing is stored.
 * @module
 */
import { behavesAs } from "../../runtime/compat_driver.ts";
import type { TakenSignal } from "../../actors/job/attempt/attempt.ts";
import type { SyncSection } from "./combinators.ts";
import { signalOfLoser, type Warn } from "./warnings.ts";
import type { Listeners } from "../waits/watched.ts";

/** One `waitFor`. */
export interface SignalWait {
  readonly signal: string;
  readonly listeners: Listeners;
  readonly section: SyncSection;
  /** The signal that it has taken, if any. */
  taken?: {
    readonly body: string;
    readonly position: number;
    readonly signalKey?: string | undefined;
    readonly byKey?: true | undefined;
  };
  /** Set by the delivery: `count` of its listeners if nobody awaited it, otherwise null. */
  unheardAt?: number | null;
  /** The promises that have lost a race, and that its signal went to. */
  losers: readonly Listeners[];
  /** One of them has ended without a value. */
  isUsed?: boolean;
  /** The handler has gone on while a library was waiting for it. */
  isLeftInLibrary?: boolean;
  /** Another wait has its signal now. */
  isPassedOn?: true;
}

export class TakenSignals {
  readonly #waits: SignalWait[] = [];
  /** The wait whose signal the handler is reacting to. */
  #delivered: SignalWait | undefined;

  constructor(private readonly warn: Warn) {}

  begin(wait: Pick<SignalWait, "signal" | "listeners" | "section">): SignalWait {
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
  unheard(loser: Listeners, value: unknown): void {
    const wait = this.#delivered;
    if (wait === undefined) return;
    wait.losers = loser.losers;
    wait.isUsed ||= value === undefined && !behavesAs("0.4");
  }

  /** The handler begins a step or wait, or ends. */
  used(): void {
    for (const wait of this.#waits) {
      wait.isLeftInLibrary ||= wait.listeners.isInLibrary && wait.unheardAt === undefined;
    }
    if (this.#delivered !== undefined) this.#delivered.losers = [];
    this.#delivered = undefined;
  }

  /** The handler has run as far as it can. */
  reacted(): void {
    const wait = this.#delivered;
    this.#delivered = undefined;
    // In a `Promise.all` that lacks another value, a signal doesn't reach the end of its function.
    if (wait?.losers.length !== 0 || !wait.listeners.isStuck) return;
    wait.losers = wait.section.racers.filter((one) => !one.isSettled && one.interest === "lost");
  }

  /** Tells whether a wait for this signal may have lost the race of a library. */
  mayHaveLostUnseen(signal: string): boolean {
    return this.#waits.some((wait) =>
      wait.signal === signal && wait.isLeftInLibrary && wait.listeners.awaits === 0
    );
  }

  /** The oldest spare signal of this name, which is then no longer spare. A strict one must have this key (waits.SK1). */
  takeSpare(signal: string, key = ""): SignalWait["taken"] {
    const lost = inOrder(
      this.#waits.filter((one) =>
        one.signal === signal && isWithLoser(one) && (one.taken!.signalKey ?? key) === key
      ),
    );
    const wait = lost.find(({ isUsed }) => !isUsed && !behavesAs("0.3"));
    if (lost.length > 0) this.warn(signalOfLoser(signal, { isPassedOn: wait !== undefined }));
    if (wait !== undefined) wait.isPassedOn = true;
    return wait?.taken;
  }

  /** Oldest first. */
  unread(): TakenSignal[] {
    return inOrder(
      this.#waits.filter((wait) => isWithLoser(wait) && !wait.isUsed || isUnheard(wait)),
    )
      .map(({ signal, taken }) => {
        const { position: _, ...content } = taken!;
        return { name: signal, ...content };
      });
  }
}

function isWithLoser({ taken, losers, isPassedOn }: SignalWait): boolean {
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
