import assert from "node:assert/strict";
import { EXPIRED_ERROR_NAME } from "../../actors/job/deadlines/expiry.ts";
import { CheckerFixture, JOB, runningOf } from "../testing/checker_fixture.ts";
import { RUN_BEGAN_MS } from "../world/wall_clock.ts";
import { expiry, reruns } from "./changes.ts";

const error = { name: EXPIRED_ERROR_NAME, message: "" };
const DONE = { state: "completed", finishedAtMs: RUN_BEGAN_MS, running: null } as const;

function brief() {
  const run = new CheckerFixture(expiry);
  run.insert({ expiry: { afterMs: 1_000 } });
  const start = (atMs: number) =>
    run.move({
      state: "running",
      startedAtMs: RUN_BEGAN_MS + atMs,
      running: runningOf("t1", { startedAtMs: RUN_BEGAN_MS + atMs }),
    });
  const drop = () => run.move({ state: "cancelled", finishedAtMs: 1, running: null, error });
  return { run, start, drop };
}

Deno.test("expiry accepts a start in time and a drop in time, and catches one that is late or early", () => {
  const good = brief();
  good.start(999);
  const dropped = brief();
  dropped.run.time.nowMs = 1_000;
  dropped.drop();
  assert.deepEqual([...good.run.failures, ...dropped.run.failures], []);
  const late = brief();
  late.start(1_000);
  assert.match(late.run.failures[0] ?? "", /expired at/);
  const early = brief();
  early.run.time.nowMs = 500;
  early.drop();
  assert.match(early.run.failures[0] ?? "", /460 ms before/);
});

Deno.test("expiry catches a job that is dropped although it had begun", () => {
  const { run, start, drop } = brief();
  start(5);
  run.time.nowMs = 2_000;
  drop();
  assert.match(run.failures[0] ?? "", /it had begun/);
});

Deno.test("reruns accepts another run of a completed job only after a request for it", () => {
  for (const isAsked of [true, false]) {
    const run = new CheckerFixture(reruns);
    run.insert();
    run.move(DONE);
    if (isAsked) run.tell({ kind: "commanding", id: JOB, command: "rerun" });
    run.move({ state: "pending", finishedAtMs: null, run: 2 });
    assert.equal(run.failures.length, isAsked ? 0 : 1);
  }
});

Deno.test("reruns catches steps of an earlier run, and a deleted job that changes", () => {
  const run = new CheckerFixture(reruns);
  run.insert();
  run.move({ state: "running", running: runningOf("t1") });
  run.move({ ...DONE, state: "failed" });
  run.move({ state: "running", finishedAtMs: null, running: runningOf("t2"), run: 2 });
  run.order("t2", { steps: new Map() });
  assert.deepEqual(run.failures, []);
  run.order("t2", { steps: new Map([["charge", '"t1"']]) });
  assert.match(run.failures[0] ?? "", /t2 of run 2 was given charge of run 1/);
  run.move({ ...DONE, purged: true });
  run.move({ progress: 1 });
  assert.match(run.failures[1] ?? "", /it was deleted/);
});
