/** What a rerun makes of deadlines, items, inner steps and large histories. tests/sdk/reference/rerun/ draws more. */
import assert from "node:assert/strict";
import { stepStream } from "../../actors/job/attempt/step_journal.ts";
import { actorId } from "../../runtime/ids.ts";
import { rerunNode } from "../support/rerun_node.ts";
import { fatal } from "../support/workflow_node.ts";

Deno.test("a deadline has its whole time from when the rerun comes to it, and can still win", async () => {
  const terms = { taxMs: 3_000 };
  const { start, pass, orrery, effects, rerun } = rerunNode({}, ({ step, after }) => ({
    async main(ctx) {
      const work = () => after(terms.taxMs).then(() => 19);
      if (!await Promise.race([step(ctx, "tax", { work }), ctx.sleep("4s")])) {
        throw fatal("too slow");
      }
    },
  }));
  const job = await start();
  await pass("1h");
  assert.deepEqual(await effects(job, "tax"), ["step tax", "renewed-wait sleep"]);
  await orrery("handler pause main");
  assert.deepEqual(await rerun(job, "tax", { within: "1h" }), []);
  await orrery("handler resume main");
  await job.result();
  for (const [taxMs, state] of [[5_000, "failed"], [3_000, "completed"]] as const) {
    terms.taxMs = taxMs;
    await rerun(job, "tax", { within: "1m" });
    assert.equal((await job.get()).state, state);
  }
});

Deno.test("a reminder beside the step keeps its time", async () => {
  for (const when of ["10d", new Date("2027-01-20T12:00:00Z")]) {
    const { start, pass, rerun, done } = rerunNode({}, ({ step }) => ({
      main: (ctx) =>
        Promise.all([
          ctx.sleep(when, { name: "reminder" }).then(() => step(ctx, "remind")),
          step(ctx, "tax").then(() => when === "10d" ? ctx.waitFor("approval") : ctx.sleep("30d")),
        ]),
    }));
    const job = await start();
    await pass("9d");
    assert.deepEqual(await rerun(job, "tax", { within: "1h" }), ["tax"]);
    assert.deepEqual(await rerun(job, "tax", { within: "22h" }), ["tax"]);
    await pass("1h");
    assert.equal(done.at(-1), "remind");
  }
});

Deno.test("the commands warn of other items' steps and of undos, and onlyItems keeps those steps", async () => {
  const { start, pass, orrery, done } = rerunNode({}, ({ step }) => ({
    async main(ctx) {
      for (const key of ["a", "b"]) {
        await step(ctx, "charge", { key, undo: "undo" });
        await step(ctx, "tax", { key });
        await step(ctx, "mail", { key });
      }
      await step(ctx, "total");
      await step(ctx, "book", { key: "b" });
    },
  }));
  const job = await start();
  const told = async (line: string) => {
    done.length = 0;
    const { out, err } = await orrery(`${line} --from-step tax`);
    await pass("1s");
    return `${out} ${err}`.replace(/\s+/g, " ");
  };
  for (
    const line of ["retry-all --name main --dry-run", "retry-all --name main", `retry ${job.id}`]
  ) {
    assert.match(
      await told(line),
      /other items run again too.*: "charge"\..*the undos .*: "charge"/,
    );
  }
  assert.ok(done.includes("charge b"));
  assert.doesNotMatch(await told(`retry ${job.id} --only-items`), /other items/);
  assert.deepEqual(done.splice(0), ["tax a", "mail a", "tax b", "mail b", "total", "book b"]);
  const { warnings } = await job.retry({ fromStep: "tax [key a]", onlyItems: true });
  await pass("1s");
  assert.deepEqual([done, warnings?.length], [["tax a", "mail a", "total", "book b"], 1]);
});

for (const isStored of [true, false]) {
  Deno.test(`in ${isStored ? "a stored" : "a failed"} step, a caught error's neighbour stays, unlike what followed it`, async () => {
    const { start, rerun } = rerunNode({}, ({ step }) => ({
      main: (ctx) =>
        ctx.step("price", async () => {
          const tax = step(ctx, "tax", { work: () => Promise.reject(fatal("503")) }).catch(() => 0);
          await Promise.all([tax, step(ctx, "charge")]);
          await step(ctx, "total");
          if (!isStored) throw fatal("no");
        }),
    }));
    assert.deepEqual(await rerun(await start(), "tax"), ["tax", "total"]);
  });
}

function bulky() {
  return rerunNode({}, ({ step }) => ({
    async main(ctx) {
      let ends = "";
      for (const key of "abcd") {
        ends += (await step(ctx, "load", { key, work: () => key.repeat(1_400_000) }) as string).at(
          -1,
        );
      }
      return [ends + (await ctx.call("large") as string).length, await step(ctx, "tax")];
    },
    large: () => "x".repeat(1_400_000),
  }));
}

Deno.test("large results stay", async () => {
  const { start, rerun } = bulky();
  const job = await start();
  assert.deepEqual(await rerun(job, "tax"), ["tax"]);
  assert.deepEqual([await job.result(), (await job.get()).run], [["abcd1400000", "tax 2"], 2]);
});

for (const next of [{ fromStep: "tax" }, { fromStart: true }]) {
  Deno.test(`a copy that breaks off changes nothing, and a retry ${Object.keys(next)} deletes it`, async () => {
    const { start, world: { store }, done } = bulky();
    const job = await start();
    const read = store.journal.bind(store);
    const copied = () => read({ id: actorId(job.id), stream: stepStream(2), after: 0, limit: 9 });
    store.journal = async (query) => (await copied()).length > 0 ? [] : await read(query);
    await assert.rejects(job.retry({ fromStep: "tax" }));
    store.journal = read;
    assert.deepEqual([(await copied()).length, await job.result()], [1, ["abcd1400000", "tax 1"]]);
    await job.retry(next);
    assert.deepEqual([await job.result(), await copied()], [["abcd1400000", "tax 2"], []]);
    assert.equal(done.length, next.fromStart ? 10 : 6);
  });
}
