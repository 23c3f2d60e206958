/** A failure, a loss or a postponement no longer counts once its step has succeeded (job.SB1, job.SB2). */
import assert from "node:assert/strict";
import type { HandlerContext, JobDefinition } from "../../mod.ts";
import { commandNode } from "../support/command_node.ts";
import { only, protocolNode } from "../support/protocol_node.ts";

type Run = (ctx: HandlerContext) => unknown;

/** Returns a step's function that calls `fail` in its first `times` calls under each name. */
function flaky(times: number, fail: () => unknown = broken) {
  const calls = new Map<unknown, number>();
  const step = (name: unknown) => () => {
    calls.set(name, (calls.get(name) ?? 0) + 1);
    return calls.get(name)! <= times ? fail() : null;
  };
  return Object.assign(step, { calls });
}

function broken(): never {
  throw new Error("broken");
}

async function jobOf(
  run: Run,
  options: Partial<JobDefinition<never>> = {},
  parts: { patienceMs?: number } = {},
) {
  const node = commandNode({ main: { run, ...options } }, {}, parts);
  const job = await node.client.submit("main", null);
  await node.pass("1h");
  return { ...node, handle: job, job: await job.get() };
}

const KEYS = [1, 2, 3, 4, 5];

Deno.test("an actor handles 1,000 signals in order, although every tenth step fails once", async () => {
  const saved: number[] = [];
  const failed = new Set<number>();
  const { client, pass } = commandNode({
    async cart(ctx) {
      for (let key = 0; key < 200; key++) {
        const item = await ctx.waitFor("item") as number;
        await ctx.step("save", () => {
          if (item % 10 === 0 && !failed.has(item)) failed.add(item), broken();
          saved.push(item);
        }, { key });
      }
      return ctx.continueAsNew(null);
    },
  });
  const cart = await client.submit("cart", null);
  const items = Array.from({ length: 1_000 }, (_, at) => at);
  for (const item of items) {
    await cart.signal("item", item);
    if (item % 50 === 49) await pass("1m");
  }
  assert.deepEqual([saved, failed.size], [items, 100]);
});

Deno.test("each step has all attempts, and its backoff begins anew", async () => {
  const step = flaky(2);
  const { job } = await jobOf(async (ctx) => {
    for (const key of KEYS) await ctx.step("send", step(key), { key });
  }, { retry: { base: "10s", jitter: 0 } });
  assert.deepEqual(
    [job.state, job.attempt, job.maxAttempts, job.recoveredAttempts],
    ["completed", 11, 13, 10],
  );
  const delays = job.attempts!.slice(1).map(({ startedAt }, at) =>
    Math.round((Date.parse(startedAt) - Date.parse(job.attempts![at]!.finishedAt)) / 10_000)
  );
  assert.deepEqual(delays, KEYS.flatMap(() => [1, 2]));
});

Deno.test("a step has no more than all attempts, also beside steps that recover", async () => {
  const [once, twice, always] = [flaky(1), flaky(2), flaky(Infinity)];
  const { job } = await jobOf((ctx) =>
    Promise.all([once, twice, always].map((step, key) => ctx.step("send", step(key), { key })))
  );
  assert.deepEqual([job.state, always.calls.get(2)], ["failed", 3]);
});

Deno.test("a step that throws at once keeps no other branch's failed step from its retry", async () => {
  const [once, twice] = [flaky(1), flaky(2)];
  const { job } = await jobOf((ctx) =>
    Promise.all([
      ctx.step("a1", twice("a1")).then(() => ctx.step("a2", twice("a2"))),
      ctx.step("b1", once("b1")).then(() => ctx.step("b2", twice("b2"))),
    ])
  );
  assert.deepEqual([job.state, job.error], ["completed", null]);
});

Deno.test("inside a step with its own retry, isLastAttempt tells of the step's last try", async () => {
  for (const [attempts, base] of [[1, "1s"], [3, "1s"], [3, "1m"]] as const) {
    const seen: string[] = [];
    await jobOf(
      async (ctx) => {
        const look = (where: string) => void seen.push(`${where} ${ctx.isLastAttempt}`);
        await ctx.step("plain", () => look("plain"));
        await ctx.step("retried", async () => {
          look("try");
          if (!ctx.isLastAttempt) broken();
          await ctx.step("inner", () => look("inner"));
        }, { retry: { attempts: 2, base } });
        look("after");
      },
      { retry: { attempts } },
      { patienceMs: 10 },
    );
    const ofJob = attempts === 1;
    assert.deepEqual(seen, [
      `plain ${ofJob}`,
      "try false",
      "try true",
      "inner true",
      `after ${ofJob}`,
    ]);
  }
});

Deno.test("inner steps recover one by one, and errors that were caught hold nothing back", async () => {
  const step = flaky(2);
  const { job } = await jobOf(async (ctx) => {
    await ctx.step("optional", broken).catch(() => {});
    await ctx.step("tolerant", () => ctx.step("inner", broken).catch(() => {}));
    await ctx.step("outer", async () => {
      for (const key of KEYS) await ctx.step("send", step(key), { key });
    });
  });
  assert.deepEqual([job.state, job.error], ["completed", null]);
});

Deno.test("an error that was stored, because other items went on, recovers too", async () => {
  const step = flaky(2);
  const { job } = await jobOf(async (ctx) => {
    for (const round of KEYS) {
      let failure: unknown;
      for (const key of [round, -round]) {
        await ctx.step("send", key > 0 ? step(key) : () => null, { key })
          .catch((error) => failure = error);
      }
      if (failure) throw failure;
    }
  });
  assert.deepEqual([job.state, job.error], ["completed", null]);
});

Deno.test("a job that stores progress and always fails still ends", async () => {
  const cases: Run[] = [
    async (ctx) => {
      for (let key = 1; key <= ctx.attempt; key++) await ctx.step("note", () => null, { key });
      broken();
    },
    async (ctx) => (await ctx.checkpoint(ctx.attempt), broken()),
    (ctx) => ctx.step("page", async () => (await ctx.checkpoint(ctx.attempt), broken())),
    (ctx) => ctx.step("send", broken, { key: ctx.attempt }),
    (ctx) =>
      ctx.step("outer", async () => {
        for (let key = 1; key <= ctx.attempt; key++) await ctx.step("note", () => null, { key });
        broken();
      }),
  ];
  for (const run of cases) {
    const { job } = await jobOf(run);
    assert.deepEqual([job.state, job.attempt], ["failed", 3], String(run));
  }
});

Deno.test("isLastAttempt is false again once the failed step has succeeded", async () => {
  const step = flaky(2);
  const seen: unknown[] = [];
  await jobOf(async (ctx) => {
    if (ctx.attempt === 3) seen.push([ctx.isLastAttempt, ctx.maxAttempts]);
    await ctx.step("send", step(1));
    seen.push([ctx.isLastAttempt, ctx.maxAttempts]);
  });
  assert.deepEqual(seen, [[true, 3], [false, 5]]);
});

Deno.test("a retry by hand after a recovery gives all attempts, and no more", async () => {
  const [once, always] = [flaky(1), flaky(Infinity)];
  const { handle, pass, job } = await jobOf(async (ctx) => {
    await ctx.step("first", once(1));
    await ctx.step("second", always(1));
  });
  assert.deepEqual([job.state, job.attempt, always.calls.get(1)], ["failed", 4, 3]);
  await handle.retry();
  await pass("1h");
  const { state, recoveredAttempts } = await handle.get();
  assert.deepEqual([state, recoveredAttempts, always.calls.get(1)], ["failed", undefined, 6]);
});

Deno.test("each step has all postponements", async () => {
  for (const [times, state] of [[2, "completed"], [3, "failed"]] as const) {
    let context: HandlerContext;
    const step = flaky(times, () => context.postpone("1s"));
    const { job } = await jobOf(async (ctx) => {
      context = ctx;
      for (const key of KEYS) await ctx.step("send", step(key), { key });
    }, { maxPostponements: 2 });
    assert.equal(job.state, state);
  }
});

Deno.test("steps side by side are postponed without limit only while some of them get through", async () => {
  for (const [blocked, state] of [[null, "completed"], [0, "failed"]] as const) {
    const sent: number[] = [];
    const { job } = await jobOf(async (ctx) => {
      let allowed = 3;
      const steps = Array.from({ length: 24 }, (_, key) =>
        ctx.step("send", async () => {
          await Promise.resolve();
          return key !== blocked && allowed-- > 0 ? sent.push(key) : ctx.postpone("1s");
        }, { key }));
      await Promise.allSettled(steps);
      await Promise.all(steps);
    }, { maxPostponements: 2 });
    assert.deepEqual([job.state, sent.length], [state, blocked === null ? 24 : 23]);
  }
});

/** A worker whose attempts each store the steps before the key `at`, begin that one, and then `end`. */
async function workerEndingIn(keys: readonly number[], { isNamed = true, isLost = false }) {
  const { workerOf, submit, job, pass } = await protocolNode();
  const { id } = await submit();
  for (const [at, key] of keys.entries()) {
    const worker = workerOf(`w${at}`, {});
    const [attempt] = await worker.poll();
    if (attempt === undefined) break;
    const earlier = keys[at - 1];
    if (earlier !== undefined && earlier !== key) {
      await worker.report(attempt, { kind: "step", name: `s${earlier}`, turn: 1, result: "1" });
    }
    const steps = [{ name: `s${key}`, turn: 1, runMs: 500 }];
    if (isNamed) await worker.report(attempt, { kind: "begun", steps });
    if (!isLost) await worker.report(attempt, { kind: "timeout" });
    await pass(120_000);
  }
  return (await job(id)).state;
}

Deno.test("a timeout or a crash inside a step counts until that step succeeds", async () => {
  for (const isLost of [false, true]) {
    assert.equal(await workerEndingIn([1, 2, 3, 4, 5, 6], { isLost }), "pending");
    assert.equal(await workerEndingIn([1, 1, 1, 1], { isLost }), "failed");
    assert.equal(await workerEndingIn([1, 2, 3, 4], { isLost, isNamed: false }), "failed");
  }
});

Deno.test("a step that was reported as running and then stored is not blamed for a later error", async () => {
  const { workerOf, submit, job, pass } = await protocolNode();
  const { id } = await submit();
  const worker = workerOf("w", {});
  for (const name of ["a", "b", "c"]) {
    const attempt = only(await worker.poll());
    await worker.report(attempt, { kind: "begun", steps: [{ name, turn: 1, runMs: 500 }] });
    await worker.report(attempt, { kind: "step", name, turn: 1, result: "1" });
    await worker.report(attempt, { kind: "failed", error: { name: "Error", message: "no" } });
    await pass(10_000);
  }
  assert.equal((await job(id)).state, "failed");
});

const range = (length: number) => Array.from({ length }, (_, at) => at);
const AT_ONCE = { backoff: "fixed", base: "1s" } as const;

/** Runs a step for each key side by side, and throws if one has. */
async function together(ctx: HandlerContext, keys: number[], step: (key: number) => unknown) {
  const ends = await Promise.allSettled(
    keys.map((key) => ctx.step("send", () => step(key), { key })),
  );
  for (const end of ends) if (end.status === "rejected") throw end.reason;
}

Deno.test("a failure of 100 steps counts until the last of them has succeeded", async () => {
  // Each attempt gets ten more of them done.
  const { job } = await jobOf(
    (ctx) => together(ctx, range(100), (key) => key < 10 * (ctx.attempt - 1) || broken()),
    { retry: { attempts: 3, ...AT_ONCE } },
  );
  assert.deepEqual([job.state, job.attempts?.length, job.maxAttempts], ["failed", 3, 3]);
});

Deno.test("99 failures in different steps all stop counting, again and again", async () => {
  let calls = 0;
  const { job } = await jobOf(async (ctx) => {
    const attempt = calls++;
    for (const round of range(2)) {
      // Each attempt fails in a step that the next ones skip, until the round's last makes up for all.
      const own = attempt - 99 * round;
      const keys = own < 99 ? [own] : range(99);
      await together(ctx, keys.map((key) => 99 * round + key), () => own >= 99 || broken());
    }
  }, { retry: { attempts: 100, ...AT_ONCE } });
  assert.deepEqual([job.state, calls, job.maxAttempts], ["completed", 199, 298]);
});

Deno.test("a job that fails in ever new steps ends", async () => {
  let calls = 0;
  const fresh = () => range(100).map((key) => 100 * calls + key);
  const failing = await jobOf((ctx) => (calls++, together(ctx, fresh(), broken)), {
    retry: { attempts: 30, ...AT_ONCE },
  });
  assert.deepEqual([failing.job.state, calls], ["failed", 30]);
});
