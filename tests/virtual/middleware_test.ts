/** What middleware sees of each way in which an attempt ends, and what it can change. */
import assert from "node:assert/strict";
import type { Middleware } from "../../handler/middleware.ts";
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

Deno.test("middleware unwinds from the inside, however the attempt ends (handler.MW1)", async () => {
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

Deno.test("a job doesn't complete when its handler has failed unseen, or never ran (handler.MW2)", async () => {
  let calls = 0;
  const counts = () => ++calls;
  // The handler has long failed by then.
  const later = async () => {
    for (let turn = 0; turn < 100; turn++) await Promise.resolve();
  };
  const cases: [() => unknown, Middleware, unknown][] = [
    [fails, (_ctx, next) => (next(), later()), "RangeError"],
    [fails, (_ctx, next) => (next().then(() => {}).finally(() => {}), later()), "RangeError"],
    [fails, (_ctx, next) => (next(), later().then(() => "own")), "RangeError"],
    [fails, (_ctx, next) => next().catch(() => {}), null],
    [fails, async (_ctx, next) => {
      const running = next();
      await later();
      try {
        await running;
      } catch {
        return "saved";
      }
    }, "saved"],
    [counts, () => {}, "Error"],
    [counts, (_ctx, next) => void later().then(() => void next()), "Error"],
    [counts, (_ctx, next) => Reflect.apply(next, null, [new Error()]).catch(() => 1), "TypeError"],
  ];
  for (const [run, middleware, outcome] of cases) {
    const outer: Middleware = (_ctx, next) => next().finally(later);
    assert.deepEqual(await outcomeOf(run, outer, middleware), outcome, String(middleware));
  }
  assert.equal(calls, 0);
});

Deno.test("middleware that wraps results lets a job continue as new", async () => {
  let runs = 0;
  const run = (ctx: HandlerContext) => {
    if (++runs === 1) return ctx.continueAsNew(1);
    return runs === 2 ? void ctx.continueAsNew(2) : runs;
  };
  const wrap: Middleware = async (_ctx, next) => ({ wrapped: await next() });
  assert.deepEqual(await outcomeOf(run, wrap, wrap), { wrapped: { wrapped: 3 } });
});
