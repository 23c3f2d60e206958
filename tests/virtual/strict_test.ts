/**
 * The rules of replays, and replays that take another way. A test node fails the jobs that a real one holds.
 * @module
 */
import assert from "node:assert/strict";
import { setImmediate as nextTurn } from "node:timers";
import { setImmediate } from "node:timers/promises";
import type { HandlerContext } from "../../mod.ts";
import { createWorker } from "../../sdk/typescript/worker.ts";
import { createTestNode } from "../../testing.ts";
import { effects, fatal, start } from "../support/workflow_node.ts";

Deno.test("a catch that decides by what a copy lacks runs only one branch", async () => {
  const declined = () => Promise.reject(Object.assign(new Error("no"), { data: { code: 51 } }));
  for (const options of [{}, { key: 7 }]) {
    for (const [first, second] of [["ask", "cancel"], ["", "cancel"], ["ask", ""]]) {
      const { done, effect } = effects();
      const { job } = await start({
        main: async (ctx) => {
          await ctx.step("pay", declined, options).catch((error) => {
            const name = error.data?.code === 51 ? first : second;
            return name && ctx.step(name, effect(name), options);
          });
          await ctx.sleep("1m");
        },
      }, { patienceMs: 10 });
      await assert.rejects(job.result(), /ReplayMismatchError.* after the error of the step "pay/);
      assert.deepEqual(done, first ? [first] : []);
    }
  }
});

Deno.test("a catch that decides by instanceof doesn't return another result in a replay", async () => {
  class Down extends Error {}
  const main = (isDown: (error: unknown) => boolean) => async (ctx: HandlerContext) => {
    const error = await ctx.step("fetch", () => Promise.reject(new Down())).catch((error) => error);
    const way = isDown(error) ? "origin" : "discard";
    await ctx.sleep("1m");
    return way;
  };
  const byClass = await start({ main: main((error) => error instanceof Down) }, { patienceMs: 10 });
  await assert.rejects(byClass.job.result(), /ReplayMismatchError.*instanceof.*`error\.name`/);

  const byAnyError = await start({ main: main((error) => error instanceof Error) });
  assert.equal(await byAnyError.job.result(), "origin");
});

Deno.test("a branch that does I/O outside of steps gets time to come to the step after its error", async () => {
  const { done, effect } = effects();
  const { job } = await start({
    main: async (ctx) => {
      const failed = ctx.step("pay", effect("pay", 1)).catch(() => {});
      const reminded = failed.then(async () => {
        for (let turn = 0; turn < 5; turn++) await setImmediate();
        await ctx.step("remind", effect("remind"));
      });
      await (ctx.attempt === 1 ? reminded : failed);
      await Promise.all([reminded, ctx.step("ship", effect("ship", 1))]);
    },
  });
  await job.result();
  assert.deepEqual(done, ["pay failed", "remind", "ship failed", "ship"]);
});

Deno.test("a retry waits for a parallel branch to catch up", async () => {
  const { done, effect } = effects();
  const { job } = await start({
    main: (ctx) => {
      const branch = async () => {
        for (const name of ["a", "b"]) {
          await ctx.checkpoint(name);
          await ctx.step(name, effect(name));
        }
      };
      const other = branch();
      return ctx.step("slow", () => other.then(effect("slow", 1)));
    },
  });
  await job.result();
  assert.deepEqual(done, ["a", "b", "slow failed", "slow"]);
});

Deno.test("a checkpoint is stored, and never reset", async () => {
  let charges = 0;
  const { job } = await start({
    main: async (ctx) => {
      const isCharged = ctx.lastCheckpoint;
      await ctx.step("load", () => {}, { key: 1 });
      await ctx.sleep("1s", { key: 1 });
      if (!isCharged) await ctx.checkpoint(++charges);
      if (ctx.attempt === 1) throw new Error("once");
      await ctx.sleep("1s", { key: 2 });
    },
  });
  await job.result();
  assert.equal(charges, 1);
});

Deno.test("a function that loses a race keeps its signal, and a wait takes none", async () => {
  for (const isDirect of [false, true]) {
    const { job, node } = await start({
      main: async (ctx) => {
        const votes: string[] = [];
        const vote = (by: string) => ctx.waitFor("vote").then(() => votes.push(by));
        const collect = isDirect ? vote : async (by: string) => void await vote(by);
        await Promise.race([collect("first"), ctx.sleep("1s")]);
        await ctx.sleep("1m");
        await Promise.race([collect("second"), ctx.sleep("2s")]);
        return votes;
      },
    });
    await node.pass("10s");
    await job.signal("vote");
    assert.deepEqual(await job.result(), [isDirect ? "second" : "first"]);
  }
});

Deno.test("a handler that has reacted to an error and throws it on is only retried by hand", async () => {
  const { done, effect } = effects();
  const { job, log } = await start({
    main: async (ctx) => {
      await ctx.step("pay", effect("pay", 1)).catch(async (error) => {
        await ctx.step("tell", effect("tell"));
        throw error;
      });
      await ctx.sleep("1m");
      await ctx.step("ship", effect("ship"));
    },
  });
  await assert.rejects(job.result(), /not retried/);
  assert.match(await log(), /Give the step the option retry/);
  await job.retry({ fromStep: "pay", onlyFailed: true });
  await job.result();
  assert.deepEqual(done, ["pay failed", "tell", "pay", "ship"]);
});

Deno.test("ctx.patched lets old and new jobs each go their own way", async () => {
  let isDeployed = false;
  const main = async (ctx: HandlerContext) => {
    const way = isDeployed && ctx.patched("fraud") ? "check" : "trust";
    await ctx.step(way, () => {});
    await ctx.sleep("1d");
    const mails = isDeployed && ctx.patched("mail");
    await ctx.sleep("1d");
    return [way, mails];
  };
  const { job: old, node } = await start({ main });
  isDeployed = true;
  const recent = await node.client.submit("main", null);
  assert.deepEqual([await old.result(), await recent.result()], [["trust", true], ["check", true]]);
});

Deno.test("what a replay throws before a stored step is the cause of a mismatch", async () => {
  let isDeployed = false;
  const { job } = await start({
    main: (ctx) => isDeployed ? Promise.reject(fatal("typo")) : ctx.sleep("1d"),
  });
  isDeployed = true;
  await assert.rejects(job.result(), /ReplayMismatchError.* the sleep "sleep"/);
  assert.match(JSON.stringify((await job.get()).error), /"cause":.*typo/);
});

Deno.test("the application's promises stay native beside steps and waits", async () => {
  const [config, shutdown] = [Promise.resolve(1), new Promise(() => {})];
  const isNative = (promise: object) => Object.getPrototypeOf(promise) === Promise.prototype;
  const { job } = await start({
    main: async (ctx) => {
      await Promise.all([config, ctx.step("a", () => {})]);
      await Promise.race([shutdown, ctx.sleep("1m")]);
      return [config, shutdown].map(isNative);
    },
  });
  assert.deepEqual(await job.result(), [true, true]);
});

Deno.test("a process with handlers keeps its Promise, and the answers of instanceof", async () => {
  const program = `
    const globals = () => [Promise.all, Promise.allSettled, Promise.any, Promise.race,
      new RangeError() instanceof Error, new Error() instanceof RangeError];
    const before = globals();
    const { start } = await import("${import.meta.resolve("../support/workflow_node.ts")}");
    const main = async (ctx) => {
      await ctx.step("pay", () => Promise.reject(new RangeError())).catch(() => {});
      await Promise.race([ctx.sleep("1m"), ctx.waitFor("go")]);
    };
    await (await start({ main })).job.result();
    console.log(String(globals().filter((one, at) => one !== before[at]).length));`;
  const { stdout } = await new Deno.Command(Deno.execPath(), { args: ["eval", program] }).output();
  assert.equal(new TextDecoder().decode(stdout), "0\n");
});

Deno.test("a step whose fallback is running when another branch fails is not run again", async () => {
  const { done, effect } = effects();
  const begun = Promise.withResolvers<void>();
  const { job } = await start({
    main: (ctx) => {
      const fallback = () => (begun.resolve(), ctx.attempt > 1 || new Promise(() => {}));
      return Promise.all([
        ctx.step("print", () => begun.promise.then(effect("print", 1))),
        ctx.step("book", effect("book", 1)).catch(() => ctx.step("fallback", fallback)),
      ]);
    },
  });
  await job.result();
  assert.deepEqual(done, ["book failed", "print failed", "print"]);
});

Deno.test("a retry runs an item again whose error is thrown on before another item's wait", async () => {
  const { effect } = effects();
  const orders = [["bob"], ["ann"]];
  const { job } = await start({
    main: async (ctx) => {
      for (const key of orders.shift() ?? ["bob", "ann"]) {
        await ctx.step("ship", effect(key, Number(key === "bob")), { key })
          .finally(() => ctx.sleep("1m", { key }));
      }
    },
  });
  await assert.rejects(job.result(), /bob is down/);
  await job.retry();
  await job.result();
});

Deno.test("reading a field that the copy of an error lacks is warned of", async () => {
  const declined = Object.assign(new Error("no"), {
    reasons: ["limit"],
    response: { status: 402, data: { code: "declined" } },
  });
  const cases: [(error: typeof declined) => unknown, RegExp][] = [
    [(error) => error.response.data?.code, /^ReplayWarning: .* read `response.data` of .* "pay"/],
    [(error) => error.reasons?.length, /^ReplayWarning: .* read `reasons` of .* "pay"/],
    [(error) => [error instanceof Error, error.response.status, JSON.stringify(error)], /^$/],
  ];
  for (const [decide, logged] of cases) {
    const { job, log } = await start({
      main: async (ctx) => {
        await ctx.step("pay", () => Promise.reject(declined)).catch(decide);
        await ctx.sleep("1h");
      },
    });
    await job.result();
    assert.match(await log(), logged);
  }
});

Deno.test("a wait that is left in a library's race is refused", async () => {
  const { job } = await start({
    main: async (ctx) => {
      await new Promise((settle, fail) => {
        // Like Bluebird, it goes on in the next turn of the event loop.
        const resolve = (value: unknown) => nextTurn(settle, value);
        const reject = (error: unknown) => fail(error);
        for (const one of [ctx.waitFor("go"), ctx.sleep("1m")]) one.then(resolve, reject);
      });
      await ctx.waitFor("go", { timeout: "1m" });
    },
  });
  await assert.rejects(job.result(), /use the native Promise.race/);
});

Deno.test("strict: true changes nothing, and false is refused at the start", async () => {
  const handler = (strict: boolean) => ({ name: "main", strict, run: () => 1 });
  const url = "http://127.0.0.1:1";
  const node = createTestNode({ handlers: [handler(true)], strict: true, defaults: "0.10" });
  assert.equal(await (await node.client.submit("main", null)).result(), 1);
  createWorker({ url, handlers: [handler(true)], strict: true, defaults: "0.10" });
  for (
    const refused of [
      () => createTestNode({ strict: false }),
      () => createTestNode({ handlers: [handler(false)] }),
      () => createWorker({ url, handlers: [handler(true)], strict: false }),
      () => createWorker({ url, handlers: [handler(false)] }),
    ]
  ) assert.throws(refused, /`strict` must be true, or be left out.*docs\/upgrades\.md/);
});
