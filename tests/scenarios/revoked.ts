/**
 * Revoked: a key is revoked on one of three nodes while all of them handle its requests at full speed.
 *
 * Each must refuse it from then on, and end its open streams.
 * @module
 */
import assert from "node:assert/strict";
import { hashOfKey } from "../../services/keys/key_ring.ts";
import { ClusterRig, type ClusterView, type RigNode } from "../support/cluster_rig.ts";
import { eventually, HANGS_AFTER_MS } from "../support/eventually.ts";

const NAMES = ["a", "b", "c"];
const ROOT = { authorization: "Bearer root" };
/** Requests under way on each node. */
const AT_ONCE = 4;

/** Three nodes that know of each other, with the key `root` and `more` entries of keys. */
export async function keyedCluster(more: readonly object[] = []): Promise<ClusterRig> {
  const root = { name: "root", sha256: hashOfKey("root"), scopes: ["read", "write", "admin"] };
  const config = { security: { keys: [root, ...more], audit: "none" } };
  const rig = await ClusterRig.start(NAMES, { config });
  for (const { client } of rig.nodes) {
    await eventually(async () => {
      const { status, body } = await client.request<ClusterView>("/cluster", { headers: ROOT });
      if (status === 503) return undefined;
      const alive = body.nodes.filter(({ state }) => state === "alive");
      return alive.length === NAMES.length && body.shards.every(({ owner }) => owner !== null) ||
        undefined;
    }, { what: "three nodes that see each other" });
  }
  return rig;
}

/** Revokes `keys` keys, one after the other; returns after how many ms each node refused each for good. */
export async function revoked(rig: ClusterRig, keys: number): Promise<readonly number[]> {
  const refusedMs: number[] = [];
  for (let at = 0; at < keys; at++) {
    refusedMs.push(...await revokeOne(rig, rig.nodes[at % NAMES.length]!, `ci-${at}`));
  }
  return refusedMs;
}

async function revokeOne(
  { nodes }: ClusterRig,
  by: RigNode,
  name: string,
): Promise<readonly number[]> {
  const key = await eventually(async () => {
    const json = { name, scopes: ["read", "write"] };
    const made = await by.client.send<{ key: string }>("/key", { json, headers: ROOT });
    return made.status === 201 ? made.body.key : undefined;
  }, { what: `the key ${name}` });
  const headers = { authorization: `Bearer ${key}` };
  const streams = await Promise.all(nodes.map(async ({ client, process }) => {
    const known = async () => (await client.request("/jobs?limit=1", { headers })).status === 200;
    await eventually(async () => await known() || undefined, { what: `${name} to be known` });
    const response = await fetch(`${process.url}/events`, { headers });
    return { text: response.text() };
  }));
  let revokedMs = Infinity;
  const users = nodes.map((node) => useUntilRefused(node, headers, () => revokedMs));
  await eventually(async () => {
    const { status } = await by.client.send(`/key/${name}`, { method: "DELETE", headers: ROOT });
    return status === 200 || undefined;
  }, { what: `the end of ${name}` });
  revokedMs = performance.now();
  const lastMs = await Promise.all(users);
  for (const { text } of streams) assert.match(await text, /the key was revoked/);
  return lastMs.map((ms) => Math.max(0, ms - revokedMs));
}

/** Submits jobs with the key until all requests are refused; returns when the last accepted one began. */
async function useUntilRefused(
  { client }: RigNode,
  headers: Readonly<Record<string, string>>,
  revokedMs: () => number,
): Promise<number> {
  let lastMs = 0;
  const user = async () => {
    for (;;) {
      const beganMs = performance.now();
      const { status } = await client.post({ name: "noop" }, headers);
      if (status === 401) return;
      lastMs = Math.max(lastMs, beganMs);
      const goneMs = beganMs - revokedMs();
      assert.ok(goneMs < HANGS_AFTER_MS, `the key is still taken ${Math.round(goneMs)} ms later`);
    }
  };
  await Promise.all(Array.from({ length: AT_ONCE }, user));
  const again = await client.post({ name: "noop" }, headers);
  assert.equal(again.status, 401);
  return lastMs;
}
