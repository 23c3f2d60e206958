/**
 * CallQueue: the calls of `submit` that wait to be sent, in the order in which they were made.
 *
 * Invariants: client.Q1. A call that is retried goes before later ones that still wait. client.Q2. A call that is aborted
 * while it waits is never sent. client.Q3. A call with an order key is sent only with or after all earlier calls
 * with that key, however long their retries take.
 * @module
 */

/** Submissions of one request; the API takes 1,000. */
export const BATCH_CALLS_MAX = 500;

/** What the queue knows of a call. */
export interface QueuedCall {
  /** Its place among all calls. */
  readonly number: number;
  readonly signal: AbortSignal | undefined;
  /** Its concurrency key, whose queue may be ordered, or a name for the key of a signal or the list of an item. */
  readonly orderKey: string | undefined;
  /** The characters that it takes in a batch; infinite if it must be sent alone. */
  chars: number;
  /** Its neighbours among the unfinished calls with its order key; the queue sets them. */
  before: QueuedCall | undefined;
  after: QueuedCall | undefined;
}

/** The calls of one client. */
export class CallQueue<Call extends QueuedCall> {
  #waiting: Call[] = [];
  #isSorted = true;
  readonly #lastOfKey = new Map<string, QueuedCall>();

  /** How many calls wait. */
  get size(): number {
    return this.#waiting.length;
  }

  /** The call that has waited longest. */
  get first(): Call | undefined {
    return this.#waiting[0];
  }

  /** Tells whether a call with this order key is unfinished, be it between two attempts. */
  hasCallOf(key: string | undefined): boolean {
    return key !== undefined && this.#lastOfKey.has(key);
  }

  /** A call is made. {@link finish} must follow. */
  begin(call: Call): void {
    if (call.orderKey === undefined) return;
    call.before = this.#lastOfKey.get(call.orderKey);
    if (call.before !== undefined) call.before.after = call;
    this.#lastOfKey.set(call.orderKey, call);
  }

  /** A call waits for its first attempt, or for another. */
  add(call: Call): void {
    const waiting = this.#waiting;
    this.#isSorted &&= waiting.length === 0 || waiting[waiting.length - 1]!.number < call.number;
    waiting.push(call);
  }

  /** A call makes no further attempt, so later ones with its order key may go. Idempotent. */
  finish(call: Call): void {
    const { before, after, orderKey } = call;
    if (orderKey === undefined) return;
    call.before = call.after = undefined;
    if (before !== undefined) before.after = after;
    if (after !== undefined) after.before = before;
    else if (this.#lastOfKey.get(orderKey) === call) {
      if (before === undefined) this.#lastOfKey.delete(orderKey);
      else this.#lastOfKey.set(orderKey, before);
    }
  }

  /** Removes the calls of the next request: at least one, if any may be sent. `areAlone`: each gets its own request. */
  take(callsMax: number, charsMax: number, { areAlone = false } = {}): Call[] {
    if (!this.#isSorted) this.#waiting.sort((a, b) => a.number - b.number); // (client.Q1)
    this.#isSorted = true;
    const calls: Call[] = [];
    const held: Call[] = [];
    let followed: Set<QueuedCall> | undefined;
    let seen = 0;
    for (let chars = 0; seen < this.#waiting.length && calls.length < callsMax; seen++) {
      const call = this.#waiting[seen]!;
      if (call.signal?.aborted) continue; // (client.Q2)
      if (call.before !== undefined && !followed?.has(call.before)) { // (client.Q3)
        held.push(call);
        continue;
      }
      chars += call.chars;
      if (calls.length > 0 && chars > charsMax) break;
      calls.push(call);
      if (call.after !== undefined && !areAlone) (followed ??= new Set()).add(call);
    }
    this.#waiting = held.concat(this.#waiting.slice(seen));
    return calls;
  }
}
