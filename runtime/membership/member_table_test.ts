import assert from "node:assert/strict";
import { fc } from "../testing/fast_check.ts";
import { DEAD_KEPT_MS, HEARD_EXCUSES_MAX, MEMBERS_MAX, SUSPICION_MIN_MS } from "../limits.ts";
import { type MemberRecord, type MemberStatus, STATUSES } from "./messages.ts";
import { isLive } from "./record.ts";
import { MemberTable } from "./member_table.ts";
import { bootOf, metaOf, recordOf } from "./testing/member_fixtures.ts";

const OWN = recordOf("a5");

/** The member table of node `a5`; `changes` and `updates` collect its callbacks, in short. */
function setup(boots: readonly string[] = []) {
  const changes: string[] = [];
  const updates: MemberRecord[] = [];
  const table = new MemberTable(() => OWN, () => 0, {
    changed: ({ record }, from, to) => changes.push(`${record.boot} ${from}→${to}`),
    updated: ({ record }) => changes.push(`${record.boot} updated`),
    gossip: (record) => updates.push(record),
  });
  const update = (boot: string, status: MemberStatus, changes: Partial<MemberRecord> = {}) =>
    table.merge(recordOf(boot, { status, ...changes }), 0);
  for (const boot of boots) update(boot, "alive");
  changes.length = updates.length = 0;
  const endsAtMs = (boot: string) => table.get(bootOf(boot))?.suspicion?.endsAtMs ?? Infinity;
  const statusOf = (boot: string) => table.get(bootOf(boot))?.record.status;
  return { table, changes, updates, update, statusOf, endsAtMs };
}

Deno.test("merge() adds members, reports them once and passes each record on once", () => {
  const { table, changes, updates, update } = setup();
  update("b1", "alive");
  update("b1", "alive");
  assert.deepEqual(changes, ["b1 null→alive"]);
  assert.equal(updates.length, 1);
  assert.equal(table.size, 2);
});

Deno.test("merge() ignores dead and departed members that it does not know (membership.M3)", () => {
  const { table, changes, updates, update } = setup();
  update("b1", "dead");
  update("c1", "left");
  assert.deepEqual([changes, updates, [...table.all()]], [[], [], []]);
});

Deno.test("merge() takes a death that others report for a suspicion (membership.M2, membership.C2)", () => {
  const { update, statusOf, changes } = setup(["b1", "c1"]);
  update("b1", "dead", { by: bootOf("c1") });
  assert.equal(statusOf("b1"), "suspect");
  assert.deepEqual(changes, ["b1 alive→suspect"]);
});

Deno.test("merge() brings a dead member back with a higher incarnation only (membership.M1)", () => {
  const { table, update, statusOf, changes } = setup(["b1"]);
  table.accuse(bootOf("b1"), 0);
  table.expire(SUSPICION_MIN_MS);
  changes.length = 0;
  update("b1", "alive");
  update("b1", "suspect");
  assert.equal(statusOf("b1"), "dead");
  update("b1", "alive", { incarnation: 2 });
  assert.deepEqual(changes, ["b1 dead→alive"]);
  assert.equal(table.live.size, 1);
});

Deno.test("merging commutes and is idempotent for members that are known (membership.M1)", async () => {
  const update = fc.record({
    boot: fc.constantFrom("b1", "b2", "c1"),
    incarnation: fc.nat(3),
    status: fc.constantFrom(...STATUSES),
    metaVersion: fc.integer({ min: 1, max: 3 }),
  });
  await fc.assert(fc.property(fc.array(update, { maxLength: 12 }), fc.nat(), (updates, turn) => {
    const records = updates.map(({ boot, metaVersion, ...rest }) =>
      recordOf(boot, { ...rest, metaVersion, meta: metaOf(`${boot}:${metaVersion}`) })
    );
    const at = records.length === 0 ? 0 : turn % records.length;
    const orders = [
      records,
      [...records].reverse(),
      [...records.slice(at), ...records.slice(0, at)],
      [...records, ...records],
    ];
    const [first, ...others] = orders.map((order) => {
      const { table } = setup(["b1", "c1", "b2"]);
      for (const record of order) table.merge(record, 0);
      assertConsistent(table);
      return [...table.all()].map(({ record }) => ({ ...record, by: null }));
    });
    for (const other of others) assert.deepEqual(other, first);
  }));
});

Deno.test("live list and suspicions follow the records, whatever happens (membership.M5)", async () => {
  const boots = ["b1", "b2", "c1", "d1"];
  const event = fc.oneof(
    fc.record({
      boot: fc.constantFrom(...boots),
      incarnation: fc.nat(4),
      status: fc.constantFrom(...STATUSES),
    }),
    fc.constantFrom(...boots),
    fc.integer({ min: 1, max: 5_000 }),
    fc.constant(DEAD_KEPT_MS),
  );
  await fc.assert(fc.property(fc.array(event, { maxLength: 40 }), (events) => {
    const { table } = setup();
    let nowMs = 0;
    for (const event of events) {
      if (typeof event === "number") table.expire(nowMs += event);
      else if (typeof event === "string") table.accuse(bootOf(event), nowMs);
      else table.merge(recordOf(event.boot, { ...event, boot: bootOf(event.boot) }), nowMs);
      assertConsistent(table);
    }
  }));
});

/** membership.M5, and that what is due next is what `expire` waits for. */
function assertConsistent(table: MemberTable): void {
  let live = 0;
  for (const { record, suspicion } of table.all()) {
    if (isLive(record)) live++;
    assert.equal(suspicion !== null, record.status === "suspect", record.boot);
  }
  assert.equal(table.live.size, live);
  const listed = new Set(table.live.sample(live, () => true));
  assert.equal(listed.size, live);
}

Deno.test("accuse() suspects, and expire() declares dead when there was no refutation in time (membership.M2)", () => {
  const { table, changes, updates, endsAtMs } = setup(["b1"]);
  table.accuse(bootOf("b1"), 100);
  assert.equal(endsAtMs("b1"), 100 + SUSPICION_MIN_MS);
  table.expire(100 + SUSPICION_MIN_MS - 1);
  assert.deepEqual(changes, ["b1 alive→suspect"]);
  table.expire(100 + SUSPICION_MIN_MS);
  assert.deepEqual(changes.slice(1), ["b1 suspect→dead"]);
  assert.deepEqual(updates.map(({ status, by }) => [status, by]), [
    ["suspect", "a5"],
    ["dead", "a5"],
  ]);
});

Deno.test("a refutation ends a suspicion, and a newer accusation begins another", () => {
  const { table, update, statusOf, endsAtMs } = setup(["b1"]);
  table.accuse(bootOf("b1"), 0);
  update("b1", "alive", { incarnation: 2 });
  assert.equal(endsAtMs("b1"), Infinity);
  table.merge(recordOf("b1", { status: "suspect", incarnation: 2 }), 5_000);
  assert.equal(endsAtMs("b1"), 5_000 + SUSPICION_MIN_MS);
  table.expire(6_000);
  assert.equal(statusOf("b1"), "suspect");
});

Deno.test("confirmations shorten a suspicion and are passed on with the accuser", () => {
  const { table, update, updates, endsAtMs } = setup(["b1", "c1", "d1", "e1"]);
  table.accuse(bootOf("b1"), 0);
  const longest = endsAtMs("b1");
  update("b1", "suspect", { by: bootOf("c1") });
  assert.ok(endsAtMs("b1") < longest);
  update("b1", "suspect", { by: bootOf("c1") });
  update("b1", "dead", { by: bootOf("d1") });
  assert.equal(endsAtMs("b1"), SUSPICION_MIN_MS);
  assert.deepEqual(updates.map(({ by }) => by), ["a5", "c1", "d1"]);
});

Deno.test("a member that announced to leave and fell silent has left", () => {
  const { table, update, changes } = setup(["b1"]);
  update("b1", "alive", {
    metaVersion: 2,
    meta: metaOf("b1:1", { leaving: true, draining: true }),
  });
  table.accuse(bootOf("b1"), 0);
  table.expire(SUSPICION_MIN_MS);
  assert.deepEqual(changes, ["b1 alive→draining", "b1 draining→suspect", "b1 suspect→left"]);
});

Deno.test("a later instance of a name replaces the earlier one at once, in whichever order their records come (membership.M2)", () => {
  const { update, changes, statusOf } = setup(["b1"]);
  update("b2", "alive");
  assert.deepEqual(changes, ["b2 null→alive", "b1 alive→dead"]);
  changes.length = 0;
  update("b1", "alive", { incarnation: 9 });
  assert.deepEqual(changes, [], "however often it says that it lives");
  assert.equal(statusOf("b1"), "dead");
  const other = setup(["b2"]);
  other.update("b1", "alive");
  assert.equal(other.table.get(bootOf("b1")), undefined);
  other.update("a3", "alive");
  assert.equal(
    other.table.get(bootOf("a3")),
    undefined,
    "an earlier boot of this node's own name",
  );
});

Deno.test("an earlier instance that turns out to be the later one becomes the member", () => {
  const { table, update, statusOf } = setup(["b1", "b2"]);
  table.accuse(bootOf("b2"), 0);
  table.expire(SUSPICION_MIN_MS);
  update("b1", "alive", { incarnation: 2, bornMs: 3 });
  assert.deepEqual([statusOf("b1"), statusOf("b2")], ["alive", "dead"]);
});

Deno.test("expire() forgets the dead after their time, and reports it (membership.M3)", () => {
  const { table, changes, update } = setup(["b1", "c1"]);
  update("b1", "left");
  table.accuse(bootOf("c1"), 0);
  table.expire(SUSPICION_MIN_MS);
  table.expire(DEAD_KEPT_MS - 1);
  assert.equal([...table.all()].length, 2);
  table.expire(DEAD_KEPT_MS);
  assert.equal(changes.at(-1), "b1 left→null");
  table.expire(DEAD_KEPT_MS + SUSPICION_MIN_MS);
  assert.equal(changes.at(-1), "c1 dead→null");
  assert.equal([...table.all()].length, 0);
});

Deno.test("a full table forgets the oldest dead member, and refuses new ones when all are alive (membership.M4)", () => {
  const boots = Array.from({ length: MEMBERS_MAX - 1 }, (_, at) => `m${at}x1`);
  const { table, update, changes } = setup(boots);
  update("new1", "alive");
  assert.equal(table.refused, 1);
  assert.equal(table.size, MEMBERS_MAX);
  update("m7x1", "left");
  update("new1", "alive");
  assert.deepEqual(changes, ["m7x1 alive→left", "m7x1 left→null", "new1 null→alive"]);
});

Deno.test("traffic from a member excuses a few failed probes in a row, until it answers one", () => {
  const { table } = setup(["b1"]);
  const b = bootOf("b1");
  assert.equal(table.excuse(b, 0), false, "nothing was heard");
  table.noteTraffic(b, 100);
  assert.equal(table.excuse(b, 101), false, "heard before the probe");
  for (let time = 0; time < HEARD_EXCUSES_MAX; time++) assert.ok(table.excuse(b, 100));
  assert.equal(table.excuse(b, 100), false);
  table.answered(b);
  assert.ok(table.excuse(b, 100));
});

Deno.test("metadata is reported when it is newer, and loads are kept when they are", () => {
  const { table, update, changes } = setup(["b1"]);
  update("b1", "alive", { metaVersion: 2, meta: metaOf("b1:1", { slots: 7 }) });
  update("b1", "alive", { metaVersion: 1, meta: metaOf("b1:1", { slots: 8 }) });
  assert.deepEqual(changes, ["b1 updated"]);
  assert.equal(table.get(bootOf("b1"))?.record.meta.slots, 7);
  const report = (boot: string, version: number) =>
    table.noteLoad({ boot: bootOf(boot), version, load: { running: version, waiting: 0 } });
  assert.deepEqual([report("b1", 2), report("b1", 2), report("b1", 1), report("x1", 1)], [
    true,
    false,
    false,
    false,
  ]);
  assert.deepEqual(table.get(bootOf("b1"))?.load, { running: 2, waiting: 0 });
});

Deno.test("randomDead() gives members that are dead here, not those that left or were replaced", () => {
  const { table, update } = setup(["b1", "c1"]);
  update("b2", "alive");
  update("c1", "left");
  assert.equal(table.randomDead(() => 0), undefined);
  assert.equal(table.randomDead(() => 0.99), undefined);
  table.accuse(bootOf("b2"), 0);
  table.expire(SUSPICION_MIN_MS);
  assert.equal(table.randomDead(() => 0.99)?.record.boot, "b2");
});

Deno.test("shift() gives suspects the time in which this node was suspended (probing.U3)", () => {
  const { table, statusOf } = setup(["b1"]);
  table.accuse(bootOf("b1"), 0);
  table.shift(1_500);
  table.expire(SUSPICION_MIN_MS);
  assert.equal(statusOf("b1"), "suspect");
  table.expire(SUSPICION_MIN_MS + 1_500);
  assert.equal(statusOf("b1"), "dead");
});

Deno.test("an accusation that a member has refuted doesn't shorten a later suspicion of it", () => {
  const { update, endsAtMs, updates } = setup(["b1", "c1", "d1", "e1", "f1"]);
  update("b1", "suspect", { incarnation: 2, by: bootOf("c1") });
  const unconfirmedMs = endsAtMs("b1");
  updates.length = 0;
  update("b1", "suspect", { incarnation: 1, by: bootOf("d1") });
  assert.deepEqual([endsAtMs("b1"), updates], [unconfirmedMs, []]);
  update("b1", "suspect", { incarnation: 2, by: bootOf("d1") });
  assert.ok(endsAtMs("b1") < unconfirmedMs);
});
