/** Checkpoints beside steps, waits and submitted jobs, on the test node's virtual time. */
import assert from "node:assert/strict";
import type { HandlerContext } from "../../mod.ts";
import { type Run, start } from "../support/workflow_node.ts";

const range = (length: number) => Array.from({ length }, (_, at) => at);
const resumed = (ctx: HandlerContext) => (ctx.lastCheckpoint ?? 0) as number;
const nothing = () => {};

function failFirst(ctx: HandlerContext): void {
  if (ctx.attempt === 1) throw new Error("once");
}

/** The jobs that a job has submitted when it completes. */
async function completed(main: Run) {
  const { job, node } = await start({ main });
  await job.result();
  const { jobs } = await node.client.jobs({ name: "echo" });
  const payloads = await Promise.all(jobs.map(({ id }) => node.client.job(id).result()));
  return { payloads: payloads.sort(), ids: jobs.map(({ id }) => id).sort() };
}

Deno.test("work that a checkpoint marks as done is done once, whatever is around it", async () => {
  for (
    const program of [
      "load stage sleep",
      "load sleep stage fail",
      "load stage call sleep ship",
      "load call stage fail ship sleep",
      "load stage sleep stage sleep stage sleep ship",
      "load sleep stage sleep stage fail",
      "load stage stage sleep fail stage",
      "sleep stage sleep stage sleep",
      "sleep stage fail stage",
      "load call stage fail stage ship",
    ]
  ) {
    const parts = program.split(" ");
    const done: number[] = [];
    await completed(async (ctx) => {
      const last = resumed(ctx);
      for (const [at, part] of parts.entries()) {
        if (part === "sleep") await ctx.sleep("1h", { key: at });
        else if (part === "call") await ctx.call("noop", null, { key: at });
        else if (part === "fail") failFirst(ctx);
        else if (part !== "stage") await ctx.step(part, nothing, { key: at });
        else if (last < at) await ctx.checkpoint(done[done.length] = at);
      }
    });
    assert.deepEqual(done, parts.flatMap((part, at) => part === "stage" ? at : []), program);
  }
});

Deno.test("a step in some rounds doesn't make a retry repeat the work of all", async () => {
  const mails: number[] = [];
  await completed(async (ctx) => {
    for (let at = resumed(ctx); at < 10; at++) {
      if (at === 9) failFirst(ctx);
      mails.push(at);
      await ctx.checkpoint(at + 1);
      if (at % 3 === 2) await ctx.step("report", nothing, { key: at });
    }
    await ctx.sleep("1h", { key: "end" });
  });
  assert.deepEqual(mails, range(10));
});

Deno.test("a loop of two rounds does its second, in whatever order it works, sleeps and checkpoints", async () => {
  for (
    const round of [
      "call next fail",
      "call next sleep",
      "sleep call next",
      "this sleep call",
      "this sleep step",
      "step save sleep",
      "step sleep next fail",
    ]
  ) {
    const done: number[] = [];
    const { payloads } = await completed(async (ctx) => {
      for (let at = resumed(ctx); at < 2; at++) {
        for (const part of round.split(" ")) {
          const key = { key: at };
          if (part === "call") await ctx.call("echo", at, key);
          else if (part === "step") await ctx.step("send", () => done.push(at), key);
          else if (part === "sleep") await ctx.sleep("1h", key);
          else if (part === "fail") failFirst(ctx);
          else if (part === "save") await ctx.step("save", () => ctx.checkpoint(at + 1), key);
          else await ctx.checkpoint(part === "this" ? at : at + 1);
        }
      }
    });
    assert.deepEqual([...done, ...payloads], [0, 1], round);
  }
});

Deno.test("jobs that were submitted before a checkpoint are created once, with the ids that were told", async () => {
  const pauses: Record<string, (ctx: HandlerContext, at: number) => unknown> = {
    none: nothing,
    error: (ctx, at) => at === 2 && failFirst(ctx),
    postponement: (ctx) => ctx.postpone("1m"),
  };
  for (const [name, pause] of Object.entries(pauses)) {
    for (const isInStep of [false, true]) {
      const told = new Set<string>();
      const { payloads, ids } = await completed(async (ctx) => {
        const submit = async (key: string | number) =>
          told.add(await ctx.step("submit", () => ctx.submit("echo", key), { key }));
        told.add(await ctx.submit("echo", "before the read"));
        const walk = async () => {
          const first = resumed(ctx);
          await submit("before the loop");
          for (let at = first; at < 5; at++) {
            await submit(at);
            await ctx.checkpoint(at + 1);
            pause(ctx, at);
          }
        };
        await (isInStep ? ctx.step("walk", walk) : walk());
        await ctx.sleep("1h", { key: "end" });
        await submit("last");
      });
      const wanted = [...range(5), "before the loop", "before the read", "last"];
      assert.deepEqual(payloads, wanted, `${name}, in a step: ${isInStep}`);
      assert.deepEqual(ids, [...told].sort());
    }
  }
});

Deno.test("a loop that submits the same job in each round loses none", async () => {
  const { payloads } = await completed(async (ctx) => {
    for (let at = resumed(ctx); at < 5; at++) {
      await ctx.step("tick", () => ctx.submit("echo", "tick"), { key: at });
      if (at === 3) failFirst(ctx);
      await ctx.checkpoint(at + 1);
    }
  });
  assert.equal(payloads.length, 5);
});

Deno.test("a checkpoint that is read inside a step skips nothing outside of it", async () => {
  const rows: number[] = [];
  const { payloads } = await completed(async (ctx) => {
    for (const end of [3, 6]) {
      await ctx.step(`import to ${end}`, async () => {
        for (let at = resumed(ctx); at < end; at++) {
          if (at === 5) failFirst(ctx);
          await ctx.checkpoint(rows.push(at));
        }
      });
    }
    await ctx.submit("echo", "done");
    await ctx.checkpoint(7);
    await ctx.sleep("1h");
  });
  assert.deepEqual([rows, payloads], [range(6), ["done"]]);
});

Deno.test("a step can't resume past its submission by the checkpoint of an inner step", async () => {
  const { job } = await start({
    main: (ctx) =>
      ctx.step("walk", async () => {
        await ctx.submit("echo", resumed(ctx));
        await ctx.step("save", () => ctx.checkpoint(1), { key: 0 });
      }),
  });
  await assert.rejects(job.result(), /a job from ctx.submit would be lost/);
});
