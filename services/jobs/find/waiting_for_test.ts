import assert from "node:assert/strict";
import { decodeJob, encodeJob, JOB_KIND } from "../../../actors/job/codec.ts";
import { TAGS_MAX } from "../../../actors/job/spec.ts";
import { WAIT_LABELS } from "../../../actors/job/stored/wait_labels.ts";
import { defineJob } from "../../../mod.ts";
import { makeWorld } from "../../../node/test_node/test_node.ts";
import { TimeKeeper } from "../../../node/test_node/time_keeper.ts";
import { createClient, type JobFilter } from "../../../sdk/typescript/client.ts";
import { countMatches } from "./matches.ts";

const VOTERS = Array.from({ length: 30 }, (_, at) => `vote-${at}`);

const handlers = [
  defineJob({ name: "order", run: (ctx) => ctx.waitFor("approval", { name: "first" }) }),
  defineJob({ name: "trial", run: (ctx) => ctx.sleep("30d", { name: "für\0immer" }) }),
  defineJob({
    name: "parent",
    run: (ctx) => Promise.race([ctx.call("order", null), ctx.callEach("order", [1])]),
  }),
  defineJob({
    name: "poll",
    run: (ctx) => Promise.all([...VOTERS.map((name) => ctx.waitFor(name)), ctx.sleep("1d")]),
  }),
  defineJob({
    name: "raced",
    async run(ctx) {
      await Promise.race([ctx.waitFor("approval"), ctx.sleep(1)]);
      await ctx.waitFor("payment", { timeout: "7d" });
    },
  }),
];

/** A node with a waiting job of each handler, a job that is merely scheduled, and a cancelled one. */
async function setup() {
  const world = makeWorld({ handlers, config: {}, startMs: Date.parse("2030-01-01") });
  const time = new TimeKeeper(world, { patienceMs: 20_000 });
  const client = createClient({
    url: "http://localhost",
    fetch: (url, init) => time.fetch(new Request(url, init)),
  });
  const tags = Array.from({ length: TAGS_MAX }, (_, at) => `tag-${at}`);
  for (const { name } of handlers) {
    await client.submit(name, null, { id: name, queue: name === "order" ? "shop" : "other", tags });
  }
  await client.submit("order", null, { id: "later", delay: "1d" });
  const gone = await client.submit("order", null, { id: "gone" });
  await time.pass("1s");
  await gone.cancel();
  /** The ids, with `child` for those of children. */
  const found = async (filter: Pick<JobFilter, "waitingFor" | "state" | "queue">) => {
    const { jobs } = await client.jobs(filter);
    assert.equal(await client.matching(filter).count(), jobs.length);
    return jobs.map(({ id, submittedBy }) => submittedBy ? "child" : id).sort().join(" ");
  };
  return { world, time, client, found };
}

Deno.test("jobs are listed, counted and cancelled by what they wait for", async () => {
  const { client, time, found } = await setup();
  const expected = {
    "any": "child child order parent poll raced trial",
    "nothing": "gone later",
    "signal": "child child order poll raced",
    "signal:approval": "child child order",
    "signal:first": "",
    "signal:vote-0": "poll",
    "signal:vote-29": "poll",
    "signal:vote-30": "",
    "child": "parent",
    "child:order": "parent",
    "sleep": "poll trial",
    "sleep:für\0immer": "trial",
  };
  for (const [waitingFor, ids] of Object.entries(expected)) {
    assert.equal(await found({ waitingFor }), ids, waitingFor);
  }
  assert.equal(await found({ waitingFor: "nothing", state: "scheduled" }), "later");
  assert.equal(await found({ waitingFor: "any", queue: "shop" }), "order");
  await assert.rejects(client.jobs({ waitingFor: "approval" }), /as in signal:approval/);

  const cancel = async (filter: JobFilter) => (await client.matching(filter).apply("cancel")).done;
  assert.equal(await cancel({ waitingFor: "signal:vote-30", ids: ["poll", "order"] }), 0);
  assert.equal(await cancel({ waitingFor: "signal:vote-29" }), 1);
  await client.job("order").signal("approval");
  await time.pass("1s");
  assert.equal(await found({ waitingFor: "signal" }), "child child raced");
});

Deno.test("waiting jobs are counted by kind and name, in all queues or in some", async () => {
  const { client, world } = await setup();
  const counts = async (filter: JobFilter) =>
    (await client.matching(filter).waits()).map(({ waitingFor, count }) =>
      `${count} ${waitingFor}`
    );
  const all = await counts({});
  assert.deepEqual(all.filter((line) => !line.includes("vote")), [
    ...["5 signal", "3 signal:approval", "2 sleep", "1 child", "1 child:order"],
    ...["1 signal:payment", "1 sleep:für\ufffdimmer"],
  ]);
  assert.deepEqual(await counts({ from: "2020-01-01T00:00:00Z" }), all, "read from the index");
  assert.deepEqual(await counts({ queue: "shop" }), ["1 signal", "1 signal:approval"]);
  const own = await countMatches(
    world.system,
    { filter: {}, byWait: true, within: ["shop"] },
    world.clock,
  );
  assert.deepEqual([own.waiting, ...own.waits.keys()], [1, "signal", "signal:approval"]);
  const { states, waiting } = await countMatches(world.system, { filter: {} }, world.clock);
  assert.deepEqual([states.get("scheduled"), waiting], [8, 7]);
});

Deno.test("a shard's new owner indexes the waiting jobs that version 0.3.0 has written, once", async () => {
  const { world: { store, system }, time, found } = await setup();
  const scheduled = async () =>
    (await store.find({ kind: JOB_KIND, labels: ["state=scheduled"], order: "oldest", limit: 99 }))
      .snapshots;
  const before = await found({ waitingFor: "any" });
  await time.pass("5m");
  const [{ epoch } = { epoch: 0 }] = await store.fences();
  await store.apply((await scheduled()).map(({ id, shard, version, head, index }) => {
    const labels = index.labels.filter((one) => !one.startsWith(WAIT_LABELS));
    const old = {
      ...index,
      labels,
      tally: index.tally.replace(/\/0+10$/, "").replace(/\/0+/, "/"),
    };
    return { kind: "transition", id, shard, epoch, expectedVersion: version, head, index: old };
  }));
  assert.equal(await found({ waitingFor: "any" }), "");
  system.adoptAll();
  await time.pass("1s");
  assert.equal(await found({ waitingFor: "any" }), before);
  const indexed = await scheduled();
  for (const one of indexed) assert.deepEqual(one.index, encodeJob(decodeJob(one)).index);
  system.adoptAll();
  await time.pass("1s");
  assert.deepEqual(await scheduled(), indexed);
});
