/**
 * KeyLines: lets the submissions of each key wait in a line, from which they go in rounds, one round at a time.
 *
 * Invariant: submit.KL1. When one fails, those behind it fail too, so that they can be repeated in their order.
 * @module
 */
import { errorOf, Fault } from "../../../runtime/fault.ts";
import { WRITES_PENDING_MAX } from "../../../runtime/limits.ts";
import { Refused } from "../../refused.ts";
import type { SubmitOutcome } from "../service.ts";
import type { SubmissionDeps } from "./needs.ts";

/** A submission that waits for its round. */
export interface Waiting {
  readonly deps: SubmissionDeps;
  readonly answer: PromiseWithResolvers<SubmitOutcome>;
}

/** The rounds of one key. They take the submissions that they answer out of the line. */
export interface Rounds {
  /** How many of the waiting submissions the present round is about. */
  readonly sent: number;
  round(): Promise<void>;
}

export interface KeyLinesOptions<Request> {
  /** What the submissions are, such as "items". */
  readonly plural: string;
  /** The message for those behind a failure. */
  readonly whyBehind: string;
  readonly roundsOf: (hash: string, waiting: Request[]) => Rounds;
}

/** It holds nothing for a key without submissions under way. */
export class KeyLines<Request extends Waiting> {
  readonly #waiting = new Map<string, Request[]>();
  /** Keys that failed a moment ago: calls that were on their way here are behind the failure, too. */
  readonly #failures = new Map<string, Error>();
  #count = 0;

  constructor(private readonly options: KeyLinesOptions<Request>) {}

  /** Rejects with a `Fault`, or with `Refused`. */
  submit(hash: string, request: Request): Promise<SubmitOutcome> {
    if (this.#count >= WRITES_PENDING_MAX && !this.#failures.has(hash)) {
      const message = `${this.#count} ${this.options.plural} are waiting for the store`;
      this.#fail(request.deps, hash, new Fault("store.apply", "overloaded", { message }));
    }
    if (this.#failures.has(hash)) return Promise.reject(this.#failures.get(hash));
    this.#count++;
    const waiting = this.#waiting.get(hash);
    if (waiting !== undefined) waiting.push(request);
    else void this.#work(hash, [request]);
    return request.answer.promise.finally(() => this.#count--);
  }

  async #work(hash: string, waiting: Request[]): Promise<void> {
    const [{ deps }] = waiting as [Request];
    this.#waiting.set(hash, waiting);
    const rounds = this.options.roundsOf(hash, waiting);
    try {
      while (waiting.length > 0) await rounds.round();
    } catch (error) {
      const behind = error instanceof Refused
        ? error
        : new Fault("job.submit", "overloaded", { message: this.options.whyBehind, cause: error });
      waiting.forEach(({ answer }, at) => answer.reject(at < rounds.sent ? error : behind)); // (submit.KL1)
      this.#fail(deps, hash, errorOf(behind));
    }
    this.#waiting.delete(hash);
  }

  #fail({ clock }: SubmissionDeps, hash: string, error: Error): void {
    this.#failures.set(hash, error);
    clock.after(0, () => this.#failures.delete(hash));
  }
}
