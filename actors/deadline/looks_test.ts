import assert from "node:assert/strict";
import { actorId, type ShardId } from "../../runtime/ids.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import { contextOf, NOW_MS, specOf } from "../job/testing/samples.ts";
import { outboxBehaviour } from "../outbox/outbox.ts";
import { draftOfDeadline } from "./behaviour.ts";
import { deadlineBehaviour, type DeadlineMessage, DEADLINES, type SeenJob } from "./looks.ts";

const MINUTE_MS = 60_000;
const MOMENT_MS = NOW_MS + 100_000 * MINUTE_MS;
const JOB = { createdAtMs: NOW_MS, expireAtMs: null };

/** A far deadline that is stored after each message. */
function farDeadline() {
  const spec = specOf({ expiry: { atMs: MOMENT_MS } });
  const draft = draftOfDeadline(spec, { id: actorId("order-7"), nowMs: NOW_MS })!;
  let stored: Snapshot = { ...draft, shard: 0 as ShardId, version: 1 };
  const tell = (message: DeadlineMessage, nowMs = stored.index.wakeAtMs!) => {
    const context = contextOf({ id: draft.id, nowMs });
    const step = deadlineBehaviour.receive(deadlineBehaviour.decode(stored), message, context);
    stored = { ...stored, ...deadlineBehaviour.encode(step.state) };
    return step.effects;
  };
  const look = (job: SeenJob | null) => {
    const [effect] = tell({ kind: "wake" });
    assert.equal(effect?.kind, "look");
    tell({ kind: "wake", looked: { atMs: effect.atMs, job } });
    return stored.index.expireAtMs === null ? "stays" : "ends";
  };
  return { tell, look, stored: () => stored };
}

Deno.test("a deadline ends when its job is gone or replaced, but not before it has come (deadline.DL4)", () => {
  const other = { ...JOB, createdAtMs: NOW_MS + 1 };
  for (const jobs of [[null, null], [JOB, null], [JOB, other], [null, JOB, JOB, null]]) {
    assert.deepEqual(jobs.map(farDeadline().look), [...jobs.slice(1).map(() => "stays"), "ends"]);
  }
});

Deno.test("looks leave the moment as it is, and go after moments", () => {
  const { tell, look, stored } = farDeadline();
  assert.equal(stored().index.rank, 0);
  while (stored().index.wakeAtMs! < MOMENT_MS) look(JOB);
  assert.equal(stored().index.rank, 1);
  assert.deepEqual(tell({ kind: "wake" }), [{ kind: "tell", content: null, atMs: MOMENT_MS }]);
});

Deno.test("a look that was under way doesn't put off one that is asked for meanwhile", () => {
  const { tell, stored } = farDeadline();
  const [{ atMs }] = tell({ kind: "wake" }) as [{ kind: "look"; atMs: number }];
  tell({ kind: "wake", afterMs: MINUTE_MS }, atMs + 50);
  const asked = stored();
  tell({ kind: "wake", looked: { atMs, job: JOB } }, atMs + 60);
  assert.deepEqual(stored(), asked);
});

Deno.test("the plain outbox of 0.10.0 gets past a look, and keeps the moment (deadline.DL5)", () => {
  const [stored, plain] = [farDeadline().stored(), outboxBehaviour(DEADLINES)];
  const context = contextOf({ id: stored.id, nowMs: stored.index.wakeAtMs! });
  const { state, effects } = plain.receive(plain.decode(stored), { kind: "wake" }, context);
  const told = plain.receive(state, { kind: "told", atMs: effects[0]!.atMs }, context).state;
  assert.deepEqual(told.momentsMs, [MOMENT_MS]);
  assert.ok(deadlineBehaviour.reindexes![0]!.isOld(plain.encode(told).index.tally));
});
