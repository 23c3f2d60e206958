import assert from "node:assert/strict";
import type { WriteDone } from "../../store/group_commit.ts";
import { counterSnapshot } from "../../testing/counter.ts";
import type { InsertNotice } from "../remote_nodes.ts";
import { Inserter } from "./inserter.ts";
import { SnapshotLoader } from "./snapshot_loader.ts";

const STORED = counterSnapshot("a", { shards: 1 });
const { id, shard } = STORED;
const ENTRY = { id, wakeAtMs: 0, lane: "counter/a", rank: 0 };

function setup({ owned, version = 1 }: { owned?: number; version?: number }) {
  const loader = new SnapshotLoader({ load: () => Promise.resolve([{ ...STORED, version }]) });
  const world = { epoch: 7, commits: [] as WriteDone[], notices: [] as InsertNotice[] };
  const inserter = new Inserter({
    loader,
    clock: { wallMs: () => 0 },
    commits: { submit: (_write, done) => void world.commits.push(done) },
    ownership: { epochOf: () => owned },
    wakeups: { scheduled: () => {} },
    remoteNodes: { epochOf: () => world.epoch, scheduled: (one) => void world.notices.push(one) },
  });
  const cell = { id, shard, loadFailed() {}, drop() {}, retire() {}, commitOwed() {} };
  const isFresh = () =>
    new Promise((resolve) => loader.load({ ...cell, loaded: (_, fresh) => resolve(fresh) }));
  return { inserter, loader, world, isFresh };
}

Deno.test("the owner is told the epoch from before the insert (system.IN1)", async () => {
  const { inserter, world } = setup({});
  const inserted = inserter.insert({ ...STORED, index: { ...STORED.index, wakeAtMs: 0 } }, shard);
  world.epoch++;
  world.commits[0]?.({ kind: "applied" });
  await inserted;
  assert.deepEqual(world.notices.map(({ epoch }) => epoch), [7]);
});

Deno.test("another node's insert is fresh once, unchanged, under its epoch (system.IN1, system.L3)", async () => {
  const cases = [
    [{ owned: 7 }, { epoch: 7 }, true],
    [{ owned: 8 }, { epoch: 7 }, false],
    [{ owned: 7, version: 2 }, { epoch: 7 }, false],
    [{ owned: 7 }, {}, false],
    [{}, {}, false],
  ] as const;
  for (const [node, told, expected] of cases) {
    const { inserter, loader, isFresh } = setup(node);
    inserter.insertedElsewhere({ ...ENTRY, ...told }, shard);
    assert.deepEqual([await isFresh(), await isFresh()], [expected, false]);
    inserter.insertedElsewhere({ ...ENTRY, ...told }, shard);
    loader.forgetAll();
    assert.equal(await isFresh(), false);
  }
});
