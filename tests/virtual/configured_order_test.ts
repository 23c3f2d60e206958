/** The configuration makes a queue ordered that has unfinished jobs. */
import assert from "node:assert/strict";
import { joinOlderPlaces, readOlderPlaces } from "../../node/older_jobs.ts";
import type { InstanceId } from "../../runtime/ids.ts";
import { MemoryStore } from "../../runtime/store/memory.ts";
import { QueueSettingsCache } from "../../services/jobs/queue_settings_cache.ts";
import { commandNode } from "../support/command_node.ts";

const HOUR_MS = 3_600_000;
const KEY = { concurrencyKey: "k" };

/** `start` starts the next node on one store, an hour after the one before. */
function deployment() {
  let life = 0;
  const ran: unknown[] = [];
  const store = new MemoryStore({ wallMs: () => life * HOUR_MS }, { shards: 1 });
  const start = (ordered: boolean) =>
    commandNode(
      {
        work: (_, name) => void ran.push(name),
        async sleeps(ctx, name) {
          await ctx.sleep("3h");
          ran.push(name);
        },
        async calls(ctx, depth: number) {
          if (depth === 0) await ctx.call("sleeps", "child", KEY);
          else await ctx.call("calls", depth - 1, { queue: "plain" });
          ran.push(`caller ${depth}`);
        },
      },
      { queues: { default: { perKey: { ordered } } } },
      {
        store,
        startMs: Date.parse("2027-01-10T12:00:00Z") + ++life * HOUR_MS,
        ...{ boot: `life-${life}` as InstanceId },
      },
    );
  return { start, ran, store };
}

Deno.test("older jobs keep their order, whatever they wait for, and newer ones follow", async () => {
  const { start, ran } = deployment();
  const before = start(false);
  await before.client.submit("sleeps", "sleeping", KEY);
  await before.pass("1s");
  await before.client.submit("work", "delayed", { ...KEY, delay: "4h" });
  await before.pass("1s");
  await before.client.queues.put("default", { paused: true });
  await before.client.submit("work", "pending", KEY);
  await before.pass("1s");
  await before.client.submit("work", "urgent", { ...KEY, priority: 9 });
  await before.client.submit("work", "other key", { concurrencyKey: "other" });
  const { client, pass } = start(true);
  await client.submit("work", "newer", KEY);
  await client.queues.put("default", { paused: false });
  await pass("4h");
  assert.deepEqual(ran, ["other key", "sleeping", "delayed", "pending", "urgent", "newer"]);
});

Deno.test("a long list keeps its order, whatever its ids, also through another restart", async () => {
  const { start, ran } = deployment();
  const before = start(false);
  await before.client.queues.put("default", { paused: true });
  const ids = Array.from({ length: 450 }, (_, at) => `job-${at * 7 % 450}`);
  await before.client.submitMany(ids.map((id) => ({ name: "work", payload: id, id, ...KEY })));
  await start(true).pass("5s");
  const { client, pass } = start(true);
  await client.submit("work", "newer", KEY);
  await client.queues.put("default", { paused: false });
  await pass("1m");
  assert.deepEqual(ran, [...ids, "newer"]);
});

Deno.test("a schedule that fires at the node's start overtakes no older job", async () => {
  const { start, ran } = deployment();
  const before = start(false);
  await before.client.submit("work", "older", { ...KEY, delay: "90m" });
  await before.client.schedules.put("s", {
    every: "1h",
    job: { name: "work", payload: "fired", ...KEY },
  });
  await start(true).pass("40m");
  assert.deepEqual(ran, ["older", "fired"]);
});

for (const depth of [0, 1]) {
  Deno.test(`an older child goes before the job ${depth + 1} above it that has its key`, async () => {
    const { start, ran } = deployment();
    const before = start(false);
    await before.client.submit("calls", depth, KEY);
    await before.pass("5s");
    const { client, pass } = start(true);
    await client.submit("work", "newer", KEY);
    await pass("3h");
    assert.deepEqual(ran, ["child", ...["caller 0", "caller 1"].slice(0, depth + 1), "newer"]);
  });
}

Deno.test("an older job that is moved before its turn doesn't hold up its former key", async () => {
  const { start, ran } = deployment();
  const before = start(false);
  await before.client.submit("work", "first", { ...KEY, delay: "2h" });
  await before.client.submit("work", "moved", { ...KEY, id: "moved", delay: "1d" });
  const { client, pass } = start(true);
  await client.job("moved").update({ queue: "plain" });
  await client.submit("work", "newer", KEY);
  await pass("61m");
  assert.deepEqual(ran, ["first", "newer"]);
});

const BACKLOGS = {
  "with keys": { key: KEY, wasOrdered: true },
  "without keys": { key: {}, wasOrdered: true },
  "that an earlier start has given places": { key: KEY, wasOrdered: false },
};

for (const [title, { key, wasOrdered }] of Object.entries(BACKLOGS)) {
  Deno.test(`a node's start doesn't read through a backlog ${title}`, async () => {
    const { start, store } = deployment();
    const job = { name: "work", delay: "1d", ...key };
    await start(wasOrdered).client.submitMany(Array.from({ length: 1_200 }, () => job));
    if (!wasOrdered) await start(true).client.queues.get("default");
    let read = 0;
    const find = store.find.bind(store);
    store.find = async (query) => {
      const page = await find(query);
      read += page.snapshots.length;
      return page;
    };
    await start(true).client.submit("work", null, KEY);
    assert.ok(read < 600, `${read} were read`);
  });
}

Deno.test("a queue that is ordered for the second time has older jobs again, below any others", async () => {
  const { start, ran } = deployment();
  await start(true).client.queues.get("default");
  const before = start(false);
  await before.client.submit("work", "older", { ...KEY, delay: "2h" });
  await before.pass("1s");
  const plain = { name: "work", delay: "1d" };
  await before.client.submitMany(Array.from({ length: 600 }, () => plain));
  const { client, pass } = start(true);
  await client.submit("work", "newer", KEY);
  await pass("2h");
  assert.deepEqual(ran, ["older", "newer"]);
});

Deno.test("a start finds the jobs of a node that hasn't recorded that it keeps no order", async () => {
  const { start, ran, store } = deployment();
  await start(true).client.queues.get("default");
  const unaware = commandNode({}, {}, { store, startMs: Date.parse("2027-01-10T13:30:00Z") });
  await unaware.client.submit("work", "older", { ...KEY, delay: "1h" });
  const { client, pass } = start(true);
  await client.submit("work", "newer", KEY);
  await pass("1h");
  assert.deepEqual(ran, ["older", "newer"]);
});

Deno.test("an older job that runs on another node goes on, and has the turn", async () => {
  const ran: unknown[] = [];
  const gate = Promise.withResolvers<void>();
  const { client, world, pass } = commandNode({
    async work(_, name) {
      if (name === "older") await gate.promise;
      ran.push(name);
    },
  });
  const older = await client.submit("work", "older", KEY);
  const settings = await world.jobs.queue("default");
  const ordered = { ...settings, perKey: { ...settings.perKey, ordered: true } };
  const queues = new QueueSettingsCache([{ ...ordered, followsConfiguration: true }], []);
  const parts = { ...world, queues, shards: 1 };
  await joinOlderPlaces(parts, await readOlderPlaces(parts));
  await world.jobs.setQueue(ordered);
  const newer = await client.submit("work", "newer", KEY);
  assert.equal((await newer.get()).waiting?.blockedBy, older.id);
  assert.equal((await older.get()).state, "running");
  gate.resolve();
  await pass("5s");
  assert.deepEqual(ran, ["older", "newer"]);
});
