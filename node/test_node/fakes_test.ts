import assert from "node:assert/strict";
import type { HandlerContext } from "../../mod.ts";
import type { Worker } from "../../sdk/typescript/worker.ts";
import { fakeContext, fakeWorker } from "../../testing.ts";

Deno.test("a fake context runs steps, keeps checkpoints and doesn't sleep", async () => {
  const shared = { lastCheckpoint: 1 };
  const ctx = fakeContext(shared);
  assert.equal(await ctx.step("a", () => new Date(0)), "1970-01-01T00:00:00.000Z");
  await ctx.sleep("30d");
  await ctx.checkpoint(new Set([2]));
  assert.deepEqual([ctx.lastCheckpoint, shared.lastCheckpoint], [[2], 1]);
  assert.equal(ctx.patched("a"), true);
});

Deno.test("the defaults of a fake context follow from what is given", () => {
  const ctx = fakeContext({ jobId: "a", attempt: 2, maxAttempts: 3 });
  assert.deepEqual([ctx.idempotencyKey, ctx.fence, ctx.isLastAttempt], ["a", 2, false]);
  assert.equal(fakeContext({ attempt: 2 }).isLastAttempt, true);
});

Deno.test("what needs a node throws, unless it is given", async () => {
  assert.throws(() => fakeContext().submit("a"), /fakeContext\(\{ submit \}\)/);
  assert.throws(() => fakeWorker().replay(), /fakeWorker\(\{ replay \}\)/);
  const ctx = fakeContext({ submit: (name) => Promise.resolve(name.toUpperCase()) });
  assert.equal(await ctx.submit("a"), "A");
});

Deno.test("a whole fake that lacks some members gets them, and keeps its functions", () => {
  const { patched: _, currentStep: __, ...own } = fakeContext({ name: "own" });
  const ctx = fakeContext(own);
  assert.deepEqual([ctx.name, ctx.log, ctx.patched("a")], ["own", own.log, true]);

  const plain = {
    on() {
      return this;
    },
    off() {
      return this;
    },
    start: () => Promise.resolve(),
    stop: () => Promise.resolve(),
  };
  const worker: Worker = fakeWorker(plain);
  assert.equal(worker.on("failed", () => {}), worker);
});

Deno.test("an instance of a class keeps its state", async () => {
  class Own implements Partial<HandlerContext> {
    #saved: unknown = null;
    attempt = 1;
    get lastCheckpoint() {
      return this.#saved;
    }
    checkpoint(value: unknown) {
      this.#saved = value;
      return Promise.resolve();
    }
  }
  const own = new Own();
  const ctx = fakeContext(own);
  await ctx.checkpoint(7);
  own.attempt++;
  assert.deepEqual([ctx.lastCheckpoint, ctx.attempt], [7, 2]);
});
