/** New code on trial against the history of a waiting job. */
import assert from "node:assert/strict";
import { z } from "../../deps.ts";
import type { HandlerContext } from "../../mod.ts";
import type { ReplayReport } from "../../sdk/typescript/worker.ts";
import { createTestNode } from "../../testing.ts";
import { effects, fatal, type Run, start } from "../support/workflow_node.ts";

const PATIENT = { timeout: "5m" };

/** The report as lines; a job that fits has only "1". */
function textOf({ replayed, strayed, warned, skipped }: ReplayReport): string {
  return [
    replayed,
    ...strayed.map(({ error }) => `strays ${error.name}: ${error.message}`),
    ...warned.map(({ warning }) => warning),
    ...skipped.map(({ reason }) => `skipped: ${reason}`),
  ].join(" ");
}

/** Checks that the trial leaves the job as it is. */
async function tried(old: Run, run: Run): Promise<string> {
  const { node, job, timeline, log } = await start({ main: old, child: (_, item) => item });
  const stored = async () => [await job.get(), await timeline(), await log()];
  const before = await stored();
  const report = await node.replay([{ name: "main", run }], PATIENT);
  assert.deepEqual(await stored(), before);
  return textOf(report);
}

/** A handler from words such as `charge`, `charge:key`, and `?signal` or `?signal:key` for a wait. */
function program(words: string, effect = () => {}) {
  return async (ctx: HandlerContext) => {
    for (const word of words.split(" ")) {
      const [name = "", key] = word.replace("?", "").split(":");
      const options = key === undefined ? {} : { key };
      await (word.startsWith("?") ? ctx.waitFor(name, options) : ctx.step(name, effect, options));
    }
  };
}

Deno.test("a trial judges edits, and does no work", async () => {
  let work = 0;
  const effect = () => void work++;
  const items = {
    *[Symbol.iterator]() {
      yield effect();
    },
  };
  const order = program("a b ?ok", effect);
  const limited = (ctx: HandlerContext) => ctx.callEach("child", items, { maxFailures: 1 });
  const cases: [string, string | Run, RegExp][] = [
    ["a b ?ok", "a b ?ok c", /^1$/],
    ["a b ?ok", "a ?ok", /^1 strays ReplayMismatchError.*step "b"/],
    ["a b ?ok", "a b c ?ok", /^1 strays.*signal "ok"/],
    ["a b ?ok", "a b ?other", /^1 strays.*signal "ok"/],
    ["a b ?ok", "a b:1 ?ok", /^1 strays.*step "b"/],
    ["a b ?ok", "a b", /^1 strays.*signal "ok"/],
    ["a b ?ok", (ctx) => ctx.callEach("child", items), /^1 strays.*step "a"/],
    ["a b ?ok", () => Promise.reject(fatal("no")), /^1 strays.*Caused by Declined: no$/],
    ["a b ?ok", (ctx) => ctx.postpone("1h"), /^0 skipped: its handler postponed/],
    ["a b ?ok", (ctx) => ctx.patched("c") ? ctx.step("c", effect) : order(ctx), /^1$/],
    [
      "?ok",
      (ctx) => Promise.all([ctx.waitFor("ok"), ctx.patched("c") && ctx.step("c", effect)]),
      /^1$/,
    ],
    ["?ok", (ctx) => Promise.all([ctx.waitFor("ok"), ctx.callEach("child", items)]), /^1$/],
    ["a b ?ok", limited, /^1 strays.*step "a"/],
    ["?ok", (ctx) => Promise.all([ctx.waitFor("ok"), limited(ctx)]), /^1$/],
    ["a:1 a:2 ?ok", "a:2 a:1 ?ok", /^1$/],
    ["a:1 a:2 ?ok", "?ok", /^1 strays.*"a \[key 1\]"/],
    ["a:1 a:2 ?ok:2", "a:2 ?ok:2", /^0 skipped: its keys/],
    ["a:1 ?ok:1", "a:2 ?ok:2", /^1 strays.*new key.*"a \[key 1\]"/],
    ["a:1 ?ok:1", "b:2 ?ok:2", /^1 strays.*new key.*"a \[key 1\]"/],
    ["x a:1 ?ok:1", "x a:2 ?ok:2", /^1 strays.*new key/],
    ["x:7 a:1 ?ok:1", "x:7 a:2 ?ok:2", /^1 strays.*new key/],
    ["a:1 ?ok:1", "?ok:2", /^1 strays.*new key/],
    ["a:1 ?ok:1", "a:1 a:2 ?ok:2", /^0 skipped: its keys/],
    ["a:1 b:1 ?ok:1", "a:1 a:2 b:1 ?ok:1", /^0 skipped: its keys/],
    ["a:1 ?ok", "a:2 ?ok", /^1 strays.*signal "ok"/],
    ["a:1 ?ok:1", "?ok:1", /^1 strays.*"a \[key 1\]"/],
    ["a:1 ?ok:1", "b:1 ?ok:1", /^1 strays.*"a \[key 1\]"/],
  ];
  await Promise.all(
    cases.map(async ([old, next, expected]) => {
      const run = typeof next === "string" ? program(next, effect) : next;
      const text = await tried(program(old), run);
      assert.match(text, expected, `${old} → ${next}: ${text}`);
    }),
  );
  assert.equal(work, 0);
});

Deno.test("unchanged code fits: submitted ids, outcomes, caught errors, races and a backoff", async () => {
  const { done, effect } = effects();
  const run: Run = async (ctx) => {
    const sent: unknown[] = [await ctx.submit("child", 1), ctx.patched("new")];
    await ctx.step("mail", () => ctx.submit("child", 2), { undo: "child" });
    sent.push(await ctx.submit("child", 3, { unique: { key: "one" } }));
    for await (const outcome of await ctx.callEach("child", [1, 2])) sent.push(outcome);
    await ctx.step("ask", effect("ask", 1)).catch(() => {});
    await Promise.race([ctx.call("child", sent), ctx.waitFor("stop")]);
    await ctx.step("pay", effect("pay", 1), {
      key: 1,
      retry: { attempts: 2, backoff: "fixed", base: "1h" },
    });
  };
  assert.equal(await tried(run, run), "1");
  assert.deepEqual(done, ["ask failed", "pay failed"]);
});

Deno.test("a trial lists the warnings of a job that fits", async () => {
  const declined = Object.assign(new Error("no"), { reasons: ["limit"] });
  const run: Run = async (ctx) => {
    await ctx.step("pay", () => Promise.reject(declined)).catch((error) => error.reasons);
    await ctx.waitFor("ok");
  };
  assert.match(
    await tried(run, run),
    /^1 ReplayWarning: the handler read `reasons` of the error of the step "pay"/,
  );
});

Deno.test("a trial gives a handler no outcome that it hasn't seen", async () => {
  let shipped = 0;
  const run: Run = (ctx) => ctx.waitFor("ok").then(() => shipped++);
  const { node, job } = await start({ main: run });
  await node.client.queues.put("default", { paused: true });
  await job.signal("ok", null);
  assert.deepEqual([textOf(await node.replay([{ name: "main", run }], PATIENT)), shipped], [
    "1",
    0,
  ]);
});

Deno.test("a trial replays a loop with checkpoints only if it is at a wait", async () => {
  const sent: number[] = [];
  const loop = (pause: (ctx: HandlerContext, key: number) => unknown): Run => async (ctx) => {
    for (let at = Number(ctx.lastCheckpoint ?? 0); at < 3; at++) {
      sent.push(at);
      await ctx.checkpoint(at + 1);
      await pause(ctx, at);
    }
  };
  const postponing = loop((ctx) => ctx.postpone("1h"));
  const sleeping = loop((ctx, key) => ctx.sleep("1h", { key }));
  assert.match(await tried(postponing, postponing), /^0 skipped: it isn't at a wait/);
  assert.deepEqual(sent, [0]);
  assert.equal(await tried(sleeping, sleeping), "1");
});

Deno.test("a trial skips a job that has gone on since its wait", async () => {
  const run: Run = async (ctx) => {
    await ctx.call("child", null);
    await ctx.step("a", () => {});
    ctx.postpone("1h");
  };
  assert.match(await tried(run, run), /^0 skipped: it isn't at a wait/);
});

Deno.test("a trial has middleware, schemas and a time limit, and names jobs without a handler", async () => {
  let closed = 0;
  const main = { name: "main", run: program("?ok") };
  const { node } = await start({ main: main.run }, {
    middleware: [(_, next) => next().then(() => void closed++)],
  });
  assert.deepEqual([textOf(await node.replay([main], PATIENT)), closed], ["1", 2]);
  assert.match(
    textOf(await node.replay([{ ...main, schema: z.never() }], PATIENT)),
    /^1 strays.*invalid payload/,
  );
  const hanging = { ...main, run: () => new Promise(() => {}) };
  assert.match(
    textOf(await node.replay([hanging], { timeout: 1 })),
    /^0 skipped: .* longer than 1 ms/,
  );
  assert.match(
    textOf(await node.replay([{ ...main, name: "renamed" }])),
    /^0 skipped: .* no handler/,
  );
  await assert.rejects(node.replay([main], { timeout: "soon" }), /must be a duration/);
});

Deno.test("large histories come in short pages, and too large ones are skipped", async () => {
  let [running, most] = [0, 0];
  const run = async (ctx: HandlerContext, steps: number | null) => {
    most = Math.max(most, ++running);
    for (let key = 0; key < (steps ?? 34); key++) {
      await ctx.step("read", () => "x".repeat(250_000), { key });
    }
    running--;
    await ctx.waitFor("ok");
  };
  const { node } = await start({ main: run });
  for (let at = 0; at < 3; at++) await node.client.submit("main", 5);
  await node.pass("1s");
  most = 0;
  assert.match(
    textOf(await node.replay([{ name: "main", run }], PATIENT)),
    /^3 skipped: its history has more/,
  );
  assert.equal(most, 2);
});

Deno.test("a trial counts attempts by the job's stored rules, whatever the new code says", async () => {
  for (const retry of [undefined, { attempts: 5 }]) {
    const seen: number[] = [];
    const run = (ctx: HandlerContext) => (seen.push(ctx.maxAttempts), ctx.waitFor("ok"));
    const old = { name: "main", retry: { attempts: 9 }, run };
    const node = createTestNode({ handlers: [old] });
    await node.client.submit("main", null);
    await node.pass("1s");
    const report = await node.replay([{ name: "main", run, ...(retry && { retry }) }], PATIENT);
    assert.deepEqual([textOf(report), seen], ["1", [9, 9]]);
  }
});
