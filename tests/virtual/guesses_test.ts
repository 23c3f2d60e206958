/**
 * Handlers that aren't strict: what their replays guess, and that they say so. On the test node's virtual time.
 * @module
 */
import assert from "node:assert/strict";
import { setImmediate } from "node:timers";
import type { HandlerContext } from "../../mod.ts";
import { effects, fatal, type Run, start } from "../support/workflow_node.ts";

const range = (length: number) => Array.from({ length }, (_, at) => at);
const resumed = (ctx: HandlerContext) => (ctx.lastCheckpoint ?? 0) as number;
const nothing = () => {};

function failFirst(ctx: HandlerContext): void {
  if (ctx.attempt === 1) throw new Error("once");
}

/** The warnings of a job that completes, and the jobs that it has submitted. */
async function completed(main: Run) {
  const { job, log, node } = await start({ main });
  const result = await job.result();
  const warnings = (await log()).split("\n").filter((line) => line.startsWith("ReplayWarning: "));
  const { jobs } = await node.client.jobs({ name: "echo" });
  const payloads = await Promise.all(
    jobs.map(async ({ id }) => await node.client.job(id).result()),
  );
  const ids = jobs.map(({ id }) => id).sort();
  return { result, warnings: warnings.join("\n"), payloads: payloads.sort(), ids };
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
    const { warnings } = await completed(async (ctx) => {
      const last = resumed(ctx);
      for (const [at, part] of parts.entries()) {
        if (part === "sleep") await ctx.sleep("1h");
        else if (part === "call") await ctx.call("noop");
        else if (part === "fail") failFirst(ctx);
        else if (part !== "stage") await ctx.step(part, nothing);
        else if (last < at) await ctx.checkpoint(done[done.length] = at);
      }
    });
    assert.deepEqual(done, parts.flatMap((part, at) => part === "stage" ? at : []), program);
    assert.match(warnings, /"(load|sleep)" got a result that was stored before the checkpoint/);
  }
});

Deno.test("a step in some rounds doesn't make a retry repeat the work of all", async () => {
  const mails: number[] = [];
  await completed(async (ctx) => {
    for (let at = resumed(ctx); at < 10; at++) {
      if (at === 9) failFirst(ctx);
      mails.push(at);
      await ctx.checkpoint(at + 1);
      if (at % 3 === 2) await ctx.step("report", nothing);
    }
    await ctx.sleep("1h");
  });
  assert.deepEqual(mails, range(10));
});

Deno.test("a loop goes back, without a pause, before a step gets the result of another round", async () => {
  const mails: string[] = [];
  const { node, log } = await start({
    main: async (ctx) => {
      for (let at = resumed(ctx); at < 2; at++) {
        const text = await ctx.step("render", () => `for ${at}`);
        await ctx.step(`mail ${at}`, () => mails.push(`${at}: ${text}`));
        await ctx.checkpoint(at + 1);
        await ctx.sleep("1h");
      }
    },
  });
  await node.pass("3599500ms");
  assert.deepEqual(mails, ["0: for 0", "1: for 1"]);
  assert.match(await log(), /ReplayWarning: the step "render" seems to be in a loop.*`key`/);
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
      "named step sleep next fail",
    ]
  ) {
    const done: number[] = [];
    const { payloads } = await completed(async (ctx) => {
      for (let at = resumed(ctx); at < 2; at++) {
        for (const part of round.split(" ")) {
          if (part === "call") await ctx.call("echo", at);
          else if (part === "step") await ctx.step("send", () => done.push(at));
          else if (part === "sleep") await ctx.sleep("1h");
          else if (part === "fail") failFirst(ctx);
          else if (part === "named") await ctx.step(`read ${at}`, nothing);
          else if (part === "save") await ctx.step("save", () => ctx.checkpoint(at + 1));
          else await ctx.checkpoint(part === "this" ? at : at + 1);
        }
      }
    });
    assert.deepEqual([...done, ...payloads], [0, 1], round);
  }
});

Deno.test("a loop that checkpoints only some rounds goes back when its step comes again", async () => {
  const sent: number[] = [];
  await completed(async (ctx) => {
    for (let at = resumed(ctx); at < 3; at++) {
      await ctx.step("send", () => sent.push(at));
      await ctx.sleep("1h");
      if (at === 0) await ctx.checkpoint(1);
      failFirst(ctx);
    }
  });
  assert.deepEqual(sent, range(3));
});

Deno.test("a loop that sleeps, and has a step in only some rounds, goes back too", async () => {
  const sent: number[] = [];
  await completed(async (ctx) => {
    for (let at = resumed(ctx); at < 3; at++) {
      if (at !== 1) await ctx.step("send", () => sent.push(at));
      await ctx.checkpoint(at + 1);
      await ctx.sleep("1h");
    }
  });
  assert.deepEqual(sent, [0, 2]);
});

class Declined extends Error {
  readonly reasons = ["limit"];
  readonly response = { status: 402, data: { code: "declined" } };
}

function catching(decide: (error: Declined) => unknown): Run {
  return async (ctx) => {
    await ctx.step("pay", () => Promise.reject(new Declined())).catch(decide);
    await ctx.sleep("1h");
  };
}

function edited(before: string[], after: string[]): Run {
  let calls = 0;
  return async (ctx) => {
    for (const name of calls++ === 0 ? before : after) await ctx.step(name, nothing);
    await ctx.sleep("1h");
  };
}

Deno.test("a warning names the step whose result is a guess, or that was never reached", async () => {
  const pages =
    (round: (ctx: HandlerContext, page: number) => Promise<unknown>): Run => async (ctx) => {
      const page = resumed(ctx);
      await round(ctx, page);
      if (page < 2 && resumed(ctx) > page) ctx.postpone("1s");
    };
  const cases: [Run, RegExp][] = [
    [
      pages((ctx, page) => ctx.step("send", nothing).then(() => ctx.checkpoint(page + 1))),
      /"send" got a result/,
    ],
    [pages((ctx, page) => ctx.step("send", () => ctx.checkpoint(page + 1))), /"send" got a result/],
    [(ctx) =>
      ctx.step("walk", async () => {
        for (let at = resumed(ctx); at < 2; at++) {
          await ctx.step("inner", nothing);
          await ctx.checkpoint(at + 1);
          failFirst(ctx);
        }
      }), /"inner" got a result/],
    [async (ctx) => {
      await ctx.step("ship", () => failFirst(ctx)).catch(nothing);
      await ctx.step("print", nothing);
      failFirst(ctx);
    }, /A retry runs "ship" again/],
    [edited(["a", "b"], ["a"]), /"b" is stored, but the replay never came to it.*ctx.patched/],
    [edited(["a"], ["a", "b"]), /"b" is new, although the job had passed this place/],
    [catching((error) => error instanceof Declined), /"pay" was taken for an instance of Declined/],
    [catching((error) => error.response.data?.code), /read `response.data` of .* "pay"/],
    [catching((error) => error.reasons?.length), /read `reasons` of .* "pay"/],
  ];
  for (const [main, warning] of cases) assert.match((await completed(main)).warnings, warning);
});

Deno.test("a handler that leaves nothing to guess gets no warning", async () => {
  const loop = (round: (ctx: HandlerContext, at: number) => unknown): Run => async (ctx) => {
    await ctx.step("load", nothing);
    for (let at = resumed(ctx); at < 4; at++) {
      if (at === 2) failFirst(ctx);
      await round(ctx, at);
      await ctx.checkpoint(at + 1);
    }
    await ctx.step("finish", nothing);
    await ctx.sleep("1h");
  };
  for (
    const main of [
      edited(["a", "a", "b"], ["a", "a", "b"]),
      catching((error) => [error instanceof Error, error.response.status, JSON.stringify(error)]),
      loop(nothing),
      loop((ctx, key) => ctx.step("send", nothing, { key }).then(() => ctx.sleep("1h", { key }))),
      loop((ctx, at) => ctx.submit("echo", at, { key: `${at}` })),
    ]
  ) assert.equal((await completed(main)).warnings, "");
});

Deno.test("a signal that a losing function has used is not delivered again", async () => {
  const { job, node, log } = await start({
    main: async (ctx) => {
      const votes: unknown[] = [];
      const collect = async () => {
        votes.push(await ctx.waitFor("vote"));
      };
      await Promise.race([collect(), ctx.sleep("1m")]);
      await ctx.sleep("1h");
      await Promise.race([collect(), ctx.sleep("1m")]);
      return votes;
    },
  });
  await node.pass("10m");
  await job.signal("vote", "ann");
  assert.deepEqual(await job.result(), ["ann"]);
  assert.match(
    await log(),
    /^ReplayWarning: the signal "vote" went to a function that had lost.*counts as used/,
  );
});

Deno.test("a wait that is left in a library's race is refused if the handler is strict, and else warned of", async () => {
  const main: Run = async (ctx) => {
    await new Promise((settle, fail) => {
      // Like Bluebird, it goes on in the next turn of the event loop.
      const resolve = (value: unknown) => setImmediate(settle, value);
      const reject = (error: unknown) => fail(error);
      for (const one of [ctx.waitFor("go"), ctx.sleep("1m")]) one.then(resolve, reject);
    });
    await ctx.waitFor("go", { timeout: "1m" });
  };
  assert.match((await completed(main)).warnings, /"go" was left with a promise library/);
  const { job } = await start({ main }, { strict: true });
  await assert.rejects(job.result(), /use the native Promise.race/);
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
        told.add(await ctx.submit("echo", "before the read"));
        const walk = async () => {
          const first = resumed(ctx);
          told.add(await ctx.submit("echo", "before the loop"));
          for (let at = first; at < 5; at++) {
            told.add(await ctx.submit("echo", at));
            await ctx.checkpoint(at + 1);
            pause(ctx, at);
          }
        };
        await (isInStep ? ctx.step("walk", walk) : walk());
        await ctx.sleep("1h");
        told.add(await ctx.submit("echo", "last"));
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
      await ctx.submit("echo", "tick");
      if (at === 3) failFirst(ctx);
      await ctx.checkpoint(at + 1);
    }
  });
  assert.equal(payloads.length, 5);
});

Deno.test("a retry after an undo forgets what was submitted before the discarded checkpoint", async () => {
  const { done, effect } = effects();
  const { job, node } = await start({
    main: async (ctx) => {
      await ctx.step("book", effect("book"), { undo: "noop" });
      if (!ctx.lastCheckpoint) await ctx.submit("echo", `booking ${done.length}`);
      await ctx.checkpoint(true);
      if (done.length === 1) throw fatal("declined");
      await ctx.sleep("1h");
    },
  });
  await node.pass("1m");
  await job.retry();
  await job.result();
  const { jobs } = await node.client.jobs({ name: "echo" });
  assert.deepEqual(await Promise.all(jobs.map(({ id }) => node.client.job(id).result())), [
    "booking 2",
  ]);
});

Deno.test("a checkpoint that is read inside a step skips nothing outside of it", async () => {
  const rows: number[] = [];
  const { payloads, warnings } = await completed(async (ctx) => {
    for (const end of [3, 6]) {
      await ctx.step("import", async () => {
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
  assert.deepEqual([rows, payloads, warnings], [range(6), ["done"], ""]);
});

Deno.test("the tries of a step submit a job that was kept with a checkpoint only once", async () => {
  const { effect } = effects();
  const { payloads } = await completed((ctx) =>
    ctx.step("walk", async () => {
      const first = resumed(ctx);
      await ctx.submit("echo", "begun");
      await ctx.checkpoint(first + 1);
      effect("work", 2)();
    }, { retry: { attempts: 3, base: "1s" } })
  );
  assert.deepEqual(payloads, ["begun"]);
});

Deno.test("a strict step can't resume past its submission by the checkpoint of an inner step", async () => {
  const { job } = await start({
    main: (ctx) =>
      ctx.step("walk", async () => {
        await ctx.submit("echo", resumed(ctx));
        await ctx.step("save", () => ctx.checkpoint(1), { key: 0 });
      }),
  }, { strict: true });
  await assert.rejects(job.result(), /a job from ctx.submit would be lost/);
});

Deno.test("rounds that submit one payload with different options lose none", async () => {
  const { payloads } = await completed(async (ctx) => {
    const day = resumed(ctx) + 1;
    await ctx.submit("echo", "reminder", { delay: `${day}h` });
    await ctx.checkpoint(day);
    if (day < 3) ctx.postpone("1m");
  });
  assert.equal(payloads.length, 3);
});
