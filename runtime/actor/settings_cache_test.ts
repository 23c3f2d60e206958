import assert from "node:assert/strict";
import { fakeNodes } from "../cluster/testing/fake_nodes.ts";
import { Nodes } from "../cluster/nodes_driver.ts";
import { actorId, type InstanceId } from "../ids.ts";
import type { Snapshot } from "../snapshot.ts";
import { counterSnapshot } from "../testing/counter.ts";
import { VirtualClock } from "../testing/virtual_clock.ts";
import { type SettingKind, SettingsCache, type SettingsSource } from "./settings_cache_driver.ts";

interface Colour {
  readonly colour: string;
  readonly version: number;
}

const ID = actorId("colour");
const COLOURS: SettingKind<Colour> = {
  stored: { kind: "colour", label: "all" },
  read: ({ head, version }) => ({ colour: head, version }),
  revisionOf: ({ version }) => ({ id: ID, createdAtMs: 0, version }),
  channel: "colours",
  rereadMs: { cluster: 1_000 },
};

/** Nodes of these ids on one store. Calls to those in `cut` fail, and gossip lacks those named `unseen`. */
async function clusterOf(...boots: string[]) {
  const clock = new VirtualClock();
  const store = { snapshots: [] as Snapshot[], unreadable: [] as Snapshot[], reads: 0 };
  const source: SettingsSource = {
    find: () => (store.reads++, Promise.resolve({ ...store, cursor: null })),
    read: () => assert.fail("it searches"),
  };
  const cut = new Set<string>();
  const answers = new Map<string, (body: unknown, from: InstanceId) => unknown>();
  const caches = boots.map((self) => {
    const cache = new SettingsCache(COLOURS);
    const others = boots.filter((one) => one !== self).map((one) => ({ boot: one as InstanceId }));
    const nodes = boots.length === 1 ? new Nodes(self as InstanceId) : fakeNodes(self, {
      others: () => others.filter(({ boot }) => !boot.startsWith("unseen")),
      unseen: others.filter(({ boot }) => boot.startsWith("unseen")),
      ask: (to, _, body) =>
        cut.has(to)
          ? Promise.reject(new Error("unreachable"))
          : Promise.resolve(answers.get(to)!(body, self as InstanceId)),
      serve: (_, answer) => void answers.set(self, answer),
    });
    cache.connect({ clock, nodes });
    return cache;
  });
  for (const cache of caches) await cache.keepRead(source);
  const put = (colour: string, version: number) => {
    store.snapshots = [{
      ...counterSnapshot(ID, { shards: 1 }),
      createdAtMs: 0,
      head: colour,
      version,
    }];
    const change = { isEverywhere: false };
    caches[0]!.publish({ colour, version }).everywhere().then(() => change.isEverywhere = true);
    return change;
  };
  const colours = () => caches.map((cache) => cache.get(ID)?.colour);
  return { clock, store, source, cut, caches, put, colours };
}

Deno.test("a change reaches the other nodes at once", async () => {
  const { clock, put, colours } = await clusterOf("a", "b", "c");
  const change = put("red", 1);
  await clock.pass(1);
  assert.deepEqual([colours(), change.isEverywhere], [["red", "red", "red"], true]);
});

Deno.test("a node that is cut off, or not yet seen, reads a change itself before it counts as everywhere", async () => {
  for (const other of ["cut", "unseen"]) {
    const { clock, put, colours, cut } = await clusterOf("a", other);
    cut.add("cut");
    const change = put("red", 1);
    await clock.pass(999);
    assert.deepEqual([colours(), change.isEverywhere], [["red", undefined], false], other);
    await clock.pass(201);
    assert.deepEqual([colours(), change.isEverywhere], [["red", "red"], true], other);
  }
});

Deno.test("a node that is alone doesn't read again", async () => {
  const { clock, store } = await clusterOf("a");
  await clock.pass(60_000);
  assert.equal(store.reads, 1);
});

Deno.test("a record that is damaged and mended without a commit is noticed both times, but nothing older (settings.SE1)", async () => {
  const { store, source, put, colours, caches: [cache] } = await clusterOf("a");
  put("red", 2);
  [store.snapshots, store.unreadable] = [[], store.snapshots];
  await cache!.load(source);
  cache!.apply({ colour: "blue", version: 1 });
  assert.deepEqual([colours(), cache!.isUnreadable(ID)], [[undefined], true]);
  [store.snapshots, store.unreadable] = [store.unreadable, []];
  await cache!.load(source);
  assert.deepEqual([colours(), cache!.isUnreadable(ID)], [["red"], false]);
});
