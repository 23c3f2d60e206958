/**
 * DeadLetters: undeliverable messages, all counted and the latest kept.
 *
 * Invariant: supervision.D1. `total` counts every letter; only the latest `DEAD_LETTERS_KEPT_MAX` can be read.
 * @module
 */
import type { ActorId } from "../ids.ts";
import { DEAD_LETTERS_KEPT_MAX } from "../limits.ts";

/** One undeliverable message. Without its content: payloads may hold secrets. */
export interface DeadLetter {
  readonly actor: ActorId;
  /** The message's kind, e.g. `ended`. */
  readonly message: string;
  readonly reason: "poison" | "stopped" | "mailbox-full" | "no-such-actor";
  /** The actor's error, if it threw. */
  readonly error: string | null;
  /** Wall clock, ms. */
  readonly atMs: number;
}

/** One per node. */
export class DeadLetters {
  readonly #kept: DeadLetter[] = [];
  #total = 0;

  constructor(private readonly listener: (letter: DeadLetter) => void) {}

  /** Adds a dead letter and notifies the listener (supervision.D1). */
  add(letter: DeadLetter): void {
    this.#total++;
    this.#kept.push(letter);
    if (this.#kept.length > DEAD_LETTERS_KEPT_MAX) this.#kept.shift();
    this.listener(letter);
  }

  /** Dead letters since the start of this process. */
  get total(): number {
    return this.#total;
  }

  /** The latest dead letters, oldest first. */
  latest(): readonly DeadLetter[] {
    return this.#kept;
  }
}
