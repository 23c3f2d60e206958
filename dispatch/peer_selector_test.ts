import assert from "node:assert/strict";
import type { Peer } from "../runtime/cluster/peer.ts";
import type { InstanceId, NodeName } from "../runtime/ids.ts";
import { LOAD_KNOWN_MS, PEER_FULL_MS } from "../runtime/limits.ts";
import { VirtualClock } from "../runtime/testing/virtual_clock.ts";
import { PeerSelector } from "./peer_selector.ts";

function peer(
  name: string,
  running: number | null,
  given: Partial<Peer> & { slots?: number } = {},
): Peer {
  const { slots = 10, ...more } = given;
  return {
    name: name as NodeName,
    boot: `${name}1` as InstanceId,
    state: "alive",
    meta: { slots, roles: ["worker"], draining: false },
    load: running === null ? null : { running, waiting: 0 },
    ...more,
  };
}

function setup() {
  const clock = new VirtualClock();
  let draws = 0;
  const choice = new PeerSelector(clock, () => (draws++ % 10) / 10);
  return { clock, choice };
}

Deno.test("pick() takes the less loaded of those drawn, and a node without a reported load", () => {
  const { choice } = setup();
  const peers = [peer("a", 9), peer("b", 1)];
  const names = Array.from({ length: 4 }, () => choice.pick(peers)?.node);
  assert.ok(names.filter((name) => name === "b").length >= 2, `${names}`);
  assert.equal(choice.pick([peer("c", null)])?.boot, "c1");
});

Deno.test("pick() counts what it sent until the node can have reported it (dispatch.PC1)", () => {
  const { choice, clock } = setup();
  const peers = [peer("a", 7)];
  const picks = () => Array.from({ length: 5 }, () => choice.pick(peers)?.node);
  assert.deepEqual(picks(), ["a", "a", "a", undefined, undefined]);
  clock.advance(LOAD_KNOWN_MS);
  assert.deepEqual(picks(), ["a", "a", "a", undefined, undefined]);
});

Deno.test("pick() leaves out nodes that are full, gone, or run nothing (dispatch.PC1)", () => {
  const { choice } = setup();
  const gateway = { slots: 10, roles: ["gateway"], draining: false };
  assert.equal(choice.pick([]), undefined);
  assert.equal(choice.pick([peer("a", 10)]), undefined);
  assert.equal(choice.pick([peer("a", 0, { state: "draining" })]), undefined);
  assert.equal(choice.pick([peer("a", 0, { state: "suspect" })]), undefined);
  assert.equal(choice.pick([peer("a", 0, { meta: gateway })]), undefined);
});

Deno.test("pick() counts the slots of jobs that are about to start (dispatch.PC1)", () => {
  const { choice } = setup();
  const peers = [peer("a", 7, { load: { running: 7, waiting: 2 } })];
  assert.deepEqual([choice.pick(peers)?.node, choice.pick(peers)?.node], ["a", undefined]);
});

Deno.test("markFull() keeps a node from being chosen for a while (dispatch.PC1)", () => {
  const { choice, clock } = setup();
  choice.markFull("a1" as InstanceId);
  assert.equal(choice.pick([peer("a", 0)]), undefined);
  clock.advance(PEER_FULL_MS);
  assert.equal(choice.pick([peer("a", 0)])?.node, "a");
});

Deno.test("pick() compares nodes by the part of their slots that is taken", () => {
  const peers = [peer("small", 3, { slots: 4 }), peer("large", 10, { slots: 100 })];
  for (const draws of [[0, 0.5], [0.5, 0]]) {
    const choice = new PeerSelector(new VirtualClock(), () => draws.shift()!);
    assert.equal(choice.pick(peers)?.node, "large");
  }
});
