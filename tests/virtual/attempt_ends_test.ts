/** What becomes of an attempt's other steps when one fails, also behind real limiters. */
import assert from "node:assert/strict";
import { setImmediate } from "node:timers/promises";
import pLimit from "p-limit";
import pMap from "p-map";
import type { HandlerContext } from "../../mod.ts";
import { effects, fatal, start } from "../support/workflow_node.ts";

const PATIENT = { patienceMs: 20_000 };
const ITEMS = ["a", "b", "c", "d", "e", "f"];
const hang = () => new Promise(() => {});

/** Outlasts the handler's reaction to an error, on any machine. */
async function turns(): Promise<void> {
  for (let turn = 0; turn < 20; turn++) await setImmediate();
}

type Each = (work: (item: string) => Promise<unknown>) => Promise<unknown>;

const shared = pLimit(2);
const LOOPS: Record<string, Each> = {
  "Promise.all": (work) => Promise.all(ITEMS.map(work)),
  "a shared p-limit": (work) => Promise.all(ITEMS.map((item) => shared(work, item))),
  "p-map": (work) => pMap(ITEMS, work, { concurrency: 3 }),
  "p-map to the end": (work) => pMap(ITEMS, work, { concurrency: 3, stopOnError: false }),
  "p-map, one at a time": (work) => pMap(ITEMS, work, { concurrency: 1, stopOnError: false }),
  "promises that are awaited one by one": async (work) => {
    const [first, ...others] = ITEMS.map(work);
    // Only the item's own error is handled, so those of its ended attempt are not.
    for (const other of others) {
      other.catch((error) => error.name === "Error" || Promise.reject(error));
    }
    for (const one of [first, ...others]) await one;
  },
  "Promise.allSettled": async (work) => {
    const ends = await Promise.allSettled(ITEMS.map(work));
    for (const end of ends) if (end.status === "rejected") throw end.reason;
  },
};

for (const [title, each] of Object.entries(LOOPS)) {
  Deno.test(`one temporary error repeats no other step, and isn't final: ${title}`, async () => {
    const all = ITEMS.flatMap((item) => [`render ${item}`, `send ${item}`]);
    for (const failing of ["render a", "send a", "render d", "send f"]) {
      const { done, effect } = effects();
      const step = (ctx: HandlerContext, name: string, key: string) => {
        const fails = `${name} ${key}` === failing;
        const work = effect(`${name} ${key}`, Number(fails));
        return ctx.step(name, () => fails ? work() : turns().then(work), { key });
      };
      const { job } = await start({
        main: (ctx) =>
          each(async (item) => {
            await step(ctx, "render", item);
            await step(ctx, "send", item);
          }),
      }, PATIENT);
      await job.result();
      assert.deepEqual(done.sort(), [...all, `${failing} failed`].sort());
      assert.equal(shared.activeCount + shared.pendingCount, 0);
    }
  });
}

Deno.test("a failure gives back the permit of a step that waits for its next try", async () => {
  const limit = pLimit(2);
  const { job } = await start({
    main: (ctx) =>
      Promise.all([
        limit(() => ctx.step("push", effects().effect("push", 1), { retry: { base: "1h" } })),
        limit(() => ctx.step("pay", () => turns().then(() => Promise.reject(fatal("no"))))),
      ]),
  }, PATIENT);
  await assert.rejects(job.result(), /Declined/);
  assert.equal(limit.activeCount, 0);
});

const STOPS: Record<string, (ctx: HandlerContext) => unknown> = {
  "a long backoff": (ctx) =>
    ctx.step("push", () => Promise.reject(new Error("503")), { retry: { base: "1h" } }),
  "a sleep": (ctx) => ctx.sleep("1h"),
  "a signal": (ctx) => ctx.waitFor("go"),
  "a hold": async (ctx) => [await ctx.step("twice", () => {}), await ctx.step("twice", () => {})],
};

for (const [title, stop] of Object.entries(STOPS)) {
  Deno.test(`only a handler that always unwinds gets its permits back at ${title}`, async () => {
    for (const [unwind, held] of [["always", 0], ["end", 3]] as const) {
      const limit = pLimit(1);
      const { done, effect } = effects();
      const run = (ctx: HandlerContext) =>
        Promise.all([
          limit(() => stop(ctx)),
          limit(() => ctx.step("queued", effect("queued"))),
          limit(() => ctx.submit("noop").then(() => ctx.call("noop"))),
        ]);
      const { job } = await start({}, { ...PATIENT, handlers: [{ name: "main", unwind, run }] });
      await turns();
      assert.deepEqual([limit.activeCount + limit.pendingCount, done], [held, []]);
      const { state, error } = await job.get();
      if (title === "a hold") assert.equal(error?.name, "ReplayMismatchError");
      else assert.equal(state, "scheduled");
    }
  });
}

Deno.test("a handler that always unwinds goes on after each suspension, and repeats no step", async () => {
  const limit = pLimit(1);
  const { done, effect } = effects();
  const run = (ctx: HandlerContext) =>
    Promise.all(["a", "b"].map((key) =>
      limit(async () => {
        await ctx.step("push", effect(key, 1), { key, retry: { base: "1h" } });
        await ctx.sleep("1h", { key });
      })
    ));
  const handlers = [{ name: "main", unwind: "always", run } as const];
  const { job, log } = await start({}, { ...PATIENT, handlers });
  await job.result();
  assert.deepEqual(done, ["a failed", "a", "b failed", "b"]);
  assert.equal(await log(), "");
});

Deno.test("a handler that never unwinds runs no catch in a branch after its end", async () => {
  for (const [unwind, wanted] of [["never", []], ["end", ["AttemptEndedError"]]] as const) {
    const caught: string[] = [];
    const run = (ctx: HandlerContext) =>
      Promise.all([
        ctx.step("pay", () => Promise.reject(fatal("no"))),
        ctx.step("render", turns).then(() => ctx.step("send", () => {}))
          .catch((error) => caught.push(error.name)),
      ]);
    const { job } = await start({}, { ...PATIENT, handlers: [{ name: "main", unwind, run }] });
    await assert.rejects(job.result(), /Declined/);
    await turns();
    assert.deepEqual(caught, wanted);
  }
});

Deno.test("a loop that catches every error ends with its handler", async () => {
  let caught = 0;
  const { job } = await start({
    main: async (ctx) => {
      void (async () => {
        for (let key = 0;; key++) await ctx.step("poll", () => {}, { key }).catch(() => caught++);
      })();
      await ctx.step("pay", () => Promise.reject(fatal("no")));
    },
  }, PATIENT);
  await assert.rejects(job.result(), /Declined/);
  for (let turn = 0; turn < 1_100; turn++) await setImmediate();
  assert.equal(caught, 1_000);
});

Deno.test("a step that hangs delays a failure only as long as it may be wanted", async () => {
  const own = () => turns().then(() => Promise.reject(fatal("too slow")));
  const failing = (ctx: HandlerContext) => ctx.step("pay", own);
  const cases: [
    seconds: number,
    other: (ctx: HandlerContext, slow: Promise<unknown>) => unknown,
  ][] = [
    [0, (ctx, slow) => Promise.race([slow, failing(ctx)])],
    [0, (ctx, slow) => Promise.race([slow, ctx.step("quick", () => {})]).then(own)],
    [5, (_ctx, slow) => Promise.race([slow, own()])],
    [600, (ctx, slow) => Promise.all([slow, failing(ctx)])],
  ];
  for (const [seconds, other] of cases) {
    const { job, log } = await start({ main: (ctx) => other(ctx, ctx.step("slow", hang)) }, {});
    const { startedAt, finishedAt } = await job.ended();
    const tookMs = Date.parse(finishedAt!) - Date.parse(startedAt!);
    assert.ok(tookMs >= seconds * 1_000 && tookMs < (seconds + 4) * 1_000, `${tookMs} ms`);
    assert.equal(/"slow" was still running/.test(await log()), seconds > 0);
  }
});

Deno.test("a step that hangs doesn't turn a final error into a timeout, which is retried", async () => {
  const pay = () => turns().then(() => Promise.reject(fatal("no")));
  const { node } = await start({
    main: () => {},
    order: (ctx) => Promise.all([ctx.step("poll", hang), ctx.step("pay", pay)]),
  });
  const job = await node.client.submit("order", null, { timeout: "100s" });
  const { state, error, attempts } = await job.ended();
  assert.deepEqual([state, error?.name, attempts?.length], ["failed", "Declined", 1]);
});

Deno.test("a step that returns after its own timeout is undone", async () => {
  const { done, effect } = effects();
  const { job, node } = await start({
    main: (ctx) =>
      ctx.step("book", async () => {
        await new Promise((resume) => ctx.currentStep().signal.addEventListener("abort", resume));
        await turns();
        return effect("book")();
      }, { timeout: "300ms", undo: "cancel", retry: { attempts: 1 } }),
    cancel: effect("cancel"),
  });
  await assert.rejects(job.result(), /StepTimeoutError/);
  await node.pass("1s");
  assert.deepEqual(done, ["book", "cancel"]);
});

for (const isLate of [true, false]) {
  const title = isLate ? "is logged as dropped" : "isn't logged if the step obeys its signal";
  Deno.test(`a result after the step's own timeout ${title}`, async () => {
    const { job, log } = await start({
      main: async (ctx) => {
        await ctx.step("pay", async () => {
          const { signal } = ctx.currentStep();
          await new Promise((resume) => signal.addEventListener("abort", resume));
          if (!isLate) signal.throwIfAborted();
        }, { timeout: "300ms" }).catch(turns);
      },
    });
    await job.result();
    assert.equal((await log()).includes('step "pay" returned after it was told to stop'), isLate);
  });
}

Deno.test("a handler that goes back to release earlier items is only retried by hand", async () => {
  const { done, effect } = effects();
  const { job } = await start({
    main: async (ctx) => {
      await ctx.step("reserve", effect("reserve a"), { key: "a" });
      await ctx.step("reserve", effect("reserve b", 1), { key: "b" }).catch(async (error) => {
        await ctx.step("release", effect("release a"), { key: "a" });
        throw error;
      });
    },
  }, PATIENT);
  await assert.rejects(job.result(), /not retried/);
  assert.deepEqual(done, ["reserve a", "reserve b failed", "release a"]);
});

Deno.test("a provider that has replaced another is kept when a later step fails", async () => {
  const { done, effect } = effects();
  const { job } = await start({
    main: async (ctx) => {
      await ctx.step("send", effect("first", 1), { key: "first" })
        .catch(() => ctx.step("send", effect("second"), { key: "second" }));
      await ctx.step("ship", effect("ship", 1), { key: 7 });
    },
  }, PATIENT);
  await job.result();
  assert.deepEqual(done, ["first failed", "second", "ship failed", "ship"]);
});
