import assert from "node:assert/strict";
import { Fault } from "../../runtime/fault.ts";
import { MemoryStore } from "../../runtime/store/memory.ts";
import type { Store } from "../../runtime/store/port.ts";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { copyStore } from "../copy/copy_store.ts";
import { checkClusterName, claimClusterName, forgetClusterName } from "./cluster_name.ts";

const shards = 8;
const READY = Promise.resolve();

function setup() {
  const clock = new VirtualClock();
  const store = new MemoryStore(clock, { shards });
  const node = (name: string | null) => ({
    store,
    clock,
    config: { shards, cluster: { name } },
    log: () => {},
  });
  return { clock, store, node };
}

Deno.test("a name is recorded only when its node is ready (node.CN1)", async () => {
  const { clock, node } = setup();
  const ready = Promise.withResolvers<void>();
  const claimed = claimClusterName(node("shop"), ready.promise);
  await clock.pass(5_000);
  assert.equal((await checkClusterName(node(null))).name, null);
  ready.resolve();
  await claimed;
  for (const other of [null, "Shop"]) await assert.rejects(checkClusterName(node(other)), /"shop"/);
});

Deno.test("of nodes that get ready at once, those with another name than the first are refused", async () => {
  const { clock, node } = setup();
  const ends = Promise.allSettled(
    ["a", "b", "a", null].map((name) => claimClusterName(node(name), READY)),
  );
  await clock.pass(5_000);
  assert.deepEqual((await ends).map(({ status }) => status === "fulfilled"), [
    true,
    false,
    true,
    true,
  ]);
});

Deno.test("a name is recorded when the store takes writes again", async () => {
  const { clock, store, node } = setup();
  let faults = 2;
  const apply: Store["apply"] = (batch) =>
    faults-- > 0
      ? Promise.reject(new Fault("store.apply", "full", { message: "full" }))
      : store.apply(batch);
  const claimed = claimClusterName({
    ...node("shop"),
    store: { apply, load: (ids) => store.load(ids) },
  }, READY);
  await clock.pass(5_000);
  await claimed;
  assert.equal((await checkClusterName(node("shop"))).name, "shop");
});

Deno.test("a forgotten name makes room for another, which a copy keeps", async () => {
  const { clock, store, node } = setup();
  await claimClusterName(node("old"), READY);
  for (const had of [true, false]) assert.equal(await forgetClusterName("old", node(null)), had);
  assert.equal((await checkClusterName(node(null))).name, null);
  await claimClusterName(node("new"), READY);
  const copy = setup();
  await copyStore({ source: store, target: copy.store, shards, clock });
  await assert.rejects(checkClusterName(copy.node("old")), /cluster "new"/);
});
