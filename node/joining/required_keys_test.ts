import assert from "node:assert/strict";
import { API_KEY_KEPT_MS, draftOfApiKey } from "../../actors/api_key/behaviour.ts";
import { loadConfig } from "../../config/load.ts";
import type { Config } from "../../config/schema.ts";
import { Fault } from "../../runtime/fault.ts";
import { shardOf } from "../../runtime/ids.ts";
import { MemoryStore } from "../../runtime/store/memory.ts";
import type { Store } from "../../runtime/store/port.ts";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { hashOfKey } from "../../services/keys/key_ring.ts";
import { copyStore } from "../copy/copy_store.ts";
import {
  addKey,
  asksForKeys,
  forgetKeys,
  publicNameProblem,
  rememberKeys,
} from "./required_keys.ts";

const shards = 16;
const KEYED = { security: { keys: [{ name: "ci", sha256: hashOfKey("ci"), scopes: ["read"] }] } };

function configOf(file: object = {}, ...args: string[]): Config {
  const loaded = loadConfig({ args, env: {}, readFile: () => JSON.stringify({ shards, ...file }) });
  assert.equal(loaded.kind, "config");
  return loaded.config;
}

function setup() {
  const clock = new VirtualClock(Date.parse("2027-01-10T12:00Z"));
  const store = new MemoryStore(clock, { shards });
  const node = { store, clock, config: configOf() };
  /** What 0.10.0 leaves of a key that it revokes. */
  async function revoke(name: string, revokedAtMs: number) {
    const terms = { sha256: "0".repeat(64), scopes: [], namespaces: null, expiresMs: null };
    const key = draftOfApiKey({ name, terms: { ...terms, rate: null }, by: "root" }, 1);
    const index = { ...key.index, expireAtMs: revokedAtMs + API_KEY_KEPT_MS };
    const head = JSON.stringify({ revokedAtMs });
    const draft = { ...key, head, index, shard: shardOf(key.id, shards) };
    await store.apply([{ kind: "insert", draft }]);
  }
  return { ...node, node, revoke, asks: () => asksForKeys(node, store) };
}

Deno.test("a store and its copy require keys, whatever the settings, until they forget (node.RK1)", async () => {
  const { node, store, clock, asks } = setup();
  for (let round = 0; round < 2; round++) {
    assert.equal(await asks(), false);
    await Promise.all([rememberKeys(node), rememberKeys(node)]);
    assert.equal(await asksForKeys({ config: configOf({}, "--insecure") }, store), true);
    const copy = setup();
    await copyStore({ source: store, target: copy.store, shards, clock });
    assert.equal(await copy.asks(), true);
    await forgetKeys(node);
  }
});

Deno.test("a revoked key shows that keys were required, unless it was forgotten", async () => {
  const { node, clock, revoke, asks } = setup();
  await revoke("by-a-fast-clock", clock.wallMs() + 5_000);
  assert.equal(await asks(), true);
  await forgetKeys(node);
  assert.equal(await asks(), false);
  await revoke("after-a-rollback", clock.wallMs() + 60_000);
  assert.equal(await asks(), true);
});

Deno.test("the store of orrery dev requires only the keys that it has", async () => {
  const { node, store, clock, revoke } = setup();
  const asks = () => asksForKeys({ ...node, forgetsKeys: true }, store);
  await revoke("tried", clock.wallMs());
  await rememberKeys(node);
  assert.equal(await asks(), false);
  await addKey("kept", node);
  assert.equal(await asks(), true);
});

Deno.test("that keys are required is recorded when the store takes writes again", async () => {
  const { node, store, clock, asks } = setup();
  let faults = 2;
  const apply: Store["apply"] = (batch) =>
    faults-- > 0
      ? Promise.reject(new Fault("store.apply", "full", { message: "full" }))
      : store.apply(batch);
  const [load, find] = [store.load.bind(store), store.find.bind(store)];
  await rememberKeys({ ...node, store: { apply, load, find } });
  assert.equal(await asks(), false);
  await clock.pass(5_000);
  assert.equal(await asks(), true);
});

Deno.test("no key is replaced offline, and none is forgotten", async () => {
  const { node, clock, revoke } = setup();
  const keyed = { ...node, config: configOf(KEYED) };
  await assert.rejects(forgetKeys(keyed), /the configuration has keys/);
  await addKey("root", node);
  await revoke("old", clock.wallMs());
  for (const name of ["root", "old", "ci"]) {
    await assert.rejects(addKey(name, keyed), /choose another name/);
  }
  await assert.rejects(forgetKeys(node), /revoke them all first/);
});

Deno.test("every name beyond loopback is public (node.RK2)", () => {
  const problemOf = (name: string, ...args: string[]) =>
    publicNameProblem(configOf({ node: { hosts: ["localhost", name] } }, ...args));
  for (const name of ["https://jobs.shop.test/orrery", "jobs", "10.0.0.7:8443", "[fd00::1]:81"]) {
    assert.match(problemOf(name) ?? "", /public name.*--add-key NAME.*--insecure/, name);
    assert.equal(problemOf(name, "--insecure"), null);
  }
  for (const name of ["http://localhost:3000/orrery", "shop.localhost", "[::1]:81", "[::1]"]) {
    assert.equal(problemOf(name), null, name);
  }
});
