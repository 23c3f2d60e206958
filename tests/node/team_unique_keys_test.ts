/** Unique keys of teams, on a real node. */
import assert from "node:assert/strict";
import { createClient } from "../../sdk/typescript/client.ts";
import { hashOfKey } from "../../services/keys/key_ring.ts";
import { Workspace } from "../support/workspace.ts";

const keys = [{ name: "root" }, ...["shop", "mail"].map((name) => ({ name, namespaces: [name] }))]
  .map((key) => ({ ...key, sha256: hashOfKey(key.name), scopes: ["read", "write"] }));

Deno.test("a team finds and cancels by a unique key only in its own queues", async () => {
  await using workspace = await Workspace.create({ config: { security: { keys } } });
  const { url } = await workspace.start();
  const as = (key: string) => createClient({ url, key });
  const [root, shop, mail] = [as("root"), as("shop"), as("mail")];
  const options = { unique: { key: "k" }, delay: "1d" };
  await shop.submit("echo", null, { ...options, id: "ofShop", queue: "shop" });
  await root.submit("echo", null, { ...options, id: "ofRoot", queue: "mail" });

  const found = await shop.findUnique("k", { queue: "shop" });
  assert.deepEqual([found?.id, found?.uniqueKey], ["ofShop", "k"]);
  assert.equal((await root.findUnique("k"))?.id, "ofRoot");
  assert.equal((await root.findUnique("k", { queue: "shop" }))?.id, "ofShop");
  await assert.rejects(shop.findUnique("k"), /queue: is required/);
  await assert.rejects(mail.cancelUnique("k", { queue: "shop" }), { status: 403 });
  assert.equal(await mail.cancelUnique("k", { queue: "mail" }), null);
  await assert.rejects(
    mail.submit("echo", null, { ...options, id: "ofShop", queue: "mail" }),
    /in use by another caller/,
  );
  assert.equal((await shop.cancelUnique("k", { queue: "shop" }))?.state, "cancelled");

  // On a real store, and as soon as each end is reported.
  for (let n = 0; n < 20; n++) {
    const again = { id: "again", queue: "shop", retention: { failed: 0 }, ...options };
    await (await shop.submit("echo", n, again)).cancel();
  }
});
