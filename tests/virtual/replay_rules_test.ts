/** What a replay makes of slow branches, deploys and calls in another order, and what its job's log and status say. */
import assert from "node:assert/strict";
import pLimit from "p-limit";
import type { HandlerContext } from "../../mod.ts";
import { createTestNode } from "../../testing.ts";
import { effects, type Run, start } from "../support/workflow_node.ts";

/** A job whose code can be replaced. */
async function deployed(first: Run) {
  let code = first;
  const started = await start({ main: (ctx, payload) => code(ctx, payload) });
  return { ...started, deploy: (next: Run) => void (code = next) };
}

/** A job that sleeps after the step `fetch`, and another whose step has the only permit until `release`. */
async function besideBusyStep(
  branch: (ctx: HandlerContext, limit: ReturnType<typeof pLimit>) => unknown,
) {
  const limit = pLimit(1);
  const { promise: released, resolve: release } = Promise.withResolvers<void>();
  const started = await start({
    main: (ctx) =>
      Promise.all([branch(ctx, limit), ctx.sleep("10s").then(() => ctx.step("new", () => {}))]),
    busy: (ctx) => limit(() => ctx.step("busy", () => released)),
  });
  await started.node.client.submit("busy", null);
  return { ...started, release };
}

Deno.test("unchanged code that queues in a shared limiter is not held", async () => {
  const { job, node, release } = await besideBusyStep((ctx, limit) =>
    limit(() => ctx.step("fetch", () => "fetched"))
  );
  await node.pass("30s");
  assert.equal((await job.get()).state, "running");
  release();
  assert.deepEqual(await job.result(), ["fetched", null]);
});

Deno.test("on a busy worker, changed code is held after 30 s at first, and then after 2 s", async () => {
  let isChanged = false;
  const { job, node } = await besideBusyStep((ctx) => isChanged || ctx.step("fetch", () => {}));
  const later = await node.client.submit("main", null);
  await node.pass("1s");
  isChanged = true;
  await assert.rejects(
    job.result(),
    /on to the step "new" without having come to the step "fetch"/,
  );
  await later.ended();
  await later.retry();
  const seconds = async (one: typeof job) => {
    const { startedAt, finishedAt } = (await one.ended()).attempts!.at(-1)!;
    return Math.floor((Date.parse(finishedAt!) - Date.parse(startedAt)) / 1_000);
  };
  assert.deepEqual([await seconds(job), await seconds(later)], [30, 2]);
});

Deno.test("unchanged code that awaits a digest in a branch is not held", async () => {
  const { job } = await start({
    main: (ctx) => {
      const digest = crypto.subtle.digest("SHA-256", new Uint8Array(1 << 20));
      return Promise.all([
        digest.then(() => ctx.step("store", () => "stored")),
        ctx.step("wait", () => digest.then(() => {})).then(() => ctx.sleep("1m"))
          .then(() => ctx.step("send", () => "sent")),
      ]);
    },
  }, { patienceMs: 20_000 });
  assert.deepEqual(await job.result(), ["stored", "sent"]);
});

Deno.test("a guarded step that has only failed survives deploy, rollback and deploy", async () => {
  for (const options of [{}, { retry: { attempts: 1 } }]) {
    const { done, effect } = effects();
    const old = async (ctx: HandlerContext) => {
      await ctx.step("charge", effect("old"));
      await ctx.waitFor("go");
    };
    const guarded = async (ctx: HandlerContext) => {
      if (!ctx.patched("psp")) return await old(ctx);
      await ctx.step("charge v2", effect("new", 9), options);
      await ctx.waitFor("go");
    };
    const { job, node, deploy } = await deployed(guarded);
    await job.ended();
    deploy(old);
    await job.retry();
    await node.pass("1s");
    deploy(guarded);
    await job.signal("go");
    await job.result();
    assert.deepEqual(done.filter((one) => one !== "new failed"), ["old"]);
  }
});

Deno.test("patched is false for a job with progress in the next step, and true after it", async () => {
  const progress: Record<string, (ctx: HandlerContext) => Promise<unknown>> = {
    cursor: (ctx) => ctx.currentStep().saveCursor(3),
    "inner step": (ctx) => ctx.step("debit", () => {}),
    checkpoint: (ctx) => ctx.checkpoint(3),
  };
  for (const [title, save] of Object.entries(progress)) {
    let isChanged = false;
    const { job } = await start({
      main: async (ctx) => {
        await ctx.step("load", () => {});
        const before = isChanged && ctx.patched("before");
        await ctx.step("import", async () => {
          await save(ctx);
          if (!isChanged) throw isChanged = true, new Error("deploy");
        });
        await ctx.sleep("1m");
        return [before, ctx.patched("after")];
      },
    });
    assert.deepEqual(await job.result(), [false, true], title);
  }
});

Deno.test("patched is true for a job that has only run the new code, although it has passed over other keys", async () => {
  const { job } = await start({
    main: async (ctx) => {
      const answers = [];
      for (const key of ctx.attempt === 2 ? "ba" : "ab") {
        await ctx.step("load", () => {}, { key });
        await ctx.step("send", () => assert.ok(ctx.attempt > 2), { key });
        answers.push(ctx.patched("check"));
      }
      return answers;
    },
  });
  assert.deepEqual(await job.result(), [true, true]);
});

Deno.test("the log says that a step which replaces a failed one has another idempotency key", async () => {
  for (const isGuarded of [true, false]) {
    const { job, log } = await start({
      main: (ctx) =>
        ctx.attempt > 1 && (!isGuarded || ctx.patched("psp"))
          ? ctx.step("charge v2", () => "paid")
          : ctx.step("charge", effects().effect("charge", 1)),
    });
    assert.equal(await job.result(), "paid");
    assert.match(await log(), /^the step "charge" had begun .* idempotency key has changed.*$/);
  }
});

Deno.test("calls of one name get the results of their own payloads", async () => {
  for (const options of [{}, { name: "double" }]) {
    const numbers = [1, 2, 3];
    const { job, log } = await start({
      main: async (ctx) => {
        const call = async (n: number) => [n, await ctx.call("double", n, options)];
        return Object.fromEntries(await Promise.all(numbers.reverse().map(call)));
      },
      double: (_ctx, n: number) => 2 * n,
    });
    assert.deepEqual([await job.result(), await log()], [{ 1: 2, 2: 4, 3: 6 }, ""]);
  }
});

Deno.test("a named call's payload may change, with a warning if the name has several", async () => {
  for (const count of [1, 2]) {
    let nonce = 0;
    const { job, log } = await start({
      main: (ctx) =>
        Promise.all(
          Array.from({ length: count }, () => ctx.call("echo", nonce++, { name: "ask" })),
        ),
    });
    assert.deepEqual(await job.result(), [0, 1].slice(0, count));
    assert.equal(
      /"ask" got the result of a call with another payload/.test(await log()),
      count > 1,
    );
  }
});

Deno.test("the log tells of a signal that the loser of a race has taken", async () => {
  for (const isDirect of [false, true]) {
    const { job, node, log } = await start({
      main: async (ctx) => {
        const approval = () => ctx.waitFor("approval");
        for (const key of [1, 2]) {
          const waiting = isDirect ? approval() : (async () => await approval())();
          if (await Promise.race([waiting, ctx.sleep("1h", { key })])) return "approved";
          await ctx.sleep("1m", { name: "remind", key });
        }
        return "too late";
      },
    });
    await node.pass("3630s");
    await job.signal("approval", true);
    assert.equal(await job.result(), isDirect ? "approved" : "too late");
    assert.equal(
      (await log()).match(/"approval" went to an earlier waitFor/g)?.length,
      isDirect ? undefined : 1,
    );
  }
});

Deno.test("the log says once that a waiting job's submissions don't exist yet, unless it only sleeps", async () => {
  for (const sleeps of [false, true]) {
    const { job, log } = await start({
      main: async (ctx) => {
        await ctx.submit("noop", null);
        for (const name of "ab") {
          await (sleeps ? ctx.sleep("1m", { name }) : ctx.waitFor(name, { timeout: "1m" }));
        }
      },
    });
    await job.result();
    const line = /^the job waits, but "noop" from ctx.submit is only created .*$/;
    assert.match(await log(), sleeps ? /^$/ : line);
  }
});

Deno.test("neither a replay nor a retry sets a status back", async () => {
  const { effect } = effects();
  const node = createTestNode({
    handlers: [{
      name: "order",
      async run(ctx) {
        await ctx.status({ tenant: ctx.concurrencyKey });
        await ctx.step("pay", () => {});
        await ctx.status("paid");
        await ctx.step("pack", async () => {
          await ctx.status("packing");
          effect("pack", 1)();
        });
        if (ctx.attempt === 2) throw new Error("once");
        await ctx.sleep("1h");
        await ctx.status("x".repeat(1_023));
        await ctx.sleep("1h");
        await ctx.status("shipped");
      },
    }, { name: "tenant", run: (ctx) => ctx.status({ tenant: ctx.concurrencyKey }) }],
  });
  const job = await node.client.submit("order", null);
  for (const span of ["30m", "1h"]) {
    await node.pass(span);
    assert.equal((await job.get()).status, "packing");
  }
  assert.equal((await job.ended()).status, "shipped");
  assert.match((await job.logs()).lines[0]!.text, /the status is ignored: .*1024/);
  const other = await node.client.submit("tenant", null, { concurrencyKey: "acme" });
  assert.deepEqual((await other.ended()).status, { tenant: "acme" });
});

Deno.test("a new job may test a stored error for Error, and take one signal in several branches", async () => {
  const { job, node } = await start({
    main: async (ctx) => {
      const text = await ctx.step("pay", () => Promise.reject(new RangeError("no")))
        .catch((error) => error instanceof Error && error.message);
      const first = (async () => await ctx.waitFor("vote"))();
      await ctx.sleep("1s");
      await ctx.sleep("1m");
      return [text, ...await Promise.all([first, ctx.waitFor("vote")])];
    },
  });
  await node.pass("10s");
  for (const vote of [1, 2]) await job.signal("vote", vote);
  assert.deepEqual(await job.result(), ["no", 1, 2]);
});
