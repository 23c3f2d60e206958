/**
 * WaitCases: handlers that sleep, wait for signals and call children, and how they are replayed.
 * @module
 */
import assert from "node:assert/strict";
import { type Program, until } from "./program.ts";
import {
  type Action,
  AWKWARD,
  caught,
  CHECKPOINT,
  FAIL,
  FAIL_FIRST,
  type Job,
  outcomes,
  say,
  type Scene,
  step,
  UNTIL_STOPPED,
  value,
} from "./scene.ts";

const HOUR_MS = 3_600_000;

const log = (text: string): Action => ({ op: "log", text });
export const rescued = (...actions: Action[]): Action => ({ op: "rescue", do: actions });
const all = (...of: Action[]): Action => ({ op: "all", of });
const race = (...of: Action[]): Action => ({ op: "race", of });
export const sleep = (ms: number, more = {}): Action => ({
  op: "wait",
  kind: "sleep",
  ms,
  ...more,
});

export function signal(name: string, more = {}): Action {
  return { op: "wait", kind: "signal", signal: name, ...more };
}

export function call(scene: Scene, handler: string, payload: unknown, more = {}): Action {
  const { queue } = scene;
  return { op: "wait", kind: "call", name: scene.name(handler), payload, queue, ...more };
}

function each(scene: Scene, handler: string, items: unknown[], more = {}): Action {
  return { ...call(scene, handler, null, more), kind: "each", items };
}

interface Entry {
  readonly kind: string;
  readonly name: string;
  readonly state: string;
  readonly childId: string;
}

async function entries(scene: Scene, id: string): Promise<Entry[]> {
  return (await scene.api<{ entries: Entry[] }>("GET", `/job/${id}/timeline`)).entries;
}

function firstChild(scene: Scene, id: string): Promise<Entry> {
  const find = async () => (await entries(scene, id)).find(({ kind }) => kind === "call");
  return until(find, () => `a child of ${id}`);
}

/** Waits until the job is suspended, and awaits the waits with these names and no others. */
function suspended(scene: Scene, id: string, ...names: string[]): Promise<Job> {
  return scene.reach(id, (job) => {
    const { waitingFor } = job as Job & { waitingFor?: Entry[] | null };
    assert.notEqual(job.state, "failed", job.error?.message);
    return job.state === "scheduled" && `${waitingFor?.map(({ name }) => name)}` === `${names}`;
  });
}

async function send(scene: Scene, id: string, name: string, body: unknown): Promise<void> {
  await scene.api("POST", `/job/${id}/signal/${name}`, body);
}

function timesSaid(worker: Program, id: string, text: string): number {
  return worker.said(id).filter((line) => line.text === text).length;
}

/** These share one worker, and run at once. */
export const WAIT_CASES: Record<string, (scene: Scene, worker: Program) => Promise<void>> = {
  async "sleeps use no attempt, and repeat neither steps nor log lines"(scene, worker) {
    const id = await scene.script([
      log("one"),
      step("charge", say("charge"), log("two"), value(1)),
      sleep(20),
      log("three"),
      { op: "finally", text: "four", do: [sleep(0, { untilMs: Date.now() + 50 })] },
      sleep(HOUR_MS, { as: "long" }),
      log("five"),
    ]);
    await suspended(scene, id, "long");
    await scene.api("POST", `/job/${id}/run`);
    const job = await scene.ends(id);
    assert.deepEqual(job.result, [[1], "slept", ["slept"], "slept"]);
    assert.deepEqual([job.attempt, timesSaid(worker, id, "charge")], [1, 1]);
    assert.deepEqual(await scene.log(id), ["one", "two", "three", "four", "five"]);
  },

  async "signals are taken once and in order, early or late, or time out"(scene) {
    const id = await scene.script([
      signal("go"),
      signal("vote"),
      signal("vote"),
      signal("vote", { timeoutMs: 30 }),
      signal("last", { timeoutMs: HOUR_MS }),
    ]);
    await send(scene, id, "vote", AWKWARD);
    await send(scene, id, "vote", null);
    await send(scene, id, "go", 1);
    await suspended(scene, id, "last");
    await send(scene, id, "last", 2);
    assert.deepEqual(
      (await scene.ends(id)).result,
      [{ body: 1 }, { body: AWKWARD }, { body: null }, "timed out", { body: 2 }],
    );
  },

  async "a handler that catches everything still waits"(scene, worker) {
    const id = await scene.script([caught(signal("go")), step("after", say("after"))]);
    await suspended(scene, id, "go");
    assert.equal(timesSaid(worker, id, "after"), 0);
    await send(scene, id, "go", 1);
    assert.deepEqual((await scene.ends(id)).result, [[{ body: 1 }], []]);
  },

  async "a child's result is returned, and its error can be caught or fails the parent"(scene) {
    const failing = call(scene, "script", { do: [{ ...FAIL, retryable: false }] });
    const id = await scene.script([call(scene, "echo", AWKWARD), rescued(failing)]);
    const error = { name: "Flaky", message: "try again" };
    assert.deepEqual((await scene.ends(id)).result, [AWKWARD, error]);

    const parent = await scene.ends(await scene.script([failing]), "failed");
    const [child] = await entries(scene, parent.id);
    const { name, details } = parent.error as { name: string; details?: { childId?: string } };
    assert.deepEqual([parent.attempt, name, details?.childId], [1, "Flaky", child!.childId]);
  },

  async "more children at once than one report begins are each created once"(scene) {
    const numbers = Array.from({ length: 45 }, (_, at) => at);
    const id = await scene.script([all(...numbers.map((at) => call(scene, "echo", at)))]);
    assert.deepEqual((await scene.ends(id)).result, [numbers]);
    assert.equal(new Set((await entries(scene, id)).map(({ childId }) => childId)).size, 45);
  },

  async "a race has the same winner in every replay, and its loser takes no signal"(scene) {
    const slow = call(scene, "script", { do: [signal("finish")] }, { as: "slow" });
    const id = await scene.script([
      race(slow, signal("a"), signal("b")),
      signal("go"),
      signal("a"),
    ]);
    await suspended(scene, id, "slow", "a", "b");
    await send(scene, id, "b", "first");
    await suspended(scene, id, "go");
    await send(scene, id, "a", "late");
    const { childId } = (await entries(scene, id)).find(({ name }) => name === "slow")!;
    await send(scene, childId, "finish", null);
    await scene.ends(childId);
    await send(scene, id, "go", null);
    const result = [{ body: "first" }, { body: null }, { body: "late" }];
    assert.deepEqual((await scene.ends(id)).result, result);
  },

  async "a started child runs while its parent is in a step"(scene, worker) {
    const child = call(scene, "script", { do: [value(1)] });
    const id = await scene.script([
      { op: "beside", of: [child], do: [step("work", say("working"), UNTIL_STOPPED)] },
    ]);
    await worker.says(id, "working");
    await scene.ends((await firstChild(scene, id)).childId);
    await scene.api("DELETE", `/job/${id}`);
    await worker.says(id, "stopped");
  },

  async "a detached child that nobody awaits is created, and outlives its parent"(scene) {
    const child = call(scene, "script", { do: [signal("go")] }, { detached: true, op: "start" });
    const id = await scene.script([child]);
    await scene.ends(id);
    const { childId } = await firstChild(scene, id);
    await send(scene, childId, "go", 1);
    await scene.ends(childId);
  },

  async "a fan-out gives every outcome in order, over several pages"(scene) {
    const numbers = Array.from({ length: 260 }, (_, at) => at);
    const scripts = [{ do: [value(1)] }, { do: [{ ...FAIL, retryable: false }] }];
    const id = await scene.script([
      each(scene, "script", scripts, { concurrency: 1 }),
      each(scene, "echo", [], { as: "none" }),
      each(scene, "echo", numbers),
    ]);
    assert.deepEqual((await scene.ends(id)).result, [
      { total: 2, failed: 1, results: [[1], "Flaky"] },
      { total: 0, failed: 0, results: [] },
      { total: 260, failed: 0, results: numbers },
    ]);
  },

  async "maxFailures skips the items without a child, and a repair runs them"(scene) {
    const failing = { do: [{ ...FAIL_FIRST, retryable: false }, value("b")] };
    const items = [{ do: [value("a")] }, failing, { do: [value("c")] }, { do: [value("d")] }];
    const id = await scene.script([
      each(scene, "script", items, { as: "embed", concurrency: 1, maxFailures: 1 }),
      each(scene, "echo", [1], { maxFailures: 1 }),
      each(scene, "echo", [], { as: "none", maxFailures: 1 }),
    ]);
    const whole = (...results: unknown[]) => {
      const total = results.length;
      return { total, completed: total, failed: 0, skipped: 0, indexes: [], results };
    };
    const results = [["a"], "Flaky", "ItemSkipped", "ItemSkipped"];
    assert.deepEqual((await scene.ends(id)).result, [
      { total: 4, completed: 1, failed: 3, skipped: 2, indexes: [2, 3], results },
      whole(1),
      whole(),
    ]);
    await scene.api("POST", `/job/${id}/retry`, { fromStep: "embed", onlyFailed: true });
    assert.deepEqual((await scene.ends(id)).result, [
      whole(["a"], ["b"], ["c"], ["d"]),
      whole(1),
      whole(),
    ]);
  },

  async "maxFailures that the code has got since its fan-out began is warned of"(scene) {
    const items = [{ do: [{ ...FAIL_FIRST, retryable: false }] }];
    const id = await scene.script([
      { ...each(scene, "script", items), attempt: 1 },
      FAIL_FIRST,
      each(scene, "script", items, { maxFailures: 1 }),
      each(scene, "script", items, { as: "new", maxFailures: 1 }),
    ], { retry: { attempts: 2, base: 10 } });
    await scene.ends(id);
    const warnings = (await scene.log(id)).filter((line) => line.includes("with which it began"));
    assert.equal(warnings.length, 1);
    assert.match(warnings[0]!, /ReplayWarning: the fan-out ".*script" has kept the max_?failures/i);
  },

  async "maxFailures skips the children that haven't started"(scene) {
    const queue = `${scene.queue}.unserved`;
    const id = await scene.script([
      each(scene, "echo", [1, 2, 3, 4], { queue, concurrency: 3, maxFailures: 1 }),
    ]);
    const second = await until(async () => {
      const { jobs } = await scene.api<{ jobs: { id: string }[] }>("GET", `/jobs?queue=${queue}`);
      return jobs.find((job) => job.id.endsWith("-1")) ?? false;
    }, () => "the children");
    await scene.api("DELETE", `/job/${encodeURIComponent(second.id)}`);
    const results = ["ItemSkipped", "JobCancelled", "ItemSkipped", "ItemSkipped"];
    assert.deepEqual((await scene.ends(id)).result, [
      { total: 4, completed: 0, failed: 4, skipped: 3, indexes: [0, 2, 3], results },
    ]);
  },

  async "a maxFailures that is out of range fails the job"(scene) {
    for (const maxFailures of [-1, 1_000_001]) {
      const id = await scene.script([each(scene, "echo", [1], { maxFailures })]);
      const job = await scene.ends(id, "failed");
      assert.equal(job.error?.name, "WaitRefusedError");
      assert.match(job.error!.message, /max_?failures must be .*from 1 to 1000000/i);
    }
  },

  async "a step's error that was caught before a wait is replayed, also in a retry"(scene, worker) {
    const id = await scene.script([
      rescued(step("pay", say("pay"), FAIL)),
      step("remind", value("second")),
      sleep(10),
      FAIL_FIRST,
      sleep(10),
    ]);
    const job = await scene.ends(id);
    const error = { name: "Flaky", message: "try again" };
    assert.deepEqual(job.result, [error, ["second"], "slept", "slept"]);
    assert.deepEqual([job.attempt, timesSaid(worker, id, "pay")], [2, 1]);
  },

  async "a wait inside a step or with a wrong argument fails the job, even if caught"(scene) {
    const refused: [Action, RegExp][] = [
      [step("outer", sleep(1)), /inside the step "outer", but a step can't wait/],
      [signal("no spaces"), /name of a signal must be/],
      [sleep(1, { as: "x".repeat(201) }), /1 to 200 characters/],
      [each(scene, "echo", [1], { concurrency: 1_001 }), /concurrency must be/],
      [call(scene, "echo", 1, { queue: "no spaces" }), /queue/],
    ];
    await Promise.all(refused.map(async ([action, message]) => {
      const job = await scene.ends(await scene.script([caught(action), sleep(HOUR_MS)]), "failed");
      assert.deepEqual([job.error?.name, job.attempt], ["WaitRefusedError", 1]);
      assert.match(job.error!.message, message);
    }));
  },
};

/** This starts workers of its own. `other` is a scene of another language. */
export const WAIT_FAULT_CASES: Record<string, (scene: Scene, other: Scene) => Promise<void>> = {
  async "a child runs in another language, which can also continue the parent"(scene, other) {
    const [worker] = await Promise.all([scene.worker(), other.worker()]);
    const id = await scene.script([
      call(other, "script", { do: [sleep(10), value("Grüße 🔑")] }, { as: "child" }),
      call(other, "echo", "ключ 🔑"),
      signal("go"),
    ]);
    await suspended(scene, id, "go");
    worker.signal("SIGTERM");
    await worker.exit();
    await other.worker({ prefix: scene.name(""), queues: [scene.queue] });
    await send(scene, id, "go", 1);
    const result = [["slept", "Grüße 🔑"], "ключ 🔑", { body: 1 }];
    assert.deepEqual((await scene.ends(id)).result, result);
  },
};

/** This has a short lease, so `deadlines_test.ts` runs it. */
export const WAIT_LEASE_CASES: Record<string, (scene: Scene) => Promise<void>> = {
  async "a job goes on after its worker is killed during a wait, and between two"(scene) {
    const settings = { leaseMs: 4_000, concurrency: 1 };
    const first = await scene.worker(settings);
    const id = await scene.script([
      step("before", say("before")),
      signal("go"),
      call(scene, "echo", "child"),
      step("between", CHECKPOINT, say("between"), { ...UNTIL_STOPPED, fresh: true }),
      sleep(10),
    ]);
    await suspended(scene, id, "go");
    first.signal("SIGKILL");
    await first.exit();
    const second = await scene.worker(settings);
    await send(scene, id, "go", 1);
    await second.says(id, "between");
    second.signal("SIGKILL");
    const third = await scene.worker(settings);
    const job = await scene.ends(id);
    assert.deepEqual(job.result, [[], { body: 1 }, "child", [], "slept"]);
    assert.ok(outcomes(job).includes("lost"));
    assert.deepEqual([first, second, third].map((one) => timesSaid(one, id, "before")), [1, 0, 0]);
    assert.equal((await scene.jobs()).length, 2);
  },
};
