import assert from "node:assert/strict";
import type { DedupRule } from "../../actors/unique/spec.ts";
import { actorId } from "../../runtime/ids.ts";
import { CheckerFixture } from "../testing/checker_fixture.ts";
import { RUN_BEGAN_MS } from "../world/wall_clock.ts";
import type { Checker } from "./checker.ts";
import { covered, throttled, unique } from "./keys.ts";

const HASH = "h".repeat(43);
const THROTTLE: DedupRule = { mode: "throttle", key: "k", everyMs: 1_000 };

function setup(checker: Checker, mode: "u" | "t") {
  const run = new CheckerFixture(checker);
  const idOf = (name: string) => actorId(`${mode}${HASH}@${name}`);
  return {
    run,
    insert: (name: string, { dueMs = 0, payload = "null" } = {}) =>
      run.insert({ runAtMs: RUN_BEGAN_MS + dueMs, payload }, idOf(name)),
    /** Inserts one that waits for its key. */
    wait: (name: string) => {
      const { snapshot, job } = run.made({ runAtMs: RUN_BEGAN_MS }, idOf(name));
      const after = { atMs: 0, boot: "a.1", snapshot, job: { ...job, waiting: "key" } as const };
      run.tell({ kind: "inserted", id: idOf(name), after });
    },
    end: (name: string) =>
      run.move({ state: "completed", finishedAtMs: RUN_BEGAN_MS }, { id: idOf(name) }),
    told: (name: string, outcome: string, payload = "null") =>
      run.tell({
        kind: "keyed",
        gate: THROTTLE,
        sentAtMs: run.time.nowMs,
        payload,
        outcome,
        job: idOf(name),
      }),
    begin: (name: string) => {
      const key = { jobId: idOf(name), attempt: 1, token: name };
      run.tell({ kind: "begun", boot: "a.1", key });
    },
  };
}

Deno.test("unique accepts a job when the previous one has ended, and catches a second that is open", () => {
  const { run, insert, end } = setup(unique, "u");
  insert("1");
  end("1");
  insert("2");
  assert.deepEqual(run.failures, []);
  insert("3");
  assert.equal(run.failures.length, 1);
});

Deno.test("unique accepts one job that waits for the one that holds the key, and catches two that wait", () => {
  const { run, insert, wait, end } = setup(unique, "u");
  insert("1");
  run.failures.length = 0;
  wait("2");
  end("1");
  assert.deepEqual(run.failures, []);
  wait("3");
  assert.match(run.failures[0] ?? "", /waits for its key too/);
});

Deno.test("throttled catches jobs whose due times are closer than the period", async () => {
  const { run, insert, told } = setup(throttled, "t");
  insert("1");
  told("1", "accepted");
  insert("2", { dueMs: 1_000 });
  await run.rest();
  assert.deepEqual(run.failures, []);
  insert("3", { dueMs: 1_999 });
  await run.rest();
  assert.equal(run.failures.length, 1);
});

Deno.test("covered requires that each accepted submission is kept, and a job to run after it", async () => {
  const { run, insert, told, begin } = setup(covered, "t");
  insert("1", { payload: "1" });
  told("1", "accepted", "1");
  begin("1");
  told("1", "kept", "2");
  await run.rest();
  assert.deepEqual(run.failures, []);
  run.time.nowMs += 10;
  told("1", "merged", "3");
  assert.equal(run.failures.length, 1, "no commit has it");
  await run.rest();
  assert.equal(run.failures.length, 2, "nothing ran after it");
});
