/**
 * The contract for lanes with keys: keyedLanes, dueInLanes.
 * @module
 */
import assert from "node:assert/strict";
import type { Check } from "../contract.ts";
import type { Insert, Store } from "../port.ts";
import { allPages, idsOf, insert, lanesOf } from "./fixtures.ts";

async function insertAll(store: Store, writes: readonly Insert[]): Promise<void> {
  for (let at = 0; at < writes.length; at += 400) await store.apply(writes.slice(at, at + 400));
}

/** Registers the tests. */
export function keyedContract(check: Check): void {
  check(
    "keyedLanes() lists a group's due lanes once, in pages by their keys (store.S7)",
    async (store) => {
      const laneOf = (at: number) => `job/a/${1_000 + at}`;
      const isDue = (at: number) => at % 3 === 0;
      await insertAll(store, [
        ...Array.from(
          { length: 600 },
          (_, at) => insert(`a${at}`, { lane: laneOf(at), wakeAtMs: isDue(at) ? 5 : 99 }),
        ),
        // What is due in this lane lies behind much that isn't, in either order of ranks.
        ...Array.from(
          { length: 600 },
          (_, at) => insert(`b${at}`, { lane: laneOf(1), wakeAtMs: 99, rank: at % 2 * 9 }),
        ),
        ...Array.from(
          { length: 300 },
          (_, at) => insert(`d${at}`, { lane: laneOf(2), wakeAtMs: 99, rank: at % 3 }),
        ),
        insert("hidden", { lane: laneOf(1), wakeAtMs: 5, rank: 4 }),
        ...["job/a", "job/a%40x/k", "job/a0/k", "job/a./k"].map((lane, at) =>
          insert(`c${at}`, { lane, wakeAtMs: 1 })
        ),
      ]);
      const listed = await allPages(async (after) => {
        const page = await store.keyedLanes({ group: "job/a", after, limit: 40, untilMs: 9 });
        assert.ok(page.lanes.length <= 2 * 40);
        assert.ok(
          page.lanes.every((lane) =>
            lane > (after ?? "job/a/") && lane <= (page.next ?? "job/a/9")
          ),
        );
        return page;
      });
      for (let at = 0; at < 600; at++) {
        assert.ok(listed.includes(laneOf(at)) || !isDue(at) && at !== 1, laneOf(at));
      }
      assert.equal(new Set(listed).size, listed.length);
      assert.equal(listed.length, 201);
    },
  );

  check("lanes with any key are listed and read", async (store) => {
    const keys = [
      "a",
      "a\0",
      "a\0b",
      "a\x01",
      "a\x01\x01",
      "a b",
      "a/b",
      "a\x1e",
      "%",
      "ä",
      "￮",
      "😀",
    ];
    const names = [...keys.map((key) => `job/a/${key}`), "job/b/\0", "job/ä/k"];
    await store.apply(names.map((lane, at) => insert(`j${at}`, { lane, wakeAtMs: 1 })));
    for (const limit of [1, 3, 99]) assert.deepEqual(await lanesOf(store, limit), names.toSorted());
    const found = await store.dueInLanes({
      lanes: names.map((lane) => ({ lane, limit: 9 })),
      untilMs: 1,
    });
    assert.deepEqual(found.map(idsOf), names.map((_, at) => [`j${at}`]));
  });

  check("dueInLanes() answers as dueInLane() does for each lane, short or long", async (store) => {
    const writes = Array.from(
      { length: 1_500 },
      (_, at) =>
        insert(`j${at}`, {
          lane: `job/a/${at < 100 ? at % 30 : 2}`,
          wakeAtMs: at % 11,
          rank: at % 7 % 4 * 3,
        }),
    );
    await insertAll(store, writes);
    const shards = [...new Set(writes.map(({ draft }) => draft.shard))].slice(0, 2);
    for (const due of [{ untilMs: 8 }, { untilMs: 8, shards }, { untilMs: 8, shards: [] }]) {
      for (
        const part of [{ limit: 2 }, { limit: 1_100 }, {
          limit: 90,
          from: { rank: 6, wakeAtMs: 7 },
        }]
      ) {
        const lanes = Array.from({ length: 32 }, (_, at) => ({ lane: `job/a/${at}`, ...part }));
        const expected = await Promise.all(lanes.map((one) => store.dueInLane({ ...one, ...due })));
        assert.deepEqual(await store.dueInLanes({ lanes, ...due }), expected);
      }
    }
  });
}
