import assert from "node:assert/strict";
import type { ActorId } from "../ids.ts";
import { ARM_AHEAD_MS, WINDOW_AHEAD_MS } from "../limits.ts";
import { dueEntry, DueModel, upTo } from "../testing/due_model.ts";
import type { Run } from "./wake_admission.ts";
import { NearWindow } from "./near_window.ts";
import type { WindowEvent, WindowRead } from "./window_events.ts";
import { PLAIN_LANES } from "../testing/wiring.ts";

const NOW_MS = 1_000_000;
const BOUNDS = {
  futureMax: 8,
  laneReadyMax: 4,
  queueReadyMax: 16,
  lanesMax: 8,
  parkedMax: 8,
  pageMax: 8,
};
const OPEN = (run: Run) => run.length;

/** A window over a model of the store; reads wait in `reads` until they are answered. */
function setup() {
  const window = new NearWindow(NOW_MS, BOUNDS, PLAIN_LANES);
  const model = new DueModel(BOUNDS.laneReadyMax);
  const reads: WindowRead[] = [];
  const clock = { nowMs: NOW_MS };
  const feed = (event: WindowEvent) => void reads.push(...window.step(event, clock.nowMs));
  const tick = () => feed({ kind: "tick" });
  const announce = (entry: ReturnType<typeof dueEntry>) => {
    model.put(entry);
    feed({ kind: "scheduled", entry });
  };
  const answerAll = () => {
    for (let rounds = 0; reads.length > 0; rounds++) {
      assert.ok(rounds < 100, "reads without end");
      for (const read of reads.splice(0)) feed(model.answer(read, clock.nowMs));
    }
  };
  /** Takes, starts and settles. */
  const run = (count = 100) => {
    const taken = window.take(clock.nowMs, upTo(count, OPEN));
    for (const { id } of taken) {
      model.entries.delete(id);
      feed({ kind: "unscheduled", id });
      feed({ kind: "woken", id });
    }
    tick();
    return taken.map(({ id }) => String(id));
  };
  const started = () => {
    tick();
    answerAll();
  };
  return { window, model, reads, clock, feed, tick, announce, answerAll, run, started };
}

Deno.test("step() reads the lanes and the time ahead at the start, each once", () => {
  const { reads, tick } = setup();
  tick();
  tick();
  assert.deepEqual(reads, [
    { kind: "read-lanes", after: null },
    { kind: "read-ahead", fromMs: NOW_MS, untilMs: NOW_MS + WINDOW_AHEAD_MS },
  ]);
});

Deno.test("step() keeps the entry of an actor that was to be inserted and exists (wakeups.W1)", () => {
  const { clock, feed, announce, started, run } = setup();
  started();
  announce(dueEntry("there", NOW_MS + 2_000));
  feed({ kind: "inserted", entry: dueEntry("there", NOW_MS) });
  feed({ kind: "inserted", entry: dueEntry("new", NOW_MS) });
  assert.deepEqual(run(), ["new"]);
  clock.nowMs += 2_000;
  assert.deepEqual(run(), ["there"]);
});

Deno.test("take() finds entries that were due before the start, and those that become due (wakeups.W1)", () => {
  const { model, clock, started, run } = setup();
  model.put(dueEntry("old", NOW_MS - 5_000), dueEntry("soon", NOW_MS + 5_000));
  started();
  assert.deepEqual(run(), ["old"]);
  clock.nowMs += 5_000;
  assert.deepEqual(run(), ["soon"]);
});

Deno.test("take() gives no entry before its time less the arming span (wakeups.W2)", () => {
  const { window, announce, clock, run, started } = setup();
  started();
  announce(dueEntry("later", NOW_MS + 1_000));
  assert.equal(window.nextTakeAtMs(), NOW_MS + 1_000 - ARM_AHEAD_MS);
  clock.nowMs = NOW_MS + 1_000 - ARM_AHEAD_MS - 1;
  assert.deepEqual(run(), []);
  clock.nowMs += 1;
  assert.deepEqual(run(), ["later"]);
});

Deno.test("take() gives no entry early when the clock goes back after it became ready (wakeups.W2)", () => {
  const { announce, clock, run, started, tick } = setup();
  started();
  announce(dueEntry("job", NOW_MS + 100));
  clock.nowMs += 100;
  tick();
  clock.nowMs -= 60_000;
  assert.deepEqual(run(), []);
  clock.nowMs += 60_000;
  assert.deepEqual(run(), ["job"]);
});

Deno.test("take() finds entries that a jump of the clock made due beyond the horizon (wakeups.W1)", () => {
  const { model, clock, tick, answerAll, run, started } = setup();
  model.put(dueEntry("tomorrow", NOW_MS + 86_400_000));
  started();
  clock.nowMs += 86_400_000;
  tick();
  answerAll();
  assert.deepEqual(run(), ["tomorrow"]);
});

Deno.test("take() gives an entry once, until its wake-up ended and it is announced again (wakeups.W3)", () => {
  const { window, announce, feed, clock, started } = setup();
  started();
  const take = () => window.take(clock.nowMs, upTo(9, OPEN)).map(({ id }) => id);
  announce(dueEntry("job", NOW_MS));
  assert.deepEqual(take(), ["job"]);
  assert.deepEqual(take(), []);
  announce(dueEntry("job", NOW_MS, { rank: 1 }));
  assert.deepEqual(take(), [], "its wake-up is still under way");
  feed({ kind: "woken", id: "job" as ActorId });
  assert.deepEqual(take(), ["job"]);
});

Deno.test("take() is not delayed by an entry whose wake-up is under way (wakeups.W3)", () => {
  const { window, announce, clock, started } = setup();
  started();
  const take = () => window.take(clock.nowMs, upTo(1, OPEN)).map(({ id }) => id);
  announce(dueEntry("first", NOW_MS - 2));
  assert.deepEqual(take(), ["first"]);
  announce(dueEntry("first", NOW_MS - 2));
  announce(dueEntry("second", NOW_MS - 1));
  assert.deepEqual(take(), ["second"]);
});

Deno.test("take() never gives an unscheduled entry, even while it was being woken", () => {
  const { window, announce, feed, clock, run, started } = setup();
  started();
  announce(dueEntry("gone", NOW_MS));
  feed({ kind: "unscheduled", id: "gone" as ActorId });
  assert.deepEqual(run(), []);
  announce(dueEntry("job", NOW_MS));
  window.take(clock.nowMs, upTo(1, OPEN));
  announce(dueEntry("job", NOW_MS, { rank: 3 }));
  feed({ kind: "unscheduled", id: "job" as ActorId });
  feed({ kind: "woken", id: "job" as ActorId });
  assert.deepEqual(run(), []);
});

Deno.test("take() goes by rank, then wake time, and by turns among lanes (wakeups.R1)", () => {
  const { announce, run, started } = setup();
  started();
  announce(dueEntry("a-low", NOW_MS - 9));
  announce(dueEntry("a-high", NOW_MS - 1, { rank: 9 }));
  announce(dueEntry("b-late", NOW_MS - 1, { lane: "job/b" }));
  announce(dueEntry("b-early", NOW_MS - 2, { lane: "job/b" }));
  assert.deepEqual(run(2).sort(), ["a-high", "b-early"]);
  assert.deepEqual(run(2).sort(), ["a-low", "b-late"]);
});

Deno.test("take() lets no closed lane delay others, however big its backlog", () => {
  const { window, announce, clock, started, model, tick, answerAll } = setup();
  started();
  for (let at = 0; at < 50; at++) {
    announce(dueEntry(`paused-${at}`, NOW_MS, { lane: "job/paused" }));
  }
  announce(dueEntry("open", NOW_MS));
  const notPaused = ([{ lane }]: Run) => lane === "job/paused" ? "no-queue" : 1;
  const taken = window.take(clock.nowMs, upTo(9, notPaused));
  assert.deepEqual(taken.map(({ id }) => id), ["open"]);
  assert.ok(window.size <= 2 * BOUNDS.laneReadyMax, "the rest stays in the store (wakeups.R3)");
  tick();
  answerAll();
  assert.equal(model.entries.size, 51);
});

Deno.test("take() finds all of a backlog that was announced and did not fit (wakeups.W1, wakeups.R4)", () => {
  const { announce, run, answerAll, started } = setup();
  started();
  const ids = Array.from({ length: 50 }, (_, at) => `job-${at}`);
  for (const [at, id] of ids.entries()) announce(dueEntry(id, NOW_MS, { rank: at % 10 }));
  const taken: string[] = [];
  for (let rounds = 0; rounds < 60 && taken.length < ids.length; rounds++) {
    answerAll();
    taken.push(...run(3));
  }
  assert.deepEqual(taken.sort(), ids.sort());
});

Deno.test("step() leaves the far future to the store when there are too many entries, and reads it in time (wakeups.W1, wakeups.W4)", () => {
  const { window, announce, clock, run, answerAll, started, tick } = setup();
  started();
  const ids = Array.from({ length: 60 }, (_, at) => `job-${at}`);
  for (const [at, id] of ids.entries()) announce(dueEntry(id, NOW_MS + 1_000 + at * 100));
  assert.ok(window.size <= 2 * BOUNDS.futureMax);
  const taken: string[] = [];
  for (let rounds = 0; rounds < 90; rounds++) {
    clock.nowMs += 100;
    tick();
    answerAll();
    taken.push(...run());
  }
  assert.deepEqual(taken, ids);
});

Deno.test("step() does not read ahead again and again when one moment holds more than a read (wakeups.W1)", () => {
  const { model, clock, run, answerAll, started, tick } = setup();
  const ids = Array.from({ length: 30 }, (_, at) => `job-${at}`);
  for (const id of ids) model.put(dueEntry(id, NOW_MS + 10_000));
  model.put(dueEntry("after", NOW_MS + 10_500));
  started();
  clock.nowMs += 10_001;
  const taken: string[] = [];
  for (let rounds = 0; rounds < 40; rounds++) {
    tick();
    answerAll();
    taken.push(...run(3));
  }
  assert.deepEqual(taken.sort(), ids.sort());
  clock.nowMs += 500;
  assert.deepEqual(run(), ["after"]);
});

Deno.test("step() reads the time ahead again for gained shards, also when it was just being read (wakeups.W1)", () => {
  const { model, clock, reads, feed, tick, answerAll, run, started } = setup();
  started();
  model.put(dueEntry("theirs", NOW_MS + 10_000));
  feed({ kind: "gained" });
  answerAll();
  clock.nowMs += 10_000;
  assert.deepEqual(run(), ["theirs"]);
  clock.nowMs += WINDOW_AHEAD_MS / 2;
  tick();
  const [underWay] = reads.splice(0);
  assert.equal(underWay?.kind, "read-ahead");
  const answer = model.answer(underWay as WindowRead, clock.nowMs);
  model.put(dueEntry("late", clock.nowMs + 5_000));
  feed({ kind: "gained" });
  feed(answer);
  answerAll();
  clock.nowMs += 5_000;
  assert.deepEqual(run(), ["late"]);
});

Deno.test("step() takes no entry of a lost shard", () => {
  const { model, clock, announce, feed, started, run, window } = setup();
  started();
  for (const id of ["mine", "theirs"]) {
    announce(dueEntry(`${id}-due`, NOW_MS));
    announce(dueEntry(`${id}-soon`, NOW_MS + 1_000));
  }
  for (const id of [...model.entries.keys()]) {
    if (String(id).startsWith("theirs")) model.entries.delete(id);
  }
  feed({ kind: "lost", isLost: (id) => id.startsWith("theirs") });
  assert.equal(window.size, 2);
  assert.deepEqual(run(), ["mine-due"]);
  clock.nowMs += 1_000;
  assert.deepEqual(run(), ["mine-soon"]);
});

Deno.test("step() survives a cut through entries of one moment (wakeups.W1)", () => {
  const { announce, clock, run, answerAll, started, tick } = setup();
  started();
  const ids = Array.from({ length: 40 }, (_, at) => `job-${at}`);
  for (const id of ids) announce(dueEntry(id, NOW_MS + 1_000));
  tick();
  answerAll();
  clock.nowMs += 1_001;
  const taken: string[] = [];
  for (let rounds = 0; rounds < 40; rounds++) {
    tick();
    answerAll();
    taken.push(...run(3));
  }
  assert.deepEqual(taken.sort(), ids.sort());
});

Deno.test("step() prefers an announced change to a read of the time ahead that was under way (wakeups.W6)", () => {
  const { model, reads, announce, feed, tick, clock, run } = setup();
  const moved = dueEntry("moved", NOW_MS + 1_000);
  const gone = dueEntry("gone", NOW_MS + 1_000);
  model.put(moved, gone);
  tick();
  const stale = reads.splice(0).map((read) => model.answer(read, clock.nowMs));
  announce(dueEntry("moved", NOW_MS + 2_000));
  model.entries.delete("gone");
  feed({ kind: "unscheduled", id: gone.id });
  stale.forEach(feed);
  clock.nowMs += 1_000;
  assert.deepEqual(run(), []);
  clock.nowMs += 1_000;
  assert.deepEqual(run(), ["moved"]);
});

Deno.test("step() prefers a newer read to entries from an older one", () => {
  const { model, clock, run, window, answerAll, started, tick } = setup();
  model.put(dueEntry("job", NOW_MS + 59_000));
  started();
  model.put(dueEntry("job", NOW_MS + 61_000));
  clock.nowMs += 31_000;
  tick();
  answerAll();
  assert.equal(window.nextTakeAtMs(), NOW_MS + 61_000 - ARM_AHEAD_MS);
  clock.nowMs += 30_000;
  assert.deepEqual(run(), ["job"]);
});

Deno.test("a stale lane read does not bring back an entry that is held or being woken (wakeups.W3)", () => {
  const { window, model, reads, announce, feed, tick, clock, started } = setup();
  started();
  announce(dueEntry("job", NOW_MS));
  window.markStale();
  tick();
  feed(model.answer(reads.splice(0)[0]!, clock.nowMs));
  const stale = reads.splice(0).map((read) => model.answer(read, clock.nowMs));
  const take = () => window.take(clock.nowMs, upTo(9, OPEN)).map(({ id }) => id);
  assert.deepEqual(take(), ["job"]);
  stale.forEach(feed);
  assert.deepEqual(take(), []);
});

Deno.test("an entry that left the index while its lane was being read is not taken again (wakeups.W6)", () => {
  const { window, model, reads, announce, feed, tick, clock, started, run } = setup();
  started();
  for (const id of ["one", "two"]) announce(dueEntry(id, NOW_MS));
  window.markStale();
  tick();
  feed(model.answer(reads.splice(0)[0]!, clock.nowMs));
  const stale = reads.splice(0).map((read) => model.answer(read, clock.nowMs));
  assert.ok(stale.some((answer) => answer.kind === "lane-read" && answer.entries.length === 2));
  assert.deepEqual(run(), ["one", "two"]);
  stale.forEach(feed);
  assert.deepEqual(run(), []);
});

Deno.test("read-failed makes the window read again", () => {
  const { reads, tick, feed } = setup();
  tick();
  const first = reads.splice(0);
  for (const read of first) feed({ kind: "read-failed", read });
  tick();
  assert.deepEqual(reads.map(({ kind }) => kind).sort(), first.map(({ kind }) => kind).sort());
});

Deno.test("markStale() finds entries that were not announced (wakeups.K1)", () => {
  const { window, model, tick, answerAll, run, started } = setup();
  started();
  model.put(dueEntry("untold", NOW_MS - 1));
  assert.deepEqual(run(), []);
  window.markStale();
  tick();
  answerAll();
  assert.deepEqual(run(), ["untold"]);
});

Deno.test("overdue() returns entries that became due here and wait, once each", () => {
  const { window, announce, tick, clock, started } = setup();
  started();
  announce(dueEntry("at-once", NOW_MS));
  announce(dueEntry("in-time", NOW_MS + 1_000));
  const overdue = () =>
    window.overdue({ dueBeforeMs: clock.nowMs - 500, limit: 9 }).map(({ id }) => id);
  clock.nowMs += 1_400;
  tick();
  assert.deepEqual(overdue(), []);
  clock.nowMs += 200;
  assert.deepEqual(overdue(), ["in-time"]);
  assert.deepEqual(overdue(), []);
});

Deno.test("overdue() returns entries that became due before the node began, once they have waited here", () => {
  const { window, model, clock, started } = setup();
  model.put(dueEntry("missed", NOW_MS - 60_000));
  started();
  const overdue = () =>
    window.overdue({ dueBeforeMs: clock.nowMs - 500, limit: 9 }).map(({ id }) => id);
  assert.deepEqual(overdue(), [], "a backlog that drains quickly costs no further loads");
  clock.nowMs += 600;
  assert.deepEqual(overdue(), ["missed"]);
  assert.deepEqual(overdue(), []);
});

Deno.test("reading goes on from a horizon that time has reached, however much is held beyond it (wakeups.W1)", () => {
  const { reads, feed, tick, announce, clock } = setup();
  tick();
  for (let at = 0; at < BOUNDS.futureMax / 2; at++) {
    announce(dueEntry(`far${at}`, NOW_MS + 20_000 + at));
  }
  reads.length = 0;
  feed({ kind: "lanes-read", after: null, lanes: [], next: null });
  feed({ kind: "ahead-read", entries: [], completeToMs: NOW_MS + 1_000 });
  assert.deepEqual(reads, [], "enough is held, and the horizon is not near");
  clock.nowMs = NOW_MS + 1_000;
  tick();
  assert.deepEqual(reads.map(({ kind }) => kind), ["read-ahead"]);
});

Deno.test("markStale() finds entries that were not announced in any of many lanes, before its page comes (wakeups.K1)", () => {
  const { window, model, announce, tick, answerAll, run, started, clock } = setup();
  for (let key = 0; key < 400; key++) {
    model.put(dueEntry(`far-${key}`, NOW_MS + 1e9, { lane: `job/a/${key}` }));
  }
  announce(dueEntry("early", NOW_MS, { lane: "job/a/5" }));
  started();
  assert.deepEqual(run(), ["early"]);
  clock.nowMs += 1_000;
  model.put(dueEntry("untold", clock.nowMs - 1, { lane: "job/a/99" }));
  window.markStale();
  tick();
  answerAll();
  assert.deepEqual(run(), ["untold"]);
});

/** A window with 2,000 jobs of one lane that were scheduled, and have been due for a second. */
function withBacklog() {
  const window = new NearWindow(NOW_MS, undefined, PLAIN_LANES);
  for (let at = 0; at < 2_000; at++) {
    const entry = { ...dueEntry(`job-${at}`, NOW_MS - 1_000), delayed: true } as const;
    window.step({ kind: "scheduled", entry }, NOW_MS);
  }
  const take = (count: number) => window.take(NOW_MS, upTo(count, OPEN)).map(({ id }) => id);
  return { window, take };
}

Deno.test("overdue() leaves out a lane while it is emptied faster than its actors can be told", () => {
  const { window, take } = withBacklog();
  const overdue = () => window.overdue({ dueBeforeMs: NOW_MS, limit: 100 }).length;
  take(101);
  assert.equal(overdue(), 0);
  take(100);
  assert.equal(overdue(), 100);
});

Deno.test("a rescan glances at a backlog, and reads all of it if it finds something new (wakeups.R5)", () => {
  const window = new NearWindow(NOW_MS, undefined, PLAIN_LANES);
  const model = new DueModel(4_096);
  for (let at = 0; at < 1_000; at++) model.put(dueEntry(`job-${at}`, 2 * at));
  const rescan = () => {
    window.markStale();
    const sizes: number[] = [];
    for (const reads = [...window.step({ kind: "tick" }, NOW_MS)]; reads.length > 0;) {
      const answer = model.answer(reads.shift()!, NOW_MS);
      if (answer.kind === "lane-read") sizes.push(answer.entries.length);
      reads.push(...window.step(answer, NOW_MS));
    }
    return sizes;
  };
  assert.deepEqual([rescan(), rescan()], [[1_000], [64]]);
  model.put(dueEntry("unannounced", 5), dueEntry("far back", 1_501));
  assert.deepEqual(rescan(), [64, 1_002]);
  const taken = window.take(NOW_MS, upTo(2_000, OPEN));
  assert.deepEqual(taken.map(({ id }) => id), model.due(NOW_MS).map(({ id }) => id));
});
