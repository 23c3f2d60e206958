/**
 * Permits: those that one program's branches have of the limiters, and whether all come back.
 *
 * A permit that is lost is taken back after a while, so that only the program which has lost it fails the test.
 * @module
 */
import { pause } from "../../support/eventually.ts";
import type { Asker } from "./world.ts";

/** A branch has a few steps. Many leases pass in this time, so it is not just slow. */
const LOST_AFTER_MS = 30_000;
const LOOK_MS = 250;

interface Held {
  readonly permit: number;
  readonly asker: Asker;
}

export class Permits {
  #isAnyLost = false;
  readonly #held = new Set<Held>();

  /** Resolves when the permit is given back or lost. */
  async hold(permit: number, asker: Asker): Promise<void> {
    const held = { permit, asker };
    this.#held.add(held);
    for (let ms = 0; ms < LOST_AFTER_MS && this.#held.has(held) && !asker.hasEnded; ms += LOOK_MS) {
      await pause(LOOK_MS);
    }
    if (this.#held.delete(held) && !asker.wasKilled) this.#isAnyLost = true;
  }

  free(permit: number, asker: Asker): void {
    for (const held of this.#held) {
      if (held.permit === permit && held.asker === asker) this.#held.delete(held);
    }
  }

  /** Waits until no permit is held. */
  async isAnyLost(): Promise<boolean> {
    while (this.#held.size > 0) await pause(LOOK_MS);
    return this.#isAnyLost;
  }
}
