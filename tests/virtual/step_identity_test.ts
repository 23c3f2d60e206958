/**
 * Keys, and what a step has of its own: a cursor, a timeout and an idempotency key.
 * @module
 */
import assert from "node:assert/strict";
import type { HandlerContext } from "../../mod.ts";
import { effects, fatal, start } from "../support/workflow_node.ts";

const ITEMS = [0, 1, 2, 3, 4];
const forever = () => new Promise(() => {});

type Round = (ctx: HandlerContext, key: number, send: () => string) => Promise<unknown>;

const ROUNDS: Record<string, Round> = {
  async "postpones"(ctx, key, send) {
    await ctx.step("send", send, { key });
    await ctx.checkpoint(key + 1);
    ctx.postpone("1s");
  },
  async "sleeps before its checkpoint"(ctx, key, send) {
    await ctx.step("send", send, { key });
    await ctx.sleep("1m", { key });
    await ctx.checkpoint(key + 1);
  },
  async "works outside of steps"(ctx, key, send) {
    send();
    await ctx.checkpoint(key + 1);
    await ctx.sleep("1m", { key });
  },
  async "calls children"(ctx, key, send) {
    assert.equal(await ctx.call("echo", key, { key }), key);
    assert.equal((await ctx.callEach("echo", ITEMS.slice(key), { key })).total, 5 - key);
    await ctx.step("send", send, { key });
    await ctx.checkpoint(key + 1);
  },
};

for (const [title, round] of Object.entries(ROUNDS)) {
  Deno.test(`a checkpoint loop with keys that ${title} sends each item once`, async () => {
    const { done, effect } = effects();
    const { job } = await start({
      main: async (ctx) => {
        for (const key of ITEMS.slice(Number(ctx.lastCheckpoint))) {
          await round(ctx, key, effect(`${key}`, Number(key === 2)));
        }
      },
    });
    await job.result();
    assert.deepEqual(done, ["0", "1", "2 failed", "2", "3", "4"]);
  });
}

Deno.test("items whose order changes keep their results and their caught errors", async () => {
  const { done, effect } = effects();
  const items = ["a", "b", "c"];
  const { job } = await start({
    main: async (ctx) => {
      for (const key of items.reverse()) {
        const paid = await ctx.step("pay", effect(key, Number(key === "c")), { key })
          .catch(() => ctx.step("remind", effect(`remind ${key}`), { key }));
        assert.ok(paid.endsWith(key));
        await ctx.sleep("1m", { key });
      }
    },
  });
  await job.result();
  assert.deepEqual(done.sort(), ["a", "b", "c failed", "remind c"]);
});

Deno.test("parallel steps may share a name if they have keys, and each has its idempotency key", async () => {
  const { job } = await start({
    main: (ctx) =>
      Promise.all(
        ITEMS.map((key) => ctx.step("pay", () => ctx.currentStep().idempotencyKey, { key })),
      ),
  });
  assert.equal(new Set(await job.result() as string[]).size, ITEMS.length);
});

Deno.test("a key that identifies nothing is refused", async () => {
  for (const key of [undefined, null, "", 1.5, NaN, 1e21, {}, "x".repeat(200)] as string[]) {
    const step = await start({ main: (ctx) => ctx.step("pay", () => assert.fail(), { key }) });
    await assert.rejects(step.job.result(), /StepRefusedError.* key (must be|can have 193)/);
    const wait = await start({ main: (ctx) => ctx.sleep("1s", { key }) });
    await assert.rejects(wait.job.result(), /WaitRefusedError.* key (must be|can have 193)/);
  }
});

Deno.test("a cursor lasts over tries and attempts, and its inner steps' jobs are all created", async () => {
  for (const retry of [undefined, { base: "100ms" }, { base: "1h" }]) {
    const { done, effect } = effects();
    const { job } = await start({
      main: (ctx) =>
        ctx.step("import", async () => {
          const step = ctx.currentStep<number>();
          for (const key of ITEMS.slice(step.cursor ?? 0)) {
            effect(`${key}`, Number(key === 3))();
            await ctx.step("tell", () => ctx.submit("echo", key), { key });
            await step.saveCursor(key + 1);
          }
        }, { retry }),
    });
    await job.result();
    assert.deepEqual(done, ["0", "1", "2", "3 failed", "3", "4"]);
    assert.equal((await job.get()).submitted?.length, ITEMS.length);
  }
});

Deno.test("only the cursors of unfinished steps take room", async () => {
  const run = (ends: () => unknown) => async (ctx: HandlerContext) => {
    for (let key = 0; key < 20; key++) {
      const save = () => ctx.currentStep().saveCursor("x".repeat(4_000)).then(ends);
      await ctx.step("import", save, { key }).catch((error) => {
        if (error.name !== "Declined") throw error;
      });
    }
  };
  await (await start({ main: run(() => {}) })).job.result();
  const { job } = await start({ main: run(() => Promise.reject(fatal("no"))) });
  await assert.rejects(job.result(), /65536 characters in all/);
});

Deno.test("a retry is refused if an undone step would pass over inner steps from before its cursor", async () => {
  const { effect } = effects();
  const { job, node } = await start({
    main: async (ctx) => {
      await ctx.step("book", async () => {
        const step = ctx.currentStep();
        if (step.cursor === null) await ctx.step("seat", () => {}, { key: 1 });
        await step.saveCursor(1);
        effect("book", 1)();
      }, { undo: "echo" });
      throw fatal("no");
    },
  });
  await node.pass("1h");
  await assert.rejects(job.retry(), /fromStart/);
});

Deno.test("a step that returns after its timeout is undone, and changes nothing else", async () => {
  const late = Promise.withResolvers<void>();
  const undone: unknown[] = [];
  const { job, node, log, timeline } = await start({
    main: async (ctx) => {
      const book = async () => {
        await late.promise;
        assert.ok(ctx.currentStep().signal.aborted && !ctx.signal.aborted);
        await assert.rejects(ctx.step("inner", () => {}), /exceeded its timeout of 2000 ms/);
        return "seat";
      };
      await ctx.step("book", book, { timeout: "2s", undo: "undo" }).catch(() => late.resolve());
      await ctx.step("other", () => {});
      throw fatal("no");
    },
    undo: (_, payload) => undone.push(payload),
  });
  await assert.rejects(job.result());
  await node.pass("1m");
  assert.deepEqual(undone, ["seat"]);
  assert.deepEqual(await timeline(), [
    "step book failed",
    "step other completed",
    "undo book completed",
  ]);
  assert.match(await log(), /"book" was told to stop[^]*"book" was undone/);
});

Deno.test("a step that outlasts a cancellation is named as not undone", async () => {
  const { job, node, log } = await start({
    main: (ctx) => ctx.step("book", forever, { undo: "echo" }),
  });
  await job.cancel();
  await node.pass("10s");
  assert.match(await log(), /"book" was told to stop while it was running.* not undone/);
});

Deno.test("a result within the grace period replaces the try that the job's timeout has failed", async () => {
  let tries = 0;
  const { node } = await start({
    main: () => {},
    pay: (ctx) =>
      ctx.step("pay", () => new Promise((paid) => ctx.signal.onabort = () => paid(++tries)), {
        retry: { attempts: 1 },
        keepLateResult: true,
      }),
  });
  assert.equal(await (await node.client.submit("pay", null, { timeout: "2s" })).result(), 1);
});

Deno.test("a step's rules know the job's timeout as AttemptTimeoutError", async () => {
  let tries = 0;
  const retry = { notOn: ["AttemptTimeoutError"] };
  const { node } = await start({
    main: () => {},
    pay: (ctx) => ctx.step("pay", () => new Promise(() => tries++), { retry }),
  });
  await assert.rejects((await node.client.submit("pay", null, { timeout: "2s" })).result());
  assert.equal(tries, 1);
});

Deno.test("a short backoff leaves no finally block out, unless the timeout has no room for it", async () => {
  for (const [timeout, expected] of [["1m", 1], ["3s", 3]] as const) {
    const { effect } = effects();
    let calls = 0;
    const { node } = await start({
      main: () => {},
      pay: (
        ctx,
      ) => (calls++, ctx.step("pay", effect("pay", 2), { retry: { base: "2s", factor: 1 } })),
    });
    await (await node.client.submit("pay", null, { timeout })).result();
    assert.equal(calls, expected);
  }
});

Deno.test("middleware learns that a step's last error ends the job", async () => {
  const seen: boolean[] = [];
  const { effect } = effects();
  const { job } = await start({
    main: async (ctx) => {
      await ctx.step("load", effect("load", 1));
      await ctx.step("pay", effect("pay", 1), { retry: { attempts: 1 } });
    },
  }, { middleware: [(ctx, next) => next().finally(() => seen.push(ctx.isLastAttempt))] });
  await assert.rejects(job.result());
  assert.deepEqual(seen, [false, true]);
});

Deno.test("a retry runs the child again that has failed the job, also after calls with other keys", async () => {
  const { done, effect } = effects();
  let items = ["ann", "bob"];
  const { job } = await start({
    main: async (ctx) => {
      for (const key of items) await ctx.call("pay", key, { key, retry: { attempts: 1 } });
    },
    pay: (_, who) => (items = ["bob", "ann"], effect(who, Number(who === "ann"))()),
  });
  await assert.rejects(job.result(), /ann is down/);
  await job.retry();
  await job.result();
  assert.deepEqual(done, ["ann failed", "bob", "ann"]);
});

Deno.test("the payload of a call whose name is null isn't compared", async () => {
  let runs = 0;
  const { job } = await start({ main: (ctx) => ctx.call("echo", ++runs, { name: null as never }) });
  assert.equal(await job.result(), 1);
});
