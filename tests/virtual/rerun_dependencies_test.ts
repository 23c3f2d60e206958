/** What a rerun keeps must still hold: inner steps, the children beside the step, and those from before an undo. */
import assert from "node:assert/strict";
import { rerunNode } from "../support/rerun_node.ts";
import { fatal } from "../support/workflow_node.ts";

const UNDO = { undo: "undo" };

/** The step `book` has an undo and two inner steps. With `resumes`, it fails once between them. */
function booking({ resumes = false } = {}) {
  const terms = { failsAt: "pay" };
  const workOf = (name: string) => () => name !== terms.failsAt || Promise.reject(fatal("no"));
  const node = rerunNode({}, ({ step }) => ({
    async main(ctx) {
      const work = async () => {
        const current = ctx.currentStep();
        if (!current.cursor) {
          await step(ctx, "reserve", { key: 1 });
          if (resumes) throw (await current.saveCursor(1), new Error("503"));
        }
        await step(ctx, "confirm", { key: 1 });
        await workOf("book")();
      };
      await step(ctx, "book", { ...UNDO, work });
      await step(ctx, "pay", { work: workOf("pay") });
    },
  }));
  return { ...node, terms };
}

for (const resumes of [false, true]) {
  const which = resumes ? "a step that has resumed" : "a step";
  Deno.test(`no rerun builds on an inner step of ${which} and was undone`, async () => {
    const { start, rerun, pass, terms } = booking({ resumes });
    const job = await start();
    await pass("1h");
    terms.failsAt = "";
    await assert.rejects(rerun(job, "confirm"), /"book" was undone.*rerun the job from there/);
    assert.deepEqual((await rerun(job, "book")).slice(0, 2), ["book", "reserve 1"]);
  });
}

Deno.test("no rerun builds on an inner step that an earlier rerun has kept, once it is undone", async () => {
  const { start, rerun, terms } = booking();
  terms.failsAt = "";
  const job = await start();
  terms.failsAt = "book";
  assert.deepEqual(await rerun(job, "confirm"), ["book", "confirm 1", "undo null"]);
  await assert.rejects(rerun(job, "confirm"), /"book" was undone/);
});

for (const end of ["cancelled", "completed", "failed"]) {
  Deno.test(`a completed job that is rerun gets the outcome of a child that was ${end} since`, async () => {
    const terms = { isRisky: false };
    const { start, rerun, pass, done, effects } = rerunNode({}, ({ step, after }) => ({
      async main(ctx) {
        const review = ctx.call("review", null, { detached: end !== "cancelled" })
          .catch(() => "declined");
        const work = () => after(500).then(() => terms.isRisky);
        return await step(ctx, "risk", { work }) ? await review : "unseen";
      },
      async review(ctx) {
        await ctx.sleep("1m");
        await step(ctx, "look", { work: () => end !== "failed" || Promise.reject(fatal("no")) });
        return "approved";
      },
    }));
    const job = await start();
    await pass("1h");
    assert.equal(await job.result(), "unseen");
    terms.isRisky = true;
    const told = await effects(job, "risk");
    await rerun(job, "risk", { within: "1h" });
    const { state, result } = await job.get();
    assert.deepEqual([state, result], ["completed", end === "failed" ? "declined" : "approved"]);
    assert.equal(done.filter((one) => one === "look").length, 1);
    assert.deepEqual(told, ["step risk", ...end === "cancelled" ? ["retried-child review"] : []]);
  });
}

Deno.test("a fan-out that a completed job has left goes on after a rerun", async () => {
  const terms = { isRisky: false };
  const { start, rerun, client } = rerunNode({}, ({ step, after }) => ({
    async main(ctx) {
      const reviews = ctx.callEach("review", [1, 2, 3], { concurrency: 1 });
      const work = () => after(500).then(() => terms.isRisky);
      if (await step(ctx, "risk", { work })) await reviews;
    },
    review: (ctx) => ctx.sleep("1m"),
  }));
  const job = await start();
  terms.isRisky = true;
  await rerun(job, "risk", { within: "1h" });
  assert.equal((await job.get()).state, "completed");
  assert.equal(await client.matching({ name: "review", state: "completed" }).count(), 3);
});

Deno.test("a call beside a fast step stays, also in later reruns, unlike one that followed at once", async () => {
  const { start, rerun } = rerunNode({}, ({ step }) => ({
    async main(ctx) {
      await step(ctx, "check");
      await Promise.all([ctx.call("charge"), step(ctx, "tax")]);
      await ctx.call("ship");
    },
    charge: async (ctx) => (await ctx.sleep("100ms"), await step(ctx, "card")),
    ship: (ctx) => step(ctx, "parcel"),
  }));
  const job = await start();
  assert.deepEqual(await rerun(job, "tax"), ["tax", "parcel"]);
  assert.deepEqual(await rerun(job, "tax"), ["tax", "parcel"]);
  assert.deepEqual(await rerun(job, "check"), ["check", "tax", "card", "parcel"]);
});

Deno.test("after an undo and a rerun, only the children that stay can be retried by themselves", async () => {
  const terms = { isDown: true };
  const { start, rerun, client } = rerunNode({}, ({ step }) => ({
    async main(ctx) {
      await ctx.call("mail").catch(() => {});
      await ctx.callEach("note", [1]);
      await step(ctx, "book", UNDO);
      await ctx.call("pay");
    },
    mail: () => Promise.reject(fatal("no address")),
    note: () => Promise.reject(fatal("no paper")),
    pay: () => !terms.isDown || Promise.reject(fatal("declined")),
  }));
  const job = await start();
  terms.isDown = false;
  await rerun(job, "book");
  await job.result();
  const retry = async (name: string) =>
    await client.job((await client.jobs({ name, state: "failed" })).jobs[0]!.id).retry({
      fromStart: true,
    });
  await assert.rejects(retry("pay"), /has undone steps that it may be built on/);
  await retry("mail");
  await retry("note");
});

Deno.test("a dry run says that two runs with the same result get one undo", async () => {
  const terms = { ships: true };
  const { start, rerun, client } = rerunNode({}, ({ step }) => ({
    async main(ctx) {
      await step(ctx, "charge", { ...UNDO, work: () => "order-7" });
      await step(ctx, "ship", { work: () => terms.ships || Promise.reject(fatal("no parcel")) });
    },
  }));
  const job = await start();
  const filter = { ids: [job.id], fromStep: "charge", dryRun: true };
  const { preview } = await client.matching(filter).apply("retry");
  const undo = preview?.rerun?.find(({ effect }) => effect === "undo");
  assert.match(undo!.description, /once for both runs if their undos' payloads are equal/);
  terms.ships = false;
  assert.deepEqual(await rerun(job, "charge"), ["charge", "ship", "undo order-7"]);
});
