import assert from "node:assert/strict";
import { HISTORY_KIND, historyBehaviour } from "../../actors/history/behaviour.ts";
import { HistoryDriver } from "../../actors/history/history_driver.ts";
import { RANGE_NAMES } from "../../actors/history/ranges.ts";
import { recordRun } from "../../actors/history/testing/runs.ts";
import { Fault } from "../../runtime/fault.ts";
import { MemoryStore } from "../../runtime/store/memory.ts";
import { NodeSystem } from "../../runtime/system/node_system.ts";
import { claimantOf } from "../../runtime/testing/controlled_store.ts";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { AdmissionByKind } from "../../runtime/wakeups/admission_by_kind.ts";
import { GROUPS_MAX, type HistoryQuery, HistoryService } from "./history_service.ts";
import { PLAIN_SYSTEM } from "../../runtime/testing/wiring.ts";

const HOUR_MS = 3_600_000;

/** Two nodes on one store; `a` owns the history. */
async function setup() {
  const clock = new VirtualClock();
  const store = new MemoryStore({ wallMs: () => clock.monotonicMs() }, { shards: 1 });
  const system = new NodeSystem({
    ...PLAIN_SYSTEM,
    clock,
    store,
    claimant: claimantOf("a"),
    shards: 1,
    chance: () => 0,
    log: () => {},
    admission: new AdmissionByKind({}),
  });
  system.register(historyBehaviour, () => {});
  system.start();
  await clock.pass(100);
  const faults = { answersLeft: Infinity };
  const node = (boot: string) => {
    const driver = new HistoryDriver({
      boot,
      clock,
      system: {
        ref: (kind, id) => system.ref(kind, id),
        find: (query) => system.find(query),
        shardOf: (id) => system.shardOf(id),
        ownsShardOf: () => boot === "a",
      },
      store: {
        load: (ids) => store.load(ids),
        apply: async (batch) => {
          const outcomes = await store.apply(batch);
          if (faults.answersLeft-- === 0) {
            throw new Fault("store.apply", "timeout", { message: "no answer" });
          }
          return outcomes;
        },
      },
    });
    const { recorder } = driver;
    const service = new HistoryService({ clock, system, unstored: () => recorder.unstored() });
    const read = (query: Partial<HistoryQuery>) =>
      service.read({ range: "hour", namespaces: null, ...query });
    const run = (queue = "red", name = "mail") =>
      recordRun(recorder, {
        atMs: clock.wallMs(),
        queue,
        name,
        lagMs: 1,
        runMs: 5,
        state: "completed",
      });
    const totals = () =>
      Promise.all(RANGE_NAMES.map(async (range) => (await read({ range })).total.completed));
    return { driver, read, run, totals };
  };
  const stored = async () => {
    await store.sweep({ nowMs: clock.wallMs(), limit: 500 });
    return (await store.tallies(HISTORY_KIND)).get(HISTORY_KIND) ?? 0;
  };
  return { clock, faults, stored, a: node("a"), b: node("b") };
}

Deno.test("a job counts once wherever storing and compacting break off (history.H2)", async () => {
  for (let answers = 0; answers < 5; answers++) {
    const { a, b, faults, stored } = await setup();
    const turn = async () => {
      for (const node of [b, a]) node.run();
      for (const node of [b, a]) await node.driver.flush();
      await a.driver.compact();
    };
    faults.answersLeft = answers;
    await assert.rejects(turn(), Fault);
    assert.deepEqual(await a.totals(), [2, 2, 2]);
    await turn();
    assert.deepEqual(await b.totals(), [4, 4, 4]);
    assert.equal(await stored(), 3, "one record for each range, and no delta");
  }
});

Deno.test("nodes store and compact by themselves, and after a week nothing is left", async () => {
  const { a, b, clock, stored } = await setup();
  for (const node of [b, a]) node.driver.start();
  b.run();
  await clock.pass(10_100);
  assert.deepEqual([await a.totals(), await stored()], [[1, 1, 1], 3]);
  b.run();
  await b.driver.close();
  for (const [hours, totals] of [[2, [0, 2, 2]], [24, [0, 0, 2]], [150, [0, 0, 0]]] as const) {
    clock.jumpWall(hours * HOUR_MS);
    await a.driver.compact();
    assert.deepEqual(await a.totals(), totals);
    assert.equal(await stored(), totals.filter((total) => total > 0).length);
  }
});

Deno.test("deltas that nobody compacts do not pile up, and stay in order when the clock goes back", async () => {
  const { a, b, clock, stored } = await setup();
  for (let n = 0; n < 50; n++) {
    b.run();
    await b.driver.flush();
    clock.jumpWall(-10_000);
  }
  clock.jumpWall(500_000);
  assert.equal(await stored(), 30);
  await a.driver.compact();
  await b.driver.flush();
  assert.deepEqual(await a.totals(), [50, 50, 50]);
});

Deno.test("a team reads the history of its own queues only", async () => {
  const { a } = await setup();
  for (const queue of ["red", "red.eu", "redder", "blue"]) a.run(queue, `of-${queue}`);
  const { total, groups } = await a.read({ namespaces: ["red"], by: "name" });
  assert.deepEqual([total.completed, ...groups.keys()], [2, "of-red", "of-red.eu"]);
  assert.equal((await a.read({ namespaces: ["red"], name: "of-blue" })).total.events, 0);
  await assert.rejects(a.read({ namespaces: ["red"], queue: "blue" }), /outside/);
});

Deno.test("names beyond the bound of an answer are one group", async () => {
  const { a } = await setup();
  for (let n = 0; n < GROUPS_MAX + 7; n++) a.run("red", `name-${n}`);
  const { groups } = await a.read({ by: "name" });
  assert.deepEqual([groups.size, groups.get("")?.total.completed], [GROUPS_MAX + 1, 7]);
});
