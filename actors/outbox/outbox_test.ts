import assert from "node:assert/strict";
import { fc } from "../../runtime/testing/fast_check.ts";
import { actorId, type ShardId } from "../../runtime/ids.ts";
import { ARM_AHEAD_MS } from "../../runtime/limits.ts";
import type { Draft, Snapshot } from "../../runtime/snapshot.ts";
import { ALERT_OUTBOX } from "../alert/outbox.ts";
import { DEADLINES } from "../deadline/looks.ts";
import { contextOf, NOW_MS } from "../job/testing/samples.ts";
import { WEBHOOK_OUTBOX } from "../webhook/outbox.ts";
import {
  draftOfEntry,
  isTold,
  ORPHAN_AFTER_MS,
  type Outbox,
  outboxBehaviour,
  type OutboxEntry,
  type OutboxMessage,
} from "./outbox.ts";

const id = actorId("order-7@entry");
const CONTENT = { to: ["a"], text: "b" };

function stored(draft: Omit<Draft, "shard">): Snapshot {
  return { ...draft, shard: 0 as ShardId, version: 1 };
}

/** An entry with these moments after now, and what messages make of it. Its content is not checked. */
function begin({ check: _, ...outbox }: Outbox, moments = [0]) {
  const behaviour = outboxBehaviour<typeof CONTENT>(outbox);
  const momentsMs = moments.map((ms) => NOW_MS + ms);
  const draft = draftOfEntry(outbox, { id, content: CONTENT, nowMs: NOW_MS, momentsMs });
  const entry = behaviour.decode(stored(draft));
  const tell = (to: OutboxEntry<typeof CONTENT>, message: OutboxMessage, afterMs: number) =>
    behaviour.receive(to, message, contextOf({ id, nowMs: NOW_MS + afterMs }));
  return { behaviour, draft, entry, tell };
}

for (const outbox of [DEADLINES, ALERT_OUTBOX, WEBHOOK_OUTBOX]) {
  const { kind } = outbox;

  Deno.test(`${kind}: an entry asks to be told until it is, and is over and swept then (outbox.OB2, outbox.OB4)`, () => {
    const { behaviour, draft, entry, tell } = begin(outbox);
    assert.deepEqual(entry, {
      content: CONTENT,
      createdAtMs: NOW_MS,
      momentsMs: [NOW_MS],
      overAtMs: null,
    });
    assert.deepEqual([draft.kind, draft.index.lane], [kind, `${kind}/due`]);
    assert.equal(isTold(outbox, stored(draft)), false);
    for (let times = 0; times < 2; times++) {
      const step = tell(entry, { kind: "wake" }, 5);
      assert.equal(step.state, entry);
      assert.deepEqual(step.effects, [{ kind: "tell", content: CONTENT, atMs: NOW_MS }]);
    }
    const over = tell(entry, { kind: "told", atMs: NOW_MS, gone: false }, 5).state;
    // Nodes of the release before say of some kinds only that all was told.
    assert.deepEqual(tell(entry, { kind: "told" }, 5).state, over);
    const { head, index } = behaviour.encode(over);
    assert.deepEqual([index.wakeAtMs, index.expireAtMs, index.tally], [null, NOW_MS + 5, "over"]);
    assert.deepEqual(behaviour.decode(stored({ ...draft, head, index })), over);
    assert.equal(isTold(outbox, stored({ ...draft, head, index })), true);
    for (const message of ["wake", "told"] as const) {
      const step = tell(over, { kind: message }, 9);
      assert.deepEqual([step.state === over, step.effects], [true, []]);
    }
  });

  Deno.test(`${kind}: what holds no entry is named, and keeps none after it waiting`, () => {
    const { behaviour, draft } = begin(outbox);
    const broken = stored({ ...draft, head: "{", body: "{" });
    assert.throws(() => behaviour.decode(broken), {
      code: "corrupt",
      message: new RegExp(`order-7@entry does not hold ${outbox.title}`),
    });
    assert.equal(isTold(outbox, broken), true);
    if (outbox.check) {
      assert.throws(() => outboxBehaviour(outbox).decode(stored(draft)), { code: "corrupt" });
    }
  });
}

Deno.test("what is told at once wakes at once, and is told whatever the clock there says", () => {
  const { draft, entry, tell } = begin(ALERT_OUTBOX);
  assert.equal(draft.index.wakeAtMs, NOW_MS);
  assert.equal(tell(entry, { kind: "wake" }, -50).effects.length, 1);
});

Deno.test("what is told later wakes when its moment has passed, however far ahead a wake-up comes (outbox.OB2)", () => {
  const { draft, entry, tell } = begin(DEADLINES, [10, 50]);
  assert.equal(draft.index.wakeAtMs, NOW_MS + 11 + ARM_AHEAD_MS);
  assert.deepEqual(tell(entry, { kind: "wake" }, 10).effects, []);
  assert.deepEqual(tell(entry, { kind: "wake" }, 11).effects.map(({ atMs }) => atMs), [
    NOW_MS + 10,
  ]);
  assert.deepEqual(
    tell(entry, { kind: "wake" }, 9_000).effects.map(({ atMs }) => atMs),
    [NOW_MS + 50],
    "moments that passed while nobody was there are told as one",
  );
  const told = { kind: "told", atMs: NOW_MS + 10, gone: false } as const;
  assert.deepEqual(tell(entry, told, 60).state.momentsMs, [NOW_MS + 50]);
});

Deno.test("an entry waits for a recipient that has not come yet, and ends when none comes (outbox.OB4)", () => {
  const { entry, tell } = begin(DEADLINES, [10, 90_000]);
  const gone = { kind: "told", atMs: NOW_MS + 10, gone: true } as const;
  assert.equal(tell(entry, gone, 10 + ORPHAN_AFTER_MS - 1).state, entry);
  const ended = tell(entry, gone, 10 + ORPHAN_AFTER_MS).state;
  assert.deepEqual([ended.momentsMs, ended.overAtMs], [[], NOW_MS + 10 + ORPHAN_AFTER_MS]);
});

Deno.test("an entry whose moment was long past at its creation waits for its recipient, too (outbox.OB4)", () => {
  const { entry, tell } = begin(DEADLINES, [-60_000, 90_000]);
  const gone = { kind: "told", atMs: NOW_MS - 60_000, gone: true } as const;
  assert.equal(tell(entry, gone, ORPHAN_AFTER_MS - 1).state, entry);
  assert.deepEqual(tell(entry, gone, ORPHAN_AFTER_MS).state.momentsMs, []);
});

Deno.test("what was told twice, or too early, changes nothing; every moment is told in the end (outbox.OB2)", async () => {
  const steps = fc.array(fc.record({ ms: fc.nat(60), lost: fc.boolean(), twice: fc.boolean() }));
  await fc.assert(fc.property(steps, (steps) => {
    const { entry, tell } = begin(DEADLINES, [10, 50]);
    let state = entry;
    const told = new Set<number>();
    const wake = (afterMs: number, { lost, twice }: { lost: boolean; twice: boolean }) => {
      for (const { atMs } of tell(state, { kind: "wake" }, afterMs).effects) {
        assert.ok(atMs < NOW_MS + afterMs);
        told.add(atMs);
        if (lost) continue;
        for (let times = twice ? 2 : 1; times > 0; times--) {
          state = tell(state, { kind: "told", atMs, gone: false }, afterMs).state;
        }
      }
    };
    let afterMs = 0;
    for (const { ms, ...how } of steps) wake(afterMs += ms, how);
    wake(1e6, { lost: false, twice: true });
    assert.ok(told.has(NOW_MS + 50) && state.overAtMs !== null);
  }));
});

Deno.test("an entry that is told twice causes no dead letter", () => {
  const { isDoneIfMissing } = outboxBehaviour(WEBHOOK_OUTBOX);
  assert.equal(isDoneIfMissing?.({ kind: "told" }), true);
  assert.equal(isDoneIfMissing?.({ kind: "wake" }), false);
});
