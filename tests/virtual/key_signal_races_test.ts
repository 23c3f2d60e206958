/** The moments at which a signal for a key could be lost, repeated or overtaken, without any fault of a node. */
import assert from "node:assert/strict";
import type { HandlerContext } from "../../mod.ts";
import { request, signalShop } from "../support/signal_shop.ts";

type Note = (body: unknown) => Promise<unknown>;

/** A shop whose cart notes in steps what it gets. */
function shopOf(run: (ctx: HandlerContext, note: Note) => Promise<unknown>) {
  const got: unknown[] = [];
  const cart = (ctx: HandlerContext) => {
    let notes = 0;
    return run(ctx, (body) => ctx.step(`note ${++notes}`, () => void got.push(body)));
  };
  return { got, ...signalShop({ cart }) };
}

const takeOne = async (ctx: HandlerContext, note: Note) => await note(await ctx.waitFor("add"));
const numbers = (length: number) => Array.from({ length }, (_, at) => at);

Deno.test("a repetition adds nothing after its job has completed or was cancelled", async () => {
  const { got, add, ask, delay, pass, count } = shopOf(takeOne);
  const send = (body: number) => add(body, {}, { "idempotency-key": `${body}` });
  const first = await send(1);
  await pass("1m");
  await delay("1h");
  const second = await send(2);
  await ask(`DELETE /job/${second.id}`);
  const again = [await send(1), await send(2)];
  await pass("2h");
  assert.deepEqual(again.map(({ code, id }) => [code, id]), [[200, first.id], [200, second.id]]);
  assert.deepEqual([got, await count()], [[1], 2]);
});

for (const gap of ["0ms", "7ms", "10ms"]) {
  Deno.test(`a job that continues after each signal gets all that come ${gap} apart`, async () => {
    const { got, add, pass, count } = shopOf(async (ctx, note) => {
      await takeOne(ctx, note);
      await ctx.sleep(10);
      return ctx.continueAsNew(null);
    });
    for (const body of numbers(60)) await add(body).then(() => pass(gap));
    await pass("5m");
    assert.deepEqual([got, await count()], [numbers(60), 1]);
  });
}

Deno.test("senders that race with runs and with jobs keep their own orders", async () => {
  const { got, add, pass } = shopOf(async (ctx, note) => {
    const body = await ctx.waitFor<[string, number]>("add");
    await note(body);
    return body[1] % 3 === 0 ? undefined : ctx.continueAsNew(null);
  });
  await Promise.all([..."abc"].map(async (sender) => {
    for (const number of numbers(20)) assert.equal((await add([sender, number])).code, 202);
  }));
  await pass("5m");
  for (const sender of "abc") {
    const own = (got as [string, number][]).filter(([name]) => name === sender);
    assert.deepEqual(own.map(([, number]) => number), numbers(20));
  }
});

Deno.test("a retry gets the first signal again, and later ones don't shorten its backoff", async () => {
  const { got, add, pass } = shopOf(async (ctx, note) => {
    const body = await ctx.waitFor("add");
    await ctx.step("check", () => assert.ok(body !== 1 || ctx.attempt > 1));
    await note(body);
  });
  await add(1, { retry: { attempts: 2, backoff: "fixed", base: "1h", jitter: 0 } });
  await pass("1m");
  await add(2);
  await pass("50m");
  assert.deepEqual(got, []);
  await pass("20m");
  assert.deepEqual(got, [1, 2]);
});

Deno.test("a signal doesn't start a delayed job early", async () => {
  const { got, add, delay, pass } = shopOf(takeOne);
  await delay("1h");
  await add(1);
  await add(2);
  await pass("59m");
  assert.deepEqual(got, []);
  await pass("2m");
  assert.deepEqual(got, [1, 2]);
});

const WAITS: Record<string, (ctx: HandlerContext) => Promise<unknown>> = {
  "timed out": (ctx) => ctx.waitFor("add", { timeout: "5s" }),
  "lost a race": (ctx) => Promise.race([ctx.waitFor("add"), ctx.sleep("5s")]),
};
for (const [how, wait] of Object.entries(WAITS)) {
  Deno.test(`waits that have ${how} keep no signal, whenever it comes`, async () => {
    for (const first of ["1s", "16s", "21s", "27s"]) {
      const { got, add, pass } = shopOf(async (ctx, note) => {
        for (let round = 0; round < 5; round++) {
          const body = await wait(ctx);
          if (body !== undefined) await note(body);
        }
        await ctx.sleep("10s");
      });
      await add(0);
      await pass(first);
      for (const body of [1, 2, 3]) await add(body).then(() => pass("2s"));
      await pass("5m");
      assert.deepEqual(got, numbers(4), first);
    }
  });
}

Deno.test("signals that nobody awaited go to the successor in their order", async () => {
  const { got, ask, pass } = shopOf(async (ctx, note) => {
    await takeOne(ctx, note);
    const ahead = ["a", "b"].map((name) => ctx.waitFor("add", { name }));
    await ctx.sleep("10s");
    return ahead.length;
  });
  await ask("POST /jobs", numbers(5).map((body) => request(body)));
  await pass("5m");
  assert.deepEqual(got, numbers(5));
});

for (const continues of [true, false]) {
  Deno.test(`a wait that nobody awaits lets no signal overtake another in a job that ${continues ? "continues" : "completes"}`, async () => {
    const { got, ask, pass } = shopOf(async (ctx, note) => {
      if (got.length > 0) return await takeOne(ctx, note);
      void ctx.waitFor("add", { name: "forgotten" });
      await ctx.sleep("1s");
      await takeOne(ctx, note);
      return continues ? ctx.continueAsNew(null) : undefined;
    });
    await ask("POST /jobs", numbers(2).map((body) => request(body)));
    await pass("5m");
    assert.deepEqual(got, [0, 1]);
  });
}

Deno.test("a wait that is awaited only after its timeout gets the signal that came in time", async () => {
  for (const [after, expected] of [["10s", 1], ["90s", "none"]] as const) {
    const { got, add, delay, pass } = shopOf(async (ctx, note) => {
      const body = ctx.waitFor("add", { timeout: "1m" });
      await ctx.sleep("2m");
      await note(await body ?? "none");
    });
    await delay("0s");
    await pass(after);
    await add(1);
    await pass("5m");
    assert.equal(got[0], expected);
  }
});

Deno.test("a race that is awaited late goes to the signal or the time that came first", async () => {
  for (const [after, expected] of [["10s", 1], ["90s", "late"]] as const) {
    const { got, add, delay, pass } = shopOf(async (ctx, note) => {
      const waits = [ctx.sleep("1m", { name: "limit" }), ctx.waitFor("add")];
      await ctx.sleep("2m");
      await note(await Promise.race(waits) ?? "late");
    });
    await delay("0s");
    await pass(after);
    await add(1);
    await pass("5m");
    assert.equal(got[0], expected);
  }
});

Deno.test("a wait with a callback gets its signal while the handler awaits something else", async () => {
  const { got, add, pass } = shopOf(async (ctx, note) => {
    void ctx.waitFor("add").then(note);
    await ctx.sleep("1h");
  });
  await add(1);
  await pass("1m");
  assert.deepEqual(got, [1]);
});

Deno.test("a signal that wakes a job which then is cancelled is named", async () => {
  const { add, ask, pass, job } = shopOf(async (ctx, note) => {
    for (;;) await takeOne(ctx, note);
  });
  const { id } = await add(1);
  await pass("1m");
  await ask("PUT /queue/default", { paused: true });
  await add(2);
  await ask(`DELETE /job/${id}`);
  assert.equal((await job(id)).signals["interrupted"], "add");
});

for (const continues of [true, false]) {
  Deno.test(`the loser of two signals goes to the next ${continues ? "run" : "job"}`, async () => {
    const { got, ask, pass } = shopOf(async (ctx, note) => {
      await note(await Promise.race([ctx.waitFor("add"), ctx.waitFor("remove")]));
      await ctx.sleep("20s");
      return continues ? ctx.continueAsNew(null) : undefined;
    });
    const names = ["remove", "add", "add", "remove", "add"];
    await ask("POST /jobs", names.map((name, body) => request(body, { signal: { name, body } })));
    await pass("5m");
    assert.deepEqual(got, numbers(5));
  });
}

Deno.test("two first signals make one job, and the one that is too early waits for its turn", async () => {
  const { got, add, pass, count } = shopOf(async (ctx, note) => {
    for (const name of ["booked", "paid"]) await note(await ctx.waitFor(name));
  });
  const names = ["paid", "booked"];
  const answers = await Promise.all(names.map((name) => add(0, { signal: { name, body: name } })));
  await pass("1m");
  assert.deepEqual(answers.map(({ how }) => how).sort(), ["kept", null]);
  assert.deepEqual([got, await count()], [["booked", "paid"], 1]);
});
