/** Collected jobs and the limits of API keys. */
import assert from "node:assert/strict";
import { sha256 } from "../../runtime/builtin_module_driver.ts";
import { Client } from "../support/client.ts";
import { nodeSuite, type SuiteContext } from "../support/suite.ts";

const secretOf = (name: string) => name.padEnd(40, "k");
const keys = Object.entries({
  ann: { namespaces: ["shop"] },
  bob: { namespaces: ["shop"] },
  wide: { namespaces: ["shop", "bank"] },
  eve: { namespaces: ["bank"] },
  few: { namespaces: ["post"], waitingMax: 1 },
}).map(([name, terms]) => ({
  name,
  sha256: sha256(secretOf(name)),
  scopes: ["read", "write"],
  ...terms,
}));

/** Each item is its own idempotency key. */
function senderOf({ node }: SuiteContext, name: string, queue: string) {
  const client = new Client(() => node().url, secretOf(name));
  const add = async (payload: number, key = "k") => {
    const job = { name: "echo", queue, payload, collect: { key, wait: "1d" } };
    const { status, body } = await client.post(job, { "idempotency-key": `n${payload}` });
    return { status, id: body.id };
  };
  return { client, add };
}

nodeSuite("items of API keys", { config: { security: { keys } } }, {
  "share a list only if their namespaces are the same": async (context) => {
    const as = (name: string) => senderOf(context, name, "shop.mail");
    const { id } = await as("ann").add(0);
    for (const number of [1, 2, 3]) assert.equal((await as("bob").add(number)).id, id);
    assert.notEqual((await as("wide").add(4)).id, id);
    assert.equal((await as("eve").add(0)).status, 403);
    assert.equal((await as("eve").client.get(`/job/${encodeURIComponent(id)}`)).status, 404);
    assert.deepEqual((await as("bob").client.job(id)).payload, [0, 1, 2, 3]);
  },

  "count as one waiting job for each list, and a repetition needs no room": async (context) => {
    const { add, client } = senderOf(context, "few", "post");
    const { id } = await add(0);
    for (const number of [1, 2, 3]) assert.equal((await add(number)).id, id);
    assert.equal((await add(4, "other")).status, 429);
    assert.deepEqual(await add(0), { status: 200, id });
    assert.deepEqual((await client.job(id)).payload, [0, 1, 2, 3]);
  },
});
