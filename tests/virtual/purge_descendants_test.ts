/** Purges that include a job's children, undos and submitted jobs. */
import assert from "node:assert/strict";
import type { HandlerContext } from "../../mod.ts";
import { Fault } from "../../runtime/fault.ts";
import type { JobFilter } from "../../sdk/typescript/client/requests.ts";
import { commandNode } from "../support/command_node.ts";
import { effects, fatal } from "../support/workflow_node.ts";

const items = (length: number) => Array.from({ length }, (_, at) => at);

function setup() {
  const { effect } = effects();
  const node = commandNode({
    leaf() {},
    calls: (ctx) => ctx.call("leaf", null),
    /** It has 12 descendants. */
    async order(ctx) {
      await ctx.step("charge", () => 1, { undo: "calls" });
      await ctx.call("calls", null, { undo: "leaf" });
      await ctx.callEach("calls", items(2));
      await ctx.callEach("leaf", []);
      await ctx.step("flaky", effect(ctx.jobId, 1));
      await ctx.call("submits", null);
      throw fatal("declined");
    },
    async submits(ctx) {
      await ctx.submit("leaf", null);
      await ctx.submit("leaf", null, { unique: { key: ctx.jobId } });
    },
    async fans(ctx, [name, length]: [string, number]) {
      await ctx.callEach(name, items(length), { concurrency: 40 });
    },
    async chain(ctx, { left, ...rest }: { left: number }) {
      if (left > 0) await ctx.submit("chain", { ...rest, left: left - 1 });
    },
    async loops(ctx, round: number) {
      await ctx.callEach("calls", items(round === 1 ? 120 : 1), { concurrency: 40 });
      await ctx.submit("leaf", null, { id: `receipt-${round}` });
      if (round < 3) await ctx.continueAsNew(round + 1);
    },
    async sends(ctx: HandlerContext, [name, payload, options]: [string, unknown, object]) {
      await ctx.call("leaf", null);
      await ctx.submit(name, payload, options);
    },
  });
  return {
    ...node,
    async run(id: string, name: string, payload: unknown = null) {
      await node.client.submit(name, payload, { id, queue: "shop" });
      await node.pass("1m");
    },
    /** The sums, with the number of requests. */
    async purge(filter: JobFilter) {
      const sums = await Array.fromAsync(
        node.client.matching({ ...filter, descendants: true }).progress("purge"),
      );
      const { matched, done, refused, preview, descendants } = sums.at(-1)!;
      const counts = [
        matched,
        preview?.total ?? done,
        refused,
        descendants!.total,
        descendants!.refused,
      ];
      return { counts, unfinished: descendants!.unfinished, requests: sums.length };
    },
  };
}

Deno.test("a purge reaches children, items, undos and submitted jobs, and no other job", async () => {
  const { run, purge, count, client } = setup();
  for (const id of ["order", "order/other"]) await run(id, "order");
  assert.equal(await count(), 26);
  assert.deepEqual((await purge({ ids: ["order"], dryRun: true })).counts, [1, 1, 0, 12, 0]);
  assert.equal(await count(), 26);
  await client.job("order").purge({ descendants: true });
  assert.deepEqual((await purge({ ids: ["order/other"], dryRun: true })).counts, [1, 1, 0, 12, 0]);
  assert.equal(await count(), 13);
  await assert.rejects(client.job("order").purge({ descendants: true }), { kind: "not-found" });
});

Deno.test("a descendant that matches the filter counts once, as a match", async () => {
  const { run, purge, count } = setup();
  await run("order", "order");
  assert.deepEqual((await purge({ name: "calls", dryRun: true })).counts, [4, 4, 0, 4, 0]);
  assert.deepEqual((await purge({ all: true, dryRun: true })).counts, [13, 13, 0, 0, 0]);
  assert.deepEqual((await purge({ all: true })).counts, [13, 13, 0, 0, 0]);
  assert.equal(await count(), 0);
});

Deno.test("the jobs of earlier runs are found, however the job began anew", async () => {
  const { run, purge, count, client, pass } = setup();
  await run("loop", "loops", 1);
  await run("again", "submits");
  await client.job("again").retry({ fromStart: true });
  await run("undone", "order");
  await client.job("undone").retry({ fromStart: true });
  await run("rerun", "order");
  await client.job("rerun").retry({ fromStep: "charge" });
  await pass("1m");
  const all = await count();
  const ids = ["loop", "again", "undone", "rerun"];
  assert.deepEqual((await purge({ ids, dryRun: true })).counts, [4, 4, 0, all - 4, 0]);
  assert.deepEqual((await purge({ ids })).counts, [4, 4, 0, all - 4, 0]);
  assert.equal(await count(), 0);
});

Deno.test("wide and deep families take several requests, whose dry run counts each job once", async () => {
  const { run, purge, count, client, pass } = setup();
  await run("wide", "fans", ["leaf", 1_100]);
  await run("deep", "chain", { left: 450 });
  await client.submitMany(items(150).map(() => ({ name: "calls", queue: "shop", tags: ["many"] })));
  await run("mixed", "fans", ["calls", 250]);
  await pass("1m");
  const cases: [JobFilter, number, number][] = [
    [{ ids: ["wide", "deep", "mixed"] }, 3, 1_100 + 450 + 500],
    [{ tag: "many" }, 150, 150],
  ];
  assert.deepEqual((await purge({ all: true, dryRun: true })).counts, [2_353, 2_353, 0, 0, 0]);
  for (const [filter, matched, below] of cases) {
    for (const dryRun of [true, false]) {
      const { counts, requests } = await purge({ ...filter, dryRun });
      assert.deepEqual(counts, [matched, matched, 0, below, 0]);
      assert.ok(requests >= Math.ceil(below / 1_100));
    }
  }
  assert.equal(await count(), 0);
});

Deno.test("an unfinished descendant keeps its ancestors, also across requests, until it is cancelled", async () => {
  const { run, purge, count, client, orrery, pass } = setup();
  await run("top", "sends", ["sends", ["leaf", null, { id: "reminder", delay: "30d" }], {}]);
  await run("line", "chain", { left: 300 });
  const { jobs: [last] } = await client.jobs({ name: "chain" });
  await client.queues.put("shop", { paused: true });
  await client.job(last!.id).retry({ fromStart: true });
  await pass("1s");
  const { counts, unfinished, requests } = await purge({ ids: ["line"] });
  assert.deepEqual([counts, unfinished, requests > 1], [[1, 0, 1, 0, 300], [last!.id], true]);

  const questions: string[] = [];
  const confirm = (question: string) => questions.push(question) === 0;
  assert.match(await orrery("purge top --descendants", { confirm }), /^1 .*Nothing was changed/s);
  assert.deepEqual(questions, ["Permanently delete 0 jobs and 2 descendants?"]);
  const said = await orrery("purge top --descendants --yes");
  assert.match(
    said,
    /^1 1 matched {2}0 done {2}1 refused {2}descendants: 2 deleted {2}2 refused\n/,
  );
  await assert.rejects(client.job("top").purge({ descendants: true }), {
    status: 409,
    message: /reminder: it is a descendant that has not finished/,
  });
  assert.match(await orrery(/orrery (cancel-all .*)/.exec(said)![1]!), /^0 1 matched {2}1 done/);
  assert.match(
    await orrery("purge top --descendants --yes"),
    /^0 .*gone already.*descendants: 2 deleted/s,
  );
  assert.equal(await count(), 301);
});

Deno.test("nothing below a job is deleted while that job, or its flow, goes on", async () => {
  const { purge, count, client, pass } = setup();
  await client.flows.submit({
    id: "flow",
    jobs: [{ key: "a", job: { name: "calls" } }, { key: "b", job: { name: "leaf", delay: "1d" } }],
  });
  await client.submit("fans", ["absent", 1], { id: "waits" });
  await pass("1m");
  const { counts } = await purge({ ids: ["flow/a", "waits"] });
  assert.deepEqual([counts, await count()], [[2, 0, 2, 0, 0], 5]);
});

Deno.test("a job stays whose id a handler has only asked for", async () => {
  const { run, purge, client } = setup();
  await run("taken", "leaf");
  await run("asks", "sends", ["leaf", null, { id: "taken" }]);
  assert.deepEqual((await purge({ ids: ["asks"] })).counts, [1, 1, 0, 1, 0]);
  assert.deepEqual((await client.jobs({})).jobs.map(({ id }) => id), ["taken"]);
});

Deno.test("a job whose submission is still on its way to another shard stays", async () => {
  const { run, purge, count, pass, world: { store } } = setup();
  const { apply } = store;
  store.apply = (batch) =>
    batch.some((write) => write.kind === "insert" && write.draft.id === "receipt")
      ? Promise.reject(new Fault("store.apply", "unavailable", { message: "down" }))
      : apply.call(store, batch);
  await run("sender", "sends", ["leaf", null, { id: "receipt" }]);
  assert.deepEqual((await purge({ ids: ["sender"] })).counts, [1, 0, 1, 1, 1]);
  store.apply = apply;
  await pass("10m");
  assert.deepEqual((await purge({ ids: ["sender"] })).counts, [1, 1, 0, 1, 0]);
  assert.equal(await count(), 0);
});

Deno.test("jobs that have submitted each other's ids are deleted once", async () => {
  const { run, purge, client, count } = setup();
  await run("ping", "sends", ["sends", ["sends", ["leaf", null, { id: "pong" }], { id: "ping" }], {
    id: "pong",
  }]);
  await client.job("ping").purge();
  await client.job("pong").retry({ fromStart: true });
  await run("other", "leaf");
  assert.equal((await client.job("ping").get()).submittedBy, "pong");
  const before = await count();
  const { counts } = await purge({ ids: ["ping", "pong"] });
  assert.deepEqual([counts, before - await count()], [[2, 2, 0, 3, 0], 5]);
});

Deno.test("wherever the store fails, a repeated purge finds all that is left (services.PD1)", async () => {
  for (let calls = 1, hasFailed = true; hasFailed; calls += 3) {
    const { run, purge, count, world: { store }, client } = setup();
    await run("order", "order");
    let left = calls;
    for (const method of ["load", "journal", "find", "sweep"] as const) {
      const works = store[method].bind(store) as (...args: unknown[]) => Promise<never>;
      store[method] = (...args: unknown[]): Promise<never> =>
        --left === 0
          ? Promise.reject(new Fault(`store.${method}`, "unavailable", { message: "down" }))
          : works(...args);
    }
    await client.job("order").purge({ descendants: true }).catch(() => {});
    hasFailed = left <= 0;
    left = -1;
    await purge({ ids: ["order"] });
    assert.equal(await count(), 0, `after a fault in call ${calls}`);
  }
});

Deno.test("the option is refused with a limit and for other commands", async () => {
  const { client } = setup();
  const filter = { all: true, descendants: true };
  await assert.rejects(client.matching({ ...filter, limit: 5 }).apply("purge"), /can't be used/);
  await assert.rejects(client.matching(filter).apply("cancel"), { status: 400 });
});

Deno.test("a purge warns when a child has expired, whose own children it can't find", async () => {
  const { run, client, pass } = setup();
  await run("root", "sends", ["calls", null, { retention: { completed: "1h" } }]);
  const warningsOf = async (dryRun: boolean) => {
    const matching = client.matching({ ids: ["root", "unknown"], descendants: true, dryRun });
    return (await Array.fromAsync(matching.progress("purge"))).at(-1)!.warnings;
  };
  assert.equal(await warningsOf(true), undefined);
  await pass("2h");
  for (const dryRun of [true, false]) {
    assert.match(`${await warningsOf(dryRun)}`, /descendants are gone already.* can't be found/);
  }
});
