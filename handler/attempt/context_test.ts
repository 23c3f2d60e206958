import assert from "node:assert/strict";
import { CHECKPOINT_CHARS_MAX } from "../../actors/job/attempt/attempt.ts";
import { createContext } from "./context.ts";
import type { AttemptFacts } from "./parts.ts";

function setup(facts: Partial<AttemptFacts> = {}, bigint?: boolean) {
  const said: unknown[][] = [];
  const controller = new AbortController();
  let durable: () => Promise<void> = () => Promise.resolve();
  const ctx = createContext(
    {
      jobId: "j",
      name: "greet",
      attempt: 2,
      fence: 5,
      scheduledForMs: 1_000,
      checkpoint: "null",
      steps: [],
      ...facts,
    },
    {
      signal: () => controller.signal,
      // No step is reported as begun.
      after: () => () => {},
      ...(bigint !== undefined && { bigint }),
      sink: {
        progress: (percent) => said.push(["progress", percent]),
        news: (news) => said.push(["news", news]),
        log: (line) => said.push(["log", line]),
        step(name, result) {
          said.push(["step", name, result]);
          return Promise.resolve();
        },
        // An answer without an outcome would make the context ask again, long after its test has ended.
        wait: () => new Promise(() => {}),
        end: () => {},
        checkpoint(value) {
          said.push(["checkpoint", value]);
          return durable();
        },
        submit(call) {
          said.push(["submit", call]);
          return Promise.resolve("j/~1");
        },
        postpone: (outcome) => said.push(["postpone", outcome]),
      },
    },
  );
  return {
    ctx,
    said,
    controller,
    answer: (by: () => Promise<void>) => {
      durable = by;
    },
  };
}

Deno.test("ctx.parents holds the results of the job's parents; empty when there were none", () => {
  assert.deepEqual(setup().ctx.parents, {});
  const { ctx } = setup({ parents: '{"charge":{"state":"completed","result":7}}' });
  assert.equal(ctx.parents["charge"]?.result, 7);
  assert.equal(ctx.parents, ctx.parents);
});

Deno.test("ctx.checkpoint() keeps a copy, and ctx.lastCheckpoint shows what is durable", async () => {
  const { ctx, said, answer } = setup({ checkpoint: '{"page":1}' });
  assert.deepEqual(ctx.lastCheckpoint, { page: 1 });
  const value = { page: 2 };
  await ctx.checkpoint(value);
  value.page = 99;
  assert.deepEqual(ctx.lastCheckpoint, { page: 2 });
  assert.deepEqual(said, [["checkpoint", '{"page":2}']]);
  answer(() => Promise.reject(new Error("no")));
  await assert.rejects(ctx.checkpoint({ page: 3 }), /no/);
  assert.deepEqual(ctx.lastCheckpoint, { page: 2 });
  await assert.rejects(ctx.checkpoint("x".repeat(CHECKPOINT_CHARS_MAX)), /longer than/);
});

Deno.test("ctx.progress() never fails: it accepts all plausible values, and logs others once", async () => {
  const { ctx, said } = setup();
  const sevenths = Array.from({ length: 7 }).reduce((sum: number) => sum + 100 / 7, 0);
  assert.ok(sevenths > 100);
  for (const percent of [0, 33.3, sevenths, -1e-9, "50", " 75 % ", 60n, 100]) {
    await ctx.progress(percent as number);
  }
  assert.deepEqual(said.map(([, percent]) => percent), [0, 33.3, 100, 0, 50, 75, 60, 100]);
  said.length = 0;
  for (const percent of [250, -20, NaN, Infinity, "", "half", null, undefined, {}, Symbol()]) {
    await ctx.progress(percent as number);
  }
  assert.deepEqual(said, [
    ["progress", 100],
    ["log", "progress must be a number from 0 to 100: 250 is taken as 100"],
    ["progress", 0],
  ]);
});

Deno.test("a handler that takes BigInts gets long whole numbers back unchanged", async () => {
  const id = 1970670598291982290n;
  const facts = {
    checkpoint: `{"id":${id}}`,
    checkpointNote: '{"position":0}',
    steps: [["old", `[${id},7]`]] as const,
    parents: `{"a":{"state":"completed","result":${id}}}`,
  };
  const { ctx, said } = setup(facts, true);
  assert.equal(ctx.parents["a"]?.result, id);
  assert.deepEqual(await ctx.step("old", () => assert.fail("ran")), [id, 7]);
  assert.deepEqual(await ctx.step("new", () => ({ id, small: 5n })), { id, small: 5 });
  assert.deepEqual(ctx.lastCheckpoint, { id });
  await ctx.checkpoint({ id });
  assert.deepEqual(ctx.lastCheckpoint, { id });
  assert.deepEqual(said, [["step", "new", `{"id":${id},"small":5}`], [
    "checkpoint",
    `{"id":${id}}`,
  ]]);
});

Deno.test("a handler that accepts rounding can't store a BigInt for itself", async () => {
  const { ctx } = setup(
    { parents: '{"a":{"state":"completed","result":1970670598291982290}}' },
    false,
  );
  await assert.rejects(
    ctx.step("s", () => ({ id: 1n })),
    /step "s" contains a bigint.*write it as text/,
  );
  await assert.rejects(ctx.checkpoint(1n), /the checkpoint is a bigint/);
  assert.equal(ctx.parents["a"]?.result, 1970670598291982300);
});

Deno.test("two steps of one name at once hold the job, whether or not its handler waits for them", () => {
  const { ctx, said } = setup();
  for (const to of ["a", "b"]) void ctx.step("send", () => to);
  const [kind, outcome] = said.find(([kind]) => kind === "postpone") ?? [];
  assert.equal(kind, "postpone");
  assert.match(JSON.stringify(outcome), /"kind":"error".*ReplayMismatchError.*"retryable":false/);
});
