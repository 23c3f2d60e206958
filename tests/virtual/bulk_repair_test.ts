/** A bulk rerun selects jobs by when their step ran, and says which refusals a repetition won't cure. */
import assert from "node:assert/strict";
import { rerunNode } from "../support/rerun_node.ts";
import { fatal } from "../support/workflow_node.ts";

function shop() {
  const terms = { taxMs: 0, shipMs: 0, fails: false };
  const taxed: string[] = [];
  const node = rerunNode({}, ({ after }) => ({
    async order(ctx, how: string | null) {
      await ctx.step("charge", () => 1, how === "refunded" ? { undo: "undo" } : {});
      const tax = async () => {
        taxed.push(ctx.jobId);
        if (terms.fails) throw Object.assign(new Error("down"), { retryable: how !== "final" });
        if (terms.taxMs > 0) await after(terms.taxMs);
      };
      const retry = how === "tries" && { retry: { attempts: 3, base: "1m" } };
      for (const key of how === "items" ? [1, 2] : [1]) {
        await ctx.waitFor("address");
        await ctx.step("tax", tax, { key, ...retry });
      }
      if (how === "refunded") throw Object.assign(new Error("rejected"), { retryable: false });
      await ctx.step("ship", () => terms.shipMs > 0 ? after(terms.shipMs) : null);
    },
  }));
  const { client, pass, orrery, world } = node;
  const address = async (id: string) => {
    await client.job(id).signal("address");
    await pass("1s");
  };
  return {
    ...{ ...node, terms, address },
    async order(id: string, how: string | null = null) {
      await client.submit("order", how, { id, retry: { attempts: 3, base: "1m" } });
      await (how === "waits" ? pass("1s") : address(id));
    },
    now: () => new Date(world.clock.wallMs()).toISOString(),
    /** `again`: the jobs whose step it has run. */
    async repair(before: string, filter = "--name order") {
      const earlier = taxed.length;
      const outcome = await orrery(`retry-all ${filter} --from-step tax --step-before ${before}`);
      await pass("1s");
      return { ...outcome, again: [...new Set(taxed.slice(earlier))].sort() };
    },
  };
}

Deno.test("only jobs whose step ran between the fault and its fix are rerun, however often it is asked", async () => {
  const { order, address, now, repair } = shop();
  await order("before-fault");
  const filter = `--name order --step-after ${now()}`;
  await order("wrong");
  await order("half-wrong", "items");
  for (const id of ["right", "late"]) await order(id, "waits");
  const fix = now();
  for (const id of ["right", "half-wrong"]) await address(id);
  assert.match((await repair(fix, `${filter} --dry-run`)).out, /This would retry 2 jobs/);
  const first = await repair(fix, filter);
  assert.deepEqual([first.code, first.again], [0, ["half-wrong", "wrong"]]);
  assert.match(first.out, /2 left alone: they ran that step at another time/);
  await address("late");
  for (const again of [filter, "--ids wrong,right,late"]) {
    const repeated = await repair(fix, again);
    assert.deepEqual([repeated.code, repeated.again], [0, []]);
  }
});

Deno.test("the start of a step's last try counts", async () => {
  const { order, now, repair, pass, terms } = shop();
  terms.fails = true;
  await order("step-retried", "tries");
  await order("job-retried");
  await order("failed", "final");
  Object.assign(terms, { fails: false, taxMs: 10_000 });
  await order("slow");
  terms.taxMs = 0;
  const fix = now();
  await pass("5m");
  assert.deepEqual((await repair(fix)).again, ["failed", "slow"]);
});

Deno.test("a rerun from before the fix doesn't count as the repair", async () => {
  const { order, now, repair } = shop();
  await order("one");
  for (let fixes = 0; fixes < 2; fixes++) {
    const fix = now();
    assert.deepEqual([(await repair(fix)).again, (await repair(fix)).again], [["one"], []]);
  }
});

Deno.test("commands at the same moment repair a job once, also with different ids", async () => {
  const { order, now, client, pass } = shop();
  await order("one");
  const terms = { name: "order", fromStep: "tax", stepBefore: now() };
  const answers = await Promise.all(
    [undefined, undefined, "a", "b"].map((rerunId) =>
      client.matching({ ...terms, rerunId }).apply("retry")
    ),
  );
  await pass("1s");
  assert.deepEqual(
    [answers.filter(({ done }) => done).length, (await client.job("one").get()).run],
    [1, 2],
  );
});

Deno.test("refusals say whether a repetition can cure them, and right jobs never refuse", async () => {
  const { order, now, repair, pass, terms, client } = shop();
  for (const id of ["refunded-1", "refunded-2"]) await order(id, "refunded");
  terms.shipMs = 20_000;
  await order("running");
  const fix = now();
  await order("right-running");
  await order("right-refunded", "refunded");
  const paged = { name: "order", fromStep: "tax", stepBefore: fix, limit: 1 };
  const { refusals, outsidePeriod } = await client.matching(paged).apply("retry");
  assert.deepEqual(refusals?.map(({ count, permanent, ids }) => [count, permanent, ids]), [
    [2, true, ["refunded-1", "refunded-2"]],
    [1, false, undefined],
  ]);
  assert.equal(outsidePeriod, 2);
  assert.match((await repair(fix)).out, /Run the command again later for 1 job/);
  await pass("1m");
  const { code, out, again } = await repair(fix);
  assert.deepEqual([code, again], [1, ["running"]]);
  assert.match(out, /A repetition won't cure this: refunded-1,refunded-2/);
  assert.doesNotMatch(out, /again later/);
});

Deno.test("a time that would select other jobs at each repetition is refused", async () => {
  const { order, now, repair, orrery } = shop();
  await order("one");
  const wrong = [
    ["2030-01-01T00:00:00Z", /must not be in the future/],
    ["now", /--step-before needs a fixed time/],
    [`${now()} --step-after ${now()}`, /must be before/],
  ] as const;
  for (const [time, message] of wrong) {
    const { err, again } = await repair(time);
    assert.match(err, message);
    assert.deepEqual(again, []);
  }
  assert.match((await orrery(`retry-all --all --step-before ${now()}`)).err, /needs/);
  assert.equal((await orrery(`retry-all --all --from-step taxx --step-before ${now()}`)).code, 1);
});

Deno.test("GraphQL selects jobs by the step's time", async () => {
  const { order, now, graphql, client } = shop();
  await order("before-fault");
  const fault = now();
  await order("wrong");
  const period = `stepAfter: "${fault}", stepBefore: "${now()}"`;
  await order("right");
  const { retryJobs } = await graphql(
    `mutation { retryJobs(all: true, fromStep: "tax", ${period}) { done outsidePeriod } }`,
  );
  assert.deepEqual(retryJobs, { done: 1, outsidePeriod: 2 });
  assert.equal((await client.job("wrong").get()).run, 2);
});

for (const kind of ["child", "fan-out"]) {
  Deno.test(`a ${kind} counts from its call to its end, and a signal of its name doesn't`, async () => {
    const taxed = new Set<string>();
    const { client, pass, world } = rerunNode({}, () => ({
      async order(ctx) {
        await ctx.waitFor("tax");
        await (kind === "child" ? ctx.call("tax", ctx.jobId) : ctx.callEach("tax", [ctx.jobId]));
      },
      async tax(ctx, id: string) {
        await ctx.sleep("1m");
        taxed.add(id);
      },
    }));
    const ids = ["before-fault", "called-before-fault", "wrong", "right"];
    const times: string[] = [];
    for (const id of ids) await client.submit("order", null, { id });
    for (const id of ids) {
      await client.job(id).signal("tax");
      await pass(id === "called-before-fault" ? "1s" : "2m");
      times.push(new Date(world.clock.wallMs()).toISOString());
    }
    const repair = async (more: object) => {
      taxed.clear();
      await client.matching({ name: "order", fromStep: "tax", stepBefore: times[2], ...more })
        .apply("retry");
      await pass("2m");
      return [...taxed].sort();
    };
    assert.deepEqual(
      [await repair({ stepAfter: times[1] }), await repair({}), await repair({ rerunId: "new" })],
      [["called-before-fault", "wrong"], ["before-fault"], []],
    );
  });
}

Deno.test("the children of undone jobs don't count as refused, if they never ran that step", async () => {
  let isDown = true;
  const { start, orrery, pass } = rerunNode({}, ({ step }) => ({
    charge: () => isDown && Promise.reject(fatal("down")),
    async main(ctx) {
      await step(ctx, "reserve", { undo: "undo" });
      await step(ctx, "tax");
      await ctx.call("charge", null);
    },
  }));
  const job = await start();
  isDown = false;
  for (const flag of [" --dry-run", ""]) {
    const { code, out } = await orrery(`retry-all --state failed --from-step reserve${flag}`);
    assert.match(out, /0 refused\n1 left alone: they have not run that step/);
    assert.equal(code, 0);
  }
  await pass("1s");
  assert.equal((await job.get()).state, "completed");
});
