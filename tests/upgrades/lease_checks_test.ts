/** A worker's `check` while the cluster has a node of 0.6.0. */
import assert from "node:assert/strict";
import { createClient } from "../../sdk/typescript/client.ts";
import { hasRedis } from "../../tools/redis.ts";
import { ClusterRig } from "../support/cluster_rig.ts";
import { startsRelease } from "../support/live_releases.ts";
import { folderOfRelease } from "../support/previous_release.ts";
import { type Answer, only } from "../support/protocol_node.ts";

Deno.test("an at-most-once job that was checked and discarded comes back (worker.L3)", {
  ignore: !await startsRelease("0.6.0") || !await hasRedis(),
}, async () => {
  const source = await folderOfRelease("0.6.0");
  await using rig = await ClusterRig.start(["old", "new"], {
    sourceOf: (name) => name === "old" ? source : undefined,
  });
  await rig.untilBalanced();
  const { url } = rig.nodes[1]!.process;
  const worker = { id: "w", leaseMs: 60_000, handlers: [{ name: "remote" }] };
  const work = async (body: object): Promise<Answer> => {
    const response = await fetch(`${url}/work`, {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ worker, ...body }),
    });
    return await response.json();
  };
  let number = 0;
  const take = async (): Promise<Answer["attempts"][number]> =>
    (await work({ poll: { number: ++number, free: 1, waitMs: 1_000 } })).attempts[0] ?? take();
  const { id } = await createClient({ url }).submit("remote", null, { delivery: "at-most-once" });
  const { token } = await take();
  const { verdicts } = await work({ reports: [{ token, kind: "check" }] });
  assert.equal(only(verdicts).verdict, "refused");
  await work({ heartbeat: { held: [], finishedPoll: number } });
  assert.equal((await take()).jobId, id);
});
