import assert from "node:assert/strict";
import { type CallOptions, defineJob, type HandlerContext } from "../../mod.ts";
import { createTestNode } from "../../testing.ts";

/** Submits `run` as a job. `once(name)` is true the first time that it is called with a name. */
async function start(run: (ctx: HandlerContext, once: (name?: string) => boolean) => unknown) {
  const ran = new Map<string, unknown>();
  let runs = 0;
  const seen = new Set<string>();
  const once = (name = "") => !seen.has(name) && Boolean(seen.add(name));
  const node = createTestNode({
    handlers: [
      defineJob({ name: "parent", run: (ctx) => run(ctx, once) }),
      defineJob({ name: "child", run: (ctx, payload) => ran.set(ctx.jobId, payload) && ++runs }),
    ],
  });
  const job = await node.client.submit("parent", null);
  /** The payloads of the children that ran, sorted; every id in the parent's result must be among them. */
  const children = async () => {
    const ids = [await job.result()].flat().filter((id) => typeof id === "string");
    await node.pass("1m");
    for (const id of ids) assert.ok(ran.has(id), `${id} never ran`);
    assert.equal(runs, ran.size);
    return [...ran.values()].sort();
  };
  return { node, job, children };
}

Deno.test("a job submitted in a step survives retries and postponements, beside others in and between steps", async () => {
  const { children } = await start(async (ctx, once) => {
    const ids = [await ctx.submit("child", "a")];
    ids.push(await ctx.step("send", () => ctx.submit("child", "b")));
    if (once("throw")) throw new Error("once");
    ids.push(await ctx.submit("child", "c"));
    ids.push(await ctx.step("send again", () => ctx.submit("child", "d", { id: "own" })));
    await ctx.step("no await", () => void ctx.submit("child", "e", { unique: { key: "e" } }));
    if (once("postpone")) ctx.postpone("1h");
    return [...ids, await ctx.submit("child", "f")];
  });
  assert.deepEqual(await children(), ["a", "b", "c", "d", "e", "f"]);
});

Deno.test("parallel steps keep their own submissions, in whatever order they make them", async () => {
  const { children } = await start(async (ctx, once) => {
    const results = await Promise.allSettled(
      ["a", "b", "c"].map((name, at) =>
        ctx.step(name, async () => {
          for (let turn = at; turn < 3; turn++) await null;
          const id = await ctx.submit("child", name);
          if (name === "b" && once()) throw new Error("after submitting");
          return id;
        })
      ),
    );
    return results.map((one) => one.status === "fulfilled" ? one.value : assert.fail(one.reason));
  });
  assert.deepEqual(await children(), ["a", "b", "c"]);
});

Deno.test("inner steps of one name keep their results and submissions when an outer step is skipped", async () => {
  const { children } = await start(async (ctx, once) => {
    const ids = [];
    for (const item of ["a", "b", "c"]) {
      ids.push(
        await ctx.step(`outer ${item}`, async () => {
          await ctx.submit("child", `${item} outer`);
          const id = await ctx.step("inner", () => ctx.submit("child", `${item} inner`), {
            key: item,
          });
          if (item === "b" && once()) throw new Error("between inner and outer");
          return id;
        }),
      );
    }
    assert.equal(new Set(ids).size, 3);
    return ids;
  });
  const expected = ["a", "b", "c"].flatMap((item) => [`${item} inner`, `${item} outer`]);
  assert.deepEqual(await children(), expected);
});

Deno.test("a step that catches an inner step's error keeps what that one submitted", async () => {
  const { children } = await start(async (ctx, once) => {
    const failing = async () => assert.fail(await ctx.submit("child", "a"));
    const id = await ctx.step("outer", () => ctx.step("inner", failing).catch((e) => e.message));
    if (once()) throw new Error("once");
    return id;
  });
  assert.deepEqual(await children(), ["a"]);
});

Deno.test("a step's submissions count even if the next attempt doesn't reach the step, or repeats their key", async () => {
  const { children } = await start(async (ctx) => {
    if (ctx.lastCheckpoint !== null) {
      return await ctx.step("again", () => ctx.submit("child", "b", { key: "b" }), { key: 2 });
    }
    await ctx.step("a", () => ctx.submit("child", "a"), { key: 1 });
    await ctx.step("b", () => ctx.submit("child", "b", { key: "b" }), { key: 1 });
    await ctx.checkpoint(true);
    ctx.postpone("3d");
  });
  assert.deepEqual(await children(), ["a", "b"]);
});

Deno.test("a failed job has no children; a manual retry creates them, and a run from the start creates new ones", async () => {
  const { node, job, children } = await start(async (ctx, once) => {
    const id = await ctx.step("a", () => ctx.submit("child", "a"));
    if (once()) throw Object.assign(new Error("once"), { retryable: false });
    return id;
  });
  assert.equal((await job.ended()).state, "failed");
  assert.deepEqual((await node.client.jobs({ name: "child" })).jobs, []);
  await job.retry();
  assert.deepEqual(await children(), ["a"]);
  await job.retry({ fromStart: true });
  assert.deepEqual(await children(), ["a", "a"]);
});

Deno.test("a step with a refused submission isn't stored, even if it ignores the refusal (handler.ST1)", async () => {
  const { job, children } = await start((ctx, once) =>
    ctx.step("a", () => void ctx.submit("child", "a", { delay: once() ? "soon" : "1s" }))
  );
  assert.equal((await job.ended()).error?.name, "SubmissionRefused");
  await job.retry();
  assert.deepEqual(await children(), ["a"]);
});

Deno.test("ctx.submit takes the options of a child, whose key may be a number", async () => {
  const { children } = await start((ctx) => {
    const all: CallOptions[] = [{ key: 0 }, { key: 2n ** 64n }, { key: 2n ** 64n + 1n }];
    return Promise.all(all.map((options, at) => ctx.submit("child", at, options)));
  });
  assert.deepEqual(await children(), [0, 1, 2]);
});
