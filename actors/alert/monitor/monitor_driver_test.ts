import assert from "node:assert/strict";
import { VirtualClock } from "../../../runtime/testing/virtual_clock.ts";
import { jobIn, specOf } from "../../job/testing/samples.ts";
import type { AlertEvent, EndCounts } from "../event.ts";
import type { AlertRule } from "../rule.ts";
import { ruleOf } from "../testing/samples.ts";
import { NodeMonitor, type ObservedMember } from "./node_monitor.ts";
import { CHECK_EVERY_MS, CHECK_QUEUES_EVERY_MS, MonitorDriver } from "./monitor_driver.ts";

function setup(rules: readonly AlertRule[]) {
  const clock = new VirtualClock();
  const told: string[] = [];
  const ends: EndCounts[] = [];
  const world = {
    members: [] as ObservedMember[],
    watches: true,
    due: new Map<string, { count: number; oldestMs: number }>(),
    looks: 0,
  };
  const watch = new MonitorDriver({
    clock,
    rules,
    boot: "boot-1",
    node: "a",
    members: () => world.members,
    lapsed: () => [],
    connections: () => [],
    monitorsQueues: () => world.watches,
    dueJobs: () => {
      world.looks++;
      return Promise.resolve(world.due);
    },
    raise: ({ kind, subject, status }: AlertEvent) => told.push(`${kind} ${subject} ${status}`),
    checkStore: () => {},
    countEnds: (counts) => ends.push(counts),
  });
  const pass = async (ms: number) => {
    for (let left = ms; left > 0; left -= CHECK_EVERY_MS) {
      clock.advance(Math.min(left, CHECK_EVERY_MS));
      for (let turns = 0; turns < 10; turns++) await Promise.resolve();
    }
  };
  return { clock, told, ends, world, watch, pass };
}

Deno.test("queues are looked at by the node that watches them, jobs of the program's own left out", async () => {
  const { world, watch, told, pass } = setup([
    ruleOf({ on: ["queue.backlog"], threshold: { depth: 10, ageMs: 30_000 } }),
  ]);
  const own = ["orrery.alerts", { count: 50, oldestMs: -90_000 }] as const;
  world.due = new Map([["mail", { count: 11, oldestMs: 0 }], own]);
  watch.start();
  await pass(CHECK_QUEUES_EVERY_MS);
  assert.deepEqual(told.splice(0), ["queue.backlog mail firing"]);
  world.due = new Map([["slow", { count: 1, oldestMs: -40_000 }], own]);
  await pass(CHECK_QUEUES_EVERY_MS);
  assert.deepEqual(told.splice(0), ["queue.backlog slow firing", "queue.backlog mail resolved"]);
  world.watches = false;
  const { looks } = world;
  await pass(5 * CHECK_QUEUES_EVERY_MS);
  assert.equal(world.looks, looks);
  watch.close();
});

Deno.test("without rules about it nothing is looked at", async () => {
  const { world, watch, told, ends, pass } = setup([ruleOf()]);
  watch.start();
  watch.ended(jobIn("failed"));
  await pass(20_000);
  assert.deepEqual([world.looks, told, ends], [0, [], []]);
  watch.close();
});

Deno.test("ended jobs are counted by queue and told together", async () => {
  const { watch, ends, pass } = setup([
    ruleOf({ on: ["failure-rate"], match: { queue: ["mail", "orrery.*"] } }),
  ]);
  watch.start();
  for (const state of ["completed", "failed", "failed", "cancelled"] as const) {
    watch.ended(jobIn(state, { spec: specOf({ queue: "mail" }) }));
  }
  watch.ended(jobIn("failed", { spec: specOf({ queue: "orrery.alerts" }) }));
  watch.ended(jobIn("failed"));
  await pass(CHECK_EVERY_MS);
  assert.deepEqual(ends, [{ queue: "mail", ok: 1, failed: 2 }]);
  watch.close();
});

Deno.test("a job that its deadline has cancelled counts as failed", async () => {
  const { watch, ends, pass } = setup([ruleOf({ on: ["failure-rate"] })]);
  watch.start();
  watch.ended(jobIn("cancelled", { spec: specOf({ queue: "mail" }), cancelledBy: "(deadline)" }));
  await pass(CHECK_EVERY_MS);
  assert.deepEqual(ends, [{ queue: "mail", ok: 0, failed: 1 }]);
  watch.close();
});

Deno.test("an actor that was set aside is told with its shard", () => {
  const { watch, told } = setup([]);
  watch.quarantined({ actor: "order-7", shard: 3, error: "corrupt" });
  assert.deepEqual(told, ["shard.quarantined shard 3 firing"]);
});

Deno.test("NodeMonitor tells who was lost since the last look, and everyone who comes", () => {
  const nodes = new NodeMonitor();
  const seen = (...members: string[]) =>
    nodes.check(
      members.map((text) => {
        const [name = "", boot = "", state = "alive"] = text.split(" ");
        return { name, boot, state: state as ObservedMember["state"] };
      }),
      0,
    ).map(({ subject, status, id, lasts = false }) => {
      assert.equal(lasts, status === "firing", "it is lost until it is back");
      return `${subject} ${status} ${id}`;
    });
  assert.deepEqual(seen("a a1", "b b1", "c c1 dead"), [
    "a resolved node/a1/resolved/0",
    "b resolved node/b1/resolved/0",
  ]);
  assert.deepEqual(seen("a a1", "b b1 suspect", "c c1 dead"), []);
  assert.deepEqual(seen("a a1", "b b1 dead"), ["b firing node/b1/firing/0"]);
  assert.deepEqual(seen("a a1", "b b1 dead", "b b2"), ["b resolved node/b2/resolved/0"]);
  assert.deepEqual(
    seen("a a1", "b b1", "b b2 left"),
    ["b resolved node/b1/resolved/0"],
    "it contradicts",
  );
});
