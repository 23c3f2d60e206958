/**
 * HandlerCall: the call of an attempt's middleware and handler, and what listeners are to learn of it.
 * @module
 */
import { AsyncResource } from "node:async_hooks";
import type { HandlerContext } from "../../../handler/define.ts";
import type { AttemptOutcome } from "../../../actors/job/attempt/attempt.ts";
import type { ErrorReport } from "../../../actors/job/attempt/error.ts";
import { MiddlewareChain } from "../../../handler/attempt/middleware_chain.ts";
import type { Ending } from "../../../handler/inline_runner.ts";
import type { Attempt } from "./protocol.ts";
import type { Settings } from "./settings.ts";
import { inJobSpan } from "./spans.ts";

export class HandlerCall {
  readonly attempt: Attempt;
  /** Set when it begins. The async context is the handler's, with what middleware has put into it. */
  begun:
    | { readonly ctx: HandlerContext; readonly payload: unknown; context: AsyncResource }
    | undefined;
  ending: Ending | undefined;
  /** Set if it has timed out. */
  timeout: ErrorReport | undefined;
  /** It was told to stop because its job's `sla.cancelAfter` has run out. */
  isPastDeadline = false;
  /** Set if the application traces its handler. */
  endSpan: (() => void) | undefined;
  readonly #settings: Settings;
  #chain: MiddlewareChain | undefined;

  constructor(attempt: Attempt, settings: Settings) {
    this.attempt = attempt;
    this.#settings = settings;
  }

  run(ctx: HandlerContext, payload: unknown): unknown {
    const { handlers, fallback, middleware } = this.#settings;
    const begun = this.begun = { ctx, payload, context: new AsyncResource("OrreryCall") };
    const callHandler = () => {
      const { name } = this.attempt;
      const run = handlers.get(name)?.run ?? fallback;
      if (run === undefined) throw new Error(`this worker has no handler "${name}"`);
      if (middleware.length > 0) begun.context = new AsyncResource("OrreryCall");
      return run(ctx, payload);
    };
    if (middleware.length > 0) this.#chain = new MiddlewareChain(middleware, callHandler);
    const run = () => this.#chain === undefined ? callHandler() : this.#chain.run(ctx, payload);
    return inJobSpan(this.attempt, run, (end) => this.endSpan = end);
  }

  /** The attempt has ended. Returns a promise while its middleware has yet to finish. */
  end(outcome: AttemptOutcome, ending: Ending): Promise<unknown> | undefined {
    this.ending = ending;
    if (outcome.kind === "timeout") this.timeout = outcome.error;
    return this.#chain?.end(outcome);
  }
}
