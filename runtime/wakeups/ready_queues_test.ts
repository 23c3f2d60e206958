import assert from "node:assert/strict";
import { fc } from "../testing/fast_check.ts";
import { KEYED_READS_MAX, LANE_READS_MAX } from "../limits.ts";
import type { DueEntry } from "../snapshot.ts";
import { dueEntry, firstOnly } from "../testing/due_model.ts";
import type { AdmissionResult, NoRoom, Run } from "./wake_admission.ts";
import { ReadyQueues } from "./ready_queues.ts";
import type { LanePart, WindowRead } from "./window_events.ts";

const BOUNDS = {
  futureMax: 9,
  laneReadyMax: 4,
  queueReadyMax: 8,
  lanesMax: 6,
  parkedMax: 9,
  pageMax: 4,
};

function partsOf(reads: readonly WindowRead[]): LanePart[] {
  return reads.flatMap((read) =>
    read.kind === "read-keyed" ? read.lanes : read.kind === "read-lane" ? [read] : []
  );
}

function setup(bounds = BOUNDS) {
  const left: string[] = [];
  const paused = new Set<string>();
  const lines = new ReadyQueues<DueEntry>({
    bounds,
    poolOf: () => "all",
    isPaused: (lane) => paused.has(lane),
    isLive: () => true,
    tooManyBlocked: () => {},
    left: ({ id }) => void left.push(id),
  });
  let made = 0;
  const announce = (lane: string, count = 1) => {
    for (let at = 0; at < count; at++) {
      lines.offer(dueEntry(`${lane}#${made}`, made++, { lane }), { scanned: false });
    }
  };
  /** Lanes of the taken entries. */
  const takeRuns = (count: number, reserve: (run: Run) => number | NoRoom, perSecond = 0) => {
    const lanes: string[] = [];
    const taken = ({ lane }: DueEntry) => lanes.push(lane);
    lines.due({ untilMs: Infinity, early: () => {}, taken, perSecond })
      .take({ pools: ["all"], count, reserve });
    return lanes;
  };
  const take = (count: number, room: (lane: string) => AdmissionResult = () => "held") =>
    takeRuns(count, firstOnly(({ lane }) => room(lane)));
  return { lines, left, paused, announce, take, takeRuns };
}

Deno.test("take() gives queues turns, and the lanes within each queue (wakeups.L1)", () => {
  const { announce, take } = setup();
  announce("job/a/x", 4);
  announce("job/a/y", 2);
  announce("job/b", 3);
  assert.deepEqual(take(4), ["job/a/x", "job/b", "job/a/y", "job/b"]);
  assert.deepEqual(take(9), ["job/a/x", "job/b", "job/a/y", "job/a/x", "job/a/x"]);
});

Deno.test("a busy key does not make a rare one wait for more than its turn (wakeups.L1)", () => {
  const { announce, take } = setup({ ...BOUNDS, laneReadyMax: 100, queueReadyMax: 200 });
  announce("job/a/busy", 50);
  assert.deepEqual(take(3), Array(3).fill("job/a/busy"));
  announce("job/a/rare");
  assert.ok(take(2).includes("job/a/rare"));
});

Deno.test("a key without capacity is blocked until its capacity is freed (wakeups.L2)", () => {
  const { lines, announce, take } = setup();
  announce("job/a/full", 2);
  announce("job/a/free", 2);
  const asked: string[] = [];
  const room = (lane: string): AdmissionResult => {
    asked.push(lane);
    return lane === "job/a/full" ? "no-key" : "held";
  };
  assert.deepEqual(take(1, room), ["job/a/free"]);
  announce("job/a/full");
  assert.deepEqual(take(9, room), ["job/a/free"]);
  assert.equal(asked.filter((lane) => lane === "job/a/full").length, 1);
  lines.capacityFreed("job/a/full");
  assert.deepEqual(take(1), ["job/a/full"]);
  take(1, () => "no-key");
  lines.retryAll();
  assert.deepEqual(take(1), ["job/a/full"], "its limit has changed");
});

Deno.test("paused lanes are neither held nor read, and leave the others their share (wakeups.L9)", () => {
  const { lines, left, paused, announce, take } = setup({ ...BOUNDS, parkedMax: 99 });
  const names = Array.from({ length: 20 }, (_, at) => `job/a/${at}`);
  announce("job/a/0");
  for (const name of names) paused.add(name);
  assert.equal(lines.reviewPauses(), false);
  for (const name of names) announce(name);
  assert.deepEqual([left.length, take(9)], [21, []]);
  lines.lanesFound([...names, "job/a/free"]);
  assert.deepEqual(partsOf(lines.reads(0)), [{ lane: "job/a/free", most: BOUNDS.laneReadyMax }]);
  paused.delete("job/a/7");
  assert.deepEqual([lines.reviewPauses(), names.filter((name) => lines.holds(name))], [false, [
    "job/a/7",
  ]]);
  paused.add("job/b");
  announce("job/b");
  paused.clear();
  assert.deepEqual([lines.reviewPauses(), lines.reviewPauses()], [true, false]);
});

Deno.test("a queue without capacity delays no other, and keeps its turn", () => {
  const { lines, announce, take } = setup();
  announce("job/a/x");
  announce("job/b");
  assert.deepEqual(take(9, (lane) => lane === "job/b" ? "held" : "no-queue"), ["job/b"]);
  announce("job/b");
  lines.capacityFreed("job/a");
  assert.deepEqual(take(9), ["job/a/x", "job/b"]);
});

Deno.test("reads() begins no more reads than are answered (wakeups.L4)", () => {
  const { lines } = setup({ ...BOUNDS, lanesMax: 99 });
  const names = Array.from({ length: LANE_READS_MAX + 3 }, (_, at) => `job/${at}`);
  lines.lanesFound(names);
  const first = partsOf(lines.reads(0)).map(({ lane }) => lane);
  assert.deepEqual(first, names.slice(0, LANE_READS_MAX));
  assert.deepEqual(lines.reads(0), []);
  assert.ok(!lines.keepsUp);
  lines.scanDone(first[0]!, { last: undefined, whole: true });
  lines.scanFailed(first[1]!);
  assert.deepEqual(
    partsOf(lines.reads(0)).map(({ lane }) => lane),
    names.slice(LANE_READS_MAX, -1),
  );
  for (const lane of first.slice(2)) lines.scanDone(lane, { last: undefined, whole: true });
  assert.deepEqual(partsOf(lines.reads(0)).map(({ lane }) => lane), [names.at(-1), first[1]]);
  assert.ok(lines.keepsUp);
});

Deno.test("a queue's lanes share its bound; entries that do not fit are left to the store (wakeups.L3, wakeups.R4)", () => {
  const { left, announce } = setup({ ...BOUNDS, lanesMax: 99 });
  for (let key = 0; key < 8; key++) announce(`job/a/${key}`, 40);
  assert.ok(8 * 40 - left.length <= 8 * 2 * 2, `${left.length} were left`);
});

Deno.test("reads() goes on from where a lane was cut, and begins a stale lane from its start (wakeups.R2)", () => {
  const { lines, announce, take } = setup();
  announce("job/a", 9);
  assert.equal(take(9).length, 4);
  const readFrom = () => partsOf(lines.reads(0)).map(({ from }) => from?.wakeAtMs);
  assert.deepEqual(readFrom(), [4]);
  lines.scanDone("job/a", { last: dueEntry("last", 6, { lane: "job/a" }), whole: false });
  assert.deepEqual(readFrom(), [6]);
  lines.scanDone("job/a", { last: dueEntry("last", 7, { lane: "job/a" }), whole: false });
  lines.lanesFound(["job/a"]);
  assert.deepEqual(readFrom(), [undefined]);
});

Deno.test("one read is for many lanes with keys, and for each queue's first (wakeups.L4)", () => {
  const { lines } = setup({ ...BOUNDS, lanesMax: 99 });
  lines.lanesFound([...Array.from({ length: 50 }, (_, at) => `job/a/${at}`), "job/b/0"]);
  const reads = lines.reads(0);
  assert.deepEqual(partsOf(reads.slice(0, 1)).map(({ lane }) => lane), [
    "job/a/0",
    "job/a/1",
    "job/b/0",
    "job/a/2",
  ]);
  assert.deepEqual([reads.length, lines.reads(0)], [KEYED_READS_MAX, []]);
  lines.keyedReadEnded();
  assert.equal(partsOf(lines.reads(0)).length, BOUNDS.pageMax);
});

Deno.test("the keys of a paused queue don't keep those of another out of memory (wakeups.L3)", () => {
  const { announce, take } = setup({ ...BOUNDS, lanesMax: 1_024 });
  for (let key = 0; key < 2_000; key++) announce(`job/paused/${key}`);
  for (let key = 0; key < 200; key++) announce(`job/b/${key}`, 2);
  assert.equal(take(999, (lane) => lane.startsWith("job/b/") ? "held" : "no-queue").length, 400);
});

Deno.test("a rescan reads a lane that is at its limit, whose best entry may not have been announced", () => {
  const { lines, announce, take } = setup();
  announce("job/a");
  take(1, () => "no-queue");
  lines.lanesFound(["job/a"], { isRoutine: true });
  assert.equal(lines.reads(0).length, 1);
});

Deno.test("turns are always fair among lanes with capacity (wakeups.L1)", async () => {
  const names = ["job/a", "job/a/x", "job/a/y", "job/b/x", "job/b/z", "job/c"];
  const step = fc.oneof(
    fc.record({ kind: fc.constant("tell" as const), lane: fc.constantFrom(...names) }),
    fc.record({ kind: fc.constant("take" as const), full: fc.constantFrom(...names, "") }),
    fc.record({ kind: fc.constant("open" as const), lane: fc.constantFrom(...names) }),
  );
  await fc.assert(fc.property(fc.array(step, { maxLength: 120, size: "max" }), (steps) => {
    const { lines, announce, take } = setup({
      ...BOUNDS,
      laneReadyMax: 999,
      queueReadyMax: 9_999,
      lanesMax: 9,
    });
    const waiting = new Map(names.map((name) => [name, 0]));
    /** How often others of its queue went since a lane that could have gone did, or came. */
    const passed = new Map(names.map((name) => [name, 0]));
    const shut = new Set<string>();
    for (const step of steps) {
      if (step.kind === "tell") {
        if (waiting.get(step.lane) === 0) passed.set(step.lane, 0);
        waiting.set(step.lane, waiting.get(step.lane)! + 1);
        announce(step.lane);
      } else if (step.kind === "open") {
        lines.capacityFreed(step.lane);
        if (shut.delete(step.lane)) passed.set(step.lane, 0);
      } else {
        const [taken] = take(1, (lane) => {
          if (lane !== step.full) return "held";
          if (lane.split("/").length < 3) return "no-queue";
          shut.add(lane);
          return "no-key";
        });
        if (taken === undefined) continue;
        waiting.set(taken, waiting.get(taken)! - 1);
        passed.set(taken, 0);
        const line = taken.split("/")[1];
        for (const name of names) {
          const could = waiting.get(name)! > 0 && !shut.has(name) && name !== step.full;
          if (name === taken || name.split("/")[1] !== line || !could) continue;
          passed.set(name, passed.get(name)! + 1);
          assert.ok(passed.get(name)! <= names.length, `${name} was passed over`);
        }
      }
    }
    lines.retryAll();
    const left = [...waiting.values()].reduce((sum, count) => sum + count, 0);
    assert.equal(take(999).length, left);
  }));
});

Deno.test("a short queue doesn't wait for a round of long ones, which all go on (wakeups.L5)", () => {
  const { announce, take } = setup({ ...BOUNDS, laneReadyMax: 100, queueReadyMax: 100 });
  for (let at = 0; at < 200; at++) announce(`job/${at}`, 50);
  assert.deepEqual(take(1), ["job/0"]);
  announce("job/paused");
  announce("job/small", 3);
  assert.deepEqual(take(9, () => "no-slot"), []);
  const room = (lane: string) => lane === "job/paused" ? "no-queue" : "held";
  assert.deepEqual(
    [1, 1, 5].flatMap((count) => take(count, room)),
    ["job/small", "job/1", "job/small", "job/2", "job/small", "job/3", "job/4"],
  );
  assert.equal(new Set(take(200, room)).size, 200);
});

Deno.test("while the shared slots are taken, one queue asks for all, and each keeps its place", () => {
  const { announce, take } = setup();
  for (const lane of ["job/a", "job/b", "job/c"]) announce(lane);
  const asked: string[] = [];
  take(9, (lane) => (asked.push(lane), "no-slot"));
  assert.deepEqual(asked, ["job/a"]);
  assert.deepEqual(take(9), ["job/a", "job/b", "job/c"]);
});

Deno.test("a lane and its sub-lanes have one turn, for the oldest entry among them (wakeups.L6)", () => {
  const { announce, take } = setup();
  announce("job/a%40x", 2);
  announce("job/a");
  announce("job/a%40y");
  announce("job/b", 3);
  assert.deepEqual(take(9), [
    "job/a%40x",
    "job/b",
    "job/a%40x",
    "job/b",
    "job/a",
    "job/b",
    "job/a%40y",
  ]);
});

Deno.test("a lane waits while its sub-lane is being read, and goes on if that was empty (wakeups.L6)", () => {
  const { lines, announce, take } = setup();
  announce("job/a");
  lines.lanesFound(["job/a%40x"]);
  assert.deepEqual(partsOf(lines.reads(0)).map(({ lane }) => lane), ["job/a%40x"]);
  assert.deepEqual(take(9), []);
  lines.scanDone("job/a%40x", { last: undefined, whole: true });
  lines.reads(0);
  assert.deepEqual(take(9), ["job/a"]);
});

Deno.test("a routine look at a sub-lane holds up no other (wakeups.L6)", () => {
  const { lines, announce, take } = setup();
  announce("job/a");
  lines.lanesFound(["job/a%40x"], { isRoutine: true });
  assert.deepEqual([lines.reads(0).length, take(9)], [1, ["job/a"]]);
});

Deno.test("many queues that take turns fast give runs, and each gets the same (wakeups.L7)", () => {
  const bounds = { ...BOUNDS, laneReadyMax: 100, queueReadyMax: 100 };
  const runsOf = ({ queues, perSecond }: { queues: number; perSecond: number }) => {
    const { takeRuns, announce } = setup(bounds);
    for (let queue = 0; queue < queues; queue++) announce(`job/${queue}`, 100);
    const taken = takeRuns(queues * 8, (run) => run.length, perSecond);
    assert.equal(new Set(taken).size, queues);
    return taken.findIndex((lane) => lane !== taken[0]);
  };
  assert.equal(runsOf({ queues: 100, perSecond: 5_000 }), 8);
  assert.equal(runsOf({ queues: 100, perSecond: 400 }), 4);
  assert.equal(runsOf({ queues: 100, perSecond: 50 }), 1);
  assert.equal(runsOf({ queues: 10, perSecond: 5_000 }), 1);
});

Deno.test("a lane is admitted in runs only while no other waits for its turn (wakeups.L7)", () => {
  const { takeRuns, announce } = setup({ ...BOUNDS, laneReadyMax: 100, queueReadyMax: 100 });
  announce("job/a/k", 9);
  announce("job/a/l", 1);
  announce("job/b", 1);
  const runs: string[] = [];
  const reserve = (
    run: Run,
  ) => (runs.push(`${run[0].lane} ${run.length}`), Math.min(4, run.length));
  assert.equal(takeRuns(10, reserve).length, 10);
  assert.deepEqual(runs.slice(0, 3), ["job/a/k 1", "job/b 1", "job/a/l 1"]);
  assert.deepEqual(runs.slice(3), ["job/a/k 7", "job/a/k 3"]);
});

Deno.test("the more queues have a backlog, the less of each is read (wakeups.L3)", () => {
  const { lines } = setup({ ...BOUNDS, laneReadyMax: 4_096, queueReadyMax: 32_768 });
  lines.lanesFound(Array.from({ length: 512 }, (_, queue) => `job/${queue}`));
  assert.deepEqual(new Set(partsOf(lines.reads(0)).map(({ most }) => most)), new Set([256]));
});
