/**
 * Turns: lets so many callers in at once, in the order in which they came.
 * @module
 */
export class Turns {
  readonly #waiting: (() => void)[] = [];

  constructor(private free: number) {}

  async during<Result>(work: () => Promise<Result>): Promise<Result> {
    if (this.free > 0) this.free--;
    else await new Promise<void>((begin) => this.#waiting.push(begin));
    try {
      return await work();
    } finally {
      const next = this.#waiting.shift();
      if (next === undefined) this.free++;
      else next();
    }
  }
}
