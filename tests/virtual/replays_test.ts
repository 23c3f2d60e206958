/**
 * Replays do what the code says: checkpoints, empty fan-outs and lost races, on the test node's virtual time.
 * @module
 */
import assert from "node:assert/strict";
import type { HandlerContext } from "../../mod.ts";
import { effects, start } from "../support/workflow_node.ts";

const range = (length: number) => Array.from({ length }, (_, at) => at);
const resumed = (ctx: HandlerContext) => (ctx.lastCheckpoint ?? 0) as number;

const ORDERS = [
  ["step", "checkpoint", "sleep"],
  ["step", "sleep", "checkpoint"],
  ["checkpoint", "step", "sleep"],
  ["sleep", "step", "checkpoint"],
  ["sleep", "checkpoint", "step"],
];

Deno.test("a loop with a step, a checkpoint and a sleep skips none of them", async () => {
  for (const order of ORDERS) {
    for (const rounds of [1, 2, 6]) {
      const sent: number[] = [];
      const { job, timeline } = await start({
        main: async (ctx) => {
          for (let at = resumed(ctx); at < rounds; at++) {
            for (const part of order) {
              if (part === "step") await ctx.step("send", () => sent.push(at), { key: at });
              else if (part === "sleep") await ctx.sleep("1h", { key: at });
              else await ctx.checkpoint(order.at(-1) === part ? at + 1 : at);
            }
          }
          return ctx.attempt;
        },
      });
      const what = `${order} × ${rounds}`;
      assert.equal(await job.result(), 1, what);
      assert.deepEqual(sent, range(rounds), what);
      assert.equal(
        (await timeline()).filter((one) => one.startsWith("sleep")).length,
        rounds,
        what,
      );
    }
  }
});

Deno.test("a retry of a loop with a step and a checkpoint goes on with the item that failed", async () => {
  for (const failing of range(4)) {
    const { done, effect } = effects();
    const { job } = await start({
      main: async (ctx) => {
        for (let at = resumed(ctx); at < 4; at++) {
          await ctx.step("send", effect(`${at}`, Number(at === failing)), { key: at });
          await ctx.checkpoint(at + 1);
        }
      },
    });
    await job.result();
    assert.deepEqual(done.filter((one) => one !== `${failing} failed`), ["0", "1", "2", "3"]);
  }
});

Deno.test("a loop that postpones itself after each checkpoint sends every item", async () => {
  const sent: number[] = [];
  const { job } = await start({
    main: async (ctx) => {
      for (let at = resumed(ctx); at < 4; at++) {
        const isNew = !sent.includes(at);
        await ctx.step("send", () => sent.push(at), { key: at });
        await ctx.checkpoint(at + 1);
        if (isNew && sent.includes(at)) ctx.postpone("1m");
      }
    },
  });
  await job.result();
  assert.deepEqual(sent, range(4));
});

Deno.test("work outside of steps that a checkpoint has passed is not repeated after a wait", async () => {
  const rows: number[] = [];
  const sent: number[] = [];
  const { job } = await start({
    main: async (ctx) => {
      const total = await ctx.step("count", () => 3);
      for (let at = resumed(ctx); at < total; at++) {
        rows.push(at);
        await ctx.checkpoint(at + 1);
      }
      await ctx.sleep("1h", { key: "between" });
      for (let at = resumed(ctx); at < 2 * total; at++) {
        await ctx.step("send", () => sent.push(at), { key: at });
        await ctx.checkpoint(at + 1);
        await ctx.sleep("1h", { key: at });
      }
    },
  });
  await job.result();
  assert.deepEqual([rows, sent], [[0, 1, 2], [3, 4, 5]]);
});

Deno.test("a loop that sleeps between checkpoints is told to give its sleep a key", async () => {
  const pages: number[] = [];
  const { job } = await start({
    main: async (ctx) => {
      for (let page = resumed(ctx); page < 5; page++) {
        pages.push(page);
        await ctx.checkpoint(page + 1);
        await ctx.sleep("1h");
      }
    },
  });
  await assert.rejects(job.result(), /the sleep "sleep" comes after .* checkpoint.*`key`/);
  assert.deepEqual(pages, [0]);
});

Deno.test("a fan-out without items stays empty when its source has changed", async () => {
  const rows: number[] = [];
  const { done, effect } = effects();
  const { job } = await start({
    main: async (ctx) => {
      const totals = [];
      for (const day of ["monday", "tuesday"]) {
        const { total } = await ctx.callEach(
          "echo",
          (function* () {
            yield* rows;
          })(),
        );
        await ctx.step(total === 0 ? "refund" : "ship", effect(`${day} ${total}`));
        await ctx.waitFor("next");
        totals.push(total);
      }
      return totals;
    },
  });
  rows.push(7);
  await job.signal("next");
  await job.signal("next");
  assert.deepEqual(await job.result(), [0, 1]);
  assert.deepEqual(done, ["monday 0", "tuesday 1"]);
});

const LOSERS: Record<string, (ctx: HandlerContext) => Promise<unknown>> = {
  "Promise.all": (ctx) => Promise.all([ctx.waitFor("a"), ctx.waitFor("b")]),
  "Promise.allSettled": (ctx) => Promise.allSettled([ctx.waitFor("a"), ctx.waitFor("b")]),
  "Promise.race": (ctx) => Promise.race([ctx.waitFor("a"), ctx.waitFor("b")]).then(String),
  "an async function": async (ctx) => ({ by: await ctx.waitFor("a") }),
  "an async function with a step": async (ctx) => {
    await ctx.step("ask", () => {});
    return await ctx.waitFor("a");
  },
  "Promise.all in an async function": async (ctx) =>
    await Promise.all([ctx.waitFor("a"), ctx.waitFor("b")]),
  "async functions in Promise.all": (ctx) =>
    Promise.all(["a", "b"].map(async (name) => await ctx.waitFor(name))),
};
const DIRECT_LOSERS: typeof LOSERS = {
  "a wait": (ctx) => ctx.waitFor("a"),
  "a wait with then": (ctx) => ctx.waitFor("a").then(String),
};
const WINNERS: Record<string, (ctx: HandlerContext) => Promise<unknown>> = {
  "a sleep": (ctx) => ctx.sleep("1m"),
  "a step": (ctx) => ctx.step("quick", () => {}),
};

Deno.test("a signal that comes after a wait has lost a race goes to the next waitFor", async () => {
  for (const [lost, loser] of Object.entries(DIRECT_LOSERS)) {
    for (const [won, winner] of Object.entries(WINNERS)) {
      const { job, node } = await start({
        main: async (ctx) => {
          await Promise.race([loser(ctx), winner(ctx)]);
          await ctx.call("echo", null, { delay: "1h" });
          const got = [];
          for (const _ of range(3)) got.push(await ctx.waitFor("a", { timeout: "1d" }) ?? "none");
          return got;
        },
      });
      await node.pass("10m");
      await job.signal("a", "first");
      await job.signal("a", "second");
      assert.deepEqual(await job.result(), ["first", "second", "none"], `${lost} against ${won}`);
    }
  }
});

Deno.test("a loser that is awaited again keeps its signal, and no other waitFor gets that", async () => {
  for (const [lost, loser] of Object.entries(LOSERS)) {
    const { job, node } = await start({
      main: async (ctx) => {
        const approval = loser(ctx);
        await Promise.race([approval, ctx.sleep("1m")]);
        await ctx.call("echo", "reminder", { delay: "1h" });
        return [
          JSON.stringify(await approval).includes("ann"),
          await ctx.waitFor("a", { timeout: "1d" }),
        ];
      },
    });
    await node.pass("10m");
    await job.signal("a", "ann");
    await job.signal("b", "bob");
    assert.deepEqual(await job.result(), [true, null], lost);
  }
});

Deno.test("a listener beside a lost race keeps the signals that it takes", async () => {
  const { job, node } = await start({
    main: async (ctx) => {
      let paused: unknown;
      void (async () => paused = await ctx.waitFor("pause"))();
      await Promise.race([LOSERS["an async function"]!(ctx), ctx.sleep("1m")]);
      await ctx.sleep("1h");
      return [paused, await ctx.waitFor("pause", { timeout: "1d" })];
    },
  });
  await node.pass("10m");
  await job.signal("pause", true);
  assert.deepEqual(await job.result(), [true, null]);
});

Deno.test("the log names a signal that a waitFor took and nobody awaited", async () => {
  const { job, log } = await start({
    main: async (ctx) => {
      void ctx.waitFor("forgotten");
      await ctx.sleep("1h");
    },
  });
  await job.signal("forgotten");
  await job.result();
  assert.match(await log(), /ends with unread signals.*"forgotten"/);
});

Deno.test("a step that awaits a wait ends with the attempt when that wait is refused", async () => {
  const { job } = await start({
    main: async (ctx) => {
      const child = ctx.call("echo", null, { priority: 99 }).then(String);
      await ctx.step("beside", () => child);
    },
  });
  await assert.rejects(job.result(), /the child job was refused: priority/);
});

Deno.test("a loop that fails between a checkpoint and its next wait goes on with that wait", async () => {
  const bodies: unknown[] = [];
  const { job } = await start({
    main: async (ctx) => {
      for (let at = resumed(ctx); at < 3; at++) {
        bodies.push(await ctx.waitFor("next", { key: at }));
        await ctx.checkpoint(at + 1);
        if (ctx.attempt === 1) throw new Error("once");
      }
      return bodies;
    },
  });
  for (const [key, body] of ["a", "b", "c"].entries()) await job.signal("next", body, { key });
  assert.deepEqual(await job.result(), ["a", "b", "c"]);
});

Deno.test("waits before and after a loop with checkpoints don't make it begin again", async () => {
  for (const hasSteps of [false, true]) {
    const pages: number[] = [];
    const { job } = await start({
      main: async (ctx) => {
        const first = resumed(ctx);
        await ctx.call("noop", null, { key: "first" });
        for (let page = first; page < 4; page++) {
          if (page === 2 && ctx.attempt === 1) throw new Error("once");
          if (hasSteps) await ctx.step("read", () => {}, { key: page });
          pages.push(page);
          await ctx.checkpoint(page + 1);
        }
        for (const key of ["a", "b"]) await ctx.sleep("1h", { key });
      },
    });
    await job.result();
    assert.deepEqual(pages, range(4));
  }
});

Deno.test("a handler with a step after its checkpoint gets its last checkpoint in every attempt", async () => {
  const seen: unknown[] = [];
  const { job } = await start({
    main: async (ctx) => {
      seen.push(ctx.lastCheckpoint);
      await ctx.checkpoint(ctx.attempt);
      await ctx.step("load", () => {}, { key: 1 });
      if (ctx.attempt < 3) throw new Error("again");
    },
  });
  await job.result();
  assert.deepEqual(seen, [null, 1, 2]);
});

Deno.test("a step that follows a wait goes on from its checkpoint", async () => {
  const begun: number[] = [];
  const { job } = await start({
    main: async (ctx) => {
      await ctx.sleep("1h");
      await ctx.step("import", async () => {
        const from = resumed(ctx);
        begun.push(from);
        await ctx.checkpoint(from + 100);
        if (begun.length === 1) throw new Error("again");
      });
    },
  });
  await job.result();
  assert.deepEqual(begun, [0, 100]);
});

Deno.test("after a failed child is retried, no sleep takes the place of the one in finally", async () => {
  const { done, effect } = effects();
  const { job, node } = await start({
    main: async (ctx) => {
      try {
        await ctx.call("sign", null, { retry: { attempts: 1 } });
        await ctx.sleep("1d");
        await ctx.step("remind", effect("remind"));
      } finally {
        await ctx.sleep("1m");
      }
    },
    sign: effect("sign", 1),
  });
  await node.pass("2m");
  await job.retry();
  await node.pass("1h");
  assert.deepEqual(done, ["sign failed", "sign"]);
  await job.result();
  assert.equal(done.at(-1), "remind");
});
