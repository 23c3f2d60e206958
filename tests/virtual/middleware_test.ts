/** What middleware sees of each way in which an attempt ends, and what it can change. */
import assert from "node:assert/strict";
import type { Middleware } from "../../actors/executor/middleware.ts";
import type { HandlerContext } from "../../mod.ts";
import { createTestNode } from "../../testing.ts";

/** Runs one job with one attempt; returns its result, or the name of its error. */
async function outcomeOf(run: (ctx: HandlerContext) => unknown, ...middleware: Middleware[]) {
  const handlers = [{ name: "job", timeout: "1m", retry: { attempts: 1 }, run }];
  const { client } = createTestNode({ handlers, middleware, patienceMs: 5 });
  const { result, error } = await (await client.submit("job", "payload")).ended();
  return error?.name ?? result;
}

/** Notes its begin, and how its `next()` has settled. */
function noting(name: string, seen: string[]): Middleware {
  return async (_ctx, next, payload) => {
    seen.push(`${name} ${payload}`);
    try {
      seen.push(`${name} got ${await next()}`);
    } catch (error) {
      seen.push(`${name} caught ${(error as Error).name}`);
      throw error;
    }
  };
}

const fails = () => Promise.reject(new RangeError("no"));

Deno.test("middleware unwinds from the inside, however the attempt ends (executor.MW1)", async () => {
  let calls = 0;
  const cases: [(ctx: HandlerContext) => unknown, unknown, string[]][] = [
    [() => 7, 7, ["got 7"]],
    [fails, "RangeError", ["caught RangeError"]],
    [(ctx) => ctx.sleep("1d").then(() => 7), 7, ["got undefined", "got 7"]],
    [(ctx) => calls++ > 0 ? 7 : ctx.postpone("1d"), 7, ["got undefined", "got 7"]],
    [() => new Promise(() => {}), "TimeoutError", ["caught TimeoutError"]],
    [({ signal }) => new Promise((end) => signal.onabort = end), "TimeoutError", [
      "caught AbortError",
    ]],
  ];
  for (const [run, outcome, ends] of cases) {
    const seen: string[] = [];
    assert.equal(await outcomeOf(run, noting("a", seen), noting("b", seen)), outcome);
    assert.deepEqual(
      seen,
      ends.flatMap((end) => ["a payload", "b payload", `b ${end}`, `a ${end}`]),
    );
  }
});

Deno.test("middleware can replace the result, the error or the handler, but not lose them by mistake", async () => {
  let calls = 0;
  const cases: [() => unknown, Middleware, unknown][] = [
    [() => 7, async (_ctx, next) => [await next()], [7]],
    [fails, (_ctx, next) => next().catch(() => "saved"), "saved"],
    [fails, (_ctx, next) => next().catch(() => Promise.reject(new URIError())), "URIError"],
    [fails, () => "skipped", "skipped"],
    [() => calls, (ctx, next) => calls++ > 0 ? next() : ctx.postpone("1h"), 2],
    [() => 7, (_ctx, next) => void next(), 7],
    [() => assert.fail(), (_ctx, next) => void next(), "AssertionError"],
    [() => 7, (_ctx, next) => next().then(next), "Error"],
  ];
  for (const [run, middleware, outcome] of cases) {
    assert.deepEqual(await outcomeOf(run, middleware), outcome, String(middleware));
  }
});
