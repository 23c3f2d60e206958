/**
 * TakenSignals: finds the signals that an attempt's waits have taken, but that its handler never got.
 * @module
 */
import type { TakenSignal } from "../../actors/job/attempt/attempt.ts";
import type { Listeners } from "./watched.ts";

/** One `waitFor`. */
export interface SignalWait {
  readonly signal: string;
  readonly listeners: Listeners;
  /** The signal that it has taken, if any. */
  taken?: Omit<TakenSignal, "name"> & { readonly position: number };
  /** Set by the delivery: `count` of its listeners if nobody awaited it, otherwise null. */
  unheardAt?: number | null;
  /** The handler has gone on while a library was waiting for it. */
  isLeftInLibrary?: boolean;
}

export class TakenSignals {
  readonly #waits: SignalWait[] = [];

  begin(wait: SignalWait): SignalWait {
    this.#waits.push(wait);
    return wait;
  }

  deliver(wait: SignalWait): void {
    const { listeners } = wait;
    wait.unheardAt = listeners.interest === "awaited" ? null : listeners.count;
  }

  /** The handler begins a step or wait, or ends. */
  used(): void {
    for (const wait of this.#waits) {
      wait.isLeftInLibrary ||= wait.listeners.isInLibrary && wait.unheardAt === undefined;
    }
  }

  /** Tells whether a wait for this signal may have lost the race of a library. */
  mayHaveLostUnseen(signal: string): boolean {
    return this.#waits.some((wait) =>
      wait.signal === signal && wait.isLeftInLibrary && wait.listeners.awaits === 0
    );
  }

  /** Oldest first. */
  unread(): TakenSignal[] {
    return this.#waits.filter(isUnheard)
      .sort((one, other) => one.taken!.position - other.taken!.position)
      .map(({ signal, taken }) => {
        const { position: _, ...content } = taken!;
        return { name: signal, ...content };
      });
  }
}

function isUnheard({ taken, unheardAt, listeners }: SignalWait): boolean {
  return taken !== undefined && (unheardAt === undefined || unheardAt === listeners.count);
}
