import assert from "node:assert/strict";
import { Keyring } from "../../runtime/secrets/keyring_driver.ts";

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
