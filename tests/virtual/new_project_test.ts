/** Each option behind the `defaults` of docs/new-project.md prevents what the page says happens without it. */
import assert from "node:assert/strict";
import type { JobDefinition } from "../../mod.ts";
import { createTestNode } from "../../testing.ts";
import { ManualExamples } from "../support/manual_examples.ts";
import { only, protocolNode } from "../support/protocol_node.ts";
import { virtualNode } from "../support/virtual_node.ts";

const page = new ManualExamples("new-project.md");
const CONFIG = JSON.parse(page.block("defaults"));

function setup(isOn: boolean, run: JobDefinition["run"]) {
  const handlers: JobDefinition[] = [
    { name: "order", run, retry: { attempts: 1, notOn: ["RangeError"] } },
    { name: "tenant", run: (ctx) => ctx.concurrencyKey },
  ];
  return createTestNode({ handlers, config: isOn ? CONFIG : {} });
}

const CHECKS: Readonly<Record<string, (isOn: boolean) => Promise<void>>> = {
  async "perKey.inherit"(isOn) {
    const { client } = setup(isOn, (ctx) => ctx.call("tenant"));
    const job = await client.submit("order", null, { concurrencyKey: "acme" });
    assert.equal(await job.result(), isOn ? "acme" : null);
  },

  async pauseUndeclared(isOn) {
    const { ask, pass, world: { clock } } = virtualNode("2027-01-10T12:00:00Z", isOn ? CONFIG : {});
    const old = { id: "old", handlers: [{ name: "report", schedule: { cron: "0 2 * * *" } }] };
    await ask("POST /work", { worker: old });
    await pass("1s");
    const worker = { id: "new", leaseMs: 3_600_000, handlers: [{ name: "report" }] };
    await ask("POST /work", { worker });
    // Unlike `pass`, this lets the node's timers fire.
    const untilMs = clock.monotonicMs() + 180_000;
    while (clock.monotonicMs() < untilMs) await clock.tick();
    assert.equal((await ask("GET /schedule/report"))["state"], isOn ? "paused" : "active");
  },

  async strict(isOn) {
    const users = ["ann", "bo"];
    const { client } = setup(isOn, async (ctx) => {
      const results: Record<string, string> = {};
      for (const user of users.reverse()) results[user] = await ctx.step("send", () => user);
      await ctx.sleep("1h");
      return results;
    });
    const { error, result } = await (await client.submit("order", null)).ended();
    if (isOn) assert.equal(error?.name, "ReplayMismatchError");
    if (isOn) assert.match(error!.message, /`strict` by default/);
    else assert.deepEqual(result, { ann: "bo", bo: "ann" });
  },

  async timeout(isOn) {
    const node = setup(isOn, () => new Promise(() => {}));
    const job = await node.client.submit("order", null);
    await node.pass("11m");
    assert.equal((await job.get()).state, isOn ? "failed" : "running");
    if (isOn) assert.match((await job.get()).error!.message, /the default `timeout`/);
  },

  async "retry.inherit"(isOn) {
    let attempts = 0;
    const node = setup(isOn, () => Promise.reject(new RangeError(`attempt ${++attempts}`)));
    const job = await node.client.submit("order", null, { retry: { attempts: 5 } });
    assert.equal(job.warnings?.length, isOn ? undefined : 1);
    await node.pass("1m");
    assert.equal(attempts, isOn ? 1 : 5);
  },

  async freshIdempotencyKeys(isOn) {
    const keys = new Set<string>();
    const node = setup(isOn, (ctx) => void keys.add(ctx.idempotencyKey));
    for (const _ of [1, 2]) {
      await node.client.submit("order", null, { id: "order-7", retention: { completed: 0 } });
      await node.pass("1h");
    }
    assert.equal(keys.size, isOn ? 2 : 1);
  },

  async stepsRestartTimeout(isOn) {
    const handlers: JobDefinition[] = [{
      name: "order",
      retry: { attempts: 1 },
      async run(ctx) {
        const sixMinutes = (key: number) =>
          ctx.step("hang", () => new Promise(() => {}), { key, timeout: "6m" }).catch(() => null);
        for (const key of [1, 2]) await ctx.step("work", () => sixMinutes(key), { key });
      },
    }];
    const { client } = createTestNode({
      handlers,
      config: isOn ? CONFIG : { handlers: { timeout: "10m" } },
    });
    const { state } = await (await client.submit("order", null)).ended();
    assert.equal(state, isOn ? "completed" : "failed");
  },

  async dropRemovedRetry(isOn) {
    const { workerOf, submit, job, pass } = await protocolNode(isOn ? CONFIG : {});
    const { id } = await submit();
    const before = workerOf("before", { handlers: [{ name: "greet", retry: { attempts: 9 } }] });
    const after = workerOf("after");
    const failed = { kind: "failed", error: { name: "Error", message: "broken" }, retryable: true };
    for (const worker of [before, after, after]) {
      await pass(15_000);
      await worker.report(only(await worker.poll()), failed);
    }
    assert.equal((await job(id)).state, isOn ? "failed" : "retrying");
  },

  async flowDeadlinesFromFire(isOn) {
    const { ask, pass, runs, world } = virtualNode("2027-01-10T12:00:00Z", isOn ? CONFIG : {});
    const jobs = [{ job: { name: "work", expires: "1h" } }];
    await ask("PUT /schedule/report", { cron: "0 2 * * *", flow: { jobs } });
    world.clock.skipTo(Date.parse("2027-01-11T03:30:00Z"));
    world.system.capacityFreed();
    await pass("1m");
    assert.equal(runs.length, isOn ? 0 : 1);
  },

  async keepRequireTls(isOn) {
    const { ask } = virtualNode("2027-01-10T12:00:00Z", isOn ? CONFIG : {});
    const mail = { type: "email", from: "orrery@example.com", to: ["ops@example.com"] };
    await ask("PUT /alerts/channels/mail", {
      ...mail,
      url: "smtp://mail.example",
      requireTls: true,
    });
    assert.equal((await ask("PUT /alerts/channels/mail", mail))["requireTls"], isOn);
  },

  async strictSignalKeys(isOn) {
    const node = setup(isOn, (ctx) => ctx.waitFor("approval", { key: "mail-2" }));
    const job = await node.client.submit("order", null);
    await job.signal("approval", true);
    await node.pass("1m");
    assert.equal((await job.get()).state, isOn ? "scheduled" : "completed");
  },
};

Deno.test("the settings for a new project do what the manual says", async (test) => {
  const names = page.table("option").map(([cell = ""]) => cell.split("`")[1]);
  assert.deepEqual(names.sort(), Object.keys(CHECKS).sort());
  for (const [name, check] of Object.entries(CHECKS)) {
    await test.step(`with ${name}`, () => check(true));
    await test.step(`without ${name}`, () => check(false));
  }
  page.assertAllUsed();
});
