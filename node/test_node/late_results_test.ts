import assert from "node:assert/strict";
import type { Middleware } from "../../handler/middleware.ts";
import { defineJob, type HandlerContext } from "../../mod.ts";
import { createTestNode } from "../../testing.ts";

type Run = (ctx: HandlerContext, stopped: () => Promise<void>) => unknown;

/**
 * Runs a job whose first attempt times out. There, `stopped` resolves after that, without a look at the signal.
 * In the second attempt, it resolves at once.
 */
async function timedOut(run: Run, middleware: Middleware[] = []) {
  const stop = Promise.withResolvers<void>();
  const handler = defineJob({
    name: "work",
    timeout: "1m",
    grace: "1m",
    run: (ctx) => run(ctx, () => stop.promise),
  });
  const node = createTestNode({ handlers: [handler], middleware, patienceMs: 20 });
  const job = await node.client.submit(handler);
  await node.pass("61s");
  stop.resolve();
  return { result: await job.result(), log: JSON.stringify(await job.logs()) };
}

/** Counts ten rows, or three if it is told to stop. */
async function count(signal: AbortSignal, stopped: () => Promise<void>): Promise<number> {
  await stopped();
  return signal.aborted ? 3 : 10;
}

const CUT_SHORT: Record<string, Run> = {
  "reads the attempt's signal": (ctx, stopped) =>
    ctx.step("count", () => count(ctx.signal, stopped)),
  "reads its own signal": (ctx, stopped) =>
    ctx.step("count", () => count(ctx.currentStep().signal, stopped)),
  "has the signal in a closure": ({ signal, step }, stopped) =>
    step("count", () => count(signal, stopped)),
  "has the signal of the step around it": (ctx, stopped) =>
    ctx.step("outer", () => {
      const { signal } = ctx.currentStep();
      return ctx.step("count", () => count(signal, stopped));
    }),
  "has emitted": (ctx, stopped) =>
    ctx.step("count", async () => {
      await ctx.emit("a row");
      await stopped();
      return ctx.attempt === 1 ? 3 : 10;
    }),
  "catches the refusals of its inner steps": (ctx, stopped) =>
    ctx.step("count", async () => {
      let rows = 0;
      for (let key = 0; key < 10; key++) {
        if (key === 3) await stopped();
        rows += await ctx.step("row", () => 1, { key }).catch(() => 0);
      }
      return rows;
    }),
};

for (const [how, run] of Object.entries(CUT_SHORT)) {
  Deno.test(`the late result of a step that ${how} is dropped`, async () => {
    const { result, log } = await timedOut(run);
    assert.equal(result, 10);
    assert.match(log, /count.* returned after it was told to stop.*keepLateResult/);
  });
}

Deno.test("a payment that ignores the signal is stored, and isn't repeated", async () => {
  const keys: string[] = [];
  const { result } = await timedOut(async (ctx, stopped) => {
    await ctx.step("look up", () => ctx.currentStep().signal.throwIfAborted());
    return await ctx.step("pay", async () => {
      const { idempotencyKey } = ctx.currentStep();
      await stopped();
      return keys.push(idempotencyKey);
    });
  }, [(_ctx, next) => next()]);
  assert.deepEqual([result, keys.length], [1, 1]);
});

Deno.test("keepLateResult keeps a step's result and its checkpoint", async () => {
  const { result, log } = await timedOut(async (ctx, stopped) => {
    const rows = await ctx.step("count", async () => {
      const rows = await count(ctx.signal, stopped);
      await ctx.checkpoint(rows);
      return rows;
    }, { keepLateResult: true });
    return [rows, ctx.lastCheckpoint];
  });
  assert.deepEqual(result, [3, 3]);
  assert.doesNotMatch(log, /told to stop/);
});

Deno.test("with keepLateResult, a step has the grace period after its own timeout", async () => {
  const handler = defineJob({
    name: "work",
    async run(ctx) {
      const step = (name: string, atStop: () => unknown) =>
        ctx.step(name, async () => {
          const { signal } = ctx.currentStep();
          await new Promise((stop) => signal.addEventListener("abort", stop));
          return atStop();
        }, { timeout: "1m", keepLateResult: true }).catch((error) => error.name);
      return [
        await step("returns", () => "half"),
        await step("throws", () => Promise.reject(new Error("aborted"))),
        await step("hangs", () => new Promise(() => {})),
      ];
    },
  });
  const node = createTestNode({ handlers: [handler], patienceMs: 20 });
  const job = await node.client.submit(handler);
  await node.pass("1h");
  assert.deepEqual(await job.result(), ["half", "StepTimeoutError", "StepTimeoutError"]);
});

Deno.test("a handler's checkpoint doesn't pass a page that the stop has cut short", async () => {
  const { result, log } = await timedOut(async (ctx, stopped) => {
    if (ctx.lastCheckpoint === null) await ctx.checkpoint(await count(ctx.signal, stopped));
    return ctx.lastCheckpoint;
  });
  assert.equal(result, 10);
  assert.match(log, /the handler saves a checkpoint after it was told to stop/);
});

Deno.test("a checkpoint doesn't pass the steps that the stop has refused", async () => {
  const { result } = await timedOut(async (ctx, stopped) => {
    if (ctx.lastCheckpoint !== null) return ctx.lastCheckpoint;
    await stopped();
    await ctx.checkpoint(await ctx.step("row", () => "done", { key: 1 }).catch(() => "skipped"));
    return ctx.lastCheckpoint;
  });
  assert.equal(result, "done");
});

Deno.test("the late checkpoint of a handler that ignores the signal is stored", async () => {
  let mails = 0;
  const { result } = await timedOut(async (ctx, stopped) => {
    if (ctx.lastCheckpoint !== null) return mails;
    await stopped();
    await ctx.checkpoint(++mails);
  });
  assert.equal(result, 1);
});

Deno.test("a handler's own late result never counts", async () => {
  assert.equal((await timedOut((ctx, stopped) => count(ctx.signal, stopped))).result, 10);
});

Deno.test("a fan-out doesn't begin with items that the stop has cut short", async () => {
  const { result } = await timedOut(async (ctx, stopped) => {
    async function* rows() {
      yield* Array(await count(ctx.signal, stopped)).keys();
    }
    return (await ctx.callEach("echo", rows())).total;
  });
  assert.equal(result, 10);
});

Deno.test("dropLateResults may only be true", () => {
  createTestNode({ dropLateResults: true, config: { handlers: { dropLateResults: true } } });
  const config = { handlers: { dropLateResults: false } };
  for (const options of [{ dropLateResults: false }, { config }]) {
    assert.throws(() => createTestNode(options), /dropLateResults.*keepLateResult.*upgrades\.md/s);
  }
});

Deno.test("keepLate stores the checkpoint of a handler that saves its place at the stop", async () => {
  const { result } = await timedOut(async (ctx, stopped) => {
    if (ctx.lastCheckpoint !== null) return ctx.lastCheckpoint;
    await ctx.checkpoint(await count(ctx.signal, stopped), { keepLate: true });
  });
  assert.equal(result, 3);
});
