/**
 * Pacer: lets long work share the thread, so that a node keeps answering requests and renewing its lease.
 *
 * Intuition: `await` alone doesn't let the event loop turn. So work asks its pacer between two items, and waits for a
 * later turn when it has had the thread for a slice of time. Short work never waits.
 *
 * Invariant: all pacers of a clock wait in one line, and one of them goes on in each turn.
 * @module
 */
import type { Clock } from "./clock.ts";

/** How long work keeps the thread before it pauses, ms. */
export const SLICE_MS = 20;
/** Not 0: Deno runs dozens of such turns in a row before it looks at its sockets. */
export const PAUSE_MS = 1;

type PacerClock = Pick<Clock, "isManual" | "monotonicMs" | "after">;

/** Resolves in the turn of the last one in each line. */
const lastTurns = new WeakMap<PacerClock, Promise<void>>();

/** One for each piece of work, such as a request. */
export class Pacer {
  #sliceEndMs: number;

  constructor(private readonly clock: PacerClock) {
    this.#sliceEndMs = clock.monotonicMs() + SLICE_MS;
  }

  /** A promise means: wait for it before the next item. */
  pause(): Promise<void> | undefined {
    const { clock } = this;
    if (clock.isManual || clock.monotonicMs() < this.#sliceEndMs) return undefined;
    const turn = Promise.resolve(lastTurns.get(clock))
      .then(() => new Promise<void>((resume) => clock.after(PAUSE_MS, resume)));
    lastTurns.set(clock, turn);
    return turn.then(() => void (this.#sliceEndMs = clock.monotonicMs() + SLICE_MS));
  }

  /** As `Array.from(items, make)`, with pauses. A promise only if there was one. */
  map<Item, Made>(items: Iterable<Item>, make: (item: Item) => Made): Made[] | Promise<Made[]> {
    const iterator = items[Symbol.iterator]();
    const made: Made[] = [];
    const goOn = (): Made[] | Promise<Made[]> => {
      for (let next; !(next = iterator.next()).done;) {
        made.push(make(next.value));
        const pause = this.pause();
        if (pause !== undefined) return pause.then(goOn);
      }
      return made;
    };
    return goOn();
  }
}
