import assert from "node:assert/strict";
import { hashOfKey } from "../../services/keys/key_ring.ts";
import { hasRedis } from "../../tools/redis.ts";
import { keyedCluster, revoked } from "../scenarios/revoked.ts";
import type { RigNode } from "../support/cluster_rig.ts";
import { eventually } from "../support/eventually.ts";

/** So slow that no tokens are refilled during a test. */
const RATE = { requests: 90, per: "1d" };

const limited = (name: string) => ({ name, sha256: hashOfKey(name), scopes: ["read"], rate: RATE });
const as = (key: string) => ({ headers: { "x-api-key": key } });

/** How many of `count` simultaneous requests are accepted. */
async function admitted(node: RigNode, key: string, count: number): Promise<number> {
  const answers = await Promise.all(
    Array.from({ length: count }, () => node.client.request("/jobs?limit=1", as(key))),
  );
  for (const { status } of answers) assert.ok(status === 200 || status === 429);
  return answers.filter(({ status }) => status === 200).length;
}

Deno.test("keys on three gateways", { ignore: !await hasRedis() }, async (test) => {
  await using rig = await keyedCluster([limited("one"), limited("all")]);
  await test.step("a key has one rate, however its requests are spread", async () => {
    const [a] = rig.nodes as [RigNode];
    // Tokens are borrowed from other nodes in rounds; a refused caller tries again.
    const most = async (what: string, wave: () => Promise<number>) => {
      let sum = 0;
      await eventually(async () => (sum += await wave()) >= 85 || undefined, {
        what: () => `85 of 90 requests ${what}; there were ${sum}`,
      });
      for (let more = 0; more < 3; more++) sum += await wave();
      assert.ok(sum <= 90, `${sum} of 90 ${what}`);
      return sum;
    };
    const alone = await most("through one gateway", () => admitted(a, "one", 20));
    const spread = await most("through three gateways", async () => {
      const counts = await Promise.all(rig.nodes.map((node) => admitted(node, "all", 10)));
      return counts.reduce((sum, count) => sum + count, 0);
    });
    console.log(`${alone} and ${spread} of 90`);
  });
  await test.step("a key revoked on one under load is refused by all, and its streams end", async () => {
    assert.equal((await revoked(rig, 1)).length, 3);
  });
});
