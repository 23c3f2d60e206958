/** A job runs again from one of its steps: what stays, what is repeated, and what is refused. */
import assert from "node:assert/strict";
import { encodeStep } from "../../actors/job/attempt/step_journal.ts";
import type { ActorId } from "../../runtime/ids.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import type { HandlerContext } from "../../mod.ts";
import { rerunNode } from "../support/rerun_node.ts";
import { fatal } from "../support/workflow_node.ts";

const UNDO = { undo: "undo" };

/** A charge, a tax, an invoice, an approval and a parcel. */
function shop() {
  const terms = { rate: 5, ships: true };
  const node = rerunNode({}, ({ step }) => ({
    async main(ctx) {
      await step(ctx, "charge", UNDO);
      const tax = await step(ctx, "tax", { work: () => terms.rate });
      await step(ctx, "invoice");
      const approval = await ctx.waitFor("approval");
      await step(ctx, "ship", { work: () => terms.ships || Promise.reject(fatal("no parcel")) });
      return { tax, approval };
    },
  }));
  return { ...node, terms };
}

Deno.test("a completed job keeps its earlier steps and its approval", async () => {
  const { start, terms, done, keys, pass, rerun } = shop();
  const job = await start();
  await job.signal("approval", "ann");
  assert.deepEqual(await job.result(), { tax: 5, approval: "ann" });
  terms.rate = 19;
  assert.deepEqual(await rerun(job, "tax"), ["tax", "invoice", "ship"]);
  assert.deepEqual(await job.result(), { tax: 19, approval: "ann" });
  await pass("1h");
  assert.deepEqual(done, ["charge", "tax", "invoice", "ship", "tax", "invoice", "ship"]);
  assert.equal(keys.ofJob().length, 1);
  assert.deepEqual(["tax", "invoice", "ship"].map(keys.count), [2, 2, 2]);
  const { entries, rerun: last, signals } = await job.timeline();
  assert.deepEqual(entries.map(({ name }) => name), done.slice(0, 3).concat("approval", "ship"));
  assert.deepEqual([last?.step, signals], ["tax", []]);
  assert.match(JSON.stringify(await job.logs()), /is rerun from the step \\"tax\\"/);
});

Deno.test("a waiting job goes back, twice, and waits again", async () => {
  const { start, terms, keys, rerun } = shop();
  const job = await start();
  assert.deepEqual(await rerun(job, "invoice"), ["invoice"]);
  terms.rate = 19;
  assert.deepEqual(await rerun(job, "tax"), ["tax", "invoice"]);
  assert.deepEqual(["charge", "tax", "invoice"].map(keys.count), [1, 2, 3]);
  await job.signal("approval", "bob");
  assert.deepEqual(await job.result(), { tax: 19, approval: "bob" });
});

Deno.test("a rerun from the first step keeps the job's key, and one from the start doesn't", async () => {
  const { start, keys, rerun, pass } = shop();
  const job = await start();
  assert.deepEqual(await rerun(job, "charge"), ["charge", "tax", "invoice"]);
  await job.signal("approval", "ann");
  await job.result();
  assert.equal(keys.ofJob().length, 1);
  await job.retry({ fromStart: true });
  await pass("1s");
  assert.equal(keys.ofJob().length, 2);
  assert.equal(keys.count("charge"), 3);
  assert.equal((await job.timeline()).rerun, undefined);
});

Deno.test("a step that has only failed keeps its key, and a failed job gets new attempts", async () => {
  const bank = { isDown: true };
  const { start, keys, rerun, pass, effects } = rerunNode({}, ({ step }) => ({
    async main(ctx) {
      await step(ctx, "tax");
      const work = () => !bank.isDown || Promise.reject(new Error("503"));
      await step(ctx, "pay", { work, retry: { attempts: 2, base: "1h" } });
    },
  }));
  const job = await start();
  assert.deepEqual(await effects(job, "tax"), ["step tax", "unfinished-step pay"]);
  assert.deepEqual(await rerun(job, "pay"), ["pay"], "in its backoff");
  await pass("1d");
  assert.equal((await job.get()).state, "failed");
  bank.isDown = false;
  assert.deepEqual(await rerun(job, "tax"), ["tax", "pay"]);
  await job.result();
  assert.deepEqual(["tax", "pay"].map(keys.count), [2, 1]);
});

Deno.test("after an undo, a retry renews the undone step's key, and not the failed one's", async () => {
  const bank = { isDown: true };
  const { start, keys, pass, done } = rerunNode({}, ({ step }) => ({
    async main(ctx) {
      await step(ctx, "reserve", UNDO);
      const work = () => !bank.isDown || Promise.reject(new Error("503"));
      await step(ctx, "pay", { work, retry: { attempts: 1 } });
    },
  }));
  const job = await start();
  await job.retry();
  await pass("1s");
  bank.isDown = false;
  await job.retry();
  await job.result();
  assert.equal(done.filter((one) => one.startsWith("undo")).length, 2);
  assert.deepEqual(["reserve", "pay"].map(keys.count), [3, 1]);
});

Deno.test("a held job is rerun with the new code", async () => {
  const code = { name: "tax" };
  const { start, rerun, pass } = rerunNode({}, ({ step }) => ({
    async main(ctx) {
      await step(ctx, "charge");
      await step(ctx, code.name);
      return await ctx.waitFor("approval");
    },
  }));
  const job = await start();
  code.name = "vat";
  await job.signal("approval", "ann");
  for (let s = 0; s < 300 && (await job.get()).heldSince === null; s++) await pass("1s");
  assert.ok((await job.get()).heldSince);
  assert.deepEqual(await rerun(job, "tax"), ["vat"]);
  assert.equal(await job.result(), "ann");
  assert.equal((await job.get()).heldSince, null);
});

Deno.test("signals come again in their order, each to the wait of its key, and before their time-outs", async () => {
  const timeout = new Date("2030-01-01T00:00:00Z");
  const { start, rerun, pass } = rerunNode({}, ({ step }) => ({
    async main(ctx) {
      const early = await ctx.waitFor("note");
      await step(ctx, "tax");
      const votes = await Promise.all(["a", "b"].map((key) => ctx.waitFor("vote", { key })));
      const notes = [await ctx.waitFor("note", { timeout }), await ctx.waitFor("note")];
      return [early, ...votes, ...notes, await ctx.waitFor("note")];
    },
  }));
  const job = await start();
  await job.signal("note", 1);
  await pass("1s");
  await job.signal("vote", "for b", { key: "b" });
  await job.signal("note", 2);
  await job.signal("note", 3, { idempotencyKey: "third" });
  await job.signal("vote", "for a", { key: "a" });
  await pass("1500d");
  await rerun(job, "tax");
  await job.signal("note", 3, { idempotencyKey: "third" });
  await job.signal("note", 4);
  assert.deepEqual(await job.result(), [1, "for a", "for b", 2, 3, 4]);
});

Deno.test("an earlier sleep stays over, and a later one begins again", async () => {
  const { start, rerun, pass, effects } = rerunNode({}, ({ step }) => ({
    async main(ctx) {
      await ctx.sleep("1h");
      await step(ctx, "tax");
      await ctx.sleep("1h");
      await step(ctx, "ship");
    },
  }));
  const job = await start();
  await job.result();
  assert.deepEqual(await effects(job, "tax"), ["step tax", "step ship", "wait sleep"]);
  assert.deepEqual(await rerun(job, "tax"), ["tax"]);
  await pass("1h");
  assert.equal((await job.get()).state, "completed");
});

Deno.test("neighbours that had begun before the step ended stay, and what follows them runs again", async () => {
  const { start, rerun, pass } = rerunNode({}, ({ step, after }) => ({
    async main(ctx) {
      const [, , , child] = await Promise.all([
        step(ctx, "tax", { work: () => after(2_000) }),
        step(ctx, "quick").then(() => step(ctx, "charge", { work: () => after(5_000) }))
          .then(() => step(ctx, "receipt")),
        ctx.sleep("10s"),
        ctx.call("child"),
      ]);
      await step(ctx, "ship");
      return child;
    },
    child: async (ctx) => (await ctx.sleep("20s"), await step(ctx, "pack")),
  }));
  const job = await start();
  const packed = await job.result();
  assert.deepEqual((await rerun(job, "tax", { within: "3s" })).sort(), ["receipt", "ship", "tax"]);
  await pass("1s");
  assert.equal(await job.result(), packed);
});

Deno.test("a neighbour stays even if the step took no time, unlike a step that followed at once", async () => {
  const { start, rerun, keys } = rerunNode({}, ({ step, after }) => ({
    async main(ctx) {
      await step(ctx, "check");
      await Promise.all([step(ctx, "tax"), step(ctx, "charge", { work: () => after(500) })]);
    },
  }));
  const job = await start();
  assert.deepEqual(await rerun(job, "tax"), ["tax"]);
  assert.deepEqual(await rerun(job, "check"), ["check", "tax", "charge"]);
  assert.equal(keys.count("charge"), 2);
});

Deno.test("a flow that is still waiting gets the result of a rerun", async () => {
  const { rerun, client, pass, done } = rerunNode({}, ({ step }) => ({
    async main(ctx) {
      const tax = await step(ctx, "tax");
      return (await ctx.waitFor("go"), tax);
    },
    report: (ctx) => void done.push(`report ${ctx.parents.order?.result}`),
  }));
  await client.flows.submit({
    jobs: [{ key: "order", job: { name: "main" } }, {
      key: "report",
      job: { name: "report" },
      dependsOn: ["order"],
    }],
  });
  await pass("1s");
  const job = client.job((await client.jobs({ name: "main" })).jobs[0]!.id);
  await rerun(job, "tax");
  await job.signal("go");
  await pass("1s");
  await rerun(job, "tax");
  assert.deepEqual(done, ["tax", "tax", "report tax 2", "tax"]);
});

Deno.test("a name means all its keys and turns, unless one is given", async () => {
  const { world, start, rerun, effects, pass } = rerunNode({}, ({ step }) => ({
    async main(ctx) {
      for (const key of ["a", "b", "c"]) await step(ctx, "send", { key });
      for (let turn = 1; turn <= 3; turn++) await step(ctx, "poll");
    },
  }));
  const job = await start();
  // Only a job for which 0.10.0 has stored a second turn may repeat a name.
  const [{ id, shard }] = await world.store.load([job.id as ActorId]) as [Snapshot];
  const lines = [encodeStep({ name: "poll", result: "0", turn: 2, atMs: world.clock.wallMs() })];
  await world.store.apply([{ kind: "append", id, shard, epoch: 1, stream: "step", lines }]);
  await job.retry();
  await pass("1s");
  await job.retry({ acceptChange: true });
  await pass("1s");
  const polls = ["poll", "poll", "poll"];
  assert.deepEqual(await effects(job, "send"), ["step send ×3", "step poll ×3"]);
  assert.deepEqual(await rerun(job, "poll", { fromTurn: 3 }), ["poll"]);
  assert.deepEqual(await rerun(job, "poll"), polls);
  assert.deepEqual(await rerun(job, "send [key b]"), ["send b", "send c", ...polls]);
  assert.deepEqual(await rerun(job, "send"), ["send a", "send b", "send c", ...polls]);
  await assert.rejects(rerun(job, "poll", { fromTurn: 4 }), /has not run the step "poll" 4 times/);
  await assert.rejects(rerun(job, "sned"), /not run the step "sned". Its steps are "send", "poll"/);
});

Deno.test("an outer step takes its inner steps with it, and an inner one keeps those before it", async () => {
  const { start, rerun, keys } = rerunNode({}, ({ step }) => ({
    async main(ctx) {
      await step(ctx, "first", { work: () => step(ctx, "check") });
      const work = async () => {
        for (const name of ["debit", "fee", "credit"]) await step(ctx, name);
      };
      await step(ctx, "move", { work });
      await step(ctx, "mail");
    },
  }));
  const job = await start();
  assert.deepEqual(await rerun(job, "fee"), ["move", "fee", "credit", "mail"]);
  assert.deepEqual(await rerun(job, "move"), ["move", "debit", "fee", "credit", "mail"]);
  assert.deepEqual(["check", "debit", "fee"].map(keys.count), [1, 2, 3]);
});

Deno.test("a step that has resumed begins without its cursor and its inner steps", async () => {
  const source = { failsAt: 2 };
  const { start, rerun, pass } = rerunNode({}, ({ step }) => ({
    async main(ctx) {
      const work = async () => {
        const current = ctx.currentStep();
        for (let page = Number(current.cursor ?? 0); page < 3; page++) {
          if (page === source.failsAt) throw fatal("the source is down");
          await step(ctx, "page", { key: page });
          await current.saveCursor(page + 1);
        }
      };
      await step(ctx, "import", { work });
    },
  }));
  const job = await start();
  assert.deepEqual(await rerun(job, "import"), ["import", "page 0", "page 1"]);
  source.failsAt = -1;
  await job.retry();
  await pass("1s");
  assert.deepEqual(await rerun(job, "page [key 1]"), ["import", "page 1", "page 2"]);
  assert.deepEqual(await rerun(job, "import"), ["import", "page 0", "page 1", "page 2"]);
});

Deno.test("a rerun clears the checkpoint and the status, and answers later patches anew", async () => {
  const code = { isPatched: false };
  const seen: unknown[] = [];
  const { start, rerun, effects } = rerunNode({}, ({ step }) => ({
    async main(ctx) {
      await step(ctx, code.isPatched && ctx.patched("early") ? "charge v2" : "charge");
      await step(ctx, "tax", { work: () => seen.push(ctx.lastCheckpoint) });
      await step(ctx, code.isPatched && ctx.patched("late") ? "pdf v2" : "pdf");
      if (!code.isPatched) ctx.status("printed");
      await ctx.checkpoint("printed");
      await ctx.waitFor("never");
    },
  }));
  const job = await start();
  assert.deepEqual(
    await effects(job, "tax"),
    ["step tax", "step pdf", "wait never", "checkpoint main"],
  );
  assert.equal((await job.get()).status, "printed");
  code.isPatched = true;
  assert.deepEqual(await rerun(job, "tax"), ["tax", "pdf v2"]);
  assert.deepEqual([seen, (await job.get()).status], [[null, null], null]);
  assert.deepEqual(await rerun(job, "pdf v2"), ["pdf v2"], "the marker before it stays");
});

Deno.test("discarded steps no longer count towards the limit of a history", async () => {
  const { start, rerun } = rerunNode({}, ({ step }) => ({
    async main(ctx) {
      for (let key = 0; key < 600; key++) await step(ctx, "send", { key });
    },
  }));
  const job = await start();
  await job.result();
  await rerun(job, "send [key 10]");
  await job.result();
  assert.equal((await job.timeline()).entries.length, 600);
});

Deno.test("a rerun is refused while the job runs, but not for the size of what stays", async () => {
  const { start, rerun } = rerunNode({}, ({ step, after }) => ({
    async main(ctx) {
      const work = () => "x".repeat(250_000);
      for (let key = 0; key < 12; key++) await step(ctx, "embed", { key, work });
      await step(ctx, "slow", { work: () => after(5_000) });
    },
  }));
  const job = await start();
  await assert.rejects(rerun(job, "embed"), /the job is running: repeat this/);
  await job.result();
  assert.deepEqual(await rerun(job, "slow", { within: "6s" }), ["slow"]);
  assert.deepEqual(await rerun(job, "embed [key 10]"), ["embed 10", "embed 11", "slow"]);
});

Deno.test("a completed job that is rerun, and then fails, undoes each effect once", async () => {
  const { start, terms, done, pass, rerun } = shop();
  const job = await start();
  await job.signal("approval", "ann");
  await job.result();
  await rerun(job, "invoice");
  await job.result();
  terms.ships = false;
  assert.deepEqual(await rerun(job, "tax"), ["tax", "invoice", "ship", "undo charge 1"]);
  await pass("1h");
  assert.deepEqual(done.filter((one) => /charge/.test(one)), ["charge", "undo charge 1"]);
  await assert.rejects(
    rerun(job, "tax"),
    /the step "charge" was undone, so no later step can build/,
  );
});

/** Two steps and two calls with undos, then a step that fails on demand. */
function trip(resultOf: (name: string) => (() => unknown) | undefined = () => undefined) {
  const terms = { failsAt: "" };
  const work = (name: string) =>
    name === terms.failsAt ? () => Promise.reject(fatal("declined")) : resultOf(name);
  const node = rerunNode({}, ({ step }) => ({
    async main(ctx) {
      await step(ctx, "flight", UNDO);
      await ctx.call("book", "hotel", { name: "hotel", ...UNDO });
      await step(ctx, "tax", { work: work("tax") });
      await step(ctx, "car", { ...UNDO, work: work("car") });
      await ctx.call("book", "tour", { name: "tour", ...UNDO });
      await step(ctx, "pay", { work: work("pay") });
    },
    book: (ctx, what: string) => step(ctx, what, { work: work(what) }),
  }));
  const undone = () => node.done.filter((one) => one.startsWith("undo")).map((one) => one.slice(5));
  return { ...node, terms, undone };
}

Deno.test("what a discarded step or call has done is undone too, if the job fails later", async () => {
  const { start, terms, rerun, undone, effects } = trip();
  const job = await start();
  assert.deepEqual(await effects(job, "tax"), [
    ...["step tax", "step car", "step pay", "ended-child tour", "undo car", "undo tour"],
  ]);
  assert.deepEqual(await rerun(job, "tax"), ["tax", "car", "tour", "pay"]);
  terms.failsAt = "pay";
  await rerun(job, "pay");
  assert.deepEqual(undone(), ["tour 2", "car 2", "tour 1", "car 1", "hotel 1", "flight 1"]);
});

Deno.test("a step or call that has the same undo again is undone once", async () => {
  const { start, terms, rerun, undone } = trip((name) => () => name);
  const job = await start();
  terms.failsAt = "pay";
  await rerun(job, "tax");
  assert.deepEqual(undone(), ["tour", "car", "hotel", "flight 1"]);
});

Deno.test("a retry after the undo of a discarded step runs that step once", async () => {
  const { start, terms, rerun, undone, done } = trip();
  const job = await start();
  terms.failsAt = "tax";
  await rerun(job, "tax");
  assert.deepEqual(undone(), ["tour 1", "car 1", "hotel 1", "flight 1"]);
  terms.failsAt = "";
  const before = done.length;
  await job.retry();
  await job.result();
  assert.deepEqual(done.slice(before), ["flight", "hotel", "tax", "car", "tour", "pay"]);
});

Deno.test("undos from before a retry don't come back with a rerun", async () => {
  const { start, terms, rerun, undone } = trip();
  terms.failsAt = "tax";
  const job = await start();
  terms.failsAt = "";
  await job.retry();
  await job.result();
  terms.failsAt = "pay";
  await rerun(job, "pay");
  assert.deepEqual(undone(), ["hotel 1", "flight 1", "tour 1", "car 1", "hotel 2", "flight 2"]);
});

Deno.test("a cancelled job is rerun from before its undone steps, once its undos have succeeded", async () => {
  const refunds = { areDown: true };
  const { start, rerun, pass, keys, client } = rerunNode({}, ({ step }) => ({
    async main(ctx) {
      await step(ctx, "check");
      await step(ctx, "tax");
      await step(ctx, "charge", { undo: "refund" });
      await ctx.waitFor("approval");
    },
    async refund(ctx: HandlerContext) {
      await ctx.sleep("1m");
      if (refunds.areDown) throw fatal("503");
    },
  }));
  const job = await start();
  await job.cancel();
  await assert.rejects(rerun(job, "tax"), /its steps are being undone/);
  await pass("2m");
  await assert.rejects(rerun(job, "tax"), /"charge" could not be undone.*first retry the job/);
  refunds.areDown = false;
  await client.matching({ name: "refund" }).apply("retry");
  await pass("2m");
  assert.deepEqual(await rerun(job, "tax"), ["tax", "charge"]);
  assert.equal(keys.ofJob().length, 2, "a provider must not take this for the refunded charge");
  await job.cancel();
  await pass("2m");
  assert.equal(await client.matching({ name: "refund" }).count(), 2);
});

Deno.test("later children are called anew: unfinished ones are cancelled, unless detached", async () => {
  const { start, rerun, effects, client } = rerunNode({}, ({ step }) => ({
    async main(ctx) {
      const [early] = await ctx.callEach("quick", [0]).then((all) => Array.fromAsync(all));
      await step(ctx, "tax");
      await ctx.call("quick", early?.state, { name: "done" });
      void ctx.call("slow", "free", { name: "free", detached: true });
      await Promise.all([ctx.call("slow", "own"), ctx.callEach("slow", [1, 2], { name: "many" })]);
    },
    quick: () => {},
    slow: (ctx) => ctx.sleep("1h"),
  }));
  const job = await start();
  assert.deepEqual(await effects(job, "tax"), [
    ...["step tax", "ended-child done", "detached-child free"],
    ...["cancelled-child slow", "cancelled-child many"],
  ]);
  await rerun(job, "tax");
  await job.result();
  const payloads = async (name: string, state: "completed" | "cancelled") =>
    (await client.jobs({ name, state })).jobs.map(({ payload }) => payload).sort();
  assert.deepEqual(await payloads("quick", "completed"), [0, "completed", "completed"]);
  assert.deepEqual(await payloads("slow", "cancelled"), [1, 2, "own"]);
  assert.deepEqual(await payloads("slow", "completed"), [1, 2, "free", "free", "own"]);
});

Deno.test("no child is cancelled if that would run an undo, or lose one", async () => {
  const { start, rerun, pass, done } = rerunNode({}, ({ step, after }) => ({
    async main(ctx) {
      await step(ctx, "tax");
      await ctx.call("stay");
      await ctx.call("nap", null, UNDO);
      await ctx.call("busy");
    },
    stay: (ctx) => ctx.call("room"),
    room: async (ctx) => (await step(ctx, "book", UNDO), await ctx.sleep("1h")),
    nap: (ctx) => ctx.sleep("1h"),
    busy: () => after(10_000),
  }));
  const job = await start();
  await assert.rejects(rerun(job, "tax"), /would be cancelled, but has something to undo/);
  await pass("1h");
  await assert.rejects(rerun(job, "tax"), /would be cancelled, but has something to undo/);
  await pass("1h");
  await assert.rejects(rerun(job, "tax"), /would be cancelled, but is running/);
  assert.deepEqual(done, ["tax", "book"]);
});

Deno.test("submitted jobs aren't created again, even after they are deleted, except by steps that run again", async () => {
  const { start, rerun, done, client, effects } = rerunNode({}, ({ step }) => ({
    async main(ctx) {
      await step(ctx, "charge", { work: () => ctx.submit("mail", "receipt") });
      await ctx.submit("mail", "welcome");
      const tax = await step(ctx, "tax");
      await step(ctx, "invoice", { work: () => ctx.submit("mail", tax) });
      await step(ctx, "survey", { work: () => ctx.submit("mail", "survey", { key: "survey" }) });
    },
    mail: (_, what: string) => void done.push(`mail ${what}`),
  }));
  const job = await start();
  assert.deepEqual((await effects(job, "tax")).slice(3), [
    ...["resubmitted invoice", "resubmitted survey", "submitted main"],
  ]);
  await client.matching({ name: "mail" }).apply("purge");
  assert.deepEqual(await rerun(job, "tax"), ["tax", "invoice", "survey", "mail tax 2"]);
  await client.matching({ name: "mail" }).apply("purge");
  assert.deepEqual(await rerun(job, "survey"), ["survey"]);
});

Deno.test("a rerun respects unique and ordered keys", async () => {
  const config = { queues: { line: { perKey: { ordered: true } } } };
  const { start, rerun, pass, done } = rerunNode({ config }, ({ step }) => ({
    async main(ctx, name: string) {
      await step(ctx, "tax", { key: name });
      await ctx.waitFor("go");
    },
  }));
  for (const terms of [{ unique: { key: "k" } }, { queue: "line", concurrencyKey: "k" }]) {
    const first = await start("first", terms);
    assert.deepEqual(await rerun(first, "tax"), ["tax first"], "it keeps the key while it waits");
    await first.signal("go");
    await first.result();
    const second = await start("second", terms);
    if ("unique" in terms) await assert.rejects(rerun(first, "tax"), /its unique key is held by/);
    else assert.deepEqual(await rerun(first, "tax"), [], "it waits for its turn");
    await second.signal("go");
    await pass("1s");
    if ("unique" in terms) await rerun(first, "tax");
    assert.equal(done.at(-1), "tax first");
  }
});

Deno.test("a child that is rerun gives its waiting parent the new result, and a finished one none", async () => {
  const { start, rerun, client, effects } = rerunNode({}, ({ step }) => ({
    main: (ctx) => ctx.call("child"),
    async child(ctx) {
      const tax = await step(ctx, "tax");
      return (await ctx.waitFor("go"), tax);
    },
  }));
  const parent = await start();
  const child = client.job((await parent.timeline()).entries[0]!.childId!);
  await rerun(child, "tax");
  await child.signal("go");
  assert.equal(await parent.result(), "tax 2");
  assert.equal((await effects(child, "tax")).at(-1), "outcome child");
  await rerun(child, "tax");
  assert.deepEqual([await child.result(), await parent.result()], ["tax 3", "tax 2"]);
});

Deno.test("a refused rerun advises a retry that is accepted", async () => {
  const { start, rerun } = rerunNode({}, ({ step }) => ({
    async main(ctx, how: string) {
      if (how === "no steps") return;
      await step(ctx, "charge", UNDO);
      if (how === "kept step") await step(ctx, "invoice");
      await step(ctx, "tax", UNDO);
      throw fatal("no parcel");
    },
  }));
  for (const how of ["no steps", "kept step", "all undone"]) {
    const job = await start(how);
    const fromStart = how !== "all undone";
    await assert.rejects(rerun(job, "tax"), fromStart ? /with fromStart: true/ : /without a step/);
    if (fromStart) await assert.rejects(job.retry());
    await job.retry({ fromStart });
  }
});
