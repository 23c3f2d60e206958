/** Queues' weights through the API, the configuration and the command line. */
import assert from "node:assert/strict";
import { execute } from "../../cli/execute.ts";
import { fakeWorld } from "../../cli/testing/fake_world.ts";
import type { HandlerContext } from "../../mod.ts";
import { makeWorld } from "../../node/test_node/test_node.ts";
import { TimeKeeper } from "../../node/test_node/time_keeper.ts";
import { createClient } from "../../sdk/typescript/client.ts";

/** A job of the handler `work` takes a second, and its payload is noted when it starts. */
async function start(config: Record<string, unknown> = {}) {
  const starts: unknown[] = [];
  const work = (_: HandlerContext, payload: unknown) => {
    starts.push(payload);
    return new Promise<void>((resolve) => world.clock.after(1_000, resolve));
  };
  const slow = () => new Promise<void>((resolve) => world.clock.after(30_000, resolve));
  const crowded: string[] = [];
  const world = makeWorld({
    log: (_level, message, fields) => {
      if (fields?.["event"] === "queue.holds-slots") crowded.push(message);
    },
    handlers: [{ name: "work", run: work }, { name: "slow", run: slow }],
    config: { node: { slots: 2 }, ...config },
    startMs: Date.parse("2027-01-10T12:00:00Z"),
  });
  const time = new TimeKeeper(world, { patienceMs: 20_000 });
  const send: typeof fetch = (input, init) => time.fetch(new Request(input, init));
  const client = createClient({ url: "http://localhost", fetch: send });
  await time.pass("1s");
  return {
    client,
    starts,
    time,
    crowded,
    async wait(seconds: number) {
      const untilMs = world.clock.monotonicMs() + seconds * 1_000;
      while (world.clock.monotonicMs() < untilMs) await world.clock.tick();
    },
    work: (body: unknown) =>
      send("http://localhost/work", {
        method: "POST",
        headers: { "content-type": "application/json" },
        body: JSON.stringify(body),
      }).then((answer) => answer.json()),
    /** Lets time pass until so many more jobs have started, and counts them by their payloads. */
    async next(count: number) {
      const from = starts.length;
      while (starts.length < from + count) await world.clock.tick();
      const groups = Map.groupBy(starts.slice(from, from + count), String);
      return Object.fromEntries([...groups].map(([name, all]) => [name, all.length]));
    },
    fill: (queue: string, count: number) =>
      client.submitMany(Array(count).fill({ name: "work", queue, payload: queue })),
    async orrery(line: string) {
      const { world, printed, complaints } = fakeWorld({ fetch: send });
      const code = await execute(line.split(" "), world, { version: "1" });
      return `${code} ${[...complaints, ...printed].join("\n")}`;
    },
  };
}

Deno.test("a configured weight applies, and a change of it applies to the jobs that wait", async () => {
  const { client, fill, next } = await start({ queues: { a: { weight: 4 } } });
  for (const queue of ["a", "b"]) await fill(queue, 120);
  await next(5);
  assert.deepEqual(await next(20), { a: 16, b: 4 });
  await client.queues.put("a", { paused: true });
  assert.deepEqual(await next(20), { b: 20 });
  assert.equal((await client.queues.put("a", { paused: false })).limitsFrom, "configuration");
  assert.deepEqual(await next(20), { a: 16, b: 4 });
  const { warnings } = await client.queues.put("a", { weight: 1 });
  assert.match(warnings!.join(), /now stored/);
  await next(2);
  assert.deepEqual(await next(20), { a: 10, b: 10 });
  assert.deepEqual((await client.queues.reset("a")).changes, [
    { setting: "weight", from: "1", to: "4" },
  ]);
  assert.deepEqual(await next(20), { a: 16, b: 4 });
});

Deno.test("a weight stays through changes of all other settings, until it is set or reset", async () => {
  const { client: { queues }, orrery } = await start();
  assert.match(await orrery("queue a --weight 4"), /^0 a .* weight 4\n/);
  for (
    const change of [
      { concurrency: 3, rate: null, perKey: null },
      { keys: { acme: { concurrency: 1 } } },
      { paused: true },
      { paused: true, for: "1h" },
      { paused: false },
    ]
  ) assert.equal((await queues.put("a", change)).weight, 4, JSON.stringify(change));
  assert.match(await orrery("queues"), /\na .* weight 4\n/);
  assert.equal((await queues.put("a", { weight: null })).weight, undefined);
  await queues.put("a", { weight: 100 });
  assert.equal((await queues.reset("a")).weight, undefined);
});

Deno.test("odd weights, strict priority and the 1,001st key are refused with advice", async () => {
  const { client, orrery } = await start();
  const put = (body: unknown) => client.queues.put("a", body as never);
  for (const weight of [0, -1, 0.5, 101, 1e21, "strict", true]) {
    await assert.rejects(put({ weight }), /from 1 to 100.*pause it.*strict priority/);
    assert.match(await orrery(`queue a --weight=${weight}`), /^[12] .*from 1 to 100.*pause it/s);
    await assert.rejects(start({ queues: { a: { weight } } }), /from 1 to 100.*pause it/s);
  }
  await assert.rejects(put({ priority: 9 }), /no strict priority.*one queue/);
  await assert.rejects(start({ queues: { a: { priority: 9 } } }), /no strict priority/);
  assert.match(await orrery("queue a --for-key k --concurrency 1 --weight 2"), /whole queue/);
  const keys = Array.from({ length: 1_001 }, (_, at) => [`k${at}`, { concurrency: 1 }]);
  await assert.rejects(put({ keys: Object.fromEntries(keys) }), /docs\/recipes\/plans\.md/);
});

Deno.test("one tenant of a heavy queue has four starts for each of twenty others together", async () => {
  const { client, next } = await start({ node: { slots: 4 }, queues: { paid: { weight: 4 } } });
  for (let at = 0; at < 100; at++) {
    await client.submit("work", "free", { queue: "free", concurrencyKey: `free-${at % 20}` });
    await client.submit("work", "paid", { queue: "paid", concurrencyKey: "acme" });
  }
  await next(5);
  assert.deepEqual(await next(50), { paid: 40, free: 10 });
});

for (
  const limits of [
    { rate: { limit: 1_000, per: "second" } },
    { rate: { limit: 6_000, per: "minute" } },
    { rate: { limit: 1_000, per: "minute" } },
    { perKey: { rate: { limit: 6_000, per: "minute" } } },
  ]
) {
  Deno.test(`a queue far below ${JSON.stringify(limits)} gets its weight when slots come together`, async () => {
    const queues = { a: { weight: 4, ...limits } };
    const { client, fill, next } = await start({ node: { slots: 10 }, queues });
    await fill("b", 200);
    const job = { name: "work", queue: "a", payload: "a", concurrencyKey: "acme" };
    await client.submitMany(Array(200).fill(job));
    await next(20);
    const { a = 0 } = await next(100);
    assert.ok(Math.abs(a - 80) <= 4, `${a} of 100`);
  });
}

for (
  const [when, { light = "slow", queues = {}, paused = false, warnings = 0 }] of Object.entries({
    "slow jobs take the slots": { warnings: 1 },
    "all jobs are as long": { light: "work" },
    "the light queue has a concurrency": { queues: { b: { concurrency: 7 } } },
    "the heavy queue is at its rate": {
      light: "work",
      queues: { a: { weight: 6, rate: { limit: 30, per: "minute", burst: 1 } } },
    },
    "the heavy queue is at its rate beside slow jobs": {
      queues: { a: { weight: 6, rate: { limit: 1, per: "minute" } } },
    },
    "the heavy queue is at its concurrency": {
      light: "work",
      queues: { a: { weight: 6, concurrency: 1 } },
    },
    "the heavy queue is paused": { paused: true },
    "the weights are the same": { queues: { b: { weight: 6 } } },
  } as Record<string, { light?: string; queues?: object; paused?: true; warnings?: number }>)
) {
  Deno.test(`a light queue is named ${warnings} times for holding slots if ${when}`, async () => {
    const config = { node: { slots: 8 }, queues: { a: { weight: 6 }, ...queues } };
    const { client, fill, wait, crowded } = await start(config);
    if (paused) await client.queues.put("a", { paused });
    await client.submitMany(Array(100).fill({ name: light, queue: "b" }));
    await fill("a", 200);
    await wait(40);
    assert.equal(crowded.length, warnings);
    for (const line of crowded) {
      assert.match(line, /"b" .* holds 8 slots.*"a" .*starts, not slots.*queue b --concurrency/);
    }
  });
}

Deno.test("a light queue is named for holding slots only of workers that the heavy one needs", async () => {
  for (const queues of [["a", "b"], ["b"]]) {
    const { client, work, wait, crowded } = await start({ queues: { a: { weight: 6 } } });
    const worker = { id: "w", handlers: [{ name: "far" }], leaseMs: 600_000, concurrency: 4 };
    await work({ worker: { ...worker, id: "busy", queues: ["a"] } });
    await work({ worker: { ...worker, queues } });
    await client.submitMany(Array(4).fill({ name: "far", queue: "b" }));
    await work({ worker: { ...worker, queues }, poll: { number: 1, free: 4, waitMs: 1_000 } });
    await client.submit("far", null, { queue: "a" });
    await wait(10);
    assert.equal(crowded.length, queues.length - 1);
  }
});
