/** What 0.10.0 has stored without `defaults` keeps its rules, except that an orphaned schedule stops. */
import assert from "node:assert/strict";
import { draftOfState, newJob } from "../../actors/job/codec.ts";
import { RETRY_DEFAULT, SPEC_DEFAULTS } from "../../actors/job/spec.ts";
import { NO_WAITS } from "../../actors/job/waits/state.ts";
import type { JobDefinition } from "../../mod.ts";
import { actorId, type InstanceId } from "../../runtime/ids.ts";
import type { Job, Schedule } from "../../sdk/typescript/client/api_types.ts";
import { virtualNode } from "../support/virtual_node.ts";

const NOW = "2027-01-10T12:00:00Z";

Deno.test("a stored job keeps its idempotency key and retry rules, and its signal ends a wait with a key", async () => {
  const tries: unknown[] = [];
  const pay: JobDefinition = {
    name: "pay",
    retry: { notOn: ["RangeError"] },
    async run(ctx) {
      tries.push([ctx.idempotencyKey, await ctx.waitFor("ok", { key: "a" })]);
      throw new RangeError("declined");
    },
  };
  const { ask, pass, world } = virtualNode(NOW, {}, { handlers: [pay] });
  const atMs = Date.parse(NOW);
  const retry = { ...RETRY_DEFAULT, attempts: 2 };
  const job = newJob({ ...SPEC_DEFAULTS, name: "pay", retry, runAtMs: atMs + 1_000 }, atMs);
  const waits = { ...NO_WAITS, mailbox: [{ name: "ok", body: "7", atMs }] };
  await world.system.create(draftOfState({ ...job, waits }, actorId("order-7")));
  await pass("1m");
  assert.deepEqual(tries, [["order-7", 7], ["order-7", 7]]);
  assert.equal((await ask<Job>("GET /job/order-7")).state, "failed");
  assert.match(JSON.stringify(await ask("GET /job/order-7/logs")), /taken a signal without a key/);
});

Deno.test("a schedule that is stored as orphaned but active is paused by the next node", async () => {
  const worker = { id: "new", leaseMs: 3_600_000, handlers: [{ name: "report" }] };
  const before = virtualNode(NOW);
  const schedule = { cron: "0 2 * * *" };
  await before.ask("POST /work", {
    worker: { id: "old", handlers: [{ name: "report", schedule }] },
  });
  await before.pass("1s");
  await before.ask("POST /work", { worker });
  const { clock, store } = before.world;
  const read = (node: typeof before) => node.ask<Schedule>("GET /schedule/report");
  while (!(await read(before)).problems?.length && clock.monotonicMs() < 180_000) {
    await clock.tick();
  }
  const orphan = await read(before);
  assert.deepEqual([orphan.state, orphan.problems?.[0]?.kind], ["active", "undeclared"]);

  const after = virtualNode("2027-01-10T13:00:00Z", {}, { store, boot: "next" as InstanceId });
  await after.ask("POST /work", { worker });
  while (after.world.clock.monotonicMs() < 120_000) await after.world.clock.tick();
  assert.equal((await read(after)).state, "paused");
});
