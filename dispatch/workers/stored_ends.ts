/**
 * StoredEnds: what the latest ends that workers reported have made of their jobs, for a worker whose answer was lost.
 *
 * Intuition: a job doesn't keep the tokens of its earlier attempts, so only the node that supervised one can tell a
 * repeated end from a late one. It keeps them by number, not by time, which needs no timers.
 * @module
 */
import type { EndAnswer } from "./protocol.ts";

/** At least so many completions are kept, and as many other ends; at most twice as many. */
const ENDS_KEPT = 5_000;

export interface StoredEnd {
  readonly workerId: string;
  readonly queue: string;
  readonly answer: EndAnswer;
}

/** The newer and the older ends, by the token that their worker has. */
type Generations = [Map<string, StoredEnd>, Map<string, StoredEnd>];

/** One per node. */
export class StoredEnds {
  /** Apart, so that a flood of them doesn't displace a failure. */
  readonly #completions: Generations = [new Map(), new Map()];
  readonly #others: Generations = [new Map(), new Map()];

  add(token: string, end: StoredEnd): void {
    const kept = end.answer.state === "completed" ? this.#completions : this.#others;
    if (kept[0].size >= ENDS_KEPT) [kept[0], kept[1]] = [new Map(), kept[0]];
    kept[0].set(token, end);
  }

  get(token: string): StoredEnd | undefined {
    return endIn(this.#completions, token) ?? endIn(this.#others, token);
  }
}

function endIn(kept: Generations, token: string): StoredEnd | undefined {
  return kept[0].get(token) ?? kept[1].get(token);
}
