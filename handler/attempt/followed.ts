/**
 * Followed: hands out a promise, and tells later whether anybody has caught its rejection.
 *
 * Intuition: `await` calls the `then` of a subclass of `Promise`, as `catch` and `finally` do. So the last promise of
 * each chain is known, and a rejection is caught if none of those rejects.
 * @module
 */

class ChainedPromise extends Promise<unknown> {
  onThen: ((from: ChainedPromise, to: ChainedPromise) => void) | undefined;

  override then<Value = unknown, Caught = never>(
    onValue?: ((value: unknown) => Value | PromiseLike<Value>) | null,
    onError?: ((error: unknown) => Caught | PromiseLike<Caught>) | null,
  ): Promise<Value | Caught> {
    const next = super.then(onValue, onError);
    this.onThen?.(this, next as Promise<unknown> as ChainedPromise);
    return next;
  }
}

const { then } = Promise.prototype;

export class Followed {
  /** Settles as the source does. */
  readonly promise: Promise<unknown>;
  readonly #source: Promise<unknown>;
  /** The last promise of each chain. */
  readonly #ends = new Set<ChainedPromise>();
  #hasFailed = false;

  constructor(source: Promise<unknown>) {
    this.#source = source;
    source.catch(() => this.#hasFailed = true);
    this.promise = this.#add(new ChainedPromise((resolve, reject) => source.then(resolve, reject)));
  }

  /** The source's value. Rejects if the source does later, or has and nobody caught that. */
  async result(): Promise<unknown> {
    if (!this.#hasFailed) return await this.#source;
    await Promise.all([...this.#ends]);
  }

  #add(chained: ChainedPromise): ChainedPromise {
    this.#ends.add(chained);
    chained.onThen = (from, to) => {
      this.#ends.delete(from);
      this.#add(to);
    };
    // `result` reports it, so it is no unhandled rejection.
    this.#source.catch(() => void then.call(chained, undefined, () => {}));
    return chained;
  }
}
