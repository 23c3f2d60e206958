/**
 * MiddlewareChain: calls the middleware of one attempt, the first outermost, and its handler within.
 *
 * Intuition: middleware opens something, awaits `next()`, and closes it. But a handler that is suspended, or ignores its
 * signal, never returns. So when the attempt ends first, the innermost `next()` is settled in the handler's place.
 *
 * Invariant: handler.MW1. Every `next()` settles, and resolves only if the attempt has not failed or been stopped.
 * handler.MW2. No job completes whose handler has failed unseen, or never ran, unless middleware gave it a result.
 * @module
 */
import { isPostponed, POSTPONED_NAME } from "../../actors/job/attempt/postponement.ts";
import type { HandlerContext } from "../define.ts";
import type { Middleware } from "../middleware.ts";
import type { AttemptOutcome } from "../../actors/job/attempt/attempt.ts";
import { attemptOf, noteThrown } from "./context.ts";
import { errorOf, read } from "./error_report.ts";
import { Followed } from "./followed.ts";

type Run = (ctx: HandlerContext, payload: unknown) => unknown;

const CANCELLED = { name: "AbortError", message: "the attempt was aborted: cancelled" };
const NOT_CALLED = "middleware has returned without calling next(), so the handler didn't run: " +
  "write `return next()`, or return a result in the handler's place";
const NO_ERROR = "next() takes no error: throw it to fail the attempt";

/** A call of `next()` that has not settled. */
interface Open {
  resolve(result: unknown): void;
  reject(error: unknown): void;
}

/** The option `middleware` of `owner`; throws a `TypeError` if it is no list of functions. */
export function checkedMiddleware(given: unknown, owner: string): readonly Middleware[] {
  if (given === undefined) return [];
  if (Array.isArray(given) && given.every((one) => typeof one === "function")) return [...given];
  throw new TypeError(`${owner}: \`middleware\` must be a list of functions \`(ctx, next) => …\``);
}

export class MiddlewareChain {
  readonly #middleware: readonly Middleware[];
  readonly #handler: Run;
  readonly #open = new Set<Open>();
  /** What `ctx.postpone` threw: middleware doesn't see it, and the runner does. */
  #postponement: unknown;
  /** What was returned after `ctx.continueAsNew`: it is no result, so middleware doesn't see it either. */
  #continuation: { readonly value: unknown } | undefined;
  #whole: Promise<unknown> | undefined;
  #isOver = false;

  constructor(middleware: readonly Middleware[], handler: Run) {
    this.#middleware = middleware;
    this.#handler = handler;
  }

  /** Settles as a handler does, and like a suspended one never after the attempt's end. */
  run(ctx: HandlerContext, payload: unknown): Promise<unknown> {
    const whole = this.#whole = this.#enter(0, ctx, payload);
    return new Promise((resolve, reject) => {
      whole.then((result) => {
        if (this.#isOver) return;
        if (this.#postponement !== undefined) reject(this.#postponement);
        else resolve(this.#continuation === undefined ? result : this.#continuation.value);
      }, (error) => this.#isOver || reject(error));
    });
  }

  /**
   * The attempt has ended. If middleware still waits for `next()`, that settles now (handler.MW1), and the promise tells
   * when the middleware has finished; it rejects with a new error of the middleware.
   */
  end(outcome: AttemptOutcome): Promise<unknown> | undefined {
    this.#isOver = true;
    const innermost = [...this.#open].at(-1);
    if (innermost === undefined) return undefined;
    if (isPostponed(outcome)) {
      innermost.resolve(undefined);
      return this.#whole;
    }
    const error = errorOf("error" in outcome ? outcome.error : CANCELLED);
    innermost.reject(error);
    return this.#whole?.catch((thrown) => thrown === error || Promise.reject(thrown));
  }

  async #enter(at: number, ctx: HandlerContext, payload: unknown): Promise<unknown> {
    const middleware = this.#middleware[at];
    if (middleware === undefined) return await this.#handler(ctx, payload);
    let inner: Followed | undefined;
    let misuse: Error | undefined;
    let hasReturned = false;
    const next = (argument?: unknown) => {
      if (inner !== undefined) throw new Error("middleware must call next() only once");
      if (hasReturned) misuse = new Error("next() was called after its middleware had returned");
      // Other arguments come from callers such as `startSpan(options, next)`.
      else if (argument instanceof Error) misuse = new TypeError(NO_ERROR, { cause: argument });
      inner = new Followed(misuse ? Promise.reject(misuse) : this.#next(at + 1, ctx, payload));
      return inner.promise;
    };
    let own: unknown;
    try {
      own = await middleware(ctx, next, payload);
    } finally {
      hasReturned = true;
    }
    if (misuse !== undefined) throw misuse;
    if (inner === undefined && own === undefined && !attemptOf(ctx).continues) {
      throw new Error(NOT_CALLED); // (handler.MW2)
    }
    // Middleware that doesn't await `next()` must not end the attempt early, or hide its failure (handler.MW2).
    const result = await inner?.result();
    return own === undefined ? result : own;
  }

  #next(at: number, ctx: HandlerContext, payload: unknown): Promise<unknown> {
    return new Promise((resolve, reject) => {
      // A look at `ctx.signal` would count as the handler's (handler.LR1).
      const { signal } = attemptOf(ctx);
      signal.throwIfAborted();
      if (this.#isOver) throw new Error("the attempt is over");
      const open: Open = {
        resolve: (result) => this.#open.delete(open) && resolve(result),
        reject: (error) => this.#open.delete(open) && reject(error),
      };
      this.#open.add(open);
      this.#enter(at, ctx, payload).then(
        (result) => {
          if (signal.aborted) return open.reject(signal.reason);
          if (!attemptOf(ctx).continues) return open.resolve(result);
          this.#continuation ??= { value: result };
          open.resolve(undefined);
        },
        (error) => {
          noteThrown(ctx, error);
          if (read(error, "name") !== POSTPONED_NAME) return open.reject(error);
          this.#postponement = error;
          open.resolve(undefined);
        },
      );
    });
  }
}
