/** Which jobs workers get, and what that costs, against one node on a virtual clock. */
import assert from "node:assert/strict";
import { type Json, only, protocolNode } from "../support/protocol_node.ts";

Deno.test("a worker's job doesn't wait for one that is due later, which the next poll gets", async () => {
  const { ask, pass, world: { clock }, workerOf } = await protocolNode();
  const worker = workerOf("w");
  await worker.poll(10, 0);
  const dueMs = clock.wallMs() + 1_000;
  await ask(
    "POST /jobs",
    [0, 2, 20].map((ms) => ({ id: `in-${ms}`, name: "greet", runAt: new Date(dueMs + ms) })),
  );
  await pass(dueMs - clock.wallMs());
  assert.deepEqual((await worker.poll(10)).map(({ jobId }) => jobId), ["in-0", "in-2"]);
  assert.equal(only(await worker.poll(10)).jobId, "in-20");
});

Deno.test("the end of a job and the start of the next share a commit", async () => {
  const { submit, world: { store }, workerOf } = await protocolNode();
  const worker = workerOf("w", { sdk: "orrery-test", concurrency: 1 });
  for (const id of ["first", "second"]) await submit({ id });
  const { token } = only(await worker.poll());
  const commits: string[][] = [];
  const apply = store.apply.bind(store);
  store.apply = (writes) => {
    commits.push(writes.flatMap((write) => write.kind === "transition" ? [write.id] : []));
    return apply(writes);
  };
  const reports = [{ token, kind: "completed" }];
  only((await worker.work({ reports, poll: worker.nextPoll() })).attempts);
  assert.deepEqual(commits.find((ids) => ids.includes("first")), ["first", "second"]);
});

const SHARED_LIMITS: Record<string, { config: Json; fieldsOf: (name: string) => Json }> = {
  "a queue's concurrency": {
    config: { queues: { shop: { concurrency: 1 } } },
    fieldsOf: (name) => ({ queue: "shop", concurrencyKey: name }),
  },
  "a namespace's slots": {
    config: { namespaces: { shop: { slots: 1 } } },
    fieldsOf: (name) => ({ queue: `shop.${name}` }),
  },
};

for (const [limit, { config, fieldsOf }] of Object.entries(SHARED_LIMITS)) {
  Deno.test(`two applications take turns under ${limit} (wakeups.L8)`, async () => {
    const { ask, send, until, world: { clock }, workerOf } = await protocolNode(config);
    const names = ["invoice", "mail"];
    for (const name of names) await ask("POST /jobs", Array(50).fill({ name, ...fieldsOf(name) }));
    const starts: string[] = [];
    await until(Promise.all(names.map(async (name) => {
      const { worker, nextPoll } = workerOf(name, { handlers: [{ name }], concurrency: 1 });
      for (let reports: Json[] = []; starts.length < 20;) {
        const { attempts } = (await send("POST /work", { worker, reports, poll: nextPoll() })).body;
        reports = attempts.map(({ token }) => ({ token, kind: "completed" }));
        if (attempts.length === 0) continue;
        starts.push(name);
        await new Promise<void>((resolve) => clock.after(200, resolve));
      }
    })));
    assert.equal(starts.filter((name) => name === "mail").length, 10, starts.join());
  });
}

const HOURLY = { queues: { default: { perKey: { rate: { limit: 1, per: "hour" } } } } };

Deno.test("a throttled key starts again when the clock jumps over its wait (limiter.PD3)", async () => {
  const { submit, pass, world: { clock }, workerOf } = await protocolNode(HOURLY);
  const worker = workerOf("w");
  for (const ms of [0, 3_000, 0]) {
    await submit({ concurrencyKey: "a" });
    await worker.report(only(await worker.poll()), { kind: "completed" });
    await pass(ms);
    clock.skipTo(clock.wallMs() + 3_600_000);
  }
});

Deno.test("a job names a limit only while that is reached", async () => {
  const { submit, job, pass, workerOf } = await protocolNode(HOURLY);
  await submit({ concurrencyKey: "a" });
  only(await workerOf("w").poll());
  const reasonOf = async (concurrencyKey: string) => {
    const { id } = await submit({ concurrencyKey });
    await pass(1_100);
    return (await job(id)).waiting?.reason;
  };
  assert.deepEqual([await reasonOf("a"), await reasonOf("b")], ["rate-limit", "no-free-slot"]);
});

Deno.test("with busy workers or slots, a job names none of the limits that have room", async () => {
  const roomy = { concurrency: 5_000, rate: { limit: 100_000, per: "minute" } };
  const { submit, job, pass, workerOf } = await protocolNode({
    node: { slots: 1 },
    queues: { default: { ...roomy, perKey: roomy } },
    namespaces: { default: { slots: 5_000 } },
  });
  for (const name of ["greet", "endless"]) {
    for (const id of [`first-${name}`, name]) await submit({ id, name, concurrencyKey: "a" });
  }
  only(await workerOf("w").poll());
  await pass(1_100);
  assert.deepEqual([(await job("greet")).waiting, (await job("endless")).waiting], [
    { reason: "no-free-slot", detail: "every worker that has its handler is busy" },
    { reason: "no-free-slot", detail: "every slot is busy with earlier jobs" },
  ]);
});

Deno.test("beside a free worker, a job names the permit that has not come, or its node", async () => {
  const { submit, job, pass, workerOf, world } = await protocolNode({
    queues: { default: { rate: { limit: 5, per: "second" } } },
  });
  const { system } = world;
  const ref = system.ref.bind(system);
  system.ref = (kind, id) =>
    kind === "limiter" ? { ...ref(kind, id), ask: () => new Promise(() => {}) } : ref(kind, id);
  await submit({ id: "j", name: "greet" });
  await workerOf("w").poll();
  await pass(1_100);
  const { waiting } = await job("j");
  assert.match(JSON.stringify(waiting), /"rate-limit".*"its permit has not come/);
  system.drain();
  assert.equal((await job("j")).waiting?.reason, "node-unavailable");
});
