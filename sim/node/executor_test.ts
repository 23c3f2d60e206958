import assert from "node:assert/strict";
import { orderOf } from "../../executor/testing/orders.ts";
import type { AttemptOrder, AttemptReports } from "../../actors/job/attempt/attempt.ts";
import type { SimEvent } from "../record/events.ts";
import { Random } from "../world/random.ts";
import { VirtualTime } from "../world/virtual_time.ts";
import { RUN_BEGAN_MS, WallClock } from "../world/wall_clock.ts";
import { SimExecutor } from "./executor.ts";
import { lifeClock, ProcessLife } from "./process_life.ts";
import { GRACE_MS } from "./scripts.ts";

function setup() {
  const time = new VirtualTime();
  const wall = new WallClock(time);
  const life = new ProcessLife({ dieAt: Infinity, died: () => {} });
  const told: string[] = [];
  const said: string[] = [];
  const reports: AttemptReports = {
    news: () => {},
    progress: () => said.push("progress"),
    log: (_key, lines) => said.push(...lines),
    step: (_key, name) => Promise.resolve(void said.push(name)),
    checkpoint: () => Promise.resolve(void said.push("checkpoint")),
    wait: () => Promise.resolve({}),
    ended: (_key, { kind }) => said.push(kind),
  };
  const note = (event: SimEvent) => void told.push(`${time.nowMs} ${event.kind}`);
  const executor = new SimExecutor({
    boot: "a.1",
    clock: lifeClock(life, { time, wall }),
    life,
    reports,
    observe: note,
    random: new Random(1),
    knows: (name) => name !== "newcomer",
    healed: () => false,
  });
  const run = (patch: Partial<AttemptOrder> = {}) =>
    executor.run(
      orderOf({ key: { jobId: "j", attempt: 1, token: "t1" }, name: "unwanted", ...patch }),
    );
  const pass = () => time.runUntil(() => false);
  return { executor, time, wall, life, told, said, run, pass };
}

Deno.test("run() ends an attempt once, as its script says (executor.E1)", async () => {
  const { run, pass, told, said } = setup();
  run();
  await pass();
  assert.deepEqual(told, ["0 ordered", "0 begun", "5 ended"]);
  assert.deepEqual(said, ["error"]);
});

Deno.test("run() calls no handler before its time, even when the clock is set back (executor.E2)", async () => {
  const { run, pass, told, wall, time } = setup();
  run({ notBeforeMs: RUN_BEGAN_MS + 40 });
  time.after(20, () => wall.jump(-100));
  await pass();
  assert.deepEqual(told, ["0 ordered", "140 begun", "145 ended"]);
});

Deno.test("run() ends an unknown handler's attempt without a call", async () => {
  const { run, pass, told, said } = setup();
  run({ name: "newcomer" });
  await pass();
  assert.deepEqual([told, said], [["0 ordered", "0 ended"], ["unknown-handler"]]);
});

Deno.test("run() times out attempts that take too long, within the grace period", async () => {
  const { run, pass, said, time } = setup();
  run({ name: "stubborn", timeoutMs: 100 });
  await pass();
  assert.deepEqual([said, time.nowMs], [["timeout"], 100 + GRACE_MS]);
});

Deno.test("abort() before the call means that there is none (executor.E2)", async () => {
  const { executor, run, pass, told, said } = setup();
  run({ notBeforeMs: RUN_BEGAN_MS + 40 });
  executor.abort("t1", "cancelled");
  await pass();
  assert.deepEqual([told, said], [["0 ordered", "0 ended"], ["cancelled"]]);
});

Deno.test("abort() ends a stubborn handler after the grace period; unknown tokens are ignored", async () => {
  const { executor, run, pass, said, time } = setup();
  run({ name: "stubborn" });
  executor.abort("t1", "drain");
  executor.abort("t2", "drain");
  await pass();
  assert.deepEqual([said, time.nowMs], [["interrupted"], GRACE_MS]);
});

Deno.test("a dead process's executor reports nothing (sim.L1)", async () => {
  const { executor, run, pass, said, life } = setup();
  run({ name: "slow" });
  assert.equal(executor.begun().length, 1);
  life.kill();
  await pass();
  run();
  assert.deepEqual(said, []);
});
