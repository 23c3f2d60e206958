import assert from "node:assert/strict";
import { Keyring } from "../../runtime/secrets/keyring_driver.ts";
import { type NodeVersion, VersionGate } from "../versions/version_gate.ts";
import { FakeSystem } from "../../gateway/testing/fake_system.ts";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { Encryption } from "./encryption.ts";

const keyringOf = (keys: string) => new Keyring({ kind: "env", name: "ORRERY_KEYS" }, () => keys);
const KEY = "k".repeat(32);

Deno.test("an encrypted secret is only opened unchanged, and for its own channel", () => {
  const keyring = keyringOf(KEY);
  const sealed = keyring.seal("a\0\ud800", "the channel a");
  assert.notEqual(keyring.seal("a\0\ud800", "the channel a"), sealed);
  assert.equal(keyring.open(sealed, "the channel a"), "a\0\ud800");
  assert.throws(() => keyring.open(sealed, "the channel b"), /damaged/);
  assert.throws(() => keyring.open(sealed.slice(0, -4), "the channel a"), /damaged/);
  assert.throws(() => keyringOf("short").seal("a", "b"), /fewer than 32 characters/);
});

Deno.test("secrets are not encrypted while a node can't decrypt them", () => {
  let others: NodeVersion[] = [{ node: "b", version: "0.2.0" }];
  const encryption = new Encryption({
    keyring: keyringOf(KEY),
    mode: "encrypt",
    versions: new VersionGate(() => others),
    system: new FakeSystem(0),
    store: {},
    clock: new VirtualClock(),
    log: () => {},
  });
  assert.equal(encryption.sealer(), null);
  others = [{ node: "b", version: null }];
  assert.throws(() => encryption.sealer(), { reason: "busy" });
  others = [];
  assert.match(encryption.sealer()!("text", "owner"), /^encrypted:/);
});
