/** The receipts of items beside a node of 0.9.0, which can't shorten them, and doesn't know the mark of purges. */
import assert from "node:assert/strict";
import { RECEIPT_KIND } from "../../actors/job/collect/receipts_driver.ts";
import { openStore } from "../../runtime/store/open_driver.ts";
import { systemClock as clock } from "../../runtime/system/system_clock.ts";
import { newJobId } from "../../sdk/typescript/client/job_ids.ts";
import { hasRedis } from "../../tools/redis.ts";
import type { Client } from "../support/client.ts";
import { ClusterRig, SHARDS } from "../support/cluster_rig.ts";
import { eventually } from "../support/eventually.ts";
import { folderOfRelease } from "../support/previous_release.ts";

const item = (id: string) => ({ name: "noop", id, collect: { key: id, wait: 0 } });

Deno.test("receipts beside 0.9.0", { ignore: !await hasRedis() }, async (test) => {
  const source = await folderOfRelease("0.9.0");
  await using rig = await ClusterRig.start(["new", "old"], {
    sourceOf: (name) => name === "old" ? source : undefined,
  });
  await rig.untilBalanced();
  const [newer, old] = [rig.nodes[0]!, rig.nodes[1]!];
  const store = await openStore(rig.redis.url, { shards: SHARDS }, { clock });
  await using _ = { [Symbol.asyncDispose]: () => store.close() };
  const shortened = async () =>
    (await store.find({ kind: RECEIPT_KIND, labels: [], order: "oldest", limit: 100 })).snapshots
      .filter(({ index, createdAtMs }) => index.expireAtMs! - createdAtMs <= 600_000).length;
  /** Adds an item, purges its list, and returns the item. */
  const purged = async (client: Client) => {
    const made = item(newJobId());
    const list = await client.submit(made);
    await client.complete([list]);
    await eventually(
      async () => (await newer.client.send(`/job/${list.id}/purge`)).status < 300 || undefined,
      { what: "the purge" },
    );
    return made;
  };

  await test.step("each version knows the other's, and a purge leaves them", async () => {
    for (const [first, second] of [[old, newer], [newer, old]] as const) {
      const made = await purged(first.client);
      assert.equal((await second.client.post(made, { "retry-age": "1" })).status, 200);
    }
    assert.equal(await shortened(), 0);
  });

  await test.step("without the older node, a purge shortens them", async () => {
    await old.process.end();
    await eventually(async () => (await purged(newer.client), await shortened() > 0 || undefined), {
      what: "a shortened receipt",
    });
  });

  await test.step("after a rollback, those and the mark can be read", async () => {
    const made = await purged(newer.client);
    await newer.process.end();
    await rig.restart(old);
    const status = await eventually(async () => {
      const { status } = await old.client.post(made, { "retry-age": "1" });
      return status === 503 ? undefined : status;
    }, { what: "an answer of the older node" });
    assert.equal(status, 200);
    assert.deepEqual(old.process.lines.filter(({ level }) => level === "error"), []);
  });
});
