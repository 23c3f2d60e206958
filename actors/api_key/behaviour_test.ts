import assert from "node:assert/strict";
import { Fault } from "../../runtime/fault.ts";
import type { InstanceId, NodeName, ShardId } from "../../runtime/ids.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import {
  API_KEY_KEPT_MS,
  apiKeyActorId,
  apiKeyBehaviour,
  type ApiKeyMessage,
  type ApiKeyState,
  decodeApiKey,
  draftOfApiKey,
} from "./behaviour.ts";

const TERMS = {
  sha256: "0".repeat(64),
  scopes: ["read"],
  namespaces: null,
  expiresMs: null,
  rate: null,
};
const CI: ApiKeyState = { name: "ci", terms: TERMS, by: "root", revokedAtMs: null };

const snapshotOf = (state: ApiKeyState, more: Partial<Snapshot> = {}): Snapshot => ({
  ...draftOfApiKey(state, 7),
  shard: 0 as ShardId,
  version: 1,
  ...more,
});

function receive(state: ApiKeyState, message: ApiKeyMessage) {
  return apiKeyBehaviour.receive(state, message, {
    id: apiKeyActorId(state.name),
    nowMs: 9,
    chance: 0,
    unique: "u",
    isAlive: () => false,
    node: "a" as NodeName,
    boot: "boot-1" as InstanceId,
    nextVersion: 2,
  });
}

Deno.test("a key reads back as it was stored, and never wakes", () => {
  const draft = draftOfApiKey(CI, 7);
  assert.deepEqual(decodeApiKey(snapshotOf(CI)), CI);
  assert.deepEqual([draft.index.wakeAtMs, draft.index.expireAtMs], [null, null]);
  const { state, carries } = receive(CI, { kind: "change", changes: { scopes: ["write"] } });
  const { head, index } = apiKeyBehaviour.encode(state);
  const stored = snapshotOf(CI, { head, index, body: carries?.body ?? "" });
  assert.deepEqual(decodeApiKey(stored), { ...CI, terms: { ...TERMS, scopes: ["write"] } });
});

Deno.test("a revoked key is kept for a while, can't be changed, and can be replaced by a new one", () => {
  const { state } = receive(CI, { kind: "revoke" });
  assert.equal(state.revokedAtMs, 9);
  assert.equal(apiKeyBehaviour.encode(state).index.expireAtMs, 9 + API_KEY_KEPT_MS);
  for (const message of [{ kind: "revoke" }, { kind: "change", changes: {} }] as const) {
    const step = receive(state, message);
    assert.deepEqual([step.state, step.reply], [state, { kind: "revoked" }]);
  }
  const make = { kind: "make", terms: { ...TERMS, sha256: "1".repeat(64) }, by: "eve" } as const;
  assert.deepEqual(receive(state, make).state, {
    name: "ci",
    terms: make.terms,
    by: "eve",
    revokedAtMs: null,
  });
  assert.deepEqual(receive(CI, make).reply, { kind: "held" });
});

Deno.test("decodeApiKey() refuses invalid data", () => {
  for (const part of [{ head: "" }, { head: "{}" }, { body: "{}" }, { body: '{"name":"a"}' }]) {
    assert.throws(
      () => decodeApiKey(snapshotOf(CI, part)),
      (thrown) => thrown instanceof Fault && thrown.code === "corrupt",
    );
  }
});
