/** The repair of a child lets the ancestors that have failed for it go on, and a plain retry repairs a fan-out. */
import assert from "node:assert/strict";
import { JOB_KIND } from "../../actors/job/codec.ts";
import type { HandlerContext } from "../../mod.ts";
import { actorId } from "../../runtime/ids.ts";
import { Fault } from "../../runtime/fault.ts";
import { rerunNode } from "../support/rerun_node.ts";

type Body = (ctx: HandlerContext, step: (name: string, undo?: "undo") => unknown) => unknown;

const fail = () => Promise.reject(Object.assign(new Error("down"), { retryable: false }));
const callLeaf: Body = (ctx) => ctx.call("leaf", "X");
const callMiddle: Body = (ctx) => ctx.call("middle");
/** Capitals fail. */
const fanOut = (items: string): Body => async (ctx) => {
  if ((await ctx.callEach("leaf", [...items], { concurrency: 1 })).failed > 0) await fail();
};

/** `main` and `middle` run their bodies, and then a step. `leaf` has the steps `load` and `send`. */
async function family(main: Body, middle: Body = callLeaf, { inFlow = false, options = {} } = {}) {
  const terms = { isDown: true };
  const node = rerunNode({}, ({ step }) => {
    const run = (name: string, body: Body) => async (ctx: HandlerContext) => {
      await body(ctx, (name, undo) => step(ctx, name, undo && { undo }));
      await step(ctx, name);
    };
    return {
      main: run("main", main),
      middle: run("middle", middle),
      async leaf(ctx, key: string) {
        await step(ctx, "load", { key });
        await step(ctx, "send", { key, work: () => terms.isDown && key < "a" && fail() });
      },
      next: (ctx) => step(ctx, "next"),
    };
  });
  const { client, pass, done } = node;
  const id = inFlow ? "f/main" : "main";
  const jobs = [{ job: { name: "main" } }, { job: { name: "next" }, dependsOn: ["main"] }];
  await (inFlow ? client.flows.submit({ id: "f", jobs }) : node.start(null, { id, ...options }));
  await pass("1s");
  terms.isDown = false;
  const idsOf = async (name: string) =>
    (await client.jobs({ name, state: "failed" })).jobs.map(({ id }) => id);
  const leaves = await idsOf("leaf");
  return {
    ...{ ...node, terms, leaves },
    state: async () => (await client.job(id).get()).state,
    /** `ran` has the steps of the next minute. */
    async orrery(line: string) {
      done.length = 0;
      const { code, out, err } = await node.orrery(line.replace("LEAF", leaves[0]!));
      await pass("1m");
      return { code, said: out + err, err, ran: done.join() };
    },
  };
}

const REPAIRS = {
  "retry LEAF": "",
  "retry main": "",
  "retry-all --name leaf --state failed": "",
  "retry-all --state failed": "",
  "retry LEAF --from-step load": "load X,",
  "retry LEAF --from-start": "load X,",
  "retry-all --name leaf --state failed --from-step load --yes": "load X,",
};

for (const [shape, middle] of Object.entries({ call: callLeaf, "fan-out": fanOut("aX") })) {
  for (const [line, first] of Object.entries(REPAIRS)) {
    Deno.test(`${line} finishes the ancestors and the flow of a grandchild in a ${shape}`, async () => {
      for (const inFlow of [false, true]) {
        const { orrery } = await family(callMiddle, middle, { inFlow });
        const { code, err, ran } = await orrery(inFlow ? line.replace("main", "f/main") : line);
        const all = `${first}send X,middle,main${inFlow ? ",next" : ""}`;
        assert.deepEqual([code, err, ran], [0, "", all]);
      }
    });
  }

  Deno.test(`a grandchild in a ${shape} that is completed by hand lets its ancestors and their flow go on`, async () => {
    const { orrery } = await family(callMiddle, middle, { inFlow: true });
    const { err, ran } = await orrery("complete LEAF --result 1");
    assert.deepEqual([err, ran], ["", "middle,main,next"]);
  });

  Deno.test(`a bulk retry of a whole family with a ${shape} tries the work once`, async () => {
    for (const limit of [1, 500]) {
      const { client, pass, terms, done } = await family(callMiddle, middle);
      [terms.isDown, done.length] = [true, 0];
      const { refused } = await client.matching({ state: "failed", limit }).apply("retry");
      await pass("1m");
      assert.deepEqual([refused, done], [0, ["send X"]]);
    }
  });

  for (const lost of ["main", "f@flow"]) {
    Deno.test(`the repair of a ${shape} is finished if its request breaks off before ${lost}`, async () => {
      const inFlow = lost !== "main";
      const { client, world, pass, done, leaves } = await family(callMiddle, middle, { inFlow });
      const { system } = world;
      const ref = system.ref.bind(system);
      system.ref = ((kind, id) =>
        id === lost
          ? {
            ask: () => Promise.reject(new Fault("test", "unavailable", { message: "lost" })),
          }
          : ref(kind, id)) as typeof ref;
      await client.job(leaves[0]!).retry({ fromStep: "load" }).catch(() => {});
      await pass("1s");
      assert.ok(!done.includes(inFlow ? "next" : "main"));
      system.ref = ref;
      await pass("1m");
      assert.deepEqual(
        done.slice(inFlow ? -3 : -2),
        ["middle", "main", "next"].slice(0, inFlow ? 3 : 2),
      );
    });
  }
}

Deno.test("a job that is completed by hand lets its flow go on", async () => {
  const { orrery } = await family(fail, fail, { inFlow: true });
  assert.equal((await orrery("complete f/main --result 1")).ran, "next");
});

Deno.test("a bulk retry from the start runs a child only by way of its parent", async () => {
  const { orrery } = await family(callMiddle);
  const { ran } = await orrery("retry-all --state failed --from-start --yes");
  assert.equal(ran, "load X,send X,middle,main");
});

Deno.test("a rerun of one child starts no other, and that of the last lets the parent go on", async () => {
  const both: Body = async (ctx) => {
    const ends = await Promise.allSettled([..."XY"].map((key) => ctx.call("leaf", key)));
    for (const end of ends) if (end.status === "rejected") throw end.reason;
  };
  for (const body of [both, fanOut("XY")]) {
    const { orrery, leaves, state } = await family(body);
    const first = await orrery("retry LEAF --from-step load");
    assert.match(first.err, /other failed children/);
    assert.deepEqual([first.ran.split(",").length, await state()], [2, "failed"]);
    await orrery(`retry ${leaves[1]} --from-step load`);
    assert.equal(await state(), "completed");
  }
});

Deno.test("a child that fails again in its rerun is not tried a further time", async () => {
  const { orrery, terms, state } = await family(callMiddle);
  terms.isDown = true;
  assert.equal((await orrery("retry LEAF --from-step load")).ran, "load X,send X");
  assert.equal(await state(), "failed");
});

Deno.test("a child is not retried past a compensation of an ancestor", async () => {
  const { orrery, state } = await family(async (ctx, step) => {
    try {
      await ctx.call("middle");
    } catch (error) {
      await step("refund");
      throw error;
    }
  });
  for (const line of ["retry LEAF", "retry-all --name leaf"]) {
    const { said, ran } = await orrery(line);
    assert.match(said, /"refund".*may be a compensation.*retry the job main/);
    assert.equal(ran, "");
  }
  const { err, ran } = await orrery("retry LEAF --from-step load");
  assert.match(err, /may be a compensation/);
  assert.deepEqual([ran, await state()], ["load X,send X,middle", "failed"]);
});

Deno.test("a grandchild is not retried after the undos of its grandparent", async () => {
  const { orrery } = await family(async (ctx, step) => {
    await step("book", "undo");
    await ctx.call("middle");
  });
  const { said, ran } = await orrery("retry LEAF");
  assert.match(said, /main has undone steps.*retry the job main/);
  assert.equal(ran, "");
});

Deno.test("a child is not retried while another job has the unique key of its ancestor", async () => {
  const options = { unique: { key: "k" } };
  const { orrery, client } = await family(callMiddle, callLeaf, { options });
  await client.submit("main", null, { ...options, delay: "1h" });
  for (const line of ["retry LEAF", "retry LEAF --from-start"]) {
    const { said, ran } = await orrery(line);
    assert.match(said, /main.*unique key is held/);
    assert.equal(ran, "");
  }
});

Deno.test("an ancestor that is held for a person goes on too", async () => {
  const options = { retry: { exhausted: "hold" } };
  for (const body of [callLeaf, fanOut("X")]) {
    const { orrery, state } = await family(body, fail, { options });
    assert.deepEqual([(await orrery("retry LEAF")).ran, await state()], [
      "send X,main",
      "completed",
    ]);
  }
});

Deno.test("a parent that was cancelled stays so", async () => {
  const { client, world, pass, orrery, state } = await family(callLeaf);
  await world.system.ref(JOB_KIND, actorId("main")).ask({
    kind: "retry",
    atMs: world.clock.wallMs() + 60_000,
  });
  await pass("1s");
  await client.job("main").cancel();
  await pass("1s");
  assert.deepEqual([(await orrery("retry LEAF")).ran, await state()], ["send X", "cancelled"]);
});

Deno.test("a plain retry leaves a fan-out as it is if a repair would repeat something", async () => {
  const stepped: Body = (ctx, step) =>
    ctx.callEach("leaf", ["X"]).then(() => step("report")).then(fail);
  const checkpointed: Body = (ctx, step) => ctx.checkpoint(1).then(() => fanOut("X")(ctx, step));
  for (const body of [stepped, checkpointed]) {
    const { err, ran } = await (await family(body)).orrery("retry main");
    assert.match(err, /stay failed/);
    assert.equal(ran, "");
  }
});

Deno.test("a plain retry repairs a fan-out, even if a step before it has once failed", async () => {
  let tries = 0;
  const { orrery, terms } = await family(async (ctx, step) => {
    await ctx.step("prepare", () => ++tries === 1 ? fail() : null);
    await fanOut("X")(ctx, step);
  });
  terms.isDown = true;
  await orrery("retry main");
  terms.isDown = false;
  assert.equal((await orrery("retry main")).ran, "send X,main");
});

Deno.test("the retry of a held job says that it can't repair a fan-out, as that of a failed one does", async () => {
  const { orrery } = await family(
    (ctx, step) => ctx.callEach("leaf", ["X"]).then(() => step("report")).then(fail),
    undefined,
    { options: { retry: { exhausted: "hold" } } },
  );
  assert.match((await orrery("retry main")).err, /stay failed.*--only-failed/);
});

Deno.test("a child that can't go on after its undos says so, although its parent could", async () => {
  const { orrery, client } = await family(callMiddle, async (_, step) => {
    await step("book", "undo");
    await step("pay");
    await fail();
  });
  const [middle] = (await client.jobs({ name: "middle" })).jobs;
  const { code, err } = await orrery(`retry ${middle!.id}`);
  assert.match(`${code} ${err}`, /^1 .*first take back what "pay"/);
});

Deno.test("the retry of an ancestor says that it can't repair the fan-out of a child", async () => {
  const { orrery } = await family(
    callMiddle,
    (ctx, step) => ctx.callEach("leaf", ["X"]).then(() => step("report")).then(fail),
  );
  const { err, ran } = await orrery("retry main");
  assert.match(
    err,
    /in its child job "middle", .*stay failed.*retry that child.*new idempotency keys/,
  );
  assert.equal(ran, "");
});

Deno.test("a dry run says that ancestors go on, unless it has selected them", async () => {
  const { orrery } = await family(fanOut("XY"));
  const { err, ran } = await orrery("retry LEAF --dry-run");
  assert.match(err, /also retries the ancestors.*other failed children/);
  assert.deepEqual([ran, (await orrery("retry-all --state failed --dry-run")).err], ["", ""]);
});

/** The child runs beside the step `book`, which is undone when the child fails. */
const besideBooking: Body = (ctx, step) => Promise.all([ctx.call("middle"), step("book", "undo")]);

for (const command of ["retry main", "retry-all --name main --yes"]) {
  Deno.test(`a rerun repairs the fan-out of a failed child that it keeps: ${command}`, async () => {
    const { orrery, state, keys } = await family(besideBooking, fanOut("aX"));
    const { err } = await orrery("retry main");
    assert.match(err, /except what ran beside "book", which stays.*fromStep: "book"/);
    const { ran } = await orrery(`${command} --from-step book`);
    assert.deepEqual(ran.split(",").sort(), ["book", "main", "middle", "send X"]);
    assert.deepEqual([await state(), keys.count("send X")], ["completed", 1]);
  });
}

Deno.test("a rerun doesn't repair the fan-out of a child that it discards", async () => {
  const { orrery, state } = await family(async (ctx, step) => {
    await step("book", "undo");
    await ctx.call("middle");
  }, fanOut("X"));
  const { ran } = await orrery("retry main --from-step book");
  assert.deepEqual([ran, await state()], ["book,load X,send X,middle,main", "completed"]);
});

/** No retry finishes these, each with the options of the rerun that does, and what that runs. */
const STUCK: [middle: Body, rerun: string, ran: string][] = [
  [
    async (ctx, step) => {
      const { failed } = await ctx.callEach("leaf", ["X"]);
      await step("report");
      if (failed > 0) await fail();
    },
    "--from-step leaf --only-failed",
    "send X,report,middle",
  ],
  [
    async (ctx, step) => {
      await step("reserve", "undo");
      await step("pay");
      await ctx.call("leaf", "X");
    },
    "--from-step reserve",
    "reserve,pay,load X,send X,middle",
  ],
];

Deno.test("a child that a rerun after undos keeps can be rerun first, if no retry can finish it", async () => {
  for (const [middle, rerun, ran] of STUCK) {
    const { client, orrery, state, keys } = await family(besideBooking, middle);
    const { err } = await orrery("retry main --from-step book");
    assert.match(err, /keeps a failed child.*"middle".*first rerun that child/);
    assert.equal(await state(), "failed");

    const { id } = (await client.jobs({ name: "middle" })).jobs[0]!;
    assert.match((await orrery(`retry ${id}`)).err, /main has undone.*fromStep: "book"/);
    const repair = await orrery(`retry ${id} ${rerun}`);
    assert.deepEqual([repair.code, repair.ran, await state()], [0, ran, "failed"]);
    assert.match(repair.err, /doesn't go on by itself/);
    assert.equal((await orrery("retry main --from-step book")).ran, "book,main");
    assert.deepEqual([await state(), keys.count("send X")], ["completed", 1]);
  }
});

Deno.test("such a child can be completed, also by the job that has failed it", async () => {
  const paying: Body = async (ctx, step) => {
    await step("pay");
    await ctx.call("leaf", "X");
  };
  for (const [name, ran] of [["middle", ""], ["leaf", "middle"]] as const) {
    const { client, orrery, state } = await family(besideBooking, paying);
    const { id } = (await client.jobs({ name })).jobs[0]!;
    const completion = await orrery(`complete ${id} --result 1`);
    assert.deepEqual([completion.code, completion.ran], [0, ran]);
    assert.equal((await orrery("retry main --from-step book")).ran, "book,main");
    assert.equal(await state(), "completed");
  }
});

Deno.test("so can one that its parent's end has cancelled be rerun", async () => {
  const { client, orrery, state } = await family(
    (ctx, step) => {
      const late = () => ctx.call("leaf", "X", { delay: 100 });
      return Promise.all([ctx.call("middle"), late(), step("book", "undo")]);
    },
    async (ctx, step) => {
      await step("reserve", "undo");
      await step("pay");
      await ctx.sleep("10s");
    },
  );
  const { id } = (await client.jobs({ name: "middle", state: "cancelled" })).jobs[0]!;
  assert.equal((await orrery(`retry ${id} --from-step reserve`)).ran, "reserve,pay,middle");
  assert.equal(
    (await orrery("retry main --from-step book")).ran.split(",").sort().join(),
    "book,main,send X",
  );
  assert.equal(await state(), "completed");
});

Deno.test("a child that its parent would call anew after undos is neither rerun nor completed", async () => {
  const afterBooking: Body = async (ctx, step) => {
    await step("book", "undo");
    await ctx.call("middle");
  };
  const cases = [[afterBooking, STUCK[0]![0]], [besideBooking, fail]] as const;
  for (const [main, middle] of cases) {
    const { client, orrery } = await family(main, middle);
    const { id } = (await client.jobs({ name: "middle" })).jobs[0]!;
    for (const line of [`retry ${id} --from-start`, `complete ${id} --result 1`]) {
      const { code, err, ran } = await orrery(line);
      assert.deepEqual([code, ran], [1, ""]);
      assert.match(err, /has undone steps that it may be built on/);
    }
  }
});

for (const [shape, main] of Object.entries({ "its job": fanOut("aX"), "a child": callMiddle })) {
  Deno.test(`the retry of a flow repairs the fan-out of ${shape}`, async () => {
    const { client, orrery, keys } = await family(main, fanOut("aX"), { inFlow: true });
    const { ran } = await orrery("flow retry f");
    assert.equal(ran, main === callMiddle ? "send X,middle,main,next" : "send X,main,next");
    assert.deepEqual([(await client.flows.get("f")).state, keys.count("send X")], ["completed", 1]);
  });
}

Deno.test("a flow repairs a job's fan-out after the jobs before it, and gives it their new results", async () => {
  for (const command of ["flow retry f", "retry f/first"]) {
    let isDown = true;
    const { client, pass, done, orrery } = rerunNode({}, ({ step }) => ({
      async first(ctx) {
        if (isDown) await fail();
        await ctx.sleep("10s");
        return await step(ctx, "first");
      },
      async main(ctx) {
        await fanOut("X")(ctx, () => {});
        return ctx.parents;
      },
      leaf: (ctx) => step(ctx, "send", { work: () => isDown && fail() }),
    }));
    const dependsOn = [{ key: "first", onFailure: "ignore" }] as const;
    const jobs = [{ job: { name: "first" } }, { job: { name: "main" }, dependsOn }];
    await client.flows.submit({ id: "f", jobs });
    await pass("1s");
    [isDown, done.length] = [false, 0];
    await orrery(command);
    await pass("1m");
    assert.deepEqual([done, (await client.flows.get("f")).state], [["first", "send"], "completed"]);
    assert.match(JSON.stringify(await client.job("f/main").result()), /"first 1"/);
  }
});

Deno.test("the retry of a flow doesn't run a job past its own compensation", async () => {
  const { client, orrery } = await family(
    async (ctx, step) => {
      await step("book");
      await ctx.call("leaf", "X").catch(async (error) => {
        await step("unbook");
        throw error;
      });
    },
    callLeaf,
    { inFlow: true },
  );
  const { ran } = await orrery("flow retry f");
  assert.deepEqual([ran, (await client.flows.get("f")).state], ["", "failed"]);
  const { lines } = await client.job("f/main").logs();
  assert.match(lines.at(-1)!.text, /the retry of its flow doesn't run this job.*"unbook"/);
});

Deno.test("a rerun after undos repairs a fan-out that ran beside the undone step", async () => {
  const { orrery, state, keys } = await family((ctx, step) =>
    Promise.all([fanOut("aX")(ctx, step), step("book", "undo")])
  );
  const { ran } = await orrery("retry main --from-step book");
  assert.deepEqual(ran.split(",").sort(), ["book", "main", "send X"]);
  assert.deepEqual([await state(), keys.count("send X")], ["completed", 1]);
});
