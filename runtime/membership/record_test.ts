import assert from "node:assert/strict";
import { fc } from "../testing/fast_check.ts";
import { type MemberRecord, STATUSES } from "./messages.ts";
import {
  isLaterInstance,
  isLive,
  mergeRecords,
  outranks,
  secondHand,
  shownState,
} from "./record.ts";
import { bootOf, metaOf, recordOf } from "./testing/member_fixtures.ts";

/** Records of one member, as correct nodes can send them: metadata follows from its version. */
const account = fc.record({
  incarnation: fc.nat(3),
  status: fc.constantFrom(...STATUSES),
  bornMs: fc.nat(2),
  metaVersion: fc.nat(3),
}).map((fields): MemberRecord =>
  recordOf("b1", { ...fields, meta: metaOf("b1:1", { slots: fields.metaVersion }) })
);

/** Without the sender, which does not count (membership.C1). */
const saidByNobody = (record: MemberRecord) => ({ ...record, by: bootOf("-") });

Deno.test("mergeRecords() does not depend on the order or the number of records (membership.C1)", async () => {
  await fc.assert(fc.property(account, account, account, (a, b, c) => {
    const same = (left: MemberRecord, right: MemberRecord) =>
      assert.deepEqual(saidByNobody(left), saidByNobody(right));
    same(mergeRecords(a, b), mergeRecords(b, a));
    same(mergeRecords(mergeRecords(a, b), c), mergeRecords(a, mergeRecords(b, c)));
    same(mergeRecords(a, a), a);
    same(mergeRecords(mergeRecords(a, b), b), mergeRecords(a, b));
  }));
});

Deno.test("mergeRecords() never lowers anything, and returns the known record when nothing is new", async () => {
  await fc.assert(fc.property(account, account, (known, update) => {
    const joined = mergeRecords(known, update);
    assert.ok(!outranks(known, joined) && !outranks(update, joined));
    assert.ok(joined.metaVersion >= Math.max(known.metaVersion, update.metaVersion));
    assert.ok(joined.bornMs >= Math.max(known.bornMs, update.bornMs));
    assert.equal(mergeRecords(joined, update), joined);
  }));
});

Deno.test("outranks() goes by incarnation, then alive < suspect < dead < left (SWIM §4.2)", () => {
  const order = [1, 2].flatMap((incarnation) =>
    STATUSES.map((status) => recordOf("b1", { incarnation, status }))
  );
  for (const [at, higher] of order.entries()) {
    for (const [below, lower] of order.entries()) {
      assert.equal(outranks(higher, lower), at > below);
    }
  }
});

Deno.test("mergeRecords() takes metadata from the newer version, whatever the member's status", () => {
  const dead = recordOf("b1", { status: "dead", incarnation: 4 });
  const update = recordOf("b1", { metaVersion: 2, meta: metaOf("elsewhere:1") });
  const joined = mergeRecords(dead, update);
  assert.deepEqual([joined.status, joined.meta.peer], ["dead", "elsewhere:1"]);
});

Deno.test("secondHand() turns a death into a suspicion and keeps the rest (membership.C2)", () => {
  for (const status of STATUSES) {
    const expected = status === "dead" ? "suspect" : status;
    assert.equal(secondHand(recordOf("b1", { status })).status, expected);
  }
});

Deno.test("isLaterInstance() orders any two instances, also those with the same start time", () => {
  const at = (bornMs: number, boot: string) => ({ bornMs, boot: bootOf(boot) });
  assert.ok(isLaterInstance(at(2, "a"), at(1, "z")));
  assert.ok(!isLaterInstance(at(1, "z"), at(2, "a")));
  assert.ok(isLaterInstance(at(1, "z"), at(1, "a")));
  assert.ok(!isLaterInstance(at(1, "a"), at(1, "a")));
});

Deno.test("shownState() shows alive, suspect, dead, left and draining", () => {
  const shown = STATUSES.map((status) => shownState(recordOf("b1", { status })));
  assert.deepEqual(shown, ["alive", "suspect", "dead", "left"]);
  const meta = metaOf("b1:1", { draining: true });
  const draining = STATUSES.map((status) => shownState(recordOf("b1", { status, meta })));
  assert.deepEqual(draining, ["draining", "suspect", "dead", "left"]);
  const live = STATUSES.map((status) => isLive(recordOf("b1", { status })));
  assert.deepEqual(live, [true, true, false, false]);
});
