/**
 * LostRaces: notices a wait that may have lost a race which can't be seen, as inside a function or a `Promise.all`.
 *
 * Intuition: such a wait looks like one that runs in the background, which is right. So usually only the job's log says
 * that its signal seems lost. But a handler of 0.10.0 without `strict` gave that signal to the next wait. Nothing tells
 * whether a job that such a library began relies on that, so that job is held.
 * @module
 */
import { keyOf } from "../../actors/job/attempt/keys.ts";
import {
  type StoredWaits,
  waitId,
  type WaitKey,
  type WaitOutcome,
} from "../../actors/job/attempt/waits.ts";
import { JSON, Map } from "../attempt/primordials.ts";
import { type ReplayMismatchError, revivedWait, takenByLoser } from "../replay/mismatches.ts";
import type { DeliveryQueue } from "./delivery_queue.ts";
import type { Listeners } from "./watched.ts";

/** One `waitFor` or `sleep`. */
export interface Racer {
  readonly key: WaitKey;
  /** Undefined: it is a sleep. */
  readonly signal: string | undefined;
  readonly takesKeyless: boolean;
  /** Its outcome is stored. */
  readonly hasEnded: boolean;
  readonly listeners: Listeners;
}

export interface LostRaceParts {
  readonly deliveries: DeliveryQueue;
  readonly log: (line: string) => void;
  /** Holds the job, unless an operator has accepted this. */
  readonly doubt: (mismatch: ReplayMismatchError) => void;
}

/** A signal that went to a wait from which the handler had gone on. */
interface Stray extends Pick<WaitOutcome, "signalKey" | "byKey"> {
  readonly wait: Racer;
  /** The number of results that the handler had got when it called that wait. */
  readonly given: number;
}

export class LostRaces {
  readonly #parts: LostRaceParts;
  readonly #stored: Pick<StoredWaits, "isLoose" | "lost">;
  /** The waits for signals, with the number of results that the handler had got when it called each. */
  readonly #pending = new Map<Racer, number>();
  /** The waits that are stored as lost. */
  readonly #lost: Racer[] = [];
  /** The one that the handler has just got, and the steps and waits that it had begun before. */
  #delivered: { readonly stray: Stray; readonly uses: number } | undefined;
  /** Those that the handler has done nothing with. */
  #unused: Stray[] = [];
  readonly #logged = new Set<string>();

  constructor(stored: StoredWaits | undefined, parts: LostRaceParts) {
    this.#stored = stored ?? {};
    this.#parts = parts;
  }

  begin(wait: Racer): void {
    if (this.#stored.lost?.includes(waitId(wait.key))) this.#lost.push(wait);
    if (wait.signal === undefined) return;
    this.#pending.set(wait, this.#parts.deliveries.given);
    const strays = this.#unused.filter((one) => one.wait.signal === wait.signal);
    if (this.#stored.isLoose) {
      for (const stray of strays) if (misses(wait, stray)) this.#doubt(stray);
    } else if (strays.length > 0) {
      this.#unused = this.#unused.filter((one) => !strays.includes(one));
      this.#tell(wait.signal);
    }
  }

  deliver(wait: Racer, { result, signalKey, byKey }: WaitOutcome): void {
    const { givenAtLastUse, uses } = this.#parts.deliveries;
    const given = this.#pending.get(wait);
    this.#pending.delete(wait);
    if (given === undefined || result === undefined || givenAtLastUse <= given) return;
    const { interest, races } = wait.listeners;
    if (this.#stored.isLoose ? interest !== "none" : races.length === 0) {
      this.#delivered = { stray: { wait, given, signalKey, byKey }, uses };
    }
  }

  /** The handler has run as far as it can. */
  reacted(): void {
    const { stray, uses } = this.#delivered ?? {};
    this.#delivered = undefined;
    if (stray === undefined || uses !== this.#parts.deliveries.uses) return;
    const { wait } = stray;
    const rivals = [...this.#pending].filter(([{ signal }]) => signal === wait.signal);
    if (this.#stored.isLoose) {
      const isMissed = rivals.some(([one, given]) =>
        given > stray.given && one.listeners.interest !== "lost" && misses(one, stray)
      );
      if (isMissed) this.#doubt(stray);
    } else if (takesAny(wait) && rivals.some(([one]) => takesAny(one))) {
      return this.#tell(wait.signal!);
    }
    this.#unused.push(stray);
  }

  /** The replay is where its job was suspended. A sleep that wakes nothing but its race does no harm. */
  resumes(): void {
    const revived = this.#lost.filter(({ signal, listeners }) =>
      listeners.interest === "awaited" && (signal !== undefined || listeners.derived.length > 0)
    );
    for (const { key } of revived) this.#parts.doubt(revivedWait(key));
  }

  /** The handler has returned. Unread signals would go to its next run, or to the next job of its unique key. */
  returned({ continues }: { readonly continues: boolean }): void {
    if (!this.#stored.isLoose) return;
    for (const stray of this.#unused) if (continues || stray.byKey) this.#doubt(stray);
  }

  #doubt({ wait }: Stray): void {
    this.#parts.doubt(takenByLoser(wait.key, wait.signal!));
  }

  #tell(signal: string): void {
    if (this.#logged.has(signal) || this.#parts.deliveries.isReplaying) return;
    this.#logged.add(signal);
    this.#parts.log(
      `the signal ${JSON.stringify(signal)} went to an earlier waitFor, and the handler did ` +
        "nothing with it. If that wait has lost a race, give it directly to the race, or use its " +
        "timeout",
    );
  }
}

/** Tells whether it takes signals without a key. */
function takesAny({ key, takesKeyless }: Racer): boolean {
  return takesKeyless || keyOf(key.name) === undefined;
}

/** Tells whether a wait for its name still lacks a signal, and could have taken this one. */
function misses(wait: Racer, { signalKey }: Stray): boolean {
  if (wait.hasEnded) return false;
  return signalKey === "" ? takesAny(wait) : [undefined, keyOf(wait.key.name)].includes(signalKey);
}
