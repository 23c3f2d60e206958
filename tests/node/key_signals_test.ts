/** Signals for unique keys, and the limits of API keys. */
import assert from "node:assert/strict";
import { sha256 } from "../../runtime/builtin_module_driver.ts";
import { Client } from "../support/client.ts";
import { nodeSuite, type SuiteContext } from "../support/suite.ts";

const secretOf = (name: string) => name.padEnd(40, "k");
const keys = Object.entries({
  ann: { namespaces: ["shop"] },
  bob: { namespaces: ["shop"], handlers: ["noop"] },
  eve: { namespaces: ["bank"] },
  few: { namespaces: ["post"], waitingMax: 1 },
}).map(([name, terms]) => ({
  name,
  sha256: sha256(secretOf(name)),
  scopes: ["read", "write"],
  ...terms,
}));

function signal({ node }: SuiteContext, who: string, options: object, idempotencyKey = "same") {
  // No worker has this handler, so its job waits.
  const job = { name: "absent", unique: { key: "k" }, signal: { name: "add" } };
  return new Client(() => node().url, secretOf(who))
    .post({ ...job, ...options }, { "idempotency-key": idempotencyKey });
}

nodeSuite("signals of API keys", { config: { security: { keys } } }, {
  "reach only the jobs of their namespaces and handlers": async (context) => {
    const ann = await signal(context, "ann", { queue: "shop" });
    const eve = await signal(context, "eve", { queue: "bank" });
    assert.deepEqual([ann.status, eve.status], [202, 202]);
    assert.notEqual(ann.body.id, eve.body.id);
    assert.equal((await signal(context, "eve", { queue: "shop" })).status, 403);
    assert.equal((await signal(context, "bob", { queue: "shop" }, "b")).status, 403);
    assert.equal((await signal(context, "bob", { queue: "shop", name: "noop" }, "b")).status, 409);
  },

  "count as one waiting job for each key": async (context) => {
    const queue = "post";
    for (const id of "abc") assert.equal((await signal(context, "few", { queue }, id)).status, 202);
    assert.equal((await signal(context, "few", { queue, unique: { key: "other" } })).status, 429);
  },
});
