import assert from "node:assert/strict";
import { Fault } from "../fault.ts";
import {
  ARM_AHEAD_MS,
  LARGE_LANE_GLANCE_MAX,
  LARGE_LANE_READY_MAX,
  OVERDUE_AFTER_MS,
  OVERDUE_EVERY_MS,
  STORE_RETRY_MIN_MS,
  WINDOW_RESCAN_MS,
} from "../limits.ts";
import { type DueEntry, LARGE_MARK, subLane } from "../snapshot.ts";
import { dueEntry, DueModel, forAllKinds } from "../testing/due_model.ts";
import { settle, VirtualClock } from "../testing/virtual_clock.ts";
import { BACKLOGS_RESCAN_MAX } from "./lane_pager.ts";
import type { LanePart, WakeEnd, WindowRead } from "./window_events.ts";
import type { WakeAdmission } from "./wake_admission.ts";
import { WakeupsDriver, type WakeupsOptions } from "./wakeups_driver.ts";

/** A driver over a model of the index; its admission control has `room`, its wake-ups end when the test says so. */
function setup(
  { writes = () => undefined, beforeWake }:
    & Partial<Pick<WakeupsOptions, "writes">>
    & Pick<WakeAdmission, "beforeWake"> = {},
) {
  const clock = new VirtualClock();
  const model = new DueModel(100);
  const state = { mayWake: true, room: Infinity, broken: false, reads: [] as WindowRead[] };
  const active = new Set<string>();
  const woken: string[] = [];
  const overdue: string[] = [];
  const ends = new Map<string, (end: WakeEnd) => void>();
  const answer = (read: WindowRead) => {
    state.reads.push(read);
    if (state.broken) return Promise.reject(new Fault("store.x", "unavailable", { message: "-" }));
    return Promise.resolve(model.answer(read, clock.wallMs()));
  };
  const driver = new WakeupsDriver({
    clock,
    store: {
      lanes: async ({ after }) => {
        const event = await answer({ kind: "read-lanes", after });
        return event.kind === "lanes-read" ? event : { lanes: [], next: null };
      },
      dueInLane: async ({ lane, untilMs, limit, from }) => {
        assert.equal(untilMs, clock.wallMs() + ARM_AHEAD_MS);
        const event = await answer({
          kind: "read-lane",
          lane,
          most: limit,
          ...from && { from: { ...dueEntry("known", from.wakeAtMs), rank: from.rank } },
        });
        return event.kind === "lane-read" ? event.entries : [];
      },
      keyedLanes: async ({ group, after, limit }) => {
        const event = await answer({ kind: "read-group", group, after, most: limit });
        assert.ok(event.kind === "group-read");
        return { lanes: event.lanes, next: event.next };
      },
      dueInLanes: async (query) => {
        const lanes = query.lanes.map(({ limit, ...part }) =>
          ({ ...part, most: limit }) as LanePart
        );
        const event = await answer({ kind: "read-keyed", lanes });
        assert.ok(event.kind === "keyed-read");
        return event.answers.map(({ entries }) => entries);
      },
      dueBetween: async ({ fromMs, untilMs }) => {
        const event = await answer({ kind: "read-ahead", fromMs, untilMs });
        assert.ok(event.kind === "ahead-read");
        return event;
      },
    },
    admission: forAllKinds({
      reserve: () => state.room > 0 && state.room-- > 0 ? 1 : "no-slot",
      wakeEnded: () => void state.room++,
      ...beforeWake && { beforeWake },
    }),
    writes,
    tooManyBlocked: () => {},
    mayWake: () => state.mayWake,
    isActive: (id) => active.has(id),
    activeCount: () => active.size,
    wake: (entries, ended) => {
      for (const entry of entries) {
        woken.push(entry.id);
        ends.set(entry.id, (end) => ended(entry, end));
      }
    },
    overdue: (entry) => void overdue.push(entry.id),
  });
  const announce = (entry: DueEntry) => {
    model.put(entry);
    driver.scheduled([entry]);
  };
  /** The wake-up of `id` was committed, or failed. */
  const end = (id: string, options: { committed: boolean } = { committed: true }) => {
    if (options.committed) {
      const entry = model.entries.get(id)!;
      model.entries.delete(id);
      driver.unscheduled([entry.id]);
    }
    ends.get(id)!("handled");
  };
  /** The wake-up of `id` reached no actor. */
  const miss = (id: string) => ends.get(id)!("unreached");
  return { clock, model, state, active, woken, overdue, driver, announce, end, miss };
}

Deno.test("start() wakes actors that are due in the store, and those that become due, on time (wakeups.K1)", async () => {
  const { clock, model, driver, woken } = setup();
  model.put(dueEntry("old", clock.wallMs() - 5), dueEntry("soon", clock.wallMs() + 300));
  driver.start();
  await settle();
  assert.deepEqual(woken, ["old"]);
  await clock.pass(300 - ARM_AHEAD_MS - 1);
  assert.deepEqual(woken, ["old"]);
  await clock.pass(1);
  assert.deepEqual(woken, ["old", "soon"]);
});

Deno.test("scheduled() wakes a due entry within the same turn, many in one pump", async () => {
  const { clock, driver, woken, announce } = setup();
  driver.start();
  await settle();
  for (const id of ["a", "b", "c"]) announce(dueEntry(id, clock.wallMs()));
  assert.deepEqual(woken, []);
  await Promise.resolve();
  assert.deepEqual(woken, ["a", "b", "c"]);
});

Deno.test("a wake-up that ended makes room for the next one (wakeups.K1)", async () => {
  const { clock, driver, woken, announce, end, state } = setup();
  state.room = 1;
  driver.start();
  await settle();
  for (const id of ["a", "b"]) announce(dueEntry(id, clock.wallMs()));
  await settle();
  assert.deepEqual(woken, ["a"]);
  end("a");
  await settle();
  assert.deepEqual(woken, ["a", "b"]);
});

Deno.test("a failed wake-up is repeated by the rescan (wakeups.K1)", async () => {
  const { clock, driver, woken, announce, end } = setup();
  driver.start();
  await settle();
  announce(dueEntry("a", clock.wallMs()));
  await settle();
  end("a", { committed: false });
  await clock.pass(WINDOW_RESCAN_MS - 1);
  assert.deepEqual(woken, ["a"]);
  await clock.pass(1);
  assert.deepEqual(woken, ["a", "a"]);
});

Deno.test("an entry announced again during its wake-up delays no other, and is woken once more (wakeups.W3)", async () => {
  const { clock, driver, woken, announce, end } = setup();
  driver.start();
  await settle();
  announce(dueEntry("a", clock.wallMs()));
  await settle();
  announce(dueEntry("a", clock.wallMs(), { rank: 9 }));
  announce(dueEntry("b", clock.wallMs()));
  await settle();
  assert.deepEqual(woken, ["a", "b"]);
  end("a", { committed: false });
  await settle();
  assert.deepEqual(woken, ["a", "b", "a"]);
});

Deno.test("nothing is woken while the node may not; then waiting actors are, by the rescan (system.N1, wakeups.K1)", async () => {
  const { clock, driver, woken, announce, state } = setup();
  driver.start();
  await settle();
  state.mayWake = false;
  announce(dueEntry("a", clock.wallMs()));
  await clock.pass(500);
  assert.deepEqual(woken, []);
  state.mayWake = true;
  await clock.pass(WINDOW_RESCAN_MS);
  assert.deepEqual(woken, ["a"]);
});

Deno.test("entries that were not announced are found by the rescan (wakeups.K1)", async () => {
  const { clock, model, driver, woken } = setup();
  driver.start();
  await settle();
  model.put(dueEntry("untold", clock.wallMs()));
  await clock.pass(WINDOW_RESCAN_MS);
  assert.deepEqual(woken, ["untold"]);
});

Deno.test("reads that fail are repeated after a pause (wakeups.K1)", async () => {
  const { clock, model, driver, woken, state } = setup();
  model.put(dueEntry("old", clock.wallMs()));
  state.broken = true;
  driver.start();
  await clock.pass(STORE_RETRY_MIN_MS - 1);
  assert.equal(state.reads.length, 2);
  state.broken = false;
  await clock.pass(1);
  assert.deepEqual(woken, ["old"]);
});

Deno.test("a lane's read is ignored for actors in memory, whose state is newer", async () => {
  const { clock, model, driver, woken, active } = setup();
  active.add("busy");
  model.put(dueEntry("busy", clock.wallMs() - 5));
  driver.start();
  await settle();
  assert.deepEqual(woken, []);
  active.clear();
  await clock.pass(WINDOW_RESCAN_MS);
  assert.deepEqual(woken, ["busy"]);
});

Deno.test("an actor in memory in a read of the time ahead is woken on time", async () => {
  const { clock, model, driver, woken, active } = setup();
  active.add("later");
  model.put(dueEntry("later", clock.wallMs() + 300));
  driver.start();
  await settle();
  active.clear();
  await clock.pass(300);
  assert.deepEqual(woken, ["later"]);
});

Deno.test("a clock that goes forward makes the next pump soon, one that goes back wakes no actor early (wakeups.K1, wakeups.W2)", async () => {
  const { clock, driver, woken, announce } = setup();
  driver.start();
  await settle();
  announce(dueEntry("a", clock.wallMs() + 30_000));
  announce(dueEntry("b", clock.wallMs() + 50_000));
  await settle();
  clock.jumpWall(30_000);
  await clock.pass(WINDOW_RESCAN_MS);
  assert.deepEqual(woken, ["a"]);
  clock.jumpWall(-30_000);
  await clock.pass(40_000);
  assert.deepEqual(woken, ["a"]);
  await clock.pass(10_000);
  assert.deepEqual(woken, ["a", "b"]);
});

Deno.test("an actor that a wake-up did not reach is left alone until the rescan, whatever is read meanwhile (wakeups.K2)", async () => {
  const { clock, driver, woken, announce, miss } = setup();
  driver.start();
  await settle();
  announce(dueEntry("a", clock.wallMs()));
  await settle();
  miss("a");
  await clock.pass(WINDOW_RESCAN_MS - 1);
  assert.deepEqual(woken, ["a"]);
  driver.rescan();
  await settle();
  assert.deepEqual(woken, ["a", "a"]);
});

Deno.test("actors that became due without capacity are notified once", async () => {
  const { clock, driver, overdue, announce, state } = setup();
  state.room = 0;
  driver.start();
  await settle();
  announce(dueEntry("a", clock.wallMs() + 100));
  await clock.pass(100 + OVERDUE_AFTER_MS + OVERDUE_EVERY_MS);
  assert.deepEqual(overdue, ["a"]);
  await clock.pass(2_000);
  assert.deepEqual(overdue, ["a"]);
});

Deno.test("a big backlog is woken in several turns, all of it", async () => {
  const { clock, driver, woken, announce } = setup();
  driver.start();
  await settle();
  for (let at = 0; at < 1_200; at++) announce(dueEntry(`j${at}`, clock.wallMs()));
  await settle();
  assert.equal(woken.length, 128);
  await clock.pass(0);
  assert.equal(new Set(woken).size, 1_200);
});

Deno.test("close() wakes nothing more and leaves no timer", async () => {
  const { clock, driver, woken, announce } = setup();
  driver.start();
  await settle();
  announce(dueEntry("a", clock.wallMs() + 10_000));
  driver.close();
  driver.close();
  announce(dueEntry("b", clock.wallMs()));
  await clock.pass(20_000);
  assert.deepEqual(woken, []);
  assert.equal(clock.timers, 0);
});

Deno.test("rescans read backlogs in turn, other queues at once, and all for new shards (wakeups.LR3)", async () => {
  const { clock, model, driver, state } = setup();
  const lanes = Array.from({ length: 3 * BACKLOGS_RESCAN_MAX }, (_, at) => `job/q${at}`);
  const putInAll = (id: string) =>
    model.put(...lanes.map((lane, at) => dueEntry(`${id}${at}`, clock.wallMs() - 5, { lane })));
  state.room = 0;
  putInAll("first");
  driver.start();
  await settle();
  putInAll("untold");
  await clock.pass(WINDOW_RESCAN_MS);
  assert.equal(driver.size, lanes.length + BACKLOGS_RESCAN_MAX);
  await clock.pass(2 * WINDOW_RESCAN_MS);
  assert.equal(driver.size, model.entries.size);
  model.put(dueEntry("alone", clock.wallMs(), { lane: "job/idle" }));
  await clock.pass(WINDOW_RESCAN_MS);
  assert.equal(driver.size, model.entries.size);
  putInAll("gained");
  driver.gained();
  await settle();
  assert.equal(driver.size, model.entries.size);
});

Deno.test("a node that is alone reads rarely while idle, and every second while a wake-up fails (wakeups.K3)", async () => {
  const { clock, model, state, driver, woken, miss } = setup({ writes: () => 0 });
  driver.start();
  await clock.pass(10 * WINDOW_RESCAN_MS);
  state.reads.length = 0;
  model.put(dueEntry("unannounced", clock.wallMs()));
  await clock.pass(9 * WINDOW_RESCAN_MS);
  assert.deepEqual([driver.isIdle, state.reads], [true, []]);
  await clock.pass(WINDOW_RESCAN_MS);
  assert.equal(woken.length, 1);
  for (let times = 2; times <= 6; times++) {
    miss("unannounced");
    await clock.pass(WINDOW_RESCAN_MS);
    assert.equal(woken.length, times);
  }
});

Deno.test("many lanes with keys are listed rarely while none of their actors is woken (wakeups.K4)", async () => {
  const { clock, model, state, driver, woken, end } = setup();
  for (let at = 0; at < 300; at++) {
    model.put(dueEntry(`job-${at}`, clock.wallMs() - 60_000, { lane: `job/a/key-${at}` }));
  }
  const pagesIn = async (rescans: number) => {
    state.reads.length = 0;
    await clock.pass(rescans * WINDOW_RESCAN_MS);
    return state.reads.filter((read) => read.kind === "read-lanes" && read.after !== null).length;
  };
  state.room = 1;
  driver.start();
  await pagesIn(1);
  assert.equal(await pagesIn(30), 3);
  end(woken[0]!);
  assert.equal(await pagesIn(1), 1);
});

Deno.test("an entry whose wake-up was put off keeps its place among those of equal time", async () => {
  let asked = 0;
  const { clock, state, driver, woken, announce, end } = setup({
    beforeWake: () => Promise.resolve(++asked === 1 ? "again" : "wake"),
  });
  state.room = 1;
  driver.start();
  await settle();
  for (const id of ["z", "b", "a"]) announce(dueEntry(id, clock.wallMs()));
  for (const id of ["z", "b", "a"]) {
    await settle();
    assert.equal(woken.at(-1), id);
    end(id);
  }
  assert.equal(asked, 4);
});

Deno.test("a backlog of large actors is read a few entries at a time, and woken in its order", async () => {
  const { clock, model, state, driver, woken, end } = setup();
  const lane = subLane("job/default", `resize${LARGE_MARK}`);
  const ids = Array.from({ length: 100 }, (_, at) => `large-${100 + at}`);
  model.put(...ids.map((id) => ({ ...dueEntry(id, clock.wallMs() - 5), lane })));
  const sizes = () => state.reads.flatMap((read) => read.kind === "read-lane" ? read.most : []);
  state.room = 1;
  driver.start();
  await clock.pass(3 * WINDOW_RESCAN_MS);
  assert.equal(sizes().at(-1), LARGE_LANE_GLANCE_MAX);
  for (const id of ids) {
    end(id);
    await settle();
  }
  assert.deepEqual(woken, ids);
  assert.equal(Math.max(...sizes()), LARGE_LANE_READY_MAX);
});

Deno.test("an actor with a key that a read has passed over is woken soon after it has left memory", async () => {
  const { clock, model, driver, woken, active } = setup();
  active.add("busy");
  model.put(dueEntry("busy", clock.wallMs() - 60_000, { lane: "job/a/key" }));
  driver.start();
  await clock.pass(3 * STORE_RETRY_MIN_MS);
  assert.deepEqual(woken, []);
  active.clear();
  await clock.pass(STORE_RETRY_MIN_MS);
  assert.deepEqual(woken, ["busy"]);
});
