/** A mailbox in pages, on real nodes and stores. */
import assert from "node:assert/strict";
import { decodeJob } from "../../actors/job/codec.ts";
import { pagesStream } from "../../actors/job/stored/pages.ts";
import { main as copyStore } from "../../node/copy/main.ts";
import { actorId } from "../../runtime/ids.ts";
import { openStore } from "../../runtime/store/open_driver.ts";
import { systemClock as clock } from "../../runtime/system/system_clock.ts";
import { LongMailbox } from "../scenarios/long_mailbox.ts";
import { STORES } from "../stored/stores.ts";
import { runCli } from "../support/cli.ts";
import { eventually } from "../support/eventually.ts";
import { Workspace } from "../support/workspace.ts";

const id = actorId("cart");
const shards = 4;

/** The journal that has the job's pages, and the number of lines in the journal `earlier`. */
async function pagesIn(url: string, earlier: string) {
  const store = await openStore(url, { shards }, { clock });
  try {
    const { pages } = decodeJob((await store.load([id]))[0]!);
    const { length } = await store.journal({ id, stream: earlier, after: 0, limit: 1 });
    return { stream: pagesStream(pages ?? assert.fail("no pages")), left: length };
  } finally {
    await store.close();
  }
}

Deno.test("a long mailbox outlasts a backup, and copies between all stores", {
  ignore: Object.values(STORES).some(({ isInstalled }) => !isInstalled),
}, async () => {
  await using stores = new AsyncDisposableStack();
  await using workspace = await Workspace.create({ handlers: ["mailbox"], config: { shards } });
  const mailbox = new LongMailbox(id);
  const first = await workspace.serve();
  await first.client.submit({ id, name: "mailbox" });
  await mailbox.add(first.client, 40);
  const [backup, restored] = [workspace.path("backup.db"), workspace.path("restored.db")];
  assert.equal((await runCli("backup", backup, "--url", first.node.url)).code, 0);
  await first.node.end();
  assert.equal((await runCli("restore", backup, restored)).code, 0);

  let url = `sqlite:${restored}`;
  for (const next of ["postgres", "mongodb", "redis", "sqlite"] as const) {
    const before = await pagesIn(url, "none");
    const { node, client } = await workspace.serve({ store: url });
    await mailbox.add(client, 20);
    // Most of the pages no longer count then, so the next signal begins another journal.
    await mailbox.take(client, 40);
    await mailbox.add(client, 20);
    await node.end();
    assert.equal((await pagesIn(url, before.stream)).left, 0, `before ${next}`);
    const to = stores.use(await STORES[next].start()).url;
    const args = ["--config", workspace.path("cluster.json"), "--store", url, "--to", to];
    // A stopped node whose last call was late counts as running until its session lapses.
    await eventually(async () => await copyStore(args) === 0 || undefined, { what: "the copy" });
    url = to;
  }
  await mailbox.end((await workspace.serve({ store: url })).client);
});
