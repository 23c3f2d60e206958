/** No retry passes a compensation that is written as a plain step, unless a person says that it undid nothing (services.GO2). */
import assert from "node:assert/strict";
import type { HandlerContext } from "../../mod.ts";
import { rerunNode } from "../support/rerun_node.ts";

type Step = (name: string, options?: { key?: string; undo?: string }) => Promise<unknown>;
type Body = (ctx: HandlerContext, step: Step) => Promise<unknown>;

const fail = () => Promise.reject(Object.assign(new Error("down"), { retryable: false }));

/** Books, and cancels the booking if `pay` fails. */
const guarded = (pay: Body): Body => async (ctx, step) => {
  await step("book");
  try {
    await pay(ctx, step);
  } catch (error) {
    await step("cancel");
    throw error;
  }
  await step("ship");
};
const byStep = guarded((_, step) => step("pay"));
const byCall = guarded((ctx) => ctx.call("payment"));
const fanOut: Body = async (ctx) => {
  if ((await ctx.callEach("order", [1])).failed > 0) await fail();
};

/** The step `pay` fails at first, unless it has a key other than A. */
async function shop(main: Body, order = byStep, options: object = {}) {
  let isDown = true;
  const node = rerunNode({}, ({ step }) => {
    const run = (body: Body) => (ctx: HandlerContext) =>
      body(ctx, (name, options = {}) => {
        const fails = name === "pay" && (options.key ?? "A") === "A";
        return step(ctx, name, { ...options, work: () => isDown && fails ? fail() : null });
      });
    const payment = run((_, step) => step("price").then(() => step("pay")));
    return { main: run(main), order: run(order), payment };
  });
  const job = await node.start(null, { id: "main", ...options });
  isDown = false;
  const [child] = (await node.client.jobs({ name: "order" })).jobs;
  const { failure } = await job.get();
  return {
    ...node,
    state: async () => (await job.get()).state,
    /** `ran` has the steps of the next minute. */
    async orrery(line: string) {
      node.done.length = 0;
      const { out, err } = await node.orrery(
        line.replace("ORDER", child?.id!).replace("GROUP", failure!),
      );
      await node.pass("1m");
      return { said: out + err, ran: node.done.join() };
    },
  };
}

const RETRIES = [
  "retry main",
  "retry main --dry-run",
  "retry main --payload 1",
  "retry-all --name main",
  "retry-all --state failed --dry-run",
  "failure retry GROUP",
];
const SHAPES: Record<string, [main: Body, order: Body, culprit: string]> = {
  "a step": [byStep, byStep, "main"],
  "a call": [byCall, byStep, "main"],
  "a child's step": [(ctx) => ctx.call("order"), byStep, "ORDER"],
  "a child's call": [(ctx) => ctx.call("order"), byCall, "ORDER"],
  "an item's step": [fanOut, byStep, "ORDER"],
  "an item's call": [fanOut, byCall, "ORDER"],
};

for (const [shape, [main, order, culprit]] of Object.entries(SHAPES)) {
  Deno.test(`no retry passes the compensation for ${shape}`, async () => {
    const { orrery } = await shop(main, order);
    for (const line of [...RETRIES, `retry ${culprit}`]) {
      // A new payload doesn't repair a fan-out.
      if (main === fanOut && line.includes("--payload")) continue;
      const { said, ran } = await orrery(line);
      assert.equal(ran, "", line);
      assert.match(
        said,
        /"cancel", which may be a compensation.*--from-step "pay\w*" --only-failed/,
        line,
      );
    }
  });

  for (const line of [`retry ${culprit}`, "retry-all --state failed --yes --name NAME"]) {
    Deno.test(`${line} finishes ${shape} if its block undid nothing`, async () => {
      const { orrery, keys, state } = await shop(main, order);
      const named = line.replace("NAME", culprit.toLowerCase());
      const step = [main, order].includes(byCall) ? "payment" : "pay";
      assert.equal((await orrery(`${named} --from-step ${step} --only-failed`)).ran, "pay,ship");
      assert.deepEqual([keys.count("pay"), await state()], [1, "completed"]);
    });
  }

  Deno.test(`a rerun from the undone step books anew, and keeps the key of ${shape}`, async () => {
    const { orrery, keys, state } = await shop(main, order);
    assert.match((await orrery(`retry ${culprit} --from-step book`)).ran, /^book,.*pay,ship$/);
    assert.deepEqual([keys.count("book"), keys.count("pay"), await state()], [2, 1, "completed"]);
  });
}

Deno.test("a job that is held instead of failed doesn't pass its compensation", async () => {
  const { orrery } = await shop(byStep, byStep, { retry: { exhausted: "hold" } });
  assert.match((await orrery("retry main")).said, /may be a compensation/);
  assert.equal((await orrery("retry main --from-step pay --only-failed")).ran, "pay,ship");
});

Deno.test("a rerun doesn't take the children that it keeps past their compensations", async () => {
  const reruns: [Body, string][] = [
    [guarded((ctx) => ctx.call("order")), "order --only-failed"],
    [(ctx, step) => ctx.callEach("order", [1]).then(() => step("save")), "order --only-failed"],
  ];
  for (const [main, from] of reruns) {
    const { orrery, state } = await shop(main);
    const { said, ran } = await orrery(`retry main --from-step ${from}`);
    assert.equal(ran, "");
    assert.match(said, /retry the job main\/\S+ with --from-step "pay" --only-failed/);
    assert.equal((await orrery("retry ORDER --from-step pay --only-failed")).ran, "pay,ship");
    await orrery(`retry main --from-step ${from}`);
    assert.equal(await state(), "completed");
  }
});

const settled = async (all: Promise<unknown>[]) => {
  await Promise.allSettled(all);
  await Promise.all(all);
};
/** Runs the items A and B one after the other, and then throws the first error. */
const inTurn = async (item: (key: string) => Promise<unknown>) => {
  const errors: unknown[] = [];
  for (const key of "AB") await item(key).catch((error) => errors.push(error));
  if (errors.length > 0) throw errors[0];
};

const HARMLESS: Record<string, [Body, ran: string]> = {
  "a wait": [
    (ctx, step) => step("pay").finally(() => ctx.sleep(10)),
    "pay",
  ],
  "the next rounds of a loop": [
    (_, step) => inTurn((key) => step("pay", { key }).then(() => step("send", { key }))),
    "pay A,send A",
  ],
  "the other branches": [
    (_, step) =>
      settled([..."AB"].map((key) => step("pay", { key }).then(() => step("send", { key })))),
    "pay A,send A",
  ],
  "a step that was undone itself": [
    (_, step) =>
      step("pay").catch(async (error) => {
        await step("flag", { undo: "undo" });
        throw error;
      }),
    "pay",
  ],
};

for (const [what, [main, ran]] of Object.entries(HARMLESS)) {
  Deno.test(`a plain retry passes ${what}`, async () => {
    const { orrery, state } = await shop(main);
    assert.deepEqual([(await orrery("retry main")).ran, await state()], [ran, "completed"]);
  });
}

Deno.test("the release of an item that was done before the error is a compensation", async () => {
  const { orrery } = await shop(async (_, step) => {
    await step("pay", { key: "B" });
    await step("pay", { key: "A" }).catch(async (error) => {
      await step("release", { key: "B" });
      throw error;
    });
  });
  assert.match((await orrery("retry main")).said, /"release", which may be a compensation/);
});

Deno.test("the way past a block that undid nothing repeats nothing that came after the error", async () => {
  const { orrery, state } = await shop((_, step) =>
    inTurn((key) => step("pay", { key }).finally(() => step("log", { key })))
      .finally(() => step("report"))
  );
  assert.match((await orrery("retry main")).said, /--from-step "pay" --only-failed/);
  assert.equal((await orrery("retry main --from-step pay --only-failed")).ran, "pay A");
  assert.equal(await state(), "completed");
});

Deno.test("that way leaves a job alone whose step has completed", async () => {
  const { orrery } = await shop((_, step) => step("pay", { key: "B" }).then(fail));
  const { said, ran } = await orrery("retry-all --name main --from-step pay --only-failed --yes");
  assert.equal(ran, "");
  assert.match(said, /has not failed with its stored error/);
});

Deno.test("the way that the refusal of a detached child names keeps the key of what has failed", async () => {
  const { orrery, keys } = await shop(
    (ctx, step) => ctx.call("order", null, { detached: true }).catch(() => step("invoice")),
    (_, step) => step("pay"),
  );
  assert.match((await orrery("retry ORDER")).said, /Retry the parent with --from-step "order": /);
  assert.deepEqual([(await orrery("retry main --from-step order")).ran, keys.count("pay")], [
    "pay",
    1,
  ]);
});
