/**
 * StepNeighbours: notes, for a step that an attempt reports as running, the first step whose result it can't have seen.
 *
 * Intuition: a handler gets a result only when it is stored. So a step that the node hears of before then doesn't
 * depend on it. Their times can't tell that if the stored one took a millisecond. A rerun needs to know,
 * and a worker need not record it.
 * @module
 */
import type { KeptStep } from "../actors/job/attempt/attempt.ts";
import type { BegunReport } from "../actors/job/attempt/step_starts.ts";
import type { StepTry } from "../actors/job/attempt/waits.ts";
import { keyOfTry, tryOf } from "./history.ts";

/** For one attempt. */
export class StepNeighbours {
  /** The results that are being stored, oldest first. */
  readonly #storing = new Set<StepTry>();
  /** By running try. Null: it is the next result that is reported. */
  readonly #firstUnseen = new Map<string, StepTry | null>();

  /** These are all the attempt's tries that have begun and aren't stored. */
  heardOf(begun: readonly BegunReport[]): void {
    const [oldest = null] = this.#storing;
    for (const { name, turn, try: tries = 1, error } of begun) {
      const key = keyOfTry([name, turn, tries]);
      if (error === undefined && !this.#firstUnseen.has(key)) this.#firstUnseen.set(key, oldest);
    }
  }

  /** Stores a try with `write`, which gets the neighbour beside which it has begun, if one is known. */
  async store(
    step: KeptStep,
    write: (beside: StepTry | undefined) => Promise<void>,
  ): Promise<void> {
    const own = tryOf(step);
    const beside = this.#firstUnseen.get(keyOfTry(own)) ?? undefined;
    this.#firstUnseen.delete(keyOfTry(own));
    // A handler may get an error long before that is stored.
    if (step[3]?.error !== undefined) return await write(beside);
    for (const [key, first] of this.#firstUnseen) this.#firstUnseen.set(key, first ?? own);
    this.#storing.add(own);
    try {
      await write(beside);
    } finally {
      this.#storing.delete(own);
    }
  }
}
