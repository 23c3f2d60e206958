/** Upfront flows and amendments while the cluster has a node of 0.6.0. */
import assert from "node:assert/strict";
import { createClient } from "../../sdk/typescript/client.ts";
import { hasRedis } from "../../tools/redis.ts";
import { ClusterRig } from "../support/cluster_rig.ts";
import { eventually } from "../support/eventually.ts";
import { startsRelease } from "../support/live_releases.ts";
import { folderOfRelease } from "../support/previous_release.ts";

Deno.test("upfront flows are refused until the last node of 0.6.0 has left", {
  ignore: !await startsRelease("0.6.0") || !await hasRedis(),
}, async () => {
  const source = await folderOfRelease("0.6.0");
  await using rig = await ClusterRig.start(["old", "new"], {
    sourceOf: (name) => name === "old" ? source : undefined,
  });
  await rig.untilBalanced();
  const [older, newer] = [rig.nodes[0]!, rig.nodes[1]!];
  const client = createClient({ url: newer.process.url });
  const job = { name: "echo" };
  const jobs = [{ key: "a", job }, { key: "b", job, dependsOn: ["a"] }];
  const upfront = { upfront: true, jobs: jobs.map((one) => ({ ...one, jobId: one.key })) };
  const completes = ({ id }: { id: string }) =>
    eventually(async () => (await client.flows.get(id)).state === "completed" || undefined, {
      what: `the end of ${id}`,
    });

  await Promise.all([..."abcdefgh"].map((id) => client.flows.submit({ id, jobs }).then(completes)));
  await assert.rejects(client.flows.submit(upfront), /needs version 0.7.0/);
  await assert.rejects(client.job("a/a").amend({ status: 1 }), /needs version 0.7.0/);
  await assert.rejects(
    client.flows.detach("a", { job: "a/b", parent: "a/a" }),
    /needs version 0.7.0/,
  );
  const { flows } = createClient({ url: older.process.url });
  await assert.rejects(flows.submit(upfront), { status: 400 });

  await older.process.end("SIGTERM");
  await eventually(() => client.job("a/a").amend({ status: 1 }).catch(() => undefined), {
    what: "an amendment",
  });
  await completes(await client.flows.submit(upfront));
});
