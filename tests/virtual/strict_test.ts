/**
 * Strict handlers, and replays that take another way. A test node fails the jobs that a real one holds.
 * @module
 */
import assert from "node:assert/strict";
import { setImmediate } from "node:timers/promises";
import type { HandlerContext } from "../../mod.ts";
import { effects, fatal, start } from "../support/workflow_node.ts";

const STRICT = { strict: true };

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

Deno.test("a strict retry waits for a parallel branch to catch up", async () => {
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
  }, STRICT);
  await job.result();
  assert.deepEqual(done, ["a", "b", "slow failed", "slow"]);
});

Deno.test("a strict handler's checkpoint is stored, and never reset", async () => {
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
  }, STRICT);
  await job.result();
  assert.equal(charges, 1);
});

Deno.test("a function that loses a strict handler's race keeps its signal, and a wait takes none", async () => {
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
    }, STRICT);
    await node.pass("10s");
    await job.signal("vote");
    assert.deepEqual(await job.result(), [isDirect ? "second" : "first"]);
  }
});

Deno.test("a strict handler that has reacted to an error and throws it on is only retried by hand", async () => {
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
  }, STRICT);
  await assert.rejects(job.result(), /not retried/);
  assert.match(await log(), /Give the step the option retry/);
  await job.retry();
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
  const { job: old, node } = await start({ main }, STRICT);
  isDeployed = true;
  const recent = await node.client.submit("main", null);
  assert.deepEqual([await old.result(), await recent.result()], [["trust", true], ["check", true]]);
});

Deno.test("what a strict replay throws before a stored step is the cause of a mismatch", async () => {
  let isDeployed = false;
  const { job } = await start({
    main: (ctx) => isDeployed ? Promise.reject(fatal("typo")) : ctx.sleep("1d"),
  }, STRICT);
  isDeployed = true;
  await assert.rejects(job.result(), /ReplayMismatchError.* the sleep "sleep"/);
  assert.match(JSON.stringify((await job.get()).error), /"cause":.*typo/);
});

Deno.test("the application's promises are its own again when they have settled, or the attempt ends", async () => {
  const [config, shutdown] = [Promise.resolve(1), new Promise(() => {})];
  const isNative = (promise: object) => Object.getPrototypeOf(promise) === Promise.prototype;
  const { job } = await start({
    main: async (ctx) => {
      await Promise.all([config, ctx.step("a", () => {})]);
      await Promise.race([shutdown, ctx.sleep("1m")]);
      return [config, shutdown].map(isNative);
    },
  });
  assert.deepEqual(await job.result(), [true, false]);
  assert.ok([shutdown, Promise.all([config, shutdown])].every(isNative));
});

Deno.test("a process with only strict handlers keeps its Promise and Error", async () => {
  const program = `
    const globals = () => [Promise.all, Promise.allSettled, Promise.any, Promise.race, Error[Symbol.hasInstance]];
    const before = globals();
    const { start } = await import("${import.meta.resolve("../support/workflow_node.ts")}");
    const main = async (ctx) => {
      await ctx.step("pay", () => Promise.reject(new RangeError())).catch(() => {});
      await Promise.race([ctx.sleep("1m"), ctx.waitFor("go")]);
    };
    for (const strict of [true, false]) {
      await (await start({ main }, { strict })).job.result();
      console.log(String(globals().filter((one, at) => one !== before[at]).length));
    }`;
  const { stdout } = await new Deno.Command(Deno.execPath(), { args: ["eval", program] }).output();
  assert.equal(new TextDecoder().decode(stdout), "0\n5\n");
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
  }, STRICT);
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
  }, STRICT);
  await assert.rejects(job.result(), /bob is down/);
  await job.retry();
  await job.result();
});
