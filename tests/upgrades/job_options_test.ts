/** Handlers' job options and unique keys while the cluster has a node of 0.5.0, and once it is upgraded. */
import assert from "node:assert/strict";
import { createClient } from "../../sdk/typescript/client.ts";
import { createWorker, defineJob } from "../../sdk/typescript/worker.ts";
import { hasRedis } from "../../tools/redis.ts";
import { ClusterRig } from "../support/cluster_rig.ts";
import { eventually } from "../support/eventually.ts";
import { startsRelease } from "../support/live_releases.ts";
import { folderOfRelease } from "../support/previous_release.ts";

const report = defineJob({
  name: "report",
  priority: 7,
  schedule: { cron: "0 3 1 1 *" },
  run() {},
});

Deno.test("job options wait for the upgrade of a node of 0.5.0, which the library names", {
  ignore: !await startsRelease("0.5.0") || !await hasRedis(),
}, async () => {
  let source: string | undefined = await folderOfRelease("0.5.0");
  await using rig = await ClusterRig.start(["old", "new"], {
    sourceOf: (name) => name === "old" ? source : undefined,
  });
  await rig.untilBalanced();
  const [old, { process: { url } }] = [rig.nodes[0]!, rig.nodes[1]!];
  const atOld = { url: old.process.url };
  await assert.rejects(createWorker({ ...atOld, handlers: [report] }).start(), /nodes to 0\.6\.0/);
  await assert.rejects(createClient(atOld).findUnique("k"), /upgrade it to 0\.6\.0/);

  const client = createClient({ url });
  const later = { delay: "1d", unique: { key: "k" } };
  await assert.rejects(client.submit("echo", null, { ...later, id: "a" }), /upgrade these nodes/);
  const { id } = await createClient(atOld).submit("echo", null, later);
  assert.equal((await client.cancelUnique("k"))?.id, id);
  const inheriting = { retry: { attempts: 2, inherit: true } };
  const retryAtItsTime = () =>
    client.matching({ ids: [id], state: "cancelled", keepTime: true }).apply("retry");
  await assert.rejects(client.submit("echo", null, inheriting), /retry\.inherit.*upgrade these/);
  await assert.rejects(retryAtItsTime(), /keepTime.*upgrade these/);

  const worker = createWorker({ url, handlers: [report] });
  await using _ = { [Symbol.asyncDispose]: () => worker.stop() };
  await worker.start();
  const scheduledWith = (priority: number) =>
    eventually(async () => {
      const schedule = await client.schedules.get("report").catch(() => undefined);
      return schedule?.job?.priority === priority || undefined;
    }, { what: `a schedule with the priority ${priority}` });
  assert.equal((await (await client.submit(report, null)).ended()).priority, 7);
  await scheduledWith(0);

  await old.process.end();
  source = undefined;
  await rig.restart(old);
  await scheduledWith(7);
  await rig.untilBalanced();
  assert.equal(await (await client.submit("echo", 1, inheriting)).result(), 1);
  await retryAtItsTime();
  assert.equal((await client.job(id).get()).state, "scheduled");
  await client.job(id).cancel();
  assert.equal((await client.submit("echo", null, { ...later, id: "a" })).id, "a");
});
