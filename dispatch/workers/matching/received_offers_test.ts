import assert from "node:assert/strict";
import type { InstanceId } from "../../../runtime/ids.ts";
import type { Offer } from "../protocol.ts";
import { ReceivedOffers } from "./received_offers.ts";

function setup() {
  const offers = new ReceivedOffers();
  const add = (offer: Partial<Offer>, { from = "b", nowMs = 0 } = {}) =>
    offers.add({ queue: "default", name: "mail", ...offer }, { from: from as InstanceId, nowMs });
  /** For each standing offer, the polls that may still follow it. */
  const pollsAt = (nowMs: number) => offers.where(() => true, nowMs).map(({ polls }) => polls);
  return { offers, add, pollsAt };
}

Deno.test("an offer stands until its time is up (worker.OF1)", () => {
  const { offers, add, pollsAt } = setup();
  add({ polls: 3, validForMs: 9_000 }, { nowMs: 1_000 });
  assert.deepEqual([pollsAt(10_000), offers.isEmpty], [[3], false]);
  assert.deepEqual([pollsAt(10_001), offers.isEmpty], [[], true]);
});

Deno.test("an offer without terms is for one poll, and stands for a fixed time", () => {
  const { add, pollsAt } = setup();
  add({});
  assert.deepEqual([pollsAt(2_500), pollsAt(2_501)], [[1], []]);
});

Deno.test("an offer ends soon after the first take that follows it (worker.OF1)", () => {
  const { offers, add, pollsAt } = setup();
  const received = add({ polls: 3 });
  offers.followed(received, 10);
  offers.followed(received, 90);
  assert.deepEqual([pollsAt(110), pollsAt(111)], [[1], []]);
});

Deno.test("takes don't use up an offer of suspects (worker.P4)", () => {
  const { offers, add, pollsAt } = setup();
  offers.followed(add({ level: 1, needsNewPoll: true }), 0);
  assert.deepEqual(pollsAt(2_500), [1]);
});

Deno.test("an offer replaces only its node's last one of the same jobs", () => {
  const { offers, add, pollsAt } = setup();
  offers.followed(add({}), 0);
  add({ polls: 2 });
  assert.deepEqual([pollsAt(0), pollsAt(1_000)], [[2], [2]]);
  add({}, { from: "c" });
  add({ name: "other" });
  add({ queue: "other" });
  add({ needsNewPoll: true, level: 0 });
  add({ needsNewPoll: true, level: 1 });
  add({ needsNewPoll: true, level: 1, process: "one" });
  assert.equal(pollsAt(1_000).length, 7);
});

Deno.test("offers don't pile up at a node without polls", () => {
  const { offers, add } = setup();
  add({});
  add({}, { from: "c", nowMs: 3_000 });
  offers.drop(({ from }) => from === "c");
  assert.ok(offers.isEmpty);
});
