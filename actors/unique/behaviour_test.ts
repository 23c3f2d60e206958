import assert from "node:assert/strict";
import { Fault } from "../../runtime/fault.ts";
import type { ShardId } from "../../runtime/ids.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import { decodeJob, draftOfJob } from "../job/codec.ts";
import { contextOf, jobIn, NOW_MS, specOf } from "../job/testing/samples.ts";
import { draftOfState } from "../job/codec.ts";
import { actorId } from "../../runtime/ids.ts";
import type { KeyHolder } from "./dedup_rule.ts";
import {
  decodeUniqueKey,
  draftOfUniqueKey,
  HOLDER_CHECK_EVERY_MS,
  PREDECESSOR_CHECK_EVERY_MS,
  uniqueKeyBehaviour,
  type UniqueKeyEffect,
  uniqueKeyId,
  type UniqueKeyMessage,
  type UniqueKeyState,
} from "./behaviour.ts";
import { performUniqueKeys } from "./unique_key_driver.ts";
import { plainJobBehaviour } from "../job/testing/wiring.ts";

const ID = uniqueKeyId("hash");
const FREE: UniqueKeyState = { holder: null, lookAtMs: null, forgottenAtMs: null };
const holderOf = (jobId: string, keptToMs = NOW_MS): KeyHolder => ({
  jobId,
  dueAtMs: NOW_MS,
  untilMs: null,
  keptToMs,
});

function receive(state: UniqueKeyState, message: UniqueKeyMessage, nowMs = NOW_MS) {
  return uniqueKeyBehaviour.receive(state, message, contextOf({ id: ID, nowMs }));
}

function admit(state: UniqueKeyState, instead: string | null, jobId = "hash@1") {
  return receive(state, { kind: "admit", instead, holder: holderOf(jobId), spec: specOf() });
}

function snapshotOf(overrides: Partial<Snapshot> = {}): Snapshot {
  return { ...draftOfUniqueKey(ID, NOW_MS), shard: 0 as ShardId, version: 1, ...overrides };
}

Deno.test("admit makes the job and its holding one commit (unique.Q5)", () => {
  const { state, reply, carries } = admit(FREE, null);
  assert.deepEqual(state.holder, holderOf("hash@1"));
  assert.deepEqual(reply, { kind: "admitted", atMs: NOW_MS });
  const [draft, ...more] = carries?.inserts ?? [];
  assert.ok(draft !== undefined && more.length === 0);
  assert.deepEqual(draft, draftOfJob(specOf(), { id: actorId("hash@1"), nowMs: NOW_MS }));
  const stored = { ...draft, shard: 0 as ShardId, version: 1 };
  assert.deepEqual(decodeJob(stored).spec, specOf());
});

Deno.test("admit needs the holder that its submission has read (unique.Q4)", () => {
  const held = admit(FREE, null).state;
  for (const instead of [null, "hash@0"]) {
    const { state, reply, carries } = admit(held, instead, "hash@2");
    assert.deepEqual([state, reply, carries], [held, { kind: "outrun" }, undefined]);
  }
  assert.equal(admit(held, "hash@1", "hash@2").state.holder?.jobId, "hash@2");
  assert.deepEqual(admit(FREE, "hash@1").reply, { kind: "outrun" });
});

Deno.test("a unique key checks its job when it could be free, and again until the job has ended", () => {
  const held = receive(FREE, {
    kind: "admit",
    instead: null,
    holder: holderOf("hash@1", NOW_MS + 5_000),
    spec: specOf(),
  }).state;
  const lookAtMs = NOW_MS + 5_000 + HOLDER_CHECK_EVERY_MS;
  assert.equal(held.lookAtMs, lookAtMs);
  const woken = receive(held, { kind: "wake" }, lookAtMs);
  assert.deepEqual(woken.effects, [{ kind: "look", jobId: "hash@1" }]);
  assert.equal(woken.state.lookAtMs, lookAtMs + HOLDER_CHECK_EVERY_MS);
  const looked = (over: boolean, jobId = "hash@1") =>
    receive(woken.state, { kind: "looked", jobId, over }, lookAtMs).state;
  assert.equal(looked(false), woken.state);
  assert.equal(looked(true, "hash@0"), woken.state, "another one holds the key since");
  const forgotten = looked(true);
  const { index } = uniqueKeyBehaviour.encode(forgotten);
  assert.deepEqual([index.wakeAtMs, index.expireAtMs], [null, lookAtMs]);
  assert.equal(receive(forgotten, { kind: "wake" }, lookAtMs).state, forgotten);
});

Deno.test("a unique key that is about to expire still admits a job, and is then kept", () => {
  const forgotten = { holder: holderOf("hash@1"), lookAtMs: null, forgottenAtMs: NOW_MS };
  const { state } = admit(forgotten, "hash@1", "hash@2");
  assert.equal(state.forgottenAtMs, null);
  assert.equal(uniqueKeyBehaviour.encode(state).index.expireAtMs, null);
});

Deno.test("a key without a holder expires by itself", () => {
  const { expireAtMs, wakeAtMs } = draftOfUniqueKey(ID, NOW_MS).index;
  assert.deepEqual([expireAtMs, wakeAtMs], [NOW_MS + HOLDER_CHECK_EVERY_MS, null]);
});

Deno.test("a unique key reads back as it was stored; invalid data is corrupt", () => {
  const { state } = admit(FREE, null);
  const { head, index } = uniqueKeyBehaviour.encode(state);
  assert.deepEqual(decodeUniqueKey(snapshotOf({ head, index })), state);
  assert.throws(
    () => decodeUniqueKey(snapshotOf({ head: "" })),
    (thrown) => thrown instanceof Fault && thrown.code === "corrupt",
  );
});

/** The driver over a few jobs; its messages are recorded. */
function driver(plant: Readonly<Record<string, "running" | "completed">>) {
  const sent: string[] = [];
  const asked: string[] = [];
  const perform = performUniqueKeys({
    read: (id) => {
      if (id === "hash@9") return Promise.reject(new Error("away"));
      const state = plant[id];
      const draft = state && draftOfState(jobIn(state), id);
      return Promise.resolve(draft && { ...draft, shard: 0 as ShardId, version: 1 });
    },
    send: (_, message) => sent.push(Object.values(message).join(" ")),
    sendToJob: (id, message, settle) => {
      asked.push(`${id} ${message.kind}`);
      const state = plant[id];
      if (state === undefined) return settle({ kind: id === "hash@9" ? "busy" : "missing" });
      const { reply } = plainJobBehaviour().receive(jobIn(state), message, contextOf());
      settle({ kind: "handled", reply, snapshot: snapshotOf() });
    },
  });
  return { sent, asked, perform: (effect: UniqueKeyEffect) => perform(effect, snapshotOf()) };
}

Deno.test("look reports whether the job has ended, and nothing when the store does not answer", async () => {
  const { sent, perform } = driver({ "hash@1": "running", "hash@2": "completed" });
  for (const n of [1, 2, 3, 9]) perform({ kind: "look", jobId: `hash@${n}` });
  await Promise.resolve();
  await Promise.resolve();
  assert.deepEqual(sent, [
    `looked hash@1 false ${NOW_MS}`,
    `looked hash@2 true ${NOW_MS - 10} ${NOW_MS + 259_199_999}`,
    "looked hash@3 true true",
  ]);
});

Deno.test("watch makes a job report its end, and reports at once one that has ended or is missing", () => {
  const { sent, asked, perform } = driver({ "hash@1": "running", "hash@2": "completed" });
  for (const n of [1, 2, 3, 9]) perform({ kind: "watch", jobId: `hash@${n}` });
  assert.deepEqual(asked, [1, 2, 3, 9].map((n) => `hash@${n} observe`));
  assert.deepEqual(sent, ["job-over hash@2", "job-over hash@3"]);
});

Deno.test("free notifies the job, and confirms it to the unique key if it succeeded", () => {
  const { sent, asked, perform } = driver({ "hash@1": "running" });
  for (const n of [1, 3, 9]) perform({ kind: "free", jobId: `hash@${n}` });
  assert.equal(asked[0], "hash@1 key-free");
  assert.deepEqual(sent, ["freed hash@1", "freed hash@3"]);
});

const FOLLOWER: KeyHolder = { ...holderOf("hash@2"), after: "hash@1" };

Deno.test("a job that is to follow another waits after its creation, and is released after the other's end (unique.Q6)", () => {
  const { state, carries, effects } = receive(admit(FREE, null).state, {
    kind: "admit",
    instead: "hash@1",
    holder: FOLLOWER,
    spec: specOf(),
  });
  const [draft] = carries?.inserts ?? [];
  const job = decodeJob({ ...draft!, shard: 0 as ShardId, version: 1 });
  assert.deepEqual([job.waiting, draft?.index.wakeAtMs], ["key", null]);
  assert.deepEqual(effects, [{ kind: "watch", jobId: "hash@1" }]);
  const other = receive(state, { kind: "job-over", jobId: "hash@0" });
  assert.deepEqual([other.state, other.effects], [state, []]);
  const over = receive(state, { kind: "job-over", jobId: "hash@1" });
  assert.deepEqual([over.state, over.effects], [state, [{ kind: "free", jobId: "hash@2" }]]);
  const freed = receive(state, { kind: "freed", jobId: "hash@2" }).state;
  assert.deepEqual(freed.holder, holderOf("hash@2"));
  assert.equal(receive(freed, { kind: "freed", jobId: "hash@2" }).state, freed);
});

Deno.test("a unique key requests the end that a job waits for until the job has confirmed its release (unique.Q6)", () => {
  const state: UniqueKeyState = { ...FREE, holder: FOLLOWER, lookAtMs: NOW_MS };
  const woken = receive(state, { kind: "wake" });
  assert.deepEqual(woken.effects, [{ kind: "watch", jobId: "hash@1" }]);
  assert.equal(woken.state.lookAtMs, NOW_MS + PREDECESSOR_CHECK_EVERY_MS);
});
