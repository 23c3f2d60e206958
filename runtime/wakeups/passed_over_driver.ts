/**
 * PassedOver: the actors with keys that a read or a wake-up has left out, and that may still be due.
 *
 * Intuition: one that was in memory only to answer a question leaves without a commit, so nothing announces it. Rescans
 * would find it soon only in a lane without a key.
 * @module
 */
import type { Clock, Timer } from "../clock.ts";
import type { ActorId } from "../ids.ts";
import { STORE_RETRY_MIN_MS } from "../limits.ts";
import { type DueEntry, hasKey } from "../snapshot.ts";

export interface PassedOverOptions {
  readonly clock: Pick<Clock, "after">;
  /** False while a read would leave it out again. */
  readonly isWanted: (id: ActorId) => boolean;
  readonly readAgain: (lanes: readonly string[]) => void;
}

export class PassedOver {
  /** Their lanes. */
  readonly #actors = new Map<ActorId, string>();
  #timer: Timer | undefined;
  #isClosed = false;

  constructor(private readonly options: PassedOverOptions) {}

  add({ id, lane }: DueEntry): void {
    if (!hasKey(lane) || this.#isClosed) return;
    this.#actors.set(id, lane);
    this.#timer ??= this.options.clock.after(STORE_RETRY_MIN_MS, this.#check);
  }

  /** These actors are no longer due. */
  delete(ids: readonly ActorId[]): void {
    if (this.#actors.size > 0) { for (const id of ids) this.#actors.delete(id); }
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  readonly #check = (): void => {
    const { clock, isWanted, readAgain } = this.options;
    const back = [...this.#actors].filter(([id]) => isWanted(id));
    this.delete(back.map(([id]) => id));
    this.#timer = this.#actors.size > 0 ? clock.after(STORE_RETRY_MIN_MS, this.#check) : undefined;
    if (back.length > 0) readAgain(back.map(([, lane]) => lane));
  };
}
