/** What a node does without any settings, where a wrong result would go unnoticed. */
import assert from "node:assert/strict";
import type { JobDefinition } from "../../mod.ts";
import { createTestNode } from "../../testing.ts";
import { only, protocolNode } from "../support/protocol_node.ts";
import { virtualNode } from "../support/virtual_node.ts";

const NOW = "2027-01-10T12:00:00Z";

function setup(run: JobDefinition["run"]) {
  const handlers: JobDefinition[] = [
    { name: "order", run, retry: { attempts: 1, notOn: ["RangeError"] } },
    { name: "tenant", run: (ctx) => ctx.concurrencyKey },
  ];
  return createTestNode({ handlers });
}

Deno.test("a job whose id was used before gets other idempotency keys", async () => {
  const keys = new Set<string>();
  const node = setup((ctx) => void keys.add(ctx.idempotencyKey));
  for (const _ of [1, 2]) {
    await node.client.submit("order", null, { id: "order-7", retention: { completed: 0 } });
    await node.pass("1h");
  }
  assert.equal(keys.size, 2);
});

Deno.test("a signal without a key doesn't end a wait with one", async () => {
  const node = setup((ctx) => ctx.waitFor("approval", { key: "invoice-2" }));
  const job = await node.client.submit("order", null);
  await job.signal("approval", "double click");
  await node.pass("1m");
  assert.equal((await job.get()).state, "scheduled");
  await job.signal("approval", "meant", { key: "invoice-2" });
  assert.equal(await job.result(), "meant");
});

Deno.test("a job's own retry keeps its handler's other rules, unless it says inherit: false", async () => {
  for (const [retry, expected] of [[{}, 1], [{ inherit: false }, 5]] as const) {
    let attempts = 0;
    const node = setup(() => Promise.reject(new RangeError(`attempt ${++attempts}`)));
    await node.client.submit("order", null, { retry: { attempts: 5, ...retry } });
    await node.pass("1m");
    assert.equal(attempts, expected);
  }
});

Deno.test("a child has its parent's concurrency key", async () => {
  const { client } = setup((ctx) => ctx.call("tenant"));
  const job = await client.submit("order", null, { concurrencyKey: "acme" });
  assert.equal(await job.result(), "acme");
});

Deno.test("a schedule that its handler no longer declares is paused", async () => {
  const { ask, pass, world: { clock } } = virtualNode(NOW);
  const old = { id: "old", handlers: [{ name: "report", schedule: { cron: "0 2 * * *" } }] };
  await ask("POST /work", { worker: old });
  await pass("1s");
  const worker = { id: "new", leaseMs: 3_600_000, handlers: [{ name: "report" }] };
  await ask("POST /work", { worker });
  // Unlike `pass`, this lets the node's timers fire.
  const untilMs = clock.monotonicMs() + 180_000;
  while (clock.monotonicMs() < untilMs) await clock.tick();
  assert.equal((await ask("GET /schedule/report"))["state"], "paused");
});

Deno.test("a waiting job loses the retry rules that a deploy has removed from its handler", async () => {
  const { workerOf, submit, job, pass } = await protocolNode();
  const { id } = await submit();
  const before = workerOf("before", { handlers: [{ name: "greet", retry: { attempts: 9 } }] });
  const after = workerOf("after");
  const failed = { kind: "failed", error: { name: "Error", message: "broken" }, retryable: true };
  for (const worker of [before, after, after]) {
    await pass(15_000);
    await worker.report(only(await worker.poll()), failed);
  }
  assert.equal((await job(id)).state, "failed");
});

Deno.test("a scheduled flow doesn't run after an outage that was longer than its expires", async () => {
  const { ask, pass, runs, world } = virtualNode(NOW);
  const jobs = [{ job: { name: "work", expires: "1h" } }];
  await ask("PUT /schedule/report", { cron: "0 2 * * *", flow: { jobs } });
  world.clock.skipTo(Date.parse("2027-01-11T03:30:00Z"));
  world.system.capacityFreed();
  await pass("1m");
  assert.equal(runs.length, 0);
});

Deno.test("a change of a mail channel that leaves out requireTls keeps it", async () => {
  const { ask } = virtualNode(NOW);
  const mail = { type: "email", from: "orrery@example.com", to: ["ops@example.com"] };
  await ask("PUT /alerts/channels/mail", { ...mail, url: "smtp://mail.example", requireTls: true });
  assert.equal((await ask("PUT /alerts/channels/mail", mail))["requireTls"], true);
});

Deno.test("an attempt has no timeout", async () => {
  const node = setup(() => new Promise(() => {}));
  const job = await node.client.submit("order", null);
  await node.pass("11m");
  assert.equal((await job.get()).state, "running");
});
