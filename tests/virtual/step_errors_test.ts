/**
 * Steps that fail, on the test node's virtual time: which of them a retry runs again, and their own retries.
 * @module
 */
import assert from "node:assert/strict";
import type { HandlerContext } from "../../mod.ts";
import { effects, fatal, start } from "../support/workflow_node.ts";

const WAITS: Record<string, (ctx: HandlerContext) => Promise<unknown>> = {
  sleep: (ctx) => ctx.sleep("1s"),
  call: (ctx) => ctx.call("echo"),
};

Deno.test("steps that are awaited after a wait are retried, all in one attempt", async () => {
  for (const wait of Object.values(WAITS)) {
    const { done, effect } = effects();
    const { job } = await start({
      main: async (ctx) => {
        await ctx.step("load", effect("load"));
        const [x, y] = [ctx.step("x", effect("x", 1)), ctx.step("y", effect("y", 1))];
        await wait(ctx);
        await ctx.step("between", effect("between"));
        const results = [await x, await y];
        await wait(ctx);
        return [...results, ctx.attempt];
      },
    });
    assert.deepEqual(await job.result(), ["x", "y", 2]);
    assert.deepEqual(done, ["load", "x failed", "y failed", "between", "x", "y"]);
  }
});

Deno.test("after a finally block that waits, a step is only retried by hand", async () => {
  const { done, effect } = effects();
  const { job } = await start({
    main: async (ctx) => {
      try {
        return await ctx.step("x", effect("x", 1));
      } finally {
        await ctx.call("unlock");
      }
    },
    unlock: effect("unlock"),
  });
  await assert.rejects(job.result(), /x is down \(not retried/);
  await job.retry({ fromStep: "x", onlyFailed: true });
  assert.equal(await job.result(), "x");
  assert.deepEqual(done, ["x failed", "unlock", "x"]);
});

Deno.test("a late step's error that is not retryable fails the job at once", async () => {
  let runs = 0;
  const { job } = await start({
    main: async (ctx) => {
      const late = ctx.step("x", () => (runs++, Promise.reject(fatal("no"))));
      await ctx.sleep("1m");
      await late;
    },
  });
  await assert.rejects(job.result(), /no/);
  assert.equal(runs, 1);
});

Deno.test("a job whose catch block has called a child is not retried behind that child's back", async () => {
  const { done, effect } = effects();
  const { job, log } = await start({
    main: async (ctx) => {
      await ctx.step("book", effect("book"));
      try {
        await ctx.step("pay", effect("pay", 1));
      } catch (error) {
        await ctx.call("unbook");
        throw error;
      }
    },
    unbook: effect("unbook"),
  });
  await assert.rejects(job.result(), /pay is down \(not retried: see the job's log\)/);
  assert.deepEqual(done, ["book", "pay failed", "unbook"]);
  assert.match(await log(), /"pay" failed, and the handler then ran "unbook".*option retry/);
  await assert.rejects(job.retry(), /"unbook", which may be a compensation/);
  await job.retry({ fromStep: "book" });
  await job.result();
  assert.deepEqual(done.slice(3), ["book", "pay"]);
});

class Declined extends Error {
  override readonly name = "Declined";

  constructor(readonly isFraud: boolean) {
    super("declined");
  }
}

Deno.test("a caught error stays when another step fails, with its name and its fields", async () => {
  const { done, effect } = effects();
  let pays = 0;
  const { job } = await start({
    main: async (ctx) => {
      await ctx.step("book", effect("book"));
      let seen = "paid";
      try {
        await ctx.step("pay", () => pays++ === 0 ? Promise.reject(new Declined(true)) : null);
      } catch (error) {
        const { name, isFraud } = error as Declined;
        if (name !== "Declined" || !isFraud) throw error;
        seen = await ctx.step("unbook", effect("unbook"));
      }
      await ctx.step("mail", effect("mail", 1));
      await ctx.sleep("1m");
      return [seen, ctx.attempt];
    },
  });
  assert.deepEqual(await job.result(), ["unbook", 2]);
  assert.deepEqual([pays, done], [1, ["book", "unbook", "mail failed", "mail"]]);
});

Deno.test("a replay that no longer catches a stored error fails, and says why", async () => {
  const { job } = await start({
    main: async (ctx) => {
      try {
        await ctx.step(
          "pay",
          () => Promise.reject(Object.assign(new Error("no"), { body: { code: 5 } })),
        );
      } catch (error) {
        if ((error as { body?: object }).body === undefined) throw error;
      }
      await ctx.sleep("1m");
    },
  });
  await assert.rejects(job.result(), /ReplayMismatchError: .* A replay throws a copy of the error/);
});

Deno.test("a loop that catches errors keeps them after a retry", async () => {
  const { done, effect } = effects();
  const { job } = await start({
    main: async (ctx) => {
      const results = [];
      for (const to of ["a", "b", "c"]) {
        const sent = ctx.step("send", effect(to, Number(to !== "c")), { key: to });
        results.push(await sent.catch(() => "bounced"));
      }
      if (ctx.attempt === 1) throw new Error("the report is down");
      return results;
    },
  });
  assert.deepEqual(await job.result(), ["bounced", "bounced", "c"]);
  assert.deepEqual(done, ["a failed", "b failed", "c"]);
});

Deno.test("a handler that gathers errors and then gives up is told that those steps don't run again", async () => {
  const { done, effect } = effects();
  const { job, log } = await start({
    main: async (ctx) => {
      let failed = 0;
      for (const to of ["a", "b", "c"]) {
        await ctx.step(`send ${to}`, effect(to, Number(to !== "c"))).catch(() => failed++);
      }
      if (failed > 0) throw new Error(`${failed} have failed`);
    },
  });
  await assert.rejects(job.result(), /2 have failed/);
  assert.deepEqual(done, ["a failed", "b failed", "c"]);
  assert.match(await log(), /a retry doesn't run the failed step "send b" again/);
});

Deno.test("if all fallbacks fail, retries repeat the last with its key, and the log names the rerun", async () => {
  const { done, effect } = effects();
  const keys = new Set<string>();
  const { job, log } = await start({
    main: async (ctx) => {
      const errors = [];
      for (const [name, failures] of [["card", 1], ["bank", Infinity]] as const) {
        try {
          return await ctx.step(name, () => {
            keys.add(ctx.currentStep().idempotencyKey);
            return effect(name, failures)();
          });
        } catch (error) {
          errors.push(error);
        }
      }
      throw new AggregateError(errors, "nothing is left");
    },
  });
  await assert.rejects(job.result(), /nothing is left$/);
  await job.retry();
  await assert.rejects(job.result(), /nothing is left$/);
  assert.deepEqual(new Set(done.slice(1)), new Set(["bank failed"]));
  assert.match(await log(), /doesn't run the failed step "card" again.*--from-step/);
  await job.retry({ fromStep: "card" });
  assert.equal(await job.result(), "card");
  assert.equal(keys.size, 2);
});

Deno.test("a caught error stays if its fallback postpones the job", async () => {
  const { done, effect } = effects();
  let runs = 0;
  const { job } = await start({
    main: (ctx) =>
      ctx.step("card", effect("card", 1)).catch(() =>
        ctx.step("bank", () => runs++ === 0 ? ctx.postpone("1m") : effect("bank")())
      ),
  });
  assert.equal(await job.result(), "bank");
  assert.deepEqual(done, ["card failed", "bank"]);
});

Deno.test("an error that is thrown on stays if its fallback has lost a race", async () => {
  const { done, effect } = effects();
  const { job } = await start({
    main: async (ctx) => {
      try {
        return await ctx.step("card", effect("card", 1));
      } catch (error) {
        const paid = Promise.withResolvers<void>();
        await Promise.race([ctx.step("bank", () => paid.promise), ctx.step("alarm", () => {})]);
        throw error;
      }
    },
  });
  await assert.rejects(job.result(), /card is down \(not retried/);
  await job.retry();
  await assert.rejects(job.result(), /card is down \(not retried/);
  assert.deepEqual(done, ["card failed"]);
});

Deno.test("no fallback begins for an error that a postponement keeps from being stored", async () => {
  const { done, effect } = effects();
  let runs = 0;
  const { job } = await start({
    main: async (ctx) => {
      const mail = ctx.step("mail", () => runs++ === 0 ? ctx.postpone("1m") : null);
      await Promise.allSettled([mail]);
      return await ctx.step("card", effect("card", 1)).catch(() =>
        ctx.step("bank", effect("bank"))
      );
    },
  });
  assert.equal(await job.result(), "card");
  assert.deepEqual(done, ["card failed", "card"]);
});

Deno.test("a step's own retries hold no slot, use no attempt, and hide their errors from catch", async () => {
  const { done, effect } = effects();
  const retry = { attempts: 4, base: "1h", max: "1d", jitter: 0 };
  const { job, node } = await start({
    main: async (ctx) => {
      try {
        return [await ctx.step("pay", effect("pay", 3), { retry }), ctx.attempt];
      } catch {
        done.push("catch");
      }
    },
  });
  const waiting = await job.get();
  assert.deepEqual([waiting.state, waiting.waitingFor![0]?.name], ["scheduled", "pay (retry)"]);
  assert.deepEqual(await job.result(), ["pay", 1]);
  assert.deepEqual(done, ["pay failed", "pay failed", "pay failed", "pay"]);
  assert.equal(node.now.toISOString().slice(0, 16), "2030-01-01T07:00");
});

Deno.test("a step's last error fails the job for good, and a retry by hand gives it new tries", async () => {
  const { done, effect } = effects();
  const { job } = await start({
    main: (ctx) => ctx.step("pay", effect("pay", 3), { retry: { attempts: 2 } }),
  });
  await assert.rejects(job.result(), /pay is down$/);
  assert.equal(done.length, 2);
  await job.retry();
  assert.equal(await job.result(), "pay");
});

Deno.test("a step's retries obey retryable, retryAfter and notOn, and catch gets the last error", async () => {
  const errors = [
    fatal("no"),
    new RangeError("no"),
    Object.assign(new Error("no"), { retryAfter: "2h" }),
  ];
  const runs = errors.map(() => 0);
  const { job, node } = await start({
    main: async (ctx) => {
      const names = [];
      for (const [at, error] of errors.entries()) {
        const failing = () => (runs[at]!++, Promise.reject(error));
        const retry = { attempts: 2, notOn: ["RangeError"] };
        names.push(await ctx.step("try", failing, { retry, key: at }).catch(({ name }) => name));
      }
      return names;
    },
  });
  assert.deepEqual(await job.result(), ["Declined", "RangeError", "Error"]);
  assert.deepEqual([runs, node.now.getUTCHours()], [[1, 1, 2], 2]);
});

Deno.test("steps are retried side by side, and beside a wait that nobody has ended", async () => {
  const { done, effect } = effects();
  const { job, node } = await start({
    main: async (ctx) => {
      const retry = { attempts: 5, base: "1m" };
      const all = ["a", "b"].map((name, at) => ctx.step(name, effect(name, at + 2), { retry }));
      await ctx.waitFor("go");
      return await Promise.all(all);
    },
  });
  await node.pass("1h");
  assert.deepEqual([done.length, done.filter((one) => one.length === 1)], [7, ["a", "b"]]);
  await job.signal("go");
  assert.deepEqual(await job.result(), ["a", "b"]);
});

Deno.test("a retried step submits its jobs once, and doesn't repeat its inner steps", async () => {
  const { done, effect } = effects();
  const { job, node } = await start({
    main: async (ctx) => {
      await ctx.step("outer", async () => {
        await ctx.step("inner", effect("inner"));
        await ctx.submit("mail");
        return effect("outer", 2)();
      }, { retry: { base: 0 } });
      await ctx.sleep("1m");
    },
    mail: effect("mail"),
  });
  await job.result();
  await node.pass("1s");
  assert.deepEqual(done, ["inner", "outer failed", "outer failed", "outer", "mail"]);
});

Deno.test("a wrong option fails the job before the step runs, even if it is caught", async () => {
  const cases = [
    [
      { retries: 3 },
      /there is no option "retries", only key, timeout, retry, undo and keepLateResult/,
    ],
    [{ retry: { attempts: 0 } }, /`retry.attempts` must be a whole number from 1 to 100/],
    [{ undo: () => {} }, /undo must name the handler that undoes the step/],
    [{ undo: { name: "unbook", payload: 5 } }, /undo.payload must be a function/],
  ] as const;
  const { done, effect } = effects();
  for (const [options, message] of cases) {
    const { job } = await start({
      main: (ctx) => ctx.step("book", effect("book"), options as never).catch(() => {}),
    });
    await assert.rejects(job.result(), message);
  }
  const { job } = await start({
    main: (ctx) => ctx.step("outer", () => ctx.step("inner", effect("inner"), { retry: {} })),
  });
  await assert.rejects(job.result(), /give the option to the outer step/);
  assert.deepEqual(done, []);
});

Deno.test("a sleep of a catch block doesn't stand in for one that follows the step's success", async () => {
  const { effect } = effects();
  const { job, node } = await start({
    main: async (ctx) => {
      try {
        await ctx.step("pay", effect("pay", 1));
      } catch (cause) {
        await ctx.sleep("1h");
        throw new Error("gave up", { cause });
      }
      await ctx.sleep("14d");
    },
  });
  await assert.rejects(job.result(), /gave up/);
  await job.retry();
  await job.result();
  assert.equal(node.now.toISOString().slice(0, 13), "2030-01-15T01");
});

Deno.test("a child whose error was wrapped is retried with its parent", async () => {
  const { effect } = effects();
  const { job } = await start({
    main: (ctx) =>
      ctx.call("pay").catch((cause) => Promise.reject(new Error("gave up", { cause }))),
    pay: effect("pay", 3),
  });
  await assert.rejects(job.result(), /gave up/);
  await job.retry();
  assert.equal(await job.result(), "pay");
});

Deno.test("a step whose retries are used up doesn't run again behind its catch block", async () => {
  const { done, effect } = effects();
  const { job } = await start({
    main: async (ctx) => {
      try {
        await ctx.step("pay", effect("pay", 2), { retry: { attempts: 2 } });
      } catch {
        await ctx.step("release", effect("release"));
        throw new Error("the payment has failed");
      }
    },
  });
  await assert.rejects(job.result(), /the payment has failed/);
  assert.deepEqual(done, ["pay failed", "pay failed", "release"]);
});

Deno.test("a replay knows a time-out of fetch, and the status of a response", async () => {
  const errors = [
    new DOMException("late", "TimeoutError"),
    Object.assign(new Error("no"), { response: { status: 402 } }),
  ];
  const { job } = await start({
    main: async (ctx) => {
      const caught = [];
      for (const error of errors) {
        caught.push(await ctx.step(error.name, () => Promise.reject(error)).catch((e) => e));
      }
      await ctx.sleep("1m");
      return [
        caught[0] instanceof DOMException,
        caught[0].name,
        caught[0].code,
        caught[1].response.status,
      ];
    },
  });
  assert.deepEqual(await job.result(), [true, "TimeoutError", 23, 402]);
});
