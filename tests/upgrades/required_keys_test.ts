/** API keys that 0.10.0 has stored, and a rollback from a store that records that it requires keys. */
import assert from "node:assert/strict";
import { addFirstKey, ask, assertLocked, prepareStore } from "../scenarios/required_keys.ts";
import { folderOfRelease, hasRelease } from "../support/previous_release.ts";
import { Workspace } from "../support/workspace.ts";

const ignore = !await hasRelease("0.10.0");

Deno.test("a store whose last key 0.10.0 has revoked requires keys", { ignore }, async () => {
  await using workspace = await Workspace.create();
  const source = await folderOfRelease("0.10.0");
  const args = ["--hosts", "https://jobs.shop.test"];
  const old = await workspace.start({ source, args });
  await ask(old, "DELETE /key/root", { key: await addFirstKey(old) });
  await old.end();
  const node = await workspace.start({ args });
  await assertLocked(node);
  await node.end();

  const store = `sqlite:${workspace.path("orrery.db")}`;
  const { out: key } = await prepareStore(workspace, "--store", store, "--add-key", "owner");
  const back = await workspace.start({ source, args });
  assert.equal((await ask(back, "GET /jobs")).status, 401);
  assert.equal((await ask(back, "GET /jobs", { key })).status, 200);
});
