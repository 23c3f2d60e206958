/** `onlyFailed` repairs the failed items of a fan-out, and the retries that can't do that say so. */
import assert from "node:assert/strict";
import { draftOfChildNews } from "../../actors/job/waits/outbox.ts";
import type { HandlerContext } from "../../mod.ts";
import { actorId } from "../../runtime/ids.ts";
import { ManualExamples } from "../support/manual_examples.ts";
import { rerunNode } from "../support/rerun_node.ts";

const REPAIR = "--from-step embed --only-failed";

interface Upload {
  /** One fan-out for each, with an item for each letter. Capitals fail. */
  readonly texts?: readonly string[];
  readonly undoes?: "split" | "save";
}

function uploads(before: (ctx: HandlerContext, item: string) => unknown = () => {}) {
  const terms = { isDown: true };
  const fail = () => Promise.reject(Object.assign(new Error("down"), { retryable: false }));
  const node = rerunNode({}, ({ step }) => ({
    async main(ctx, { texts = ["aBc"], undoes }: Upload) {
      const own = (name: string) => step(ctx, name, undoes === name ? { undo: "undo" } : {});
      await own("split");
      let failed = 0;
      for (const key of texts) failed += (await ctx.callEach("embed", [...key], { key })).failed;
      await own("save");
      if (failed > 0) await fail();
    },
    async embed(ctx, item: string) {
      await before(ctx, item);
      await step(ctx, item, { work: () => terms.isDown && item < "a" ? fail() : item });
    },
  }));
  return {
    ...{ ...node, terms },
    /** Afterwards the cause of the failures is gone. */
    async upload(id: string, upload: Upload = {}) {
      terms.isDown = true;
      await node.start(upload, { id });
      terms.isDown = false;
    },
    /** Checks that the dry run has the warnings of the real one. `ran` has the steps of the next second. */
    async orrery(line: string) {
      node.done.length = 0;
      const dry = await node.orrery(`${line} --dry-run`);
      const real = await node.orrery(line.startsWith("retry-all") ? `${line} --yes` : line);
      const preview = dry.out + dry.err;
      for (const [, text] of real.err.matchAll(/warning: (.*)/gi)) {
        assert.ok(preview.includes(text!), preview);
      }
      await node.pass("1s");
      return { ...real, preview, ran: node.done.join() };
    },
    stateOf: async (id: string) => (await node.client.job(id).get()).state,
  };
}

Deno.test("the manual's command runs the failed item, and what came after the fan-out", async () => {
  const { upload, orrery, stateOf } = uploads();
  await upload("upload-7");
  const line = new ManualExamples("repairs.md").block("--only-failed").trim().replace(
    "orrery ",
    "",
  );
  assert.deepEqual([(await orrery(line)).ran, await stateOf("upload-7")], ["B,save", "completed"]);
});

Deno.test("a repaired fan-out begins again in the timeline, so its time lacks that until the repair", async () => {
  const { upload, orrery, pass, client } = uploads();
  await upload("u");
  await pass("1h");
  await orrery(`retry u ${REPAIR}`);
  const { entries } = await client.job("u").timeline();
  const { startedAt, endedAt } = entries.findLast(({ kind }) => kind === "each")!;
  assert.ok(Date.parse(endedAt!) - Date.parse(startedAt!) < 60_000);
});

Deno.test("the retries of the parent and of the children name the repair, which takes their results", async () => {
  const { upload, orrery, stateOf } = uploads();
  await upload("u");
  const ofParent = /fan-out "embed" stay failed.*--from-step "embed" --only-failed/;
  assert.match((await orrery("retry u")).err, ofParent);
  const all = await orrery("retry-all --name embed --state failed");
  assert.match(all.out, /0 done[^]*may make up for it[^]*--only-failed/);
  const [id] = (await orrery("list --name embed --state failed")).out.match(/u\/~call-\S+/)!;
  assert.match((await orrery(`retry ${id}`)).err, /may make up for it.*--only-failed/);
  const children = await orrery(`retry ${id} --from-start`);
  assert.match(children.err, /parent job keeps the failure.*--from-step "embed" --only-failed/);
  assert.match((await orrery("retry-all --name main")).err, ofParent);
  assert.equal(await stateOf("u"), "failed");
  const { ran, err, preview } = await orrery(`retry u ${REPAIR}`);
  assert.match(preview, /1 +embed +takes the new outcome/);
  assert.deepEqual([ran, err, await stateOf("u")], ["save", "", "completed"]);
});

Deno.test("a repair in bulk can be repeated, and doesn't count as a whole rerun", async () => {
  const { upload, orrery, keys } = uploads();
  await upload("u");
  await upload("v", { texts: ["d"] });
  const { code, out, ran } = await orrery(`retry-all --name main ${REPAIR}`);
  assert.deepEqual([code, ran, keys.count("B")], [0, "B,save", 1]);
  assert.match(out, /1 done.*\n1 left alone: no item of that fan-out has failed/);
  assert.match((await orrery(`retry-all --name main ${REPAIR}`)).out, /1 left alone: already/);
  assert.match((await orrery("retry-all --name main --from-step embed")).out, /2 done/);
});

Deno.test("a repair that has nothing to work on is refused", async () => {
  const { upload, orrery, client, pass } = uploads((ctx, item) =>
    item === "w" && ctx.waitFor("go")
  );
  await upload("u", { texts: ["a"] });
  await upload("w", { texts: ["Bw"] });
  const refusal = async (line: string) => {
    const { code, err, ran } = await orrery(line);
    assert.deepEqual([code > 0, ran], [true, ""]);
    return err;
  };
  assert.match(await refusal(`retry u ${REPAIR}`), /has no failed items/);
  assert.match(await refusal("retry u --from-step split --only-failed"), /is not a fan-out/);
  assert.match(await refusal("retry u --only-failed"), /needs/);
  assert.match(await refusal(`retry w ${REPAIR}`), /has not ended/);
  await client.job("w").cancel();
  await pass("1s");
  assert.match(await refusal(`retry w ${REPAIR}`), /retry it without a step/);
});

Deno.test("later fan-outs run in full with a warning, unless their keys are independent", async () => {
  const { upload, orrery } = uploads();
  for (const id of ["u", "v"]) await upload(id, { texts: ["a", "bC", "dE"] });
  const { ran, err } = await orrery(`retry u ${REPAIR}`);
  assert.equal(ran, "C,d,E,save");
  assert.match(err, /all their items, and new idempotency keys: "embed"/);
  assert.equal((await orrery(`retry v ${REPAIR} --only-items`)).ran, "C,E,save");
});

Deno.test("a repair builds on no undone step, and repeats those after the fan-out", async () => {
  const { upload, orrery, stateOf } = uploads();
  await upload("early", { undoes: "split" });
  await upload("late", { undoes: "save" });
  assert.match((await orrery(`retry early ${REPAIR}`)).err, /"split" was undone/);
  assert.equal((await orrery(`retry late ${REPAIR}`)).ran, "B,save");
  assert.equal(await stateOf("late"), "completed");
});

Deno.test("a retry warns that it keeps an unfinished fan-out's failures, and after undos is refused", async () => {
  const { upload, orrery, client, pass } = uploads((ctx, item) =>
    item === "w" && ctx.waitFor("go")
  );
  await upload("kept", { texts: ["Bw"] });
  await upload("undone", { texts: ["Bw"], undoes: "split" });
  await client.matching({ name: "main" }).apply("cancel");
  await pass("1s");
  assert.match((await orrery("retry kept")).err, /stay failed/);
  const { err, ran } = await orrery("retry undone");
  assert.match(err, /take back what "embed.*fromStep: "split"/);
  assert.equal(ran, "");
});

Deno.test("a child that can't be retried after its undos stays failed, and the advice cures it", async () => {
  const { upload, orrery, stateOf } = uploads(async (ctx) => {
    await ctx.step("reserve", () => 1, { undo: "undo" });
    await ctx.step("tell", () => 1);
  });
  await upload("u");
  const { err, ran } = await orrery(`retry u ${REPAIR}`);
  assert.match(err, /stay failed, because their child jobs have run undos/);
  assert.deepEqual([ran, await stateOf("u")], ["save", "failed"]);
  await orrery("retry-all --name embed --state failed --from-start");
  await orrery(`retry u ${REPAIR}`);
  assert.equal(await stateOf("u"), "completed");
});

Deno.test("a repair waits for a child that is being retried", async () => {
  const node = uploads((ctx) => ctx.attempt > 1 && ctx.sleep("1m"));
  await node.upload("u");
  await node.orrery("retry-all --name embed --state failed");
  await node.graphql(`mutation { retryJob(id: "u", fromStep: "embed", onlyFailed: true) { id } }`);
  await node.pass("1s");
  const { completed, active, failed } = (await node.client.job("u").get()).waitingFor![0]!
    .children!;
  assert.deepEqual([completed, active, failed], [2, 1, 0]);
  await node.pass("1m");
  assert.deepEqual(node.done, ["B", "save"]);
});

Deno.test("a cancelled child and one that expired before it began run in the repair", async () => {
  const { start, client, pass, done } = rerunNode({}, ({ step }) => ({
    main: async (ctx) =>
      (await ctx.callEach("embed", [0, 1, 2], { queue: "e", expires: "1m" })).failed,
    embed: (ctx, key: number) => step(ctx, "embed", { key }),
  }));
  await client.queues.put("e", { paused: true });
  const job = await start();
  const { idPrefix } = (await job.get()).waitingFor![0]!.children!;
  await client.job(`${idPrefix}0`).cancel();
  await pass("2m");
  assert.equal(await job.result(), 3);
  await client.matching({ ids: [`${idPrefix}2`] }).apply("purge");
  await client.queues.put("e", { paused: false });
  await job.retry({ fromStep: "embed", onlyFailed: true });
  assert.deepEqual([await job.result(), done.length], [0, 3]);
});

Deno.test("an old failure that is delivered again doesn't count in the repair (waits.R3)", async () => {
  const node = uploads((ctx) => ctx.attempt > 1 && ctx.sleep("1m"));
  await node.upload("u");
  const child = (await node.client.jobs({ name: "embed", state: "failed" })).jobs[0]!;
  await node.orrery(`retry u ${REPAIR}`);
  const end = {
    jobId: child.id,
    state: "failed",
    error: { name: "Error", message: "down" },
  } as const;
  const sent = { from: actorId(child.id), nowMs: Date.parse(child.finishedAt!) };
  const entry = draftOfChildNews(sent, { ended: { parent: actorId("u"), end } });
  await Promise.all([node.world.system.create(entry), node.pass("2m")]);
  assert.deepEqual([node.done, await node.stateOf("u")], [["B", "save"], "completed"]);
});

for (const undo of [undefined, "undo"]) {
  Deno.test(`a deleted item ${undo ? "that was undone gets new" : "keeps its"} keys, and the repair warns`, async () => {
    const terms = { isDown: true };
    const fail = () => Promise.reject(Object.assign(new Error("down"), { retryable: false }));
    const { start, orrery, pass, keys } = rerunNode({}, ({ step }) => ({
      async main(ctx) {
        const fields: string[] = [];
        for await (const one of await ctx.callEach("order", [1])) fields.push(...Object.keys(one));
        return fields;
      },
      async order(ctx) {
        await step(ctx, "charge", undo ? { undo } : {});
        await step(ctx, "ship", { work: () => terms.isDown && fail() });
      },
    }));
    const job = await start();
    assert.deepEqual(await job.result(), ["index", "jobId", "state", "error"]);
    for (const isDown of [true, false]) {
      terms.isDown = isDown;
      await orrery("purge-all --state failed --yes");
      for (const mode of [" --dry-run", ""]) {
        const { out, err } = await orrery(`retry ${job.id} --from-step order --only-failed${mode}`);
        assert.match(out + err, /their child jobs are deleted: "order"/);
      }
      await pass("1s");
    }
    assert.equal(keys.count("charge"), undo ? 3 : 1);
  });
}

Deno.test("a repair warns that it revives a child that somebody has cancelled", async () => {
  const node = uploads((ctx, item) => item === "b" && ctx.sleep("1h"));
  await node.upload("u", { texts: ["abC"] });
  await node.client.matching({ name: "embed", state: "scheduled" }).apply("cancel");
  await node.pass("1s");
  assert.match((await node.orrery(`retry u ${REPAIR}`)).err, /were cancelled: "embed"/);
});

Deno.test("a repair says to repair the fan-outs of its items first, and that cures them", async () => {
  const node = uploads(async (ctx, item) => {
    if (item !== "n") return;
    const { failed } = await ctx.callEach("embed", ["X"]);
    if (failed > 0) throw Object.assign(new Error("inner"), { retryable: false });
  });
  await node.upload("u", { texts: ["n"] });
  assert.match((await node.orrery(`retry u ${REPAIR}`)).err, /failed items of their own: "embed"/);
  await node.orrery(`retry-all --name embed --state failed ${REPAIR}`);
  assert.equal((await node.orrery(`retry u ${REPAIR}`)).err, "");
  assert.equal(await node.stateOf("u"), "completed");
});

Deno.test("a repair says when it has too many items with fan-outs to check them all", async () => {
  for (const [length, isTold] of [[100, false], [110, true]] as const) {
    const node = uploads(async (ctx, item) => {
      if (item === "N") await ctx.callEach("embed", ["x"]);
    });
    await node.upload("u", { texts: ["N".repeat(length)] });
    await node.pass("1m");
    const { err } = await node.orrery(`retry u ${REPAIR}`);
    assert.equal(/only the first 100 .* were checked .*: "embed"/.test(err), isTold, err);
  }
});

Deno.test("the retry of an item warns if it will be deleted before a repair can find it", async () => {
  for (const completed of [0, "3d"]) {
    const { start, orrery, client } = rerunNode({}, () => ({
      main: (ctx) => ctx.callEach("mail", [1], { retention: { completed } }).then(() => null),
      mail: () => Promise.reject(Object.assign(new Error("down"), { retryable: false })),
    }));
    await start();
    const [item] = (await client.jobs({ name: "mail" })).jobs;
    const { err } = await orrery(`retry ${item!.id}`);
    assert.equal(/runs it again, even if it had completed/.test(err), completed === 0, err);
  }
});
