/** A job that would fail waits for a person to settle the held jobs below it. */
import assert from "node:assert/strict";
import type { JobMessage } from "../../actors/job/messages.ts";
import type { HandlerContext, JobDefinition } from "../../mod.ts";
import { createTestNode } from "../../testing.ts";
import { rerunNode } from "../support/rerun_node.ts";
import { fatal, type Run } from "../support/workflow_node.ts";

const HOLD = { attempts: 1, exhausted: "hold" } as const;

/** `order` books, and then does `pay` beside a call of `stock`, which fails after a minute. */
function shop(pay: Run, more: Record<string, Run> = {}, retry: JobDefinition["retry"] = HOLD) {
  const state = { isDown: true, hasStock: false, done: [] as string[] };
  const note = (what: string) => () => void state.done.push(what);
  const runs: Record<string, Run> = {
    void: note("void"),
    refund: note("refund"),
    async stock(ctx) {
      await ctx.sleep("1m");
      if (!state.hasStock) throw fatal("sold out");
    },
    async order(ctx, payload) {
      await ctx.step("book", () => 1, { undo: "void" });
      await Promise.all([pay(ctx, payload), ctx.call("stock", null)]);
    },
    ...more,
  };
  const charge = () => {
    state.done.push("charge");
    if (state.isDown) throw new Error("no answer");
  };
  const node = createTestNode({
    handlers: [
      { name: "charge", retry, run: charge },
      ...Object.entries(runs).map(([name, run]) => ({ name, run })),
    ] as JobDefinition<never>[],
  });
  const { client } = node;
  const all = async (name: string) => (await client.jobs({ name, order: "oldest" })).jobs;
  return {
    state,
    client,
    all,
    pass: (span = "1h") => node.pass(span),
    async run(name: string, options: Parameters<typeof client.submit>[2] = {}) {
      const job = await client.submit(name, null, options);
      await node.pass("1h");
      return job;
    },
    first: async (name: string) => client.job((await all(name))[0]!.id),
    held: async () =>
      (await client.failures.list()).failures.flatMap(({ name, held }) => held ? name : []),
  };
}

const charge = (ctx: HandlerContext) => ctx.call("charge", null, { undo: "refund" });
const SETTLED = {
  complete: ["charge", "refund", "void"],
  retry: ["charge", "charge", "refund", "void"],
  cancel: ["charge", "void"],
} as const;

for (const way of ["complete", "retry", "cancel"] as const) {
  for (const depth of [1, 2, 3]) {
    Deno.test(`a sibling's failure undoes nothing before the ${way} of a held job at depth ${depth}`, async () => {
      const { state, run, first, pass, held } = shop(
        (ctx) => depth === 1 ? charge(ctx) : ctx.call("pay", depth),
        {
          async pay(ctx, depth: number) {
            await (depth === 2 ? charge(ctx) : ctx.call("pay", depth - 1));
            state.done.push("ship");
          },
        },
      );
      const order = await run("order");
      await pass("30d");
      const payment = await first("charge");
      assert.deepEqual([state.done, await held()], [["charge"], ["charge"]]);
      const { waiting } = await order.get();
      assert.deepEqual([waiting?.reason, waiting?.blockedBy], ["held-child", payment.id]);

      state.isDown = false;
      await (way === "complete" ? payment.complete("seen") : payment[way]());
      await pass();
      assert.deepEqual([state.done, await held()], [SETTLED[way], []]);
      const { state: end, error } = await order.get();
      assert.deepEqual([end, error?.message], ["failed", "sold out"]);
    });
  }
}

Deno.test("a job that would be held loses its retries by a sibling's failure, and is held", async () => {
  const slow = { attempts: 5, base: "1d", max: "1d", exhausted: "hold" } as const;
  const { state, run, pass, held } = shop(charge, {}, slow);
  await run("order");
  await pass("30d");
  assert.deepEqual([state.done, await held()], [["charge"], ["charge"]]);
});

Deno.test("such a job that is running when its parent fails ends its attempt", async () => {
  for (const isDown of [true, false]) {
    const retry = { attempts: 5, exhausted: "hold" } as const;
    const { state, run, all, held } = shop(() => {}, {
      async slow(ctx) {
        // That sibling is told together with this job.
        while ((await all("refund"))[0]?.state !== "cancelled") await ctx.progress(0);
        state.done.push(ctx.signal.aborted ? "aborted" : "charge");
        if (isDown) throw new Error("no answer");
      },
      broken: () => Promise.reject(fatal("no")),
      async order(ctx) {
        await ctx.step("book", () => 1, { undo: "void" });
        await Promise.all([
          ctx.call("slow", null, { retry, undo: "refund" }),
          ctx.call("refund", null, { delay: "1d" }),
          ctx.call("broken", null),
        ]);
      },
    });
    await run("order");
    assert.deepEqual(
      [state.done, await held()],
      isDown ? [["charge"], ["slow"]] : [["charge", "refund", "void"], []],
    );
  }
});

Deno.test("children that have nothing in doubt are cancelled at once", async () => {
  const later = (ctx: HandlerContext) => ctx.call("charge", null, { delay: "1d", undo: "refund" });
  const alone = shop(later);
  assert.equal((await (await alone.run("order")).get()).state, "failed");
  assert.deepEqual(alone.state.done, ["void"]);

  const { state, run, pass, all } = shop((ctx) => Promise.all([charge(ctx), later(ctx)]));
  await run("order");
  await pass("2d");
  assert.deepEqual((await all("charge")).map(({ state }) => state).sort(), [
    "cancelled",
    "retrying",
  ]);
  assert.deepEqual(state.done, ["charge"]);
});

Deno.test("a fan-out with held items starts no others, and its job's undos wait", async () => {
  for (const options of [{}, { maxFailures: 2 }]) {
    const { state, client, run, pass, all } = shop((ctx) =>
      ctx.callEach("charge", [1, 2, 3, 4], { concurrency: 2, ...options })
    );
    const order = await run("order");
    for (const { id } of await all("charge")) {
      assert.deepEqual(state.done, ["charge", "charge"]);
      await client.job(id).complete(1);
      await pass();
    }
    assert.deepEqual([state.done.slice(2), (await order.get()).state], [["void"], "failed"]);
  }
});

Deno.test("ancestors and a flow's compensation wait too", async () => {
  const { state, client, first, pass } = shop(charge, {
    top: (ctx) => ctx.call("order", null).catch(() => ctx.call("fallback", null)),
    fallback: () => Promise.reject(fatal(String(state.done.push("fallback")))),
    undoAll: () => void state.done.push("compensate"),
  });
  await client.flows.submit({
    jobs: [
      { key: "a", job: { name: "top" } },
      { key: "b", job: { name: "undoAll" }, dependsOn: [{ key: "a", onFailure: "compensate" }] },
    ],
  });
  await pass();
  assert.deepEqual(state.done, ["charge"]);
  await (await first("charge")).cancel();
  await pass();
  assert.deepEqual(state.done, ["charge", "void", "fallback", "compensate"]);
});

for (const way of ["complete", "retry", "cancel"] as const) {
  Deno.test(`a cancellation and a deadline undo nothing before the ${way} of a held job`, async () => {
    const deeper = (ctx: HandlerContext) => ctx.call("pay", null);
    for (const [pay, hasStock] of [[charge, true], [deeper, true], [deeper, false]] as const) {
      for (const sla of [undefined, { cancelAfter: "90m" }]) {
        const { state, run, first, pass, held } = shop(pay, { pay: charge });
        state.hasStock = hasStock;
        const order = await run("order", sla && { sla });
        if (!sla) await order.cancel();
        await pass("30d");
        assert.deepEqual([state.done, await held()], [["charge"], ["charge"]]);
        for (const how of [{}, { fromStep: "book" }]) {
          await assert.rejects(order.retry(how), /if one is held, first retry, complete or cancel/);
        }

        state.isDown = false;
        const payment = await first("charge");
        await (way === "complete" ? payment.complete("seen") : payment[way]());
        await pass("1m");
        assert.deepEqual([state.done, await held()], [SETTLED[way], []]);
        assert.equal((await order.get()).state, "cancelled");
      }
    }
  });
}

Deno.test("a cancellation's preview doesn't count a held job, and a deletion names it as the obstacle", async () => {
  const { state, client, run, pass } = shop((ctx) => ctx.call("pay", null), { pay: charge });
  state.hasStock = true;
  const order = await run("order");
  const { preview } = await client.matching({ name: "order", dryRun: true }).apply("cancel");
  assert.equal(preview?.children, 1);
  await order.cancel();
  await pass();
  const { refusals } = await client.matching({ name: "order" }).apply("purge");
  assert.match(refusals![0]!.reason, /if one is held, first retry/);
});

Deno.test("a held job stays when its parent is cancelled and deleted", async () => {
  const { run, pass, held } = shop(() => {}, { pay: (ctx) => ctx.call("charge", null) });
  await (await run("pay", { retention: { failed: "0s" } })).cancel();
  await pass();
  assert.deepEqual(await held(), ["charge"]);
});

Deno.test("a cancelled job without undos goes on with its held child after a retry", async () => {
  const { state, run, first, pass } = shop(() => {}, {
    top: (ctx) => ctx.call("pay", null),
    pay: (ctx) => ctx.call("charge", null),
  });
  const top = await run("top");
  await top.cancel();
  await pass();
  await top.retry();
  await pass();
  await (await first("charge")).complete(1);
  await pass();
  assert.deepEqual([(await top.get()).state, state.done], ["completed", ["charge"]]);
});

Deno.test("the rerun of a held job runs the failed child again that it keeps", async () => {
  const { state, run, pass } = shop(() => {}, {
    order: (ctx) => Promise.all([ctx.call("stock", null), ctx.step("book", () => 1)]),
  });
  const order = await run("order", { retry: HOLD });
  state.hasStock = true;
  await order.retry({ fromStep: "book" });
  await pass();
  assert.equal((await order.get()).state, "completed");
});

Deno.test("a rerun that would lose an undo names the held job that it must wait for", async () => {
  const deeper = (ctx: HandlerContext) => ctx.call("pay", null, { undo: "refund" });
  for (const pay of [charge, deeper]) {
    const { state, run, first, pass, client } = shop(pay, { pay: charge });
    state.hasStock = true;
    const order = await run("order");
    const payment = await first("charge");
    await assert.rejects(
      order.retry({ fromStep: "book" }),
      ({ message }: Error) =>
        message.includes(`${payment.id} is held: first retry, complete or cancel it`),
    );
    const { refusals } = await client.matching({ name: "order", fromStep: "book" }).apply("retry");
    assert.deepEqual(refusals?.map(({ ids }) => ids), [[order.id]]);
    await payment.complete(1);
    await pass();
    await order.retry({ fromStep: "book" });
  }
});

Deno.test("a retry lets such a job go on without any undo", async () => {
  for (const way of ["order", "stock", "rerun"]) {
    const { state, run, first, pass } = shop(
      (ctx) =>
        Promise.all([
          ctx.call("pay", null),
          ctx.call("mail", null, { delay: "90m", undo: "void" }),
        ]),
      { pay: charge, mail: () => void state.done.push("mail") },
    );
    const order = await run("order");
    state.hasStock = true;
    await (way === "rerun" ? order.retry({ fromStep: "stock" }) : (await first(way)).retry());
    await pass();
    await (await first("charge")).complete(1);
    await pass();
    assert.deepEqual([(await order.get()).state, state.done], ["completed", ["charge", "mail"]]);
  }
});

/** `main` fails for `stock`, and no job has heard by then of the held `charge`. With `staysDeaf`, none ever does. */
async function failedUnaware(depth: number, { staysDeaf = false } = {}) {
  const terms = { isDeaf: true, isDown: true };
  const { world, client, start, pass, done } = rerunNode({}, ({ step }) => ({
    void: () => void done.push("void"),
    refund: () => void done.push("refund"),
    charge: (ctx) =>
      step(ctx, "charge", { work: () => terms.isDown && Promise.reject(fatal("no")) }),
    pay: (ctx, depth: number) =>
      depth === 2
        ? ctx.call("charge", null, { undo: "refund", retry: HOLD })
        : ctx.call("pay", depth - 1),
    async stock(ctx) {
      await ctx.sleep("1m");
      terms.isDeaf = staysDeaf;
      throw fatal("sold out");
    },
    async main(ctx) {
      await ctx.step("book", () => 1, { undo: "void" });
      await Promise.all([ctx.call("pay", depth), ctx.call("stock")]);
    },
  }));
  const { router } = world.system;
  const send = router.send.bind(router);
  router.send = (to, envelope, settle) =>
    terms.isDeaf && (envelope.message as JobMessage).kind === "holds-below"
      ? settle({ kind: "missing" })
      : send(to, envelope, settle);
  await start();
  await pass("1h");
  terms.isDown = false;
  const { id, state } = (await client.jobs({ name: "charge" })).jobs[0]!;
  return { payment: client.job(id), state, done, pass };
}

for (const way of ["complete", "retry", "cancel"] as const) {
  for (const depth of [2, 3]) {
    Deno.test(`a failure before the news of a hold at depth ${depth} undoes nothing before the ${way}`, async () => {
      const { payment, state, done, pass } = await failedUnaware(depth);
      assert.deepEqual([done, state], [["charge"], "retrying"]);
      await (way === "complete" ? payment.complete("seen") : payment[way]());
      await pass("1h");
      assert.deepEqual(done, SETTLED[way]);
    });
  }
}

Deno.test("a job that a failure has cancelled unaware leaves the held job below it", async () => {
  assert.equal((await failedUnaware(3, { staysDeaf: true })).state, "retrying");
});
