/** `sla.cancelAfter` under restricted keys, and through a backup and `copy-store`. */
import assert from "node:assert/strict";
import { copyStore } from "../../node/copy/copy_store.ts";
import { openStore } from "../../runtime/store/open_driver.ts";
import { systemClock as clock } from "../../runtime/system/system_clock.ts";
import { createClient } from "../../sdk/typescript/client.ts";
import { hashOfKey } from "../../services/keys/key_ring.ts";
import { runCli } from "../support/cli.ts";
import { Workspace } from "../support/workspace.ts";

Deno.test("a restricted key's job is cancelled at its deadline, and frees the key's quota", async () => {
  const secretOf = (name: string) => name.padEnd(40, "x");
  const keys = ["shop", "other"].map((name) => ({
    name,
    sha256: hashOfKey(secretOf(name)),
    scopes: ["read", "write"],
    namespaces: [name],
    handlers: ["nobody"],
    waitingMax: 1,
  }));
  await using workspace = await Workspace.create({ config: { security: { keys } } });
  const { url } = await workspace.start();
  const clientOf = (name: string) => createClient({ url, key: secretOf(name) });
  const options = { queue: "shop", sla: { cancelAfter: "50ms" } };
  for (let round = 0; round < 2; round++) {
    const job = await clientOf("shop").submit("nobody", null, options);
    const { error, cancelledBy } = await job.ended();
    assert.deepEqual([error?.name, cancelledBy], ["JobDeadlineExceeded", "(deadline)"]);
    await assert.rejects(clientOf("other").job(job.id).get(), { status: 404 });
  }
});

Deno.test("a deadline passes in a restored backup and in a copied store", async () => {
  const shards = 4;
  await using workspace = await Workspace.create({ config: { shards } });
  const [backup, restored, copied] = ["backup", "restored", "copied"]
    .map((name) => workspace.path(`${name}.db`)) as [string, string, string];
  // On a slow machine the deadline may pass before the backup. Then a longer one is tried.
  let cancelAt: string | undefined;
  const node = await workspace.start();
  for (let cancelAfter = 3_000; cancelAt === undefined; cancelAfter *= 2) {
    const job = await createClient({ url: node.url })
      .submit("nobody", null, { id: "a", sla: { cancelAfter } });
    const { code, err } = await runCli("backup", backup, "--url", node.url);
    assert.equal(code, 0, err);
    const { state, sla } = await job.get();
    if (state === "pending") cancelAt = sla!.cancelAt!;
    else await Promise.all([job.purge(), Deno.remove(backup)]);
  }
  await node.end();
  assert.equal((await runCli("restore", backup, restored)).code, 0);
  const open = (path: string) => openStore(`sqlite:${path}`, { shards }, { clock });
  const [source, target] = [await open(restored), await open(copied)];
  await copyStore({ source, target, shards, clock })
    .finally(() => Promise.all([source.close(), target.close()]));

  for (const path of [restored, copied]) {
    const other = await workspace.start({ store: `sqlite:${path}` });
    const { error, sla, finishedAt } = await createClient({ url: other.url }).job("a").ended();
    assert.deepEqual([error?.name, sla?.cancelAt], ["JobDeadlineExceeded", cancelAt]);
    assert.ok(finishedAt! > cancelAt!);
    await other.end();
  }
});
