import assert from "node:assert/strict";
import { defineJob } from "../../mod.ts";
import { createTestNode } from "../../testing.ts";

/** A node whose jobs note their payloads and start times. */
function setup(config: Record<string, unknown> = {}) {
  const starts: { payload: unknown; atMs: number }[] = [];
  const run = (_: unknown, payload: unknown): number =>
    starts.push({ payload, atMs: node.now.getTime() });
  const node = createTestNode({
    handlers: [defineJob({ name: "note", run })],
    config,
  });
  return { node, client: node.client, starts, payloads: () => starts.map((one) => one.payload) };
}

const RATES: Readonly<Record<string, (rate: object | null) => Record<string, unknown>>> = {
  "a queue": (rate) => ({ rate }),
  "each key": (rate) => ({ perKey: { rate } }),
  "one key": (rate) => ({ keys: { acme: { rate } } }),
};

for (const [whose, settingsOf] of Object.entries(RATES)) {
  Deno.test(`the rate of ${whose} is raised, lowered and removed within 2 s under a backlog`, async () => {
    const { node, client, starts } = setup();
    /** Sets the rate; returns the starts of the third and fourth second afterwards. */
    const startsAt = async (rate: object | null) => {
      await client.queues.put("q", settingsOf(rate));
      await node.pass("2s");
      const before = starts.length;
      await node.pass("2s");
      return starts.length - before;
    };
    await client.queues.put("q", settingsOf({ limit: 2, per: "hour" }));
    for (let n = 0; n < 100; n++) {
      await client.submit("note", n, { queue: "q", concurrencyKey: "acme" });
    }
    await node.pass("5s");
    assert.equal(starts.length, 2);
    assert.ok(Math.abs(await startsAt({ limit: 36_000, per: "hour" }) - 20) <= 1);
    assert.equal(await startsAt({ limit: 2, per: "minute" }), 0);
    assert.ok(Math.abs(await startsAt({ limit: 4, per: "second" }) - 8) <= 1);
    assert.equal(await startsAt({ limit: 1, per: "day" }), 0);
    await client.queues.put("q", settingsOf(null));
    await node.pass("2s");
    assert.equal(starts.length, 100);
  });

  Deno.test(`the burst of ${whose} is configured, changed and removed`, async () => {
    const rate = { limit: 10, per: "second" };
    /** When each of six jobs starts after the first, in steps of 100 ms. */
    const stepsAfter = async (...changes: object[]) => {
      const { node, client, starts } = setup({ queues: { q: settingsOf({ ...rate, burst: 1 }) } });
      for (const change of changes) await client.queues.put("q", settingsOf(change));
      const options = { queue: "q", concurrencyKey: "acme", delay: "5s" };
      await Promise.all(Array.from({ length: 6 }, (_, n) => client.submit("note", n, options)));
      await node.pass("10s");
      return starts.map(({ atMs }, _, [first]) => Math.round((atMs - first!.atMs) / 100));
    };
    assert.deepEqual(await stepsAfter(), [0, 1, 2, 3, 4, 5]);
    assert.deepEqual(await stepsAfter(rate, { ...rate, burst: 3 }), [0, 0, 0, 1, 2, 3]);
    assert.deepEqual(await stepsAfter({ ...rate, burst: 3 }, rate), [0, 0, 0, 0, 0, 0]);
  });
}

Deno.test("a throttle in a paused queue keeps one job with the last payload, whose start begins the next period", async () => {
  const { node, client, starts, payloads } = setup();
  const options = { queue: "q", throttle: { key: "k", every: "1h" }, expires: "3h" };
  await client.queues.put("q", { paused: true });
  for (let n = 1; n <= 10; n++) {
    await client.submit("note", n, options);
    await node.pass("25m");
  }
  await client.queues.put("q", { paused: false });
  await node.pass("30m");
  assert.deepEqual(payloads(), [10]);
  await client.submit("note", 11, options);
  await node.pass("1h");
  assert.deepEqual(payloads(), [10, 11]);
  assert.ok(Math.abs(starts[1]!.atMs - starts[0]!.atMs - 3_600_000) < 100);
});

Deno.test("a throttle behind a rate limit keeps one job, and one in an open queue runs the first and the last", async () => {
  const { node, client, payloads } = setup();
  await client.queues.put("q", { rate: { limit: 1, per: "minute" } });
  await client.submit("note", "other", { queue: "q" });
  for (let n = 1; n <= 10; n++) {
    await client.submit("note", n, { queue: "q", throttle: { key: "k", every: "1s" } });
    await node.pass(300);
  }
  await node.pass("10m");
  for (const n of [21, 22, 23]) {
    await client.submit("note", n, { throttle: { key: "open", every: "1m" } });
  }
  await node.pass("10m");
  assert.deepEqual(payloads(), ["other", 10, 21, 23]);
});

Deno.test("pausing all queues also holds new ones, and resuming leaves single queues and namespaces paused", async () => {
  const { node, client, payloads } = setup();
  await client.queues.put("own", { paused: true });
  await client.queues.pauseAll({ namespace: "acme" });
  assert.deepEqual(await client.queues.pauseAll(), { all: true, namespaces: ["acme"] });
  const queues = ["acme", "acme.mail", "acmeplus", "default", "new", "own"];
  const jobs = [];
  for (const queue of queues) jobs.push(await client.submit("note", queue, { queue }));
  await node.pass("5s");
  assert.deepEqual(payloads(), []);
  const waiting = { reason: "queue-paused", detail: "all queues are paused" };
  assert.deepEqual((await jobs[4]!.get()).waiting, waiting);
  const listed = (await client.queues.list()).queues;
  assert.deepEqual(listed.map((one) => [one.name, one.pausedBy]), queues.map((q) => [q, "*"]));

  assert.deepEqual(await client.queues.resumeAll(), { all: false, namespaces: ["acme"] });
  await node.pass("2s");
  assert.deepEqual(payloads().sort(), ["acmeplus", "default", "new"]);
  assert.match((await jobs[1]!.get()).waiting?.detail ?? "", /namespace "acme" are paused/);
  assert.equal((await client.queues.get("acme.mail")).pausedBy, "acme.*");
  await client.queues.resumeAll({ namespace: "acme" });
  await node.pass("2s");
  assert.deepEqual(payloads().sort(), queues.slice(0, 5));
});
