import assert from "node:assert/strict";
import type { InstanceId, NodeName, ShardId } from "../ids.ts";
import { OwnershipView } from "./ownership_view.ts";

const shard = (number: number) => number as ShardId;
const owner = (boot: string) => ({ node: boot.slice(0, 1) as NodeName, boot: boot as InstanceId });
const fence = (number: number, epoch: number, boot: string | null) => ({
  shard: shard(number),
  epoch,
  owner: boot === null ? null : owner(boot),
});
const sessions = (storeNowMs: number, ...leases: [boot: string, untilMs: number][]) => ({
  storeNowMs,
  sessions: leases.map(([boot, leaseUntilMs]) => ({ ...owner(boot), leaseUntilMs })),
});

Deno.test("OwnershipView tells a shard's owner, and none where there is none", () => {
  const owners = new OwnershipView();
  assert.equal(owners.ownerOf(shard(1)), null);
  owners.observe([fence(1, 3, "a1"), fence(2, 1, null)], sessions(0));
  assert.deepEqual(owners.ownerOf(shard(1)), owner("a1"));
  assert.equal(owners.ownerOf(shard(2)), null);
  assert.equal(owners.fences().length, 2);
});

Deno.test("an older fence of a shard changes nothing (cluster.OW1)", () => {
  const owners = new OwnershipView();
  owners.learn(fence(1, 5, "b1"));
  owners.observe([fence(1, 4, "a1")], sessions(0));
  assert.equal(owners.ownerOf(shard(1))?.boot, "b1");
  owners.learn(fence(1, 5, null));
  assert.equal(owners.ownerOf(shard(1)), null, "a release keeps the epoch");
});

Deno.test("observe() tells once which session ended", () => {
  const owners = new OwnershipView();
  assert.deepEqual(owners.observe([], sessions(100, ["a1", 200], ["b1", 100])), []);
  assert.deepEqual([owners.isLive("a1" as InstanceId), owners.isLive("b1" as InstanceId)], [
    true,
    false,
  ]);
  assert.deepEqual(owners.observe([], sessions(250, ["a1", 200], ["a2", 400])), ["a1"]);
  assert.deepEqual(owners.observe([], sessions(260, ["a2", 400])), []);
  assert.ok(owners.isLive("a2" as InstanceId));
});

Deno.test("after a gap in the observations, an instance has time to renew its session (cluster.OW2)", () => {
  const owners = new OwnershipView();
  owners.observe([], sessions(0, ["a1", 3_000], ["b1", 3_000], ["c1", 3_000], ["d1", 3_000]));
  assert.deepEqual(owners.observe([], sessions(9_000, ["a1", 20_000], ["d2", 20_000])), ["d1"]);
  const b1 = "b1" as InstanceId;
  assert.deepEqual([owners.isLive(b1), owners.isAlive(b1)], [false, true]);
  const ended = [10_000, 11_000, 12_000]
    .map((atMs) =>
      owners.observe([], sessions(atMs, ["a1", 20_000], ["b1", 20_000], ["d2", 20_000]))
    );
  assert.deepEqual(ended, [[], [], ["c1"]]);
});
