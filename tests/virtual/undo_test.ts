/**
 * Steps that name what undoes them, on the test node's virtual time.
 * @module
 */
import assert from "node:assert/strict";
import type { HandlerContext } from "../../mod.ts";
import { effects, fatal, start } from "../support/workflow_node.ts";

/** Handlers that undo, and a record of their payloads among the other effects. */
function shop() {
  const { done, effect } = effects();
  const undo = (_: HandlerContext, payload: unknown) => void done.push(`undo ${payload}`);
  const declined = () => Promise.reject(fatal("declined"));
  return { done, effect, undo, declined };
}

const UNDO = { undo: "undo" };

Deno.test("a job that fails for good undoes its steps in reverse order, one after the other", async () => {
  const { done, effect } = shop();
  const { job, node, log } = await start({
    main: async (ctx) => {
      await ctx.step("book", effect("book"), UNDO);
      await ctx.sleep("1d");
      const undo = { name: "undo", payload: (result: string) => `${result}ment` };
      await ctx.step("pay", effect("pay"), { undo });
      await ctx.step("ship", effect("ship", 9), UNDO);
    },
    undo: async (ctx, what) => {
      await ctx.step("begin", effect(`undo ${what}`, Number(what === "payment")));
      await ctx.sleep("1h");
      await ctx.step("end", effect(`undone ${what}`));
    },
  });
  await assert.rejects(job.result(), /ship is down/);
  await node.pass("1d");
  assert.deepEqual(done, [
    ...["book", "pay", "ship failed", "ship failed", "ship failed"],
    ...["undo payment failed", "undo payment", "undone payment", "undo book", "undone book"],
  ]);
  assert.match(await log(), /"pay" was undone[^]*"book" was undone/);
});

Deno.test("a job that completes, or continues as new, undoes nothing", async () => {
  const { done, effect, undo } = shop();
  const { job, node } = await start({
    undo,
    main: async (ctx, round) => {
      if (round === 2) return await ctx.waitFor("never");
      await ctx.step("book", effect("book"), UNDO);
      if (round === null) return ctx.continueAsNew(2);
    },
  });
  await job.cancel();
  await (await node.client.submit("main", 1 as never)).result();
  await node.pass("1h");
  assert.deepEqual(done, ["book", "book"]);
});

Deno.test("a job that is cancelled while it waits is undone after its children", async () => {
  const { done, effect } = shop();
  const { job, node } = await start({
    main: () => {},
    trip: async (ctx) => {
      await ctx.step("flight", effect("flight"), UNDO);
      await ctx.call("stay");
    },
    stay: async (ctx) => {
      await ctx.step("hotel", effect("hotel"), UNDO);
      await ctx.waitFor("never");
    },
    undo: async (ctx, what) => {
      await ctx.sleep(what === "hotel" ? "2h" : "1h");
      done.push(`undo ${what}`);
    },
  });
  await job.result();
  const trip = await node.client.submit("trip", null);
  await node.pass("1m");
  await trip.cancel();
  await node.pass("1m");
  await assert.rejects(trip.retry({ fromStart: true }), /its steps are being undone/);
  await assert.rejects(trip.purge(), /its steps are being undone/);
  await node.pass("4h");
  assert.deepEqual(done, ["flight", "hotel", "undo hotel", "undo flight"]);
});

Deno.test("a step that is still running when another one fails is undone too", async () => {
  const { done, effect, undo, declined } = shop();
  const hotel = Promise.withResolvers<void>();
  const { job, node } = await start({
    undo,
    main: (ctx) =>
      Promise.all([
        ctx.step("hotel", () => hotel.promise.then(effect("hotel")), UNDO)
          .then(() => ctx.step("car", effect("car"), UNDO)),
        ctx.step("pay", declined),
      ]),
  }, { patienceMs: 0 });
  assert.equal((await job.get()).state, "running");
  hotel.resolve();
  await assert.rejects(job.result(), /declined/);
  await node.pass("1m");
  assert.deepEqual(done, ["hotel", "undo hotel"]);
});

Deno.test("a retry runs undone steps again, with their inner steps, new children and another idempotency key", async () => {
  const { done, effect, undo } = shop();
  const keys: string[] = [];
  const { job, node } = await start({
    undo,
    main: async (ctx) => {
      await ctx.step("load", effect("load"));
      await ctx.waitFor("approval");
      const booking = await ctx.step("book", async () => {
        const seat = await ctx.step("seat", () => keys.push(ctx.idempotencyKey));
        return effect(`book ${seat}`)();
      }, UNDO);
      return await ctx.call("pay", booking);
    },
    pay: (_, booking) => {
      if (booking !== "book 3") throw fatal("declined");
      return effect(`pay ${booking}`)();
    },
  });
  await job.signal("approval");
  for (const _ of ["first", "second"]) {
    await assert.rejects(job.result(), /declined/);
    await node.pass("1m");
    await job.retry();
  }
  assert.equal(await job.result(), "pay book 3");
  assert.deepEqual(done, [
    "load",
    "book 1",
    "undo book 1",
    "book 2",
    "undo book 2",
    "book 3",
    "pay book 3",
  ]);
  assert.equal(new Set(keys).size, 3);
});

Deno.test("a retry that would pass over work after an undone step needs fromStart", async () => {
  const works: Record<string, (ctx: HandlerContext) => Promise<unknown>> = {
    confirm: (ctx) => ctx.step("confirm", () => {}),
    echo: (ctx) => ctx.call("echo"),
    noop: (ctx) => ctx.callEach("noop", [1]),
    confirmed: (ctx) => ctx.waitFor("confirmed", { timeout: "2s" }),
    charge: (ctx) => ctx.call("charge").catch(() => {}),
  };
  for (const [name, work] of Object.entries(works)) {
    const { done, effect, undo } = shop();
    const { job, node } = await start({
      undo,
      charge: (ctx) => ctx.step("charge", () => {}).then(() => Promise.reject(fatal("no"))),
      main: async (ctx) => {
        await ctx.step("book", effect("book"), UNDO);
        await work(ctx);
        await ctx.step("pay", effect("pay", 1), { retry: { attempts: 1 } });
      },
    });
    if (name === "confirmed") await job.signal("confirmed");
    await node.pass("1m");
    await assert.rejects(job.retry(), new RegExp(`"book" was undone, but "${name}" came after it`));
    await job.retry({ fromStart: true });
    await job.result();
    assert.deepEqual(done, ["book", "pay failed", "undo book", "book", "pay"]);
  }
});

Deno.test("an undo that fails is a failed job, doesn't stop the others, and holds up a retry until it is mended", async () => {
  const { done, effect } = shop();
  const { job, node, log } = await start({
    undo: (_, what) => effect(`undo ${what}`, what === "pay" ? 3 : 0)(),
    main: async (ctx) => {
      await ctx.step("book", effect("book"), UNDO);
      await ctx.step("pay", effect("pay"), UNDO);
      await ctx.step("ship", effect("ship", 1), { retry: { attempts: 1 } });
    },
  });
  await node.pass("1m");
  assert.equal(done.at(-1), "undo book");
  const [, undoId] = /"pay" could not be undone: undo pay is down. Retry the job (\S+)/.exec(
    await log(),
  )!;
  const undoJob = node.client.job(undoId!);
  assert.equal((await undoJob.get()).state, "failed");
  await assert.rejects(job.retry(), /"pay" could not be undone/);
  await undoJob.retry();
  await node.pass("1m");
  await job.retry();
  await job.result();
  assert.deepEqual(done.slice(-4), ["undo pay", "book", "pay", "ship"]);
});

Deno.test("a parent hears of its child's failure when the child is undone, and its retry doesn't build on that", async () => {
  for (const hasKeptWork of [false, true]) {
    const { done, effect } = shop();
    const { job, node } = await start({
      main: (ctx) => ctx.call("stay").finally(() => done.push("told")),
      stay: async (ctx) => {
        await ctx.step("hotel", effect("hotel"), UNDO);
        if (hasKeptWork) await ctx.step("confirm", () => {});
        await ctx.step("pay", effect("pay", 1), { retry: { attempts: 1 } });
      },
      undo: (ctx) => ctx.sleep("1h").then(effect("undo")),
    });
    await assert.rejects(job.result(), /pay is down/);
    assert.deepEqual(done.splice(0), ["hotel", "pay failed", "undo", "told"]);
    done.push("pay failed");
    await job.retry();
    await node.pass("1m");
    if (hasKeptWork) {
      await assert.rejects(job.result(), /can't be retried: the step "hotel" was undone/);
    } else assert.deepEqual(done.slice(1), ["hotel", "pay", "told"]);
  }
});

Deno.test("an undo that the node refuses fails the job, and says that the step has run", async () => {
  const { job } = await start({
    main: (ctx) =>
      ctx.step("book", () => {}, { undo: { name: "undo", priority: 99 } }).catch(() => {}),
  });
  await assert.rejects(
    job.result(),
    /"book" has run, but can't be undone: the undo job was refused: priority/,
  );
});

Deno.test("ctx.continueAsNew runs finally but not catch, and passes on every signal that nobody got", async () => {
  const seen: unknown[] = [];
  const { job } = await start({
    main: async (ctx, round: number | null) => {
      try {
        if (round === 2) return [await ctx.waitFor("n"), await ctx.waitFor("n"), ctx.attempt];
        seen.push(await ctx.waitFor("n"));
        void ctx.waitFor("n");
        await ctx.sleep("1h");
        return ctx.continueAsNew((round ?? 0) + 1);
      } catch {
        seen.push("catch");
      } finally {
        await ctx.step("release", () => seen.push("finally"));
      }
    },
  });
  for (const body of [1, 2, 3, 4]) await job.signal("n", body);
  assert.deepEqual(await job.result(), [3, 4, 1]);
  assert.deepEqual([...new Set(seen)], [1, "finally", 2]);
});

Deno.test("ctx.continueAsNew whose value isn't returned fails the job", async () => {
  const mistakes = [
    [(ctx: HandlerContext) => [1, 2].map(ctx.continueAsNew), /called twice: write `return/],
    [(ctx: HandlerContext) => [ctx.continueAsNew()], /returned another value/],
    [(ctx: HandlerContext) => ctx.step("x", ctx.continueAsNew), /a step can't call it/],
  ] as const;
  for (const [main, message] of mistakes) {
    await assert.rejects((await start({ main })).job.result(), message);
  }
});

Deno.test("retrying all failed jobs leaves out the children of undone steps", async () => {
  const { done, effect, undo } = shop();
  let bookings = 0;
  const { job, node } = await start({
    undo,
    main: async (ctx) => ctx.call("ship", await ctx.step("book", () => ++bookings, UNDO)),
    ship: (_, booking) =>
      done.length === 0 ? Promise.reject(fatal("no")) : effect(`ship ${booking}`)(),
  });
  await node.pass("1m");
  await node.client.matching({ state: "failed" }).apply("retry");
  await job.result();
  await node.client.matching({ state: "failed" }).apply("retry");
  await node.pass("1m");
  assert.deepEqual(done, ["undo 1", "ship 2"]);
});

Deno.test("cancelling all jobs of a queue doesn't cancel those that undo steps", async () => {
  const { done, effect } = shop();
  const { job, node } = await start({
    undo: (ctx) => ctx.sleep("1h").then(effect("undo")),
    main: (ctx) => ctx.step("book", () => {}, UNDO).then(() => ctx.waitFor("never")),
  });
  await job.cancel();
  await node.pass("1m");
  await node.client.matching({ queue: "default" }).apply("cancel");
  await node.pass("2h");
  assert.deepEqual(done, ["undo"]);
});

Deno.test("a retry after an undo waits anew for a signal that had not come, and keeps the ids of submitted jobs", async () => {
  const { effect, undo } = shop();
  const { job, node } = await start({
    undo,
    main: async (ctx) => {
      const id = await ctx.step("mail", () => ctx.submit("noop"));
      await ctx.step("book", effect("book"), UNDO);
      if (await ctx.waitFor("confirmed", { timeout: "1h" }) === undefined) throw fatal("too late");
      return id;
    },
  });
  await node.pass("2h");
  await job.retry();
  await job.signal("confirmed");
  assert.deepEqual([await job.result()], (await job.get()).submitted);
});

Deno.test("a step whose result can't be stored is undone", async () => {
  const { done, undo } = shop();
  const { node } = await start({
    undo,
    main: (ctx) =>
      ctx.step("pay", () => ({ id: 7, text: "x".repeat(2_100_000) }), {
        retry: { attempts: 1 },
        undo: { name: "undo", payload: ({ id }) => id },
      }),
  });
  await node.pass("1m");
  assert.deepEqual(done, ["undo 7"]);
});

Deno.test("a step that fails while the attempt waits for one with an undo runs again in a retry", async () => {
  const { done, effect, undo } = shop();
  const hotel = Promise.withResolvers<void>();
  const { job, node } = await start({
    undo,
    main: (ctx) =>
      Promise.all([
        ctx.step("pay", () => done.length === 0 ? Promise.reject(fatal("no")) : "paid"),
        ctx.step("hotel", () => hotel.promise.then(effect("hotel")), UNDO),
        ctx.sleep("1m"),
      ]),
  }, { patienceMs: 0 });
  hotel.resolve();
  await node.pass("1h");
  await job.retry();
  assert.deepEqual(await job.result(), ["paid", "hotel", null]);
});

Deno.test("completed calls are undone in line with steps, and a retry runs all of them again", async () => {
  const { done, effect, undo } = shop();
  const { job, node, log } = await start({
    main: async (ctx) => {
      await ctx.call("book", "hotel", UNDO);
      await ctx.step("pay", effect("pay"), UNDO);
      await ctx.call("book", "car", UNDO);
      await ctx.call("book", "boat", UNDO).catch(() => {});
      if (ctx.attempt === 1) throw fatal("no");
    },
    book: (ctx, what) =>
      what === "boat" ? Promise.reject(fatal("full")) : ctx.step("book", effect(what)),
    undo,
  });
  await node.pass("1m");
  assert.match(await log(), /the call "book" was undone/);
  await job.retry();
  await job.result();
  const booked = ["hotel", "pay", "car"];
  assert.deepEqual(done, [...booked, "undo car", "undo pay", "undo hotel", ...booked]);
});

Deno.test("a call whose child is cancelled with its parent is not undone, and can be retried", async () => {
  const { done, undo } = shop();
  const { job, node, log } = await start({
    main: (ctx) => ctx.call("book", null, UNDO).then(() => ctx.sleep("9d")),
    book: (ctx) => ctx.sleep("1d").then(() => "hotel"),
    undo,
  });
  for (const [time, undone] of [["1m", []], ["1m", []], ["2d", ["undo hotel"]]] as const) {
    await node.pass(time);
    await job.cancel();
    await node.pass("1m");
    assert.deepEqual(done, undone);
    assert.match(await log(), /the call "book" is not undone/);
    await job.retry();
  }
});

Deno.test("a call's undo is refused with a detached child, or with a payload", async () => {
  const withPayload = { undo: { name: "undo", payload: () => 1 } };
  for (const options of [{ ...UNDO, detached: true }, withPayload]) {
    const { job } = await start({ main: (ctx) => ctx.call("echo", null, options) });
    await assert.rejects(job.result(), /WaitRefusedError.*undo/);
  }
});

Deno.test("a retry after an undo runs the child that failed the job, though another item came between", async () => {
  const { done, effect } = effects();
  const { job, node } = await start({
    main: async (ctx) => {
      for (const key of done.length === 0 ? ["bob", "ann"] : ["ann", "bob"]) {
        await ctx.call("ship", key, { key, undo: "noop", retry: { attempts: 1 } });
      }
    },
    ship: (_ctx, key: string) => effect(key, Number(key === "bob"))(),
  });
  await node.pass("1m");
  await job.retry();
  await job.result();
  assert.deepEqual(done, ["bob failed", "ann", "ann", "bob"]);
});

Deno.test("a step that was undone without a stored result runs only once more", async () => {
  const { done, effect, undo } = shop();
  let calls = 0;
  const { job, node } = await start({
    undo,
    main: async (ctx) => {
      // The first result can't be stored.
      const book = () => (done.push("book"), ++calls === 1 ? () => {} : "room");
      await ctx.step("book", book, { undo: { name: "undo", payload: () => "book" } });
      await ctx.sleep("1h");
      await ctx.step("pay", effect("pay"));
    },
  });
  await assert.rejects(job.result());
  await node.pass("1m");
  await job.retry();
  await job.result();
  assert.deepEqual(done, ["book", "undo book", "book", "pay"]);
});

for (const change of ["throws an error that is caught", "has lost its undo"]) {
  Deno.test(`so does one that then ${change}`, async () => {
    const { done, effect, undo } = shop();
    let calls = 0;
    const { job, node } = await start({
      undo,
      main: async (ctx) => {
        const book = () => {
          done.push("book");
          // The first result can't be stored.
          if (++calls === 1) return () => {};
          if (change !== "has lost its undo") throw new Error("no room");
          return "room";
        };
        const options = { undo: { name: "undo", payload: () => "book" } };
        const isRetried = calls > 0;
        await ctx.step("book", book, isRetried && change === "has lost its undo" ? {} : options)
          .catch((error) => isRetried || Promise.reject(error));
        await ctx.sleep("1h");
        await ctx.step("pay", effect("pay"));
      },
    });
    await assert.rejects(job.result());
    await node.pass("1m");
    await job.retry();
    await job.result();
    assert.deepEqual(done, ["book", "undo book", "book", "pay"]);
  });
}
