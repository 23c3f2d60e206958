/** An effect whose outcome is unknown keeps its idempotency key, also if a new child job makes it (waits.K2). */
import assert from "node:assert/strict";
import type { HandlerContext } from "../../mod.ts";
import { rerunNode } from "../support/rerun_node.ts";

const decline = () => Promise.reject(Object.assign(new Error("declined"), { retryable: false }));

type Middle = (ctx: HandlerContext, invoice: unknown) => Promise<unknown>;

/** `main` makes an invoice, which it can undo, and then does `middle`. Charges time out after they have taken effect. */
function billing(middle: Middle, before?: (ctx: HandlerContext) => unknown) {
  const terms = { failures: 1 };
  const charges = new Map<string, unknown[]>();
  const charge = (key: string, invoice: unknown) => {
    charges.getOrInsert(key, []).push(invoice);
    if (terms.failures-- > 0) throw Object.assign(new Error("timeout"), { retryable: false });
  };
  const node = rerunNode({}, ({ step }) => ({
    async main(ctx) {
      await before?.(ctx);
      await middle(ctx, await step(ctx, "invoice", { undo: "undo" }));
    },
    charge: (ctx, invoice) => charge(ctx.idempotencyKey, invoice),
    pay: (ctx, invoice) => ctx.step("pay", () => charge(ctx.currentStep().idempotencyKey, invoice)),
    relay: (ctx, invoice) => ctx.call("pay", invoice),
    async reserving(ctx, invoice) {
      await step(ctx, "reserve", { undo: "undo" });
      await ctx.step("pay", () => charge(ctx.currentStep().idempotencyKey, invoice));
    },
    async mailing(ctx, invoice) {
      await step(ctx, "mail");
      await ctx.call("pay", invoice);
    },
    relayMailing: (ctx, invoice) => ctx.call("mailing", invoice),
    declined: (ctx) => step(ctx, "declined", { work: decline }),
    pdf: (ctx) => step(ctx, "pdf"),
  }));
  return { ...node, terms, charged: () => [...charges.values()] };
}

for (const child of ["charge", "pay", "relay", "reserving"]) {
  Deno.test(`the failed child "${child}" keeps its key through retries after undos, and gets the new payload`, async () => {
    const { start, pass, terms, charged, keys } = billing((ctx, id) => ctx.call(child, id));
    terms.failures = 2;
    const job = await start();
    for (const _ of [1, 2]) await job.retry().then(() => pass("1s"));
    assert.equal((await job.get()).state, "completed");
    assert.deepEqual(charged(), [["invoice 1", "invoice 2", "invoice 3"]]);
    assert.equal(keys.count("invoice"), 3);
    assert.equal(keys.count("reserve"), child === "reserving" ? 3 : 0);
  });
}

Deno.test("a child that completed with a kept key, and was undone, gets a new one", async () => {
  const { start, pass, terms, charged } = billing(async (ctx, id) => {
    await ctx.call("charge", id, { undo: "undo" });
    if (id === "invoice 2") throw Object.assign(new Error("late"), { retryable: false });
  });
  const job = await start();
  for (const _ of [1, 2]) await job.retry().then(() => pass("1s"));
  assert.deepEqual(charged(), [["invoice 1", "invoice 2"], ["invoice 3"]]);
  terms.failures = 0;
  await job.retry({ fromStart: true }).then(() => pass("1s"));
  assert.equal(charged().length, 3);
});

Deno.test("a child that was deleted before its parent's retry keeps its key", async () => {
  const { start, pass, charged } = billing((ctx, id) =>
    ctx.call("pay", id, { retention: { failed: "1m" } })
  );
  const job = await start();
  await pass("10m");
  await job.retry().then(() => pass("1s"));
  assert.deepEqual(charged(), [["invoice 1", "invoice 2"]]);
});

Deno.test("the rerun that a refusal advises keeps the key of the failed child", async () => {
  const { start, rerun, charged } = billing(async (ctx, id) => {
    await ctx.call("pdf", id);
    await ctx.call("charge", id);
  });
  const job = await start();
  const { message } = await job.retry().then(() => assert.fail(), (error: Error) => error);
  assert.match(message, /take back what "pdf".*new idempotency keys/);
  assert.doesNotMatch(message, /fromStart/);
  await rerun(job, /fromStep: "(\w+)"/.exec(message)![1]!);
  assert.equal((await job.get()).state, "completed");
  assert.deepEqual(charged(), [["invoice 1", "invoice 2"]]);
});

Deno.test("in a rerun, only the completed steps of a failed child get new keys", async () => {
  const { start, rerun, charged, keys } = billing((ctx, id) => ctx.call("relayMailing", id));
  const job = await start();
  await assert.rejects(job.retry(), /take back what "relayMailing"/);
  await rerun(job, "invoice");
  assert.deepEqual([keys.count("mail"), charged()], [2, [["invoice 1", "invoice 2"]]]);
});

Deno.test("a retry after undos is refused if an item of a fan-out may have had an effect", async () => {
  const { start, pass } = billing((ctx, id) =>
    ctx.callEach("charge", [id, id], { concurrency: 1, delay: "1m" })
  );
  const job = await start();
  await job.cancel().then(() => pass("1s"));
  await job.retry().then(() => pass("90s"));
  await job.cancel().then(() => pass("1s"));
  await assert.rejects(job.retry(), /take back what "charge"/);
});

Deno.test("a retry after undos doesn't repeat a child whose error was handled before the undone step", async () => {
  const { start, pass, done } = billing(
    (ctx, id) => ctx.step("tax", () => id === "invoice 1" && decline()),
    (ctx) => ctx.call("declined").catch(() => {}),
  );
  const job = await start();
  await job.retry().then(() => pass("1s"));
  assert.deepEqual(done, ["declined", "invoice", "undo invoice 1", "invoice"]);
  assert.equal((await job.get()).state, "completed");
});

for (const first of ["call", "step"]) {
  Deno.test(`a retry after undos comes to the fallback of a failed ${first}, which may have had its effect`, async () => {
    let steps = 0;
    const { start, pass, done, charged } = billing(async (ctx, id) => {
      try {
        await (first === "call"
          ? ctx.call("declined", id, { name: "card" })
          : ctx.step("card", () => decline().finally(() => steps++)));
      } catch {
        await ctx.call("charge", id);
      }
    });
    const job = await start();
    await job.retry().then(() => pass("1s"));
    assert.equal((await job.get()).state, "completed");
    assert.equal(steps + done.filter((one) => one === "declined").length, 1);
    assert.deepEqual(charged(), [["invoice 1", "invoice 2"]]);
  });
}

Deno.test("a retry after undos is refused if a new child would forget that its fallback is in doubt", async () => {
  const { start } = rerunNode({}, ({ step }) => ({
    async main(ctx) {
      await step(ctx, "book", { undo: "undo" });
      await ctx.call("pay");
    },
    pay: (ctx) => ctx.call("declined", "card").catch(() => ctx.call("declined", "wallet")),
    declined: decline,
  }));
  await assert.rejects((await start()).retry(), /first take back what "pay"/);
});

Deno.test("a second retry after undos calls a child again that was still open, and had failed the first time", async () => {
  let calls = 0;
  const { start, pass } = rerunNode({}, ({ step }) => ({
    async main(ctx) {
      await step(ctx, "book", { undo: "undo" });
      await ctx.call("pay");
    },
    pay: (ctx) => ++calls === 1 ? decline() : calls === 2 ? ctx.sleep("1d") : null,
  }));
  const job = await start();
  for (const command of ["retry", "cancel", "retry"] as const) {
    await job[command]().then(() => pass("1s"));
  }
  assert.equal((await job.get()).state, "completed");
});

Deno.test("a retry after undos runs a child that failed beside an undone step, before its job was cancelled", async () => {
  const { start, pass, done } = rerunNode({}, ({ step, after }) => ({
    async main(ctx) {
      const book = step(ctx, "book", { undo: "undo", work: () => after(500) });
      await Promise.allSettled([book, ctx.call("declined"), ctx.waitFor("go")]);
    },
    declined: (ctx) => step(ctx, "declined", { work: decline }),
  }));
  const job = await start();
  await job.cancel().then(() => pass("1s"));
  await job.retry().then(() => pass("1s"));
  assert.equal(done.filter((one) => one === "declined").length, 2);
});
