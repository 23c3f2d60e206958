/** Inherited keys and purges with descendants for a team's API key, on a real node with sandboxes. */
import assert from "node:assert/strict";
import { createClient } from "../../sdk/typescript/client.ts";
import { hashOfKey } from "../../services/keys/key_ring.ts";
import { eventually } from "../support/eventually.ts";
import { Workspace } from "../support/workspace.ts";

const keys = Object.entries({
  root: { scopes: ["read", "write"] },
  shop: { scopes: ["read", "write"], namespaces: ["shop"] },
  blind: { scopes: ["write"] },
}).map(([name, rights]) => ({ name, sha256: hashOfKey(name), ...rights }));

const SENDS = `export default {
  name: "sends",
  async run(ctx, options) {
    if (options === null) return;
    await ctx.call("sends", null);
    await ctx.submit("sends", null, options);
  },
};`;

Deno.test("a team's purge takes the descendants in its namespaces, and says that there are others", async () => {
  await using workspace = await Workspace.create({ config: { security: { keys } } });
  await workspace.writeHandler("sends", SENDS);
  const { url } = await workspace.start();
  const as = (key: string) => createClient({ url, key });
  const [root, shop] = [as("root"), as("shop")];
  const count = (filter: object) => root.matching(filter).count();
  const acme = { queue: "shop", concurrencyKey: "acme" };
  await shop.submit("sends", { unique: { key: "u" } }, { ...acme, id: "Own" });
  await root.submit("sends", { queue: "billing" }, { ...acme, id: "exports" });
  const completed = (total: number) =>
    eventually(
      async () => await count({ name: "sends", state: "completed" }) === total || undefined,
      {
        what: `${total} completed jobs`,
      },
    );
  await completed(6);
  // Its second run has forgotten the jobs of the first, so the store is searched.
  await shop.job("Own").retry({ fromStart: true });
  await completed(8);
  await eventually(async () => await count({}) === 8 || undefined, { what: "the relays' end" });
  assert.equal(await count({ concurrencyKey: "acme" }), 8);

  const { jobs: [foreign] } = await root.jobs({ queue: "billing" });
  await assert.rejects(shop.job(foreign!.id).purge({ descendants: true }), { status: 404 });
  const filter = { ids: ["Own", "exports"], descendants: true };
  const { refusals = [], ...counts } = await shop.matching(filter).apply("purge");
  assert.deepEqual(counts, {
    matched: 2,
    done: 1,
    refused: 1,
    descendants: { total: 5, refused: 1, unfinished: [] },
  });
  assert.deepEqual(refusals.map(({ reason }) => reason), [
    "it is a descendant outside of your key's namespaces",
    "a descendant stays, and is found only through this job",
  ]);
  assert.equal(await count({}), 2);
  const query = `mutation {
    purgeJobs(filter: {ids: ["exports"]}, descendants: true, dryRun: true) { descendants { total } }
  }`;
  const response = await fetch(`${url}/graphql`, {
    method: "POST",
    headers: { "authorization": "Bearer root", "content-type": "application/json" },
    body: JSON.stringify({ query }),
  });
  assert.deepEqual(await response.json(), { data: { purgeJobs: { descendants: { total: 1 } } } });
  const { descendants } = await as("blind").matching(filter).apply("purge");
  assert.deepEqual([descendants?.total, await count({})], [1, 0]);
});
