/**
 * BatchOrder: keeps the order of a client's batches when it sends one before the last is answered.
 *
 * Intuition: two requests take two connections, so the second may arrive first, or at another node. A batch therefore
 * names the one before it, and begins only when that one has begun here. If that doesn't happen within moments, nothing
 * of it is accepted, and the client sends it again after the answer to the first.
 * @module
 */
import type { Clock } from "../../../runtime/clock.ts";
import { invalid } from "../../http/problem.ts";
import type { RequestHeader } from "../../http/request_headers.ts";
import { BATCH_NAMES_MAX, BATCH_WAIT_MS } from "../../limits.ts";

export const BATCH_NAME_CHARS_MAX = 100;

/** Lets a batch follow a single submission. */
export const BATCH_NAME: RequestHeader<string | null> = {
  description: "a unique name for this request, for `after` of a following POST /jobs/batch",
  read(headers) {
    const name = headers.get("batch-name");
    if (name === null || name.length <= BATCH_NAME_CHARS_MAX) return name;
    const message = `must be at most ${BATCH_NAME_CHARS_MAX} characters`;
    return invalid([{ path: "Batch-Name", message }]);
  },
};

/** One for each gateway. */
export class BatchOrder {
  /** The latest batches that have begun, and those before them. Forgetting one only costs its client a round trip. */
  #begun = new Set<string>();
  #begunEarlier = new Set<string>();
  readonly #followers = new Map<string, () => void>();

  constructor(private readonly clock: Pick<Clock, "after">) {}

  /** All submissions of the batch `name` are under way, or will be before the caller next awaits. */
  begun(name: string): void {
    if (this.#begun.size >= BATCH_NAMES_MAX) {
      [this.#begunEarlier, this.#begun] = [this.#begun, new Set()];
    }
    this.#begun.add(name);
    this.#followers.get(name)?.();
  }

  /** Tells whether the batch `name` has begun, or does so within `BATCH_WAIT_MS`. */
  hasBegun(name: string): boolean | Promise<boolean> {
    if (this.#begun.has(name) || this.#begunEarlier.has(name)) return true;
    if (this.#followers.has(name)) return false;
    return new Promise((resolve) => {
      const end = (hasBegun: boolean) => {
        timer.cancel();
        this.#followers.delete(name);
        resolve(hasBegun);
      };
      const timer = this.clock.after(BATCH_WAIT_MS, () => end(false));
      this.#followers.set(name, () => end(true));
    });
  }
}
