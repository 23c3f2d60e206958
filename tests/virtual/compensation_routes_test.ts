/** Compensations written as plain steps, beside lost attempts, flows, fallbacks and held jobs (services.GO2). */
import assert from "node:assert/strict";
import type { JobMessage } from "../../actors/job/messages.ts";
import type { HandlerContext } from "../../mod.ts";
import { rerunNode } from "../support/rerun_node.ts";
import { fatal } from "../support/workflow_node.ts";

type Step = (name: string, key?: string) => Promise<unknown>;
type Body = (ctx: HandlerContext, step: Step) => Promise<unknown>;

const HOLD = { retry: { attempts: 1, exhausted: "hold" } } as const;

/** The steps in `down` fail for good, and those in `hanging` never end their next run. */
function shop(bodies: Record<string, Body>, failing: readonly string[]) {
  const [down, hanging] = [new Set(failing), new Set<string>()];
  const node = rerunNode({}, ({ step }) =>
    Object.fromEntries(
      Object.entries(bodies).map(([handler, body]) => [handler, (ctx: HandlerContext) =>
        body(ctx, (name) =>
          step(ctx, name, {
            work() {
              if (hanging.delete(name)) {
                return new Promise(() => {});
              }
              if (down.has(name)) {
                throw fatal(`${name} is down`);
              }
            },
          }))]
      ),
    ));
  const idOf = async (name: string) => (await node.client.jobs({ name })).jobs[0]!.id;
  return {
    ...{ ...node, down, hanging, idOf },
    stateOf: async (name: string) => (await node.client.job(await idOf(name)).get()).state,
    /** The next attempt of an order that throws or times out is lost instead. */
    loseAttempt() {
      const { router } = node.world.system;
      const send = router.send.bind(router);
      router.send = (to, envelope, settle) => {
        const message = envelope.message as JobMessage;
        if (message.kind !== "ended" || !["error", "timeout"].includes(message.outcome.kind)) {
          return send(to, envelope, settle);
        }
        router.send = send;
        const outcome = { kind: "lost", error: { name: "Lost", message: "its worker died" } };
        return send(to, { ...envelope, message: { ...message, outcome } }, settle);
      };
    },
    /** A word in capitals is the job of that handler. `ran` has the steps of the next minute. */
    async orrery(line: string) {
      const [word] = line.match(/\b[A-Z]{3,}\b/) ?? [];
      const named = word ? line.replace(word, await idOf(word.toLowerCase())) : line;
      node.done.length = 0;
      const { out, err } = await node.orrery(named);
      await node.pass("1m");
      return { said: out + err, ran: node.done.join() };
    },
  };
}

const guarded = (pay: Body): Body => async (ctx, step) => {
  await step("book");
  await pay(ctx, step).catch(async (error) => {
    await step("cancel");
    throw error;
  });
  await step("ship");
};
const order = guarded((_, step) => step("pay"));

for (const loss of ["none", "during", "after"]) {
  for (const name of ["order", "main"]) {
    Deno.test(`no retry of a flow's ${name} passes a compensation (lost attempt: ${loss})`, async () => {
      const { client, pass, down, hanging, loseAttempt, orrery, idOf, keys } = shop({
        order,
        main: (ctx) => ctx.call("order", null, { timeout: "10s" }),
        next: (_, step) => step("next"),
      }, ["pay"]);
      if (loss !== "none") loseAttempt();
      if (loss === "during") hanging.add("cancel");
      const first = { key: "first", job: { name, timeout: "10s" } };
      await client.flows.submit({
        id: "f",
        jobs: [first, { job: { name: "next" }, dependsOn: ["first"] }],
      });
      await pass("1m");
      const { attempts } = await client.job(await idOf("order")).get();
      assert.equal(attempts?.[0]?.outcome, loss === "none" ? "error" : "lost");
      down.clear();
      for (const line of ["f/first", "f/first --resume-flow", "ORDER", "ORDER --resume-flow"]) {
        const { said, ran } = await orrery(`retry ${line}`);
        assert.equal(ran, "", line);
        assert.match(said, /"cancel", which may be a compensation/);
      }
      assert.equal((await orrery("flow retry f")).ran, "");
      assert.equal((await orrery("retry ORDER --from-step book")).ran, "book,pay,ship,next");
      assert.equal(keys.count("pay"), 1);
    });
  }
}

const WAYS: Record<string, (name: string) => Body> = {
  step: (name) => (_, step) => step(name),
  call: (name) => (ctx) => ctx.call(name),
};

for (const [first, card] of Object.entries(WAYS)) {
  for (const [second, bank] of Object.entries(WAYS)) {
    for (const throwsFirst of [false, true]) {
      Deno.test(`no retry runs a ${first} that a failed ${second} has replaced${throwsFirst ? ", whose error is thrown" : ""}`, async () => {
        const { client, start, down, orrery, keys, idOf, stateOf } = shop({
          card: WAYS.step!("card"),
          bank: WAYS.step!("bank"),
          main: (ctx, step) =>
            card("card")(ctx, step).catch((error) =>
              bank("bank")(ctx, step).catch((own) => Promise.reject(throwsFirst ? error : own))
            ),
        }, ["card", "bank"]);
        await start();
        down.clear();
        const { said, ran } = await orrery("retry MAIN");
        if (throwsFirst && [first, second].includes("call")) {
          // No retry runs a child that was replaced, or whose error was dropped.
          assert.equal(ran, "");
          const { lines } = await client.job(await idOf("main")).logs();
          const advice = second === "step" ? /"bank" has not completed/ : /--from-step/;
          assert.match(said + lines.at(-1)?.text, advice);
          assert.equal((await orrery("retry MAIN --from-step card")).ran, "card");
          return assert.deepEqual([keys.count("card"), await stateOf("main")], [1, "completed"]);
        }
        assert.deepEqual([ran, keys.count("bank"), await stateOf("main")], [
          "bank",
          1,
          "completed",
        ]);
      });
    }
  }
}

/** `main` fails for `stock`, but waits for the held `order`, which has cancelled its booking. */
async function besideHeldOrder(more: Body = () => Promise.resolve()) {
  const node = shop({
    order,
    charge: (_, step) => step("charge"),
    stock: (ctx, step) => ctx.sleep("10s").then(() => step("stock")),
    main: (ctx, step) =>
      Promise.all([ctx.call("order", null, HOLD), ctx.call("stock"), more(ctx, step)]),
  }, ["pay", "stock", "charge"]);
  await node.start();
  await node.pass("1m");
  node.down.clear();
  return node;
}

Deno.test("the retry of a job that waits for a held one doesn't take its other children past a compensation", async () => {
  const { orrery, stateOf } = await besideHeldOrder((ctx) => ctx.call("charge", null, HOLD));
  await orrery("cancel ORDER");
  const { said, ran } = await orrery("retry MAIN");
  assert.equal(ran, "");
  assert.match(said, /"cancel", which may be a compensation/);
  assert.equal((await orrery("retry ORDER --from-step book")).ran, "book,pay,ship");
  await orrery("retry MAIN");
  await orrery("retry CHARGE");
  assert.equal(await stateOf("main"), "completed");
});

Deno.test("the compensation of a child that stays held refuses no retry", async () => {
  const { orrery, stateOf } = await besideHeldOrder();
  assert.equal((await orrery("retry MAIN")).ran, "stock");
  assert.equal((await orrery("retry ORDER --from-step book")).ran, "book,pay,ship");
  assert.equal(await stateOf("main"), "completed");
});

for (const repair of ["complete STOCK --result 1", "retry STOCK --from-step stock"]) {
  Deno.test(`after ${repair}, the parent doesn't take another child past a compensation`, async () => {
    const { orrery, stateOf } = await besideHeldOrder();
    await orrery("cancel ORDER");
    const { said, ran } = await orrery(repair);
    assert.doesNotMatch(ran, /pay|ship/);
    assert.match(said, /doesn't go on by itself/);
    assert.match((await orrery("retry MAIN")).said, /"cancel", which may be a compensation/);
    assert.equal((await orrery("retry ORDER --from-step book")).ran, "book,pay,ship");
    await orrery("retry MAIN");
    assert.equal(await stateOf("main"), "completed");
  });
}
