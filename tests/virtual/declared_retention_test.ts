/** A schedule in code, after a restart with another default retention. */
import assert from "node:assert/strict";
import { decodeSchedule } from "../../actors/schedule/codec.ts";
import { scheduleActorId } from "../../actors/schedule/ids.ts";
import type { JobDefinition } from "../../mod.ts";
import { copyStore } from "../../node/copy/copy_store.ts";
import { MemoryStore } from "../../runtime/store/memory.ts";
import type { Job, Schedule } from "../../sdk/typescript/client.ts";
import { askSchedule } from "../../services/schedules/ask_schedule.ts";
import { only, protocolNode } from "../support/protocol_node.ts";

type Node = Awaited<ReturnType<typeof protocolNode>>;

const DAY_MS = 86_400_000;

/** Runs `before` on a node with the usual retention. Returns the first fire on one that keeps jobs for ten days. */
async function nextFire(declared: Partial<JobDefinition>, before?: (node: Node) => Promise<void>) {
  const handlers = [{ name: "report", schedule: { every: "1h" }, ...declared, run() {} }];
  const old = await protocolNode({}, handlers);
  await old.pass(1_000);
  await before?.(old);
  const store = new MemoryStore({ wallMs: () => 0 }, { shards: 1 });
  old.world.system.drain();
  await old.until(old.world.system.close());
  await copyStore({ source: old.world.store, target: store, shards: 1, clock: old.world.clock });
  const config = { retention: { completed: "10d", failed: "10d" } };
  const { ask, pass } = await protocolNode(config, handlers, { store });
  await pass(90 * 60_000);
  assert.equal((await ask<Schedule>("GET /schedule/report")).state, "active");
  return only((await ask<{ jobs: Job[] }>("GET /jobs?name=report")).jobs);
}

Deno.test("a schedule in code takes a new default retention", async () => {
  assert.deepEqual((await nextFire({})).retention, { completed: 10 * DAY_MS, failed: 10 * DAY_MS });
});

Deno.test("a schedule in code keeps its own options and its handler's", async () => {
  const { retention, priority, tags, expires } = await nextFire({
    retention: { failed: "1d" },
    priority: 3,
    expires: "5m",
    schedule: { every: "1h", retention: { completed: "3d" }, tags: ["own"] },
  });
  assert.deepEqual(
    [retention, priority, tags, expires],
    [{ completed: 3 * DAY_MS, failed: DAY_MS }, 3, ["own"], 300_000],
  );
});

Deno.test("one that 0.10.0 has stored takes it too, and isn't paused again", async () => {
  const schedule = { every: "1h", paused: true };
  const { retention } = await nextFire({ schedule }, async ({ world: { system }, ask, until }) => {
    const { spec } = decodeSchedule((await until(system.read(scheduleActorId("report"))))!);
    const { ownOptions: _, ...job } = spec.job;
    await until(askSchedule(system, "report", { kind: "replace", spec: { ...spec, job } }));
    await ask("POST /schedule/report/resume");
  });
  assert.equal(retention?.completed, 10 * DAY_MS);
});
