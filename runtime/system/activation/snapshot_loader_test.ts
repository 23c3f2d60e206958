import assert from "node:assert/strict";
import { Fault } from "../../fault.ts";
import { type ActorId, actorId, type ShardId } from "../../ids.ts";
import { FRESH_CHARS_MAX, LOAD_IDS_MAX } from "../../limits.ts";
import type { Snapshot } from "../../snapshot.ts";
import { counterSnapshot } from "../../testing/counter.ts";
import { settle } from "../../testing/virtual_clock.ts";
import { ReadKeeper } from "./kept_reads.ts";
import { type NextInLane, SnapshotLoader } from "./snapshot_loader.ts";

function setup(
  answer = (ids: readonly ActorId[]) => Promise.resolve(ids.map(snapshotOf)),
  next: NextInLane = () => [],
) {
  const calls: number[] = [];
  const loader = new SnapshotLoader(
    {
      load: (ids) => {
        calls.push(ids.length);
        return answer(ids);
      },
    },
    next,
    new ReadKeeper({ wallMs: () => 0, hasCell: () => false }),
  );
  const answers: string[] = [];
  const load = (id: string) =>
    loader.load({
      id: actorId(id),
      shard: 0 as ShardId,
      loaded: (snapshot) => void answers.push(`${id} ${snapshot?.version}`),
      loadFailed: () => void answers.push(`${id} failed`),
      drop: () => {},
      retire: () => {},
    });
  /** An insert of `id` that was sent and answered. */
  const inserted = (id: string, overrides: Partial<Snapshot> = {}) => {
    loader.expect(actorId(id));
    loader.remember({ ...counterSnapshot(id, { shards: 1 }), ...overrides });
  };
  return { loader, load, calls, answers, inserted };
}

function snapshotOf(id: ActorId): Snapshot | undefined {
  return id === "gone" ? undefined : counterSnapshot(id, { shards: 1 });
}

Deno.test("load() answers every cell once, those of one turn from one call (system.L1)", async () => {
  const { load, calls, answers } = setup();
  load("a");
  load("gone");
  load("b");
  await settle();
  load("c");
  await settle();
  assert.deepEqual(calls, [3, 1]);
  assert.deepEqual(answers, ["a 1", "gone undefined", "b 1", "c 1"]);
});

Deno.test("load() splits what is too much for one call (system.L1)", async () => {
  const { load, calls, answers } = setup();
  for (let at = 0; at < LOAD_IDS_MAX + 1; at++) load(`j${at}`);
  await settle();
  assert.deepEqual(calls, [LOAD_IDS_MAX, 1]);
  assert.equal(answers.length, LOAD_IDS_MAX + 1);
});

Deno.test("load() answers loadFailed to every cell of a call that failed (system.L1)", async () => {
  const unavailable = new Fault("store.load", "unavailable", { message: "injected" });
  const { load, answers } = setup(() => Promise.reject(unavailable));
  load("a");
  load("b");
  await settle();
  assert.deepEqual(answers, ["a failed", "b failed"]);
});

Deno.test("remember() saves one load, and only one", async () => {
  const { inserted, load, calls, answers } = setup();
  inserted("a", { version: 7 });
  load("a");
  assert.deepEqual(answers, ["a 7"], "at once");
  load("a");
  await settle();
  assert.deepEqual(answers, ["a 7", "a 1"]);
  assert.deepEqual(calls, [1]);
});

Deno.test("remember() keeps no snapshot that a read has found which began before the insert (system.L2)", async () => {
  for (const answeredFirst of [true, false]) {
    const { loader, load, calls, inserted } = setup();
    load("a");
    if (answeredFirst) inserted("a");
    else loader.expect(actorId("a"));
    await settle();
    if (!answeredFirst) loader.remember(counterSnapshot("a", { shards: 1 }));
    load("a");
    await settle();
    assert.deepEqual(calls, [1, 1], "it may have moved since");
  }
});

Deno.test("remember() keeps no snapshot that was loaded before its insert was answered (system.L2)", async () => {
  const { loader, load, calls } = setup();
  const late = counterSnapshot("a", { shards: 1 });
  loader.expect(late.id);
  load("a");
  loader.remember(late);
  load("a");
  loader.expect(late.id);
  loader.unexpect(late.id);
  loader.remember(late);
  load("a");
  await settle();
  assert.deepEqual(calls, [3]);
});

Deno.test("remember() drops the oldest when there are too many", async () => {
  const { inserted, load, calls } = setup();
  const big = "x".repeat(FRESH_CHARS_MAX / 2);
  for (const id of ["a", "a", "b", "c"]) inserted(id, { body: big });
  load("c");
  load("a");
  load("b");
  await settle();
  assert.deepEqual(calls, [2]);
});

Deno.test("forgetAll() makes the store be read again, and frees the memory", async () => {
  const { loader, inserted, load, calls } = setup();
  const big = "x".repeat(FRESH_CHARS_MAX / 2);
  inserted("a", { body: big });
  loader.forgetAll();
  load("a");
  await settle();
  assert.deepEqual(calls, [1]);
  inserted("b", { body: big });
  load("b");
  assert.deepEqual(calls, [1]);
});

Deno.test("forgetAll() forgets inserts under way, too: an earlier owner may have had them (system.L2)", async () => {
  const { loader, load, calls } = setup();
  loader.expect(actorId("a"));
  loader.forgetAll();
  loader.remember(counterSnapshot("a", { shards: 1 }));
  load("a");
  await settle();
  assert.deepEqual(calls, [1]);
});

/** A lane of due actors, each of which leaves it when it is woken. `wait` delays the store's answers. */
function dueLane(count: number, { chars = 100, wait = (_call: number): unknown => null } = {}) {
  const lane = Array.from({ length: count }, (_, at) => actorId(`a${at}`));
  const stored = { version: 1 };
  const parts = setup(async (ids) => {
    const snapshots = ids.map((id) => {
      const one = snapshotOf(id)!;
      return { ...one, ...stored, body: "x".repeat(chars), index: { ...one.index, wakeAtMs: 0 } };
    });
    await wait(parts.calls.length);
    return snapshots;
  }, (_, most) => lane.slice(0, most));
  const wake = async (times = 1) => {
    for (let left = times; left > 0; left--) {
      parts.load(lane.shift()!);
      await settle();
    }
  };
  return { ...parts, lane, stored, wake };
}

Deno.test("actors that are woken one by one are read ahead, the fewer the larger they are", async () => {
  const small = dueLane(66);
  await small.wake(66);
  assert.deepEqual(small.calls, [1, 32, 1, 32]);
  assert.equal(new Set(small.answers).size, 66);
  const large = dueLane(3, { chars: 100_000 });
  await large.wake(3);
  assert.deepEqual(large.calls, [1, 1, 1]);
});

Deno.test("nothing is read ahead until the cache has room", async () => {
  const { wake, calls, inserted, load } = dueLane(5);
  inserted("large", { body: "x".repeat(FRESH_CHARS_MAX / 4) });
  await wake();
  load("large");
  await wake();
  assert.deepEqual(calls, [1, 1, 3]);
});

Deno.test("a late read ahead doesn't bring back an actor's old snapshot (system.L2)", async () => {
  const late = Promise.withResolvers<void>();
  const wait = (call: number) => call === 2 ? late.promise : call === 5 && new Promise(() => {});
  const { wake, lane, stored, answers } = dueLane(2, { wait });
  await wake(2);
  stored.version = 2;
  lane.push(actorId("b"), actorId("a1"));
  await wake();
  late.resolve();
  await settle();
  await wake();
  assert.deepEqual(answers, ["a0 1", "a1 1", "b 2", "a1 2"]);
});

Deno.test("a read ahead that fails harms no actor", async () => {
  const wait = (call: number) => call === 2 && Promise.reject(new Error("away"));
  const { wake, answers, calls } = dueLane(3, { wait });
  await wake(3);
  assert.deepEqual(answers, ["a0 1", "a1 1", "a2 1"]);
  assert.deepEqual(calls, [1, 2, 1, 1]);
});

Deno.test("actors that another node has inserted together are read in one call", async () => {
  const { loader, lane, wake, calls, answers } = dueLane(50);
  loader.prefetch(lane.map((id) => ({ id, chars: 100 })));
  await settle();
  await wake(50);
  assert.deepEqual([calls, answers.length], [[50], 50]);
});

Deno.test("new actors are read only as far as they fit, and if their size is known", async () => {
  const chars = FRESH_CHARS_MAX / 8 / 16;
  const { loader, lane, calls } = dueLane(60, { chars });
  const announce = () => loader.prefetch(lane.splice(0, 20).map((id) => ({ id, chars })));
  loader.prefetch(lane.map((id) => ({ id })));
  announce();
  announce();
  await settle();
  announce();
  assert.deepEqual(calls, [16]);
});

Deno.test("an actor that is woken during its prefetch is not cached (system.L2)", async () => {
  const late = Promise.withResolvers<void>();
  const { loader, lane, wake, stored, answers } = dueLane(20, {
    wait: (call) => call === 1 && late.promise,
  });
  loader.prefetch(lane.map((id) => ({ id, chars: 100 })));
  await wake();
  stored.version = 2;
  late.resolve();
  await settle();
  lane.unshift(actorId("a0"));
  await wake();
  assert.deepEqual(answers, ["a0 1", "a0 2"]);
});
