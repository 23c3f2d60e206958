/** Handlers whose results differ between releases, with each value of `ORRERY_COMPAT`. */
import assert from "node:assert/strict";
import { fixCompat } from "../../runtime/compat_driver.ts";
import { type Run, start } from "../support/workflow_node.ts";

/** What the job gives without the setting, with 0.4 and with 0.3. It gets a signal `vote` after each of two hours. */
async function results(handler: () => Run): Promise<unknown[]> {
  return await Array.fromAsync(["", "0.4", "0.3"], async (compat) => {
    fixCompat(compat);
    try {
      const { node, job } = await start({ main: handler() });
      for (const vote of ["ann", "bob"]) {
        await node.pass("1h");
        if ((await job.get()).state === "scheduled") await job.signal("vote", vote);
      }
      return await job.result().catch(async () => (await job.get()).error?.name);
    } finally {
      fixCompat(undefined);
    }
  });
}

Deno.test("with 0.4, a loop is replayed after its last checkpoint", async () => {
  const paging = (then: Run): Run => async (ctx) => {
    let sum = 0;
    for (let page = Number(ctx.lastCheckpoint); page < 3; page++) {
      sum += await ctx.step("page", () => 10);
      await ctx.checkpoint(page + 1);
    }
    await then(ctx, sum as never);
    return sum;
  };
  assert.deepEqual(await results(() => paging((ctx) => ctx.sleep("200ms"))), [0, 30, 0]);
  assert.deepEqual(
    await results(() => paging((ctx, sum) => ctx.call("echo", { sum }))),
    ["ReplayMismatchError", 30, "ReplayMismatchError"],
  );
});

Deno.test("with 0.4, a round after a postponement doesn't get the results of the first", async () => {
  const [now, of04] = await results(() => {
    const done: number[] = [];
    let isFirst = true;
    return async (ctx) => {
      for (let round = Number(ctx.lastCheckpoint); round < 2; round++) {
        await ctx.step("open", () => {});
        await ctx.sleep("1s");
        await ctx.step("close", () => done.push(round));
        await ctx.checkpoint(round + 1);
        if (isFirst) isFirst = false, ctx.postpone("1m");
      }
      return done;
    };
  });
  assert.deepEqual([now, of04], [[0], [0, 1]]);
});

Deno.test("the signal of a function that has lost a race is passed on as each release did", async () => {
  const racing = (returned: unknown): Run => async (ctx) => {
    const loser = async () => (await ctx.waitFor("vote"), returned);
    await Promise.race([loser(), ctx.sleep("1m")]);
    await ctx.sleep("90m");
    return await ctx.waitFor("vote");
  };
  assert.deepEqual(await results(() => racing(undefined)), ["bob", "ann", "bob"]);
  assert.deepEqual(await results(() => racing(1)), ["ann", "ann", "bob"]);
});

Deno.test("with 0.3, a postponement runs no step again whose error was stored", async () => {
  const tries = await results(() => {
    let [runs, tries] = [0, 0];
    return async (ctx) => {
      await ctx.step("pay", () => Promise.reject(new Error(`try ${++tries}`))).catch(() => {});
      if (++runs === 2) ctx.postpone("1m");
      await ctx.sleep("1m");
      return tries;
    };
  });
  assert.deepEqual(tries, [2, 2, 1]);
});

Deno.test("with the setting, a negative retryAfter leaves the backoff as it is", async () => {
  for (const [compat, state] of [["", "completed"], ["0.4", "retrying"]]) {
    fixCompat(compat);
    try {
      const flaky: Run = (ctx) =>
        ctx.attempt > 1 || Promise.reject(Object.assign(new Error("busy"), { retryAfter: -1 }));
      const { node } = await start({ main: () => {}, flaky });
      const job = await node.client.submit("flaky", null, { retry: { base: "1h" } });
      await node.pass("1m");
      assert.equal((await job.get()).state, state);
    } finally {
      fixCompat(undefined);
    }
  }
});

Deno.test("a loop that skips what it has sent goes on after a caught error and a wait", async () => {
  const all = await results(() => {
    const sent = new Set<string>();
    return async (ctx) => {
      for (const user of ["ann", "bob", "eve"].filter((one) => !sent.has(one))) {
        const send = () => user === "bob" ? Promise.reject(new Error("bounced")) : sent.add(user);
        await ctx.step(`send ${user}`, send).catch(() => {});
      }
      await ctx.sleep("1m");
      return await ctx.step("report", () => [...sent].join());
    };
  });
  assert.deepEqual(all, Array(3).fill("ann,eve"));
});
