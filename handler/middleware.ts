/**
 * The type of middleware, which workers and the test node take.
 * @module
 */
import type { HandlerContext } from "./define.ts";

/**
 * Runs around each attempt. `next()` calls the rest of the middleware and the handler, and resolves with its result,
 * which stands unless the middleware returns another. It rejects if the handler throws or `ctx.signal` has aborted, and
 * resolves with undefined if the job is suspended, is postponed or continues as new. Middleware that doesn't call it must
 * return a result, throw or postpone.
 */
export type Middleware = (
  ctx: HandlerContext,
  next: () => Promise<unknown>,
  payload: unknown,
) => unknown;
