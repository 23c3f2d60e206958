import assert from "node:assert/strict";
import type { ShardId } from "../../runtime/ids.ts";
import { BOOT, CheckerFixture, JOB, runningOf } from "../testing/checker_fixture.ts";
import { fences, provisional } from "./provisional.ts";

const STEADY = { shards: 1, limits: [] };

Deno.test("provisional accepts a plain job's first attempt, and a later one that is committed first", () => {
  const run = new CheckerFixture(provisional, STEADY);
  run.insert();
  run.order("t1");
  run.begin("t1");
  run.tell({ kind: "gone", boot: BOOT, how: "crashed" });
  run.start("t2");
  assert.deepEqual(run.failures, []);
});

Deno.test("provisional catches a start of what must not begin twice, and a second one", () => {
  const run = new CheckerFixture(provisional, STEADY);
  run.insert({ delivery: "at-most-once" });
  run.order("t1");
  run.insert();
  run.order("t2");
  run.order("t3");
  assert.deepEqual(run.failures, [
    `${JOB}: t1 was ordered before its start was committed`,
    `${JOB}: t2 is provisional, as t1 was`,
    `${JOB}: t3 is provisional, as t1 was`,
    `${JOB}: 3 uncommitted starts with 2 slots`,
  ]);
});

Deno.test("provisional catches what is kept, given up or left uncommitted before the start's commit", () => {
  const run = new CheckerFixture(provisional, STEADY);
  run.insert();
  run.time.nowMs = 5_000;
  run.order("t1");
  const key = { jobId: JOB, attempt: 1, token: "t1" };
  run.tell({ kind: "kept", key, what: { step: "a" } });
  run.tell({ kind: "released", boot: BOOT, shard: 0 as ShardId });
  run.time.nowMs = 6_000;
  run.end("t1", { kind: "ok", result: "1" });
  assert.deepEqual(run.failures, [
    `${JOB}: t1 left something before its start`,
    `${JOB}: its shard was given up while t1 ran uncommitted`,
    `${JOB}: the start of t1 was not committed in 1000 ms`,
  ]);
  run.move({ state: "running", running: runningOf("t1") });
  run.tell({ kind: "kept", key, what: { step: "b" } });
  assert.equal(run.failures.length, 3);
});

Deno.test("fences catches an attempt whose fence is not above those before it", () => {
  const run = new CheckerFixture(fences);
  run.insert();
  run.order("t1", { fence: 1 });
  run.order("t2", { fence: 2 });
  run.order("t3", { fence: 2 });
  assert.deepEqual(run.failures, [`${JOB}: t3 has the fence 2, after 2`]);
});
