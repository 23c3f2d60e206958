/** Tenants' limits through a backup and `copy-store`. */
import assert from "node:assert/strict";
import { copyStore } from "../../node/copy/copy_store.ts";
import { openStore } from "../../runtime/store/open_driver.ts";
import { systemClock as clock } from "../../runtime/system/system_clock.ts";
import { createClient } from "../../sdk/typescript/client.ts";
import { runCli } from "../support/cli.ts";
import { Workspace } from "../support/workspace.ts";

Deno.test("tenants' limits are kept in a restored backup and in a copied store", async () => {
  const shards = 4;
  await using workspace = await Workspace.create({ config: { shards } });
  const [backup, restored, copied] = ["backup", "restored", "copied"]
    .map((name) => workspace.path(`${name}.db`)) as [string, string, string];
  const node = await workspace.start();
  const { tenants } = createClient({ url: node.url });
  await tenants.putDefault({ concurrency: 1 });
  await tenants.put("large", { concurrency: 3 });
  await tenants.put("large", { concurrency: 2 }, { namespace: "shop" });
  const read = (url: string) => {
    const { tenants } = createClient({ url });
    return Promise.all([tenants.list(), tenants.get("large", { namespace: "shop" })]);
  };
  const before = await read(node.url);
  const { code, err } = await runCli("backup", backup, "--url", node.url);
  assert.equal(code, 0, err);
  await node.end();
  assert.equal((await runCli("restore", backup, restored)).code, 0);
  const open = (path: string) => openStore(`sqlite:${path}`, { shards }, { clock });
  const [source, target] = [await open(restored), await open(copied)];
  const { records } = await copyStore({ source, target, shards, clock })
    .finally(() => Promise.all([source.close(), target.close()]));
  assert.equal(records["tenant"], 2);

  for (const path of [restored, copied]) {
    const other = await workspace.start({ store: `sqlite:${path}` });
    assert.deepEqual(await read(other.url), before);
    await other.end();
  }
});
