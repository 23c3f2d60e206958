/** `keepPlace`: a delayed job goes before those that were submitted after it. */
import assert from "node:assert/strict";
import type { Backlog } from "../../sdk/typescript/client/api_types.ts";
import { type Json, only, protocolNode } from "../support/protocol_node.ts";

const KEPT = { payload: "kept", delay: "10s", keepPlace: true };

async function nodeWith(queue: Json = {}) {
  const node = await protocolNode();
  await node.ask("PUT /queue/default", { paused: false, ...queue });
  const worker = node.workerOf("w", { leaseMs: 60_000 });
  await worker.poll(1, 0);
  const submit = async (job: Json, count = 1) => {
    await node.ask("POST /jobs", Array(count).fill({ name: "greet", ...job }));
    await node.pass(10);
  };
  /** The payloads of the next jobs, which run one after the other. */
  const next = async (count: number) => {
    const payloads = [];
    while (payloads.length < count) {
      const attempt = only(await worker.poll(1, 5_000));
      payloads.push(JSON.parse(attempt.payload));
      await worker.report(attempt, { kind: "completed" });
    }
    return payloads;
  };
  return { ...node, submit, next, worker };
}

const CASES: Record<string, { queue?: Json; job?: Json; later?: number }> = {
  "in a plain queue": {},
  "behind more jobs than a node keeps in memory": { later: 5_000 },
  "in a queue with limits": { queue: { concurrency: 1, rate: { limit: 5, per: "second" } } },
  "in a tenant with a limit": {
    queue: { perKey: { concurrency: 1 } },
    job: { concurrencyKey: "a" },
  },
  "in an ordered key": { queue: { perKey: { ordered: true } }, job: { concurrencyKey: "a" } },
  "after a pause": { queue: { paused: true } },
};

for (const [name, { queue, job, later = 5 }] of Object.entries(CASES)) {
  Deno.test(`a delayed job keeps its place ${name}`, async () => {
    const { ask, pass, submit, next } = await nodeWith(queue);
    await submit({ ...job, payload: "earlier" });
    await submit({ ...job, ...KEPT });
    await submit({ ...job, payload: "later" }, later);
    await pass(11_000);
    await ask("PUT /queue/default", { paused: false });
    assert.deepEqual(await next(3), ["earlier", "kept", "later"]);
  });
}

Deno.test("a kept place gives no early start, and yields to a higher priority", async () => {
  const { pass, submit, next } = await nodeWith();
  await submit(KEPT);
  await submit({ payload: "delayed", delay: "10s" });
  await submit({ payload: "later" }, 2);
  assert.deepEqual(await next(1), ["later"]);
  await pass(11_000);
  await submit({ payload: "urgent", priority: 1 });
  assert.deepEqual(await next(4), ["urgent", "kept", "later", "delayed"]);
});

Deno.test("a job in its kept place waits for its tenant's limit", async () => {
  const { pass, submit, next, workerOf } = await nodeWith({ perKey: { concurrency: 1 } });
  await submit({ ...KEPT, concurrencyKey: "a" });
  await submit({ concurrencyKey: "a" });
  only(await workerOf("holder", { leaseMs: 60_000 }).poll());
  await pass(11_000);
  await submit({ payload: "other", concurrencyKey: "b" }, 2);
  assert.deepEqual(await next(2), ["other", "other"]);
});

Deno.test("the delay of a job in its kept place is no part of the backlog's age", async () => {
  const { ask, pass, submit } = await nodeWith();
  await submit({ ...KEPT, delay: "5m" });
  await pass(320_000);
  const { queues } = await ask<{ queues: Backlog[] }>("GET /backlogs");
  assert.equal(Math.round(only(queues).oldestAgeMs! / 1_000), 20);
});

Deno.test("jobs in their kept places don't hide the age of the backlog behind them", async () => {
  const { ask, pass, submit } = await nodeWith();
  await submit({ ...KEPT, delay: "5m" }, 20);
  await submit({ payload: "later" });
  await pass(320_000);
  const { queues } = await ask<{ queues: Backlog[] }>("GET /backlogs");
  assert.equal(Math.round(only(queues).oldestAgeMs! / 1_000), 320);
});

const HIDDEN: Record<string, Json> = {
  "a pending job": {},
  "a delayed job": { delay: "1ms" },
  "a job with a key": { concurrencyKey: "a" },
  "a job in a later kept place": { delay: "1ms", keepPlace: true },
};

for (const [name, job] of Object.entries(HIDDEN)) {
  Deno.test(`many kept places don't hide the age of ${name}`, async () => {
    const { ask, pass, submit } = await nodeWith({ paused: true });
    for (let lists = 0; lists < 4; lists++) await submit({ ...KEPT, delay: "40s" }, 400);
    await submit(job);
    for (const [ms, ageS] of [[25_000, 25], [30_000, 55], [5_000, 60]] as const) {
      await pass(ms);
      const { queues } = await ask<{ queues: Backlog[] }>("GET /backlogs");
      assert.equal(Math.round(only(queues).oldestAgeMs! / 1_000), ageS);
    }
  });
}

Deno.test("a job that is run early keeps its place", async () => {
  const { ask, submit, next } = await nodeWith();
  await submit({ ...KEPT, id: "kept", delay: "1h" });
  await submit({ payload: "later" }, 2);
  await ask("POST /job/kept/run");
  assert.deepEqual(await next(2), ["kept", "later"]);
});

for (const wish of [{}, { fromStart: true }]) {
  Deno.test(`a retry with ${JSON.stringify(wish)} goes to the end`, async () => {
    const { ask, pass, submit, next, worker } = await nodeWith();
    await submit({ ...KEPT, id: "kept" });
    await pass(11_000);
    const error = { name: "Error", message: "no" };
    await worker.report(only(await worker.poll()), { kind: "failed", error, retryable: false });
    await submit({ payload: "later" });
    await ask("POST /job/kept/retry", wish);
    assert.deepEqual(await next(2), ["later", "kept"]);
  });
}

Deno.test("a job in its kept place holds up no other when the clock is set back", async () => {
  const { world, pass, submit, next } = await nodeWith();
  await submit({ ...KEPT, delay: "2m" });
  await submit({ payload: "later" });
  await pass(121_000);
  const wallMs = world.clock.wallMs.bind(world.clock);
  world.clock.wallMs = () => wallMs() - 60_000;
  assert.deepEqual(await next(1), ["later"]);
  await pass(60_000);
  assert.deepEqual(await next(1), ["kept"]);
});

Deno.test("keepPlace needs a time", async () => {
  const { send, until } = await protocolNode();
  const { body } = await until(send("POST /job", { name: "greet", keepPlace: true }));
  assert.match(JSON.stringify(body), /keepPlace.*needs runAt or delay/);
});
