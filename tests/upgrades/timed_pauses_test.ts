/** Pauses with an end while the cluster has a node of 0.6.0. */
import assert from "node:assert/strict";
import { defineJob } from "../../handler/define.ts";
import { createClient } from "../../sdk/typescript/client.ts";
import { createWorker } from "../../sdk/typescript/worker.ts";
import { hasRedis } from "../../tools/redis.ts";
import { ClusterRig } from "../support/cluster_rig.ts";
import { startsRelease } from "../support/live_releases.ts";
import { folderOfRelease } from "../support/previous_release.ts";

Deno.test("no pause with an end becomes endless on 0.6.0", {
  ignore: !await startsRelease("0.6.0") || !await hasRedis(),
}, async () => {
  const source = await folderOfRelease("0.6.0");
  await using rig = await ClusterRig.start(["new"], {
    sourceOf: (name) => name === "old" ? source : undefined,
  });
  const newer = rig.nodes[0]!;
  const { queues } = createClient({ url: newer.process.url });
  await queues.put("earlier", { paused: true, for: "1h" });
  await queues.cooldown("earlier", { for: "1h" });
  const held = await newer.client.submit({ name: "echo", queue: "earlier" });
  const { client, process } = await rig.add("old");
  await rig.untilBalanced();

  await assert.rejects(queues.put("default", { paused: true, for: "1h" }), /needs version 0.7.0/);
  const handlers = [
    defineJob({ name: "refused", run: (ctx) => ctx.postpone("1h", { pause: "queue" }) }),
  ];
  const worker = createWorker({ url: process.url, handlers });
  await worker.start();
  try {
    await client.reach((await client.submit({ name: "refused" })).id, "scheduled");
  } finally {
    await worker.stop();
  }
  const { paused, cooldownUntil } = await queues.get("default");
  assert.deepEqual([paused, cooldownUntil], [false, undefined]);

  await newer.process.end("SIGKILL");
  await client.reach(held.id, "completed");
});
