/**
 * The workflows of kinds.ts in JavaScript, for a handlers folder or a worker. Their effects are lines of the file
 * `ledger`. Once the gate `rewritten` is open, they have the changes that docs/upgrades.md asks for.
 * @module
 */
import { appendFileSync, existsSync } from "node:fs";

const note = (of, text) => (appendFileSync("ledger", `${of} ${text}\n`), text);
const isRewritten = () => existsSync("gates/rewritten");

class Declined extends Error {
  name = "Declined";
  code = "E_CARD";
  stack = "";
}

function partsOf(ctx) {
  const act = (text) => note(ctx.jobId, text);
  return {
    ctx,
    act,
    effect: (text) => ({ text, of: ctx.jobId }),
    step: (name, text = name) => ctx.step(name, () => act(text)),
    pay: (...options) =>
      ctx.step("pay", () => {
        act("pay");
        if (!existsSync("gates/paid")) throw new Declined("declined");
      }, ...options),
    go: () => ctx.waitFor("go"),
    rounds: () => [0, 1, 2, 3].slice(isRewritten() ? 0 : ctx.lastCheckpoint ?? 0),
  };
}

const WORKFLOWS = {
  async "sleeps"({ ctx, step }) {
    const paid = await step("pay");
    await ctx.sleep(1);
    await ctx.sleep("3650d", { name: "trial" });
    await step("mail", `mail ${paid}`);
  },
  async "signal"({ ctx, step, go }) {
    await ctx.step("order", async () => [await step("reserve"), await step("pay")]);
    await step("ship", `ship ${await go()}`);
  },
  async "signals-one-name"({ step, go }) {
    await step("send 0");
    for (const at of [1, 2]) await go().then(() => step(`send ${at}`));
  },
  async "call"({ ctx, step, effect }) {
    const quote = await ctx.call("left.act", effect("quote"));
    const pack = await ctx.call("left.act", effect("pack"), { name: "pack", queue: "later" });
    await step("ship", `ship ${quote},${pack}`);
  },
  async "fan-out"({ ctx, step, effect }) {
    await ctx.callEach("echo", []);
    await step("list");
    const items = ["a", "b"].map(effect);
    const batch = await ctx.callEach("left.act", items, { queue: "later", concurrency: 1 });
    await step("sum", `sum ${await Array.fromAsync(batch, ({ result }) => result)}`);
  },
  async "backoff"({ step, pay }) {
    await step("reserve");
    await pay({ retry: { attempts: 2, backoff: "fixed", base: "3650d", max: "3650d", jitter: 0 } });
    await step("ship");
  },
  async "caught-error"({ step, pay, go }) {
    const way = await pay().then(
      () => step("ship"),
      ({ code }) => step(code === "E_CARD" ? "remind" : "cancel"),
    );
    await step("note");
    await go();
    await step("close", `close ${way}`);
  },
  async "caught-error-by-class"({ step, pay, go }) {
    await pay().catch((error) => {
      const isDeclined = isRewritten() ? error.name === "Declined" : error instanceof Declined;
      return step(isDeclined ? "remind" : "cancel");
    });
    await go();
    await step("close");
  },
  async "caught-error-by-class-same-steps"({ step, pay, go }) {
    const isDeclined = await pay().catch((error) =>
      isRewritten() ? error.name === "Declined" : error instanceof Declined
    );
    await step("note");
    await go();
    await step("close", `close ${isDeclined ? "remind" : "cancel"}`);
  },
  async "caught-error-of-child"({ ctx, step, go }) {
    await ctx.call("left.refuse").catch(() => step("remind"));
    await go();
    await step("close");
  },
  async "race"({ ctx, step, go }) {
    const first = await Promise.race([ctx.waitFor("vote"), ctx.sleep(1)]) ?? "none";
    await step("remind");
    await go();
    await step("count", `count ${first},${await ctx.waitFor("vote")}`);
  },
  "race-in-function": poll((ctx) => [(async () => await ctx.waitFor("vote"))(), ctx.sleep(1)]),
  "race-in-all": poll((ctx) => [Promise.all([ctx.waitFor("vote")]), ctx.sleep(1)]),
  "race-won-in-function": poll((ctx) => [ctx.waitFor("vote"), (async () => await ctx.sleep(1))()]),
  async "undos"({ ctx, act, effect, go }) {
    const book = (part) => ctx.step(part, () => effect(`undo ${act(part)}`), { undo: "left.act" });
    await book("flight");
    await book("hotel");
    await go();
    await book("car");
    refuse();
  },
  async "submit"({ ctx, step, effect, go }) {
    await ctx.submit("left.act", effect("mail"));
    await go();
    await step("close");
  },
  async "submit-in-step"({ ctx, step, effect, go }) {
    await ctx.step("order", () => ctx.submit("left.act", effect("mail")));
    await go();
    await step("close");
  },
  async "one-name"({ step, go }) {
    for (const at of [0, 1, 2, 3]) {
      if (at === 2) await go();
      await step("send", `send ${at}`);
    }
  },
  async "checkpoints-one-name"({ ctx, step, go, rounds }) {
    for (const at of rounds()) {
      if (at === 2) await go();
      await step("send", `send ${at}`);
      await ctx.checkpoint(at + 1);
    }
  },
  async "checkpoints-one-name-skipped-wait"({ ctx, step, go, rounds }) {
    for (const at of rounds()) {
      await step("send", `send ${at}`);
      await ctx.checkpoint(at + 1);
      if (at === 1) await go();
    }
  },
  async "checkpoints-first-round"({ ctx, step, go, rounds }) {
    for (const at of rounds()) {
      await step("send", `send ${at}`);
      await ctx.checkpoint(at + 1);
      await go();
    }
  },
  async "checkpoints-last-round"({ ctx, step, go, rounds }) {
    for (const at of rounds()) {
      if (at === 3) await go();
      await step("send", `send ${at}`);
      await ctx.checkpoint(at + 1);
    }
  },
  async "checkpoints-names-by-item"({ ctx, step, go, rounds }) {
    for (const at of rounds()) {
      await step(`send ${at}`);
      if (at === 1) await go();
      await ctx.checkpoint(at + 1);
    }
  },
  async "checkpoints-submit"({ ctx, effect }) {
    for (let at = ctx.lastCheckpoint ?? 0; at < 4; at++) {
      const mail = () => ctx.submit("left.act", effect(`mail ${at}`));
      await (isRewritten() ? ctx.step("mail", mail, { key: `${at}` }) : mail());
      await ctx.checkpoint(at + 1);
      if (at === 1) await ctx.sleep("3650d", { name: "rest", key: "1" });
    }
  },
  async "checkpoint-as-flag"({ ctx, act, step, go }) {
    const isCharged = ctx.lastCheckpoint;
    await step("load");
    if (!isCharged) {
      act("charge");
      await ctx.checkpoint("charged");
    }
    await go();
    await step("ship");
  },
};

/** Its first wait for a vote loses a race. */
function poll(racersOf) {
  return async ({ ctx, step, go }) => {
    await Promise.race(racersOf(ctx));
    await step("remind");
    await go();
    await step("count", `count ${await ctx.waitFor("vote")}`);
  };
}

function refuse() {
  throw Object.assign(new Error("refused"), { retryable: false, stack: "" });
}

export default [
  { name: "left.act", run: (_ctx, { of, text }) => note(of, text) },
  { name: "left.refuse", run: refuse },
  ...Object.entries(WORKFLOWS)
    .map(([kind, run]) => ({ name: `left.${kind}`, run: (ctx) => run(partsOf(ctx)) })),
].map((handler) => ({ ...handler, isolation: "inline" }));
