/**
 * Leaver: a handler whose jobs end while their children or undos are at work.
 * @module
 */
import type { HandlerContext } from "../../handler/define.ts";
import { LEAVER } from "../plans/winding_down.ts";

/** Programs that only children run. */
const BOOKS_AND_WAITS = -1;

/** The job's number chooses what it does. */
export async function leave(ctx: HandlerContext, number: number): Promise<void> {
  const retry = { attempts: 2, base: 100 };
  switch (number % 6) {
    case 0:
      await ctx.step("book", () => 1, { undo: { name: "work", retry } });
      // Its undo names the job's own key, if it has one.
      await ctx.step("pay", () => 2, { undo: { name: "flaky", retry, ...keyOf(ctx) } });
      throw Object.assign(new Error("declined"), { retryable: false });
    case 1:
      return void await Promise.race([ctx.call("stubborn", null, { retry }), ctx.sleep(200)]);
    case 2:
      // The child completes, and leaves a child of its own.
      return void await ctx.call(LEAVER, 1, { retry });
    case 3:
      return void await Promise.race([
        ctx.call(LEAVER, BOOKS_AND_WAITS, { retry }),
        ctx.sleep(300),
      ]);
    case 4:
      await Promise.race([ctx.callEach("slow", [1, 2, 3], { retry }), ctx.sleep(300)]);
      throw Object.assign(new Error("too slow"), { retryable: false });
    case 5:
      return void await Promise.race([
        ctx.call("work", null, { retry, undo: { name: "work", retry } }),
        ctx.sleep(600),
      ]);
    case BOOKS_AND_WAITS:
      await ctx.step("book", () => 1, { undo: { name: LEAVER, retry } });
      await ctx.sleep("1h");
  }
}

function keyOf({ queue, concurrencyKey }: HandlerContext) {
  return concurrencyKey ? { queue, concurrencyKey } : {};
}
