/** Long mailboxes in a cluster that has a node of 0.10.0, which can't read pages. */
import assert from "node:assert/strict";
import { examine } from "../../node/doctor/examine.ts";
import { hasRedis } from "../../tools/redis.ts";
import { LongMailbox } from "../scenarios/long_mailbox.ts";
import { ClusterRig } from "../support/cluster_rig.ts";
import { eventually } from "../support/eventually.ts";
import { folderOfRelease, hasRelease } from "../support/previous_release.ts";

Deno.test("mailboxes get pages once 0.10.0 has left, which can return when they are read", {
  ignore: !await hasRedis() || !await hasRelease("0.10.0"),
}, async () => {
  const previous = await folderOfRelease("0.10.0");
  await using rig = await ClusterRig.start(["old", "new"], {
    handlers: ["mailbox"],
    sourceOf: (name) => name === "old" ? previous : undefined,
  });
  const old = rig.nodes.find(({ name }) => name === "old")!;
  const upgraded = rig.nodes.find(({ name }) => name === "new")!;
  await rig.untilBalanced();
  const args = ["--store", rig.redis.url, "--http", "127.0.0.1:0"];
  const inTheWay = async () => {
    const findings = examine({ args, env: {}, readFile: () => "{}" }, { rollback: true });
    const text = (await Array.fromAsync(findings)).map(({ message }) => message).join();
    return text.match(/cart-\w+/g)?.length ?? 0;
  };
  const mailboxes: LongMailbox[] = [];
  for (const owner of [old, upgraded]) {
    const [id] = await rig.idsOf(owner, { prefix: `cart-${owner.name}`, count: 1 });
    await owner.client.submit({ id, name: "mailbox" });
    const mailbox = new LongMailbox(id!);
    mailboxes.push(mailbox);
    for (const { client } of [old, upgraded]) await mailbox.add(client, 20);
    await mailbox.take(old.client, 10);
  }
  assert.equal(await inTheWay(), 0);

  await old.process.end();
  await eventually(async () => {
    for (const mailbox of mailboxes) await mailbox.add(upgraded.client, 1);
    return await inTheWay() === 2 || undefined;
  }, { what: "pages" });
  for (const mailbox of mailboxes) await mailbox.take(upgraded.client, mailbox.unread);
  assert.equal(await inTheWay(), 0);

  await upgraded.process.end();
  await rig.restart(old);
  for (const mailbox of mailboxes) {
    await mailbox.add(old.client, 5);
    await mailbox.end(old.client);
  }
});
