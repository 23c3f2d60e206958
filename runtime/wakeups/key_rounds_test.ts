/**
 * The near window with many more keys than it holds. No test lets time pass or makes a rescan, unless it says so.
 * @module
 */
import assert from "node:assert/strict";
import { baseLane, type DueEntry, subLaneName } from "../snapshot.ts";
import { dueEntry, DueModel, firstOnly } from "../testing/due_model.ts";
import { fc } from "../testing/fast_check.ts";
import { NearWindow } from "./near_window.ts";
import type { WindowEvent, WindowRead } from "./window_events.ts";

const NOW_MS = 1_000_000;
const BOUNDS = {
  futureMax: 8,
  laneReadyMax: 4,
  queueReadyMax: 8,
  lanesMax: 8,
  parkedMax: 999,
  pageMax: 4,
};

function setup(bounds = BOUNDS) {
  const model = new DueModel(bounds.laneReadyMax);
  const [blocked, paused, away] = [new Set<string>(), new Set<string>(), new Set(["away"])];
  const [reads, warned]: [WindowRead[], string[]] = [[], []];
  const window = new NearWindow(NOW_MS, bounds, {
    poolOf: (lane) => away.has(subLaneName(lane) ?? "") ? "nobody" : "all",
    isPaused: (lane) => paused.has(subLaneName(lane) ?? "") || paused.has(baseLane(lane)),
    tooManyBlocked: (queue) => void warned.push(queue),
  });
  const clock = { nowMs: NOW_MS };
  const feed = (event: WindowEvent) => {
    const open = [
      ...window.step(event, clock.nowMs),
      ...window.step({ kind: "tick" }, clock.nowMs),
    ];
    for (const read of open) {
      assert.ok(reads.push(read) < 100_000, "the window reads in circles");
      open.push(...window.step(model.answer(read, clock.nowMs), clock.nowMs));
    }
  };
  let made = 0;
  const store = (lane: string, rank = 0) => {
    const entry = dueEntry(`j${made}`, made++, { lane, rank });
    model.put(entry);
    return entry;
  };
  const announce = (lane: string, rank = 0) =>
    feed({ kind: "scheduled", entry: store(lane, rank) });
  const reserve = firstOnly(({ lane }) => blocked.has(baseLane(lane)) ? "no-key" : "held");
  /** One at a time, as long as there is one, or reads bring something. */
  const take = (most = Infinity) => {
    const taken: DueEntry[] = [];
    while (taken.length < most) {
      const before = reads.length;
      const [entry] = window.take(
        clock.nowMs,
        (due) => due.take({ pools: ["all"], count: 1, reserve }),
      );
      if (entry) {
        assert.ok(model.entries.delete(entry.id));
        taken.push(entry);
      }
      feed(entry ? { kind: "woken", id: entry.id } : { kind: "tick" });
      if (!entry && reads.length === before) break;
    }
    return taken;
  };
  const free = (lane: string) => (blocked.delete(lane), feed({ kind: "freed", lane }));
  const rescan = () => (window.markStale(), feed({ kind: "tick" }));
  return {
    clock,
    model,
    window,
    blocked,
    paused,
    away,
    reads,
    warned,
    feed,
    store,
    announce,
    take,
    free,
    rescan,
  };
}

Deno.test("every key has the same turns in a round, for its best entries of all lanes (wakeups.QK2, wakeups.QK3)", () => {
  const { store, take } = setup();
  for (let at = 0; at < 50 * 6; at++) store(`job/a%40low/${at % 50}`);
  for (let at = 0; at < 50 * 2; at++) store(`job/a%40high/${at % 50}`, 9);
  const taken = take();
  assert.equal(taken.length, 400);
  for (const own of Map.groupBy(taken, ({ lane }) => baseLane(lane)).values()) {
    assert.deepEqual(own.map(({ rank }) => rank), [9, 9, 0, 0, 0, 0, 0, 0]);
  }
  assert.equal(new Set(taken.slice(0, 100).map(({ lane }) => baseLane(lane))).size, 50);
});

Deno.test("a lane that is announced before its key's turn comes with it (wakeups.KR3)", () => {
  const { store, announce, take } = setup();
  for (let key = 10; key < 99; key++) store(`job/a%40low/${key}`);
  take(1);
  for (let key = 98; key >= 30; key--) announce(`job/a%40high/${key}`, 9);
  const byKey = Map.groupBy(take(), ({ lane }) => baseLane(lane));
  for (let key = 30; key < 99; key++) {
    assert.deepEqual(byKey.get(`job/a/${key}`)?.map(({ rank }) => rank), [9, 0]);
  }
});

Deno.test("keys that nobody takes, or that are paused, cost the same however many they are (wakeups.HK1)", () => {
  const readsWith = (keys: number) => {
    const { store, take, paused, reads } = setup();
    paused.add("paused");
    for (const group of ["job/a%40away", "job/b%40away", "job/b%40paused"]) {
      for (let key = 0; key < keys; key++) store(`${group}/${key}`);
    }
    for (let key = 0; key < 30; key++) store(`job/b%40x/${key}`);
    assert.equal(take().length, 30);
    return reads.length;
  };
  assert.equal(readsWith(1_000), readsWith(50));
});

Deno.test("a blocked key makes room, and is read again only when it is freed (wakeups.QK1)", () => {
  const { store, announce, take, blocked, free, reads } = setup();
  for (let key = 0; key < 100; key++) blocked.add(baseLane(store(`job/a%40x/${key}`).lane));
  assert.deepEqual(take(), []);
  reads.length = 0;
  announce("job/a%40y/1");
  announce("job/a%40x/late");
  assert.deepEqual([take().map(({ lane }) => lane), reads], [["job/a%40x/late"], []]);
  free("job/a/1");
  assert.deepEqual(take().map(({ lane }) => lane), ["job/a%40x/1", "job/a%40y/1"]);
});

Deno.test("blocked keys that can't be parked are reported, hold up no new key, and are found after some rescans", () => {
  const { store, announce, take, blocked, free, warned, rescan } = setup({
    ...BOUNDS,
    parkedMax: 10,
  });
  for (let key = 0; key < 100; key++) blocked.add(store(`job/a/${key}`).lane);
  assert.deepEqual([take(), new Set(warned)], [[], new Set(["job/a"])]);
  announce("job/a/late");
  assert.equal(take().length, 1);
  blocked.forEach(free);
  for (let times = 0; times < 10; times++) rescan();
  assert.equal(take().length, 100);
});

Deno.test("a rescan cuts queues to their shares when their keys have got too many lanes (wakeups.HK1)", () => {
  const { window, announce, rescan, take } = setup();
  for (let at = 0; at < 8 * 4; at++) announce(`job/a%40${at >> 3}/${at % 8}`);
  assert.equal(window.size, 32);
  rescan();
  assert.deepEqual([window.size, take().length], [8, 32]);
});

Deno.test("rescans find a lost announcement without passing another queue's keys (wakeups.KA1)", () => {
  const { store, take, rescan, blocked } = setup();
  for (let key = 0; key < 500; key++) blocked.add(store(`job/a/${key}`).lane);
  take();
  store("job/z/untold");
  rescan();
  assert.deepEqual(take().map(({ lane }) => lane), ["job/z/untold"]);
});

Deno.test("whatever is announced, blocked, paused or regrouped, every entry that is allowed is taken (wakeups.QK1)", async () => {
  const step = fc.record({
    act: fc.constantFrom(
      ...Array(6).fill("announce"),
      "take",
      "block",
      "block",
      "free",
      "pause",
      "pause a key",
      "pause a key",
      "regroup",
      "gain",
    ),
    queue: fc.constantFrom("a", "b"),
    name: fc.constantFrom("x", "y", "z"),
    key: fc.nat(25),
  });
  const flip = (set: Set<string>, name: string) => set.delete(name) || set.add(name);
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 250, size: "max" }), (steps) => {
      const { model, store, announce, take, blocked, paused, away, free, feed } = setup();
      for (const { act, queue, name, key } of steps) {
        const lane = `job/${queue}%40${name}/${key}`;
        if (act === "announce") announce(lane, key % 2);
        if (act === "take") take(key % 4);
        if (act === "block") blocked.add(baseLane(lane));
        if (act === "free") free(baseLane(lane));
        if (act === "pause" && flip(paused, name)) feed({ kind: "limits-changed" });
        if (act === "pause a key" && flip(paused, baseLane(lane))) {
          feed({ kind: "limits-changed", keys: [lane] });
        }
        if (act === "regroup" && flip(away, name)) feed({ kind: "regrouped" });
        if (act === "gain" && store(lane)) feed({ kind: "gained" });
      }
      take();
      const isAllowed = ({ lane }: DueEntry) =>
        !blocked.union(paused).has(baseLane(lane)) && !paused.union(away).has(subLaneName(lane)!);
      assert.deepEqual(model.due(NOW_MS).filter(isAllowed), []);
      blocked.forEach(free);
      take();
      assert.deepEqual(model.due(NOW_MS).filter(isAllowed), []);
      for (const name of paused) if (name.includes("/")) paused.delete(name);
      feed({ kind: "limits-changed" });
      take();
      assert.deepEqual(model.due(NOW_MS).filter(isAllowed), []);
    }),
    { numRuns: 300 },
  );
});

Deno.test("a stream of new keys with ascending names starves no other key (wakeups.KR2)", () => {
  const { model, clock, feed, store, take } = setup();
  const order = (at: number) => {
    const entry = dueEntry(`order-${at}`, clock.nowMs += 100, {
      lane: `job/a/order-${1_000 + at}`,
    });
    model.put(entry);
    feed({ kind: "scheduled", entry });
  };
  for (let at = 0; at < 6; at++) ["job/a/acme", "job/a/zebra"].forEach((lane) => store(lane));
  for (let at = 0; at < 400; at++) {
    order(at);
    if (at > 60) assert.equal(take(1).length, 1);
  }
  assert.deepEqual(model.due(clock.nowMs).filter(({ id }) => !id.startsWith("order")), []);
});

Deno.test("a handler that is resumed joins the round under way", () => {
  const { store, take, paused, feed } = setup();
  paused.add("high");
  for (let key = 10; key < 99; key++) store(`job/a%40low/${key}`);
  store("job/a%40high/90", 9);
  take(5);
  paused.clear();
  feed({ kind: "limits-changed" });
  assert.deepEqual(take().filter(({ lane }) => lane.endsWith("/90")).map(({ rank }) => rank), [
    9,
    0,
  ]);
});

Deno.test("the end of a key's pause frees that key, and reads no other parked one (wakeups.L9)", () => {
  const { announce, take, blocked, paused, reads, feed } = setup();
  const lanes = Array.from({ length: 30 }, (_, key) => `job/a/${key}`);
  for (const lane of lanes) {
    blocked.add(lane);
    announce(lane);
  }
  assert.deepEqual(take(), []);
  // The slots refuse a paused key before the window hears of its pause.
  for (const lane of lanes) {
    reads.length = 0;
    paused.add(lane);
    feed({ kind: "limits-changed", keys: [lane] });
    assert.deepEqual(take(), []);
    paused.delete(lane);
    blocked.delete(lane);
    feed({ kind: "limits-changed", keys: [lane] });
    assert.deepEqual(take().map((entry) => entry.lane), [lane]);
    assert.deepEqual(new Set(JSON.stringify(reads).match(/job\/a\/\d+/g)), new Set([lane]));
  }
});

Deno.test("resumed keys are found even if there were too many to remember (wakeups.L9)", () => {
  const { store, take, paused, feed } = setup({ ...BOUNDS, parkedMax: 3 });
  for (let key = 0; key < 30; key++) paused.add(store(`job/a/${key}`).lane);
  assert.deepEqual(take(), []);
  paused.clear();
  feed({ kind: "limits-changed" });
  assert.equal(take().length, 30);
});

Deno.test("one rescan finds any number of keys whose announcements were lost (wakeups.KA2)", () => {
  const { store, take, rescan } = setup();
  take();
  for (let key = 0; key < 100; key++) store(`job/a/${key}`);
  rescan();
  assert.equal(take().length, 100);
});

Deno.test("overdue() leaves out the keys of a queue while that is being emptied fast", () => {
  const { window, store, take } = setup();
  for (let key = 0; key < 6; key++) store(`job/a/${key}`);
  store("job/b%40away/0");
  take(5);
  const overdue = (afterMs: number) =>
    window.overdue({ dueBeforeMs: NOW_MS + afterMs, limit: 4 }).map(({ lane }) => lane);
  assert.deepEqual([overdue(1), overdue(60_000)], [["job/b%40away/0"], ["job/a/5"]]);
});

Deno.test("keys enter a large room in groups, and none is left behind (wakeups.QK4)", () => {
  const { store, take, reads } = setup({
    ...BOUNDS,
    lanesMax: 256,
    queueReadyMax: 1_024,
    pageMax: 64,
  });
  for (let key = 0; key < 2_000; key++) store(`job/a%40x/${key}`);
  take(1);
  const withReads = Array.from({ length: 999 }).filter(() => {
    reads.length = 0;
    assert.equal(take(1).length, 1);
    return reads.length > 0;
  });
  assert.ok(withReads.length <= 250, `${withReads.length} takes have led to reads`);
  assert.equal(take().length, 1_000);
});
