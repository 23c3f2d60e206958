/** Large values while a node of 0.5.0, which refuses them, is in the cluster, and after it has left. */
import assert from "node:assert/strict";
import { createClient } from "../../sdk/typescript/client.ts";
import { createWorker } from "../../sdk/typescript/worker.ts";
import { hasRedis } from "../../tools/redis.ts";
import { ClusterRig } from "../support/cluster_rig.ts";
import { eventually } from "../support/eventually.ts";
import { startsRelease } from "../support/live_releases.ts";
import { folderOfRelease } from "../support/previous_release.ts";

const LARGE = "x".repeat(400_000);

Deno.test("large values are refused until the last node of 0.5.0 has left", {
  ignore: !await hasRedis() || !await startsRelease("0.5.0"),
}, async () => {
  const old = await folderOfRelease("0.5.0");
  await using rig = await ClusterRig.start(["a", "b"], {
    sourceOf: (name) => name === "b" ? old : undefined,
  });
  await rig.untilAgreed();
  const { url } = rig.nodes[0]!.process;
  const client = createClient({ url });
  const limit = async () => (await (await fetch(`${url}/limits`)).json()).valueBytesMax;
  const worker = createWorker({ url, handlers: [{ name: "large", run: () => LARGE }] });
  await worker.start();
  try {
    assert.equal(await limit(), 262_144);
    const needs = /409.*more than 256 KiB needs version 0\.6\.0 on every node.*b \(0\.5\.0\)/;
    await assert.rejects(client.submit("echo", LARGE), needs);
    const failed = await client.submit("large", null);
    await assert.rejects(
      failed.result(),
      /result is longer than 262144 .* until every node has version 0\.6\.0: it has 400002/,
    );
    await assert.rejects(failed.retry({ payload: LARGE }), needs);

    await rig.nodes[1]!.process.end();
    await eventually(async () => await limit() > 262_144 || undefined, { what: "the whole limit" });
    assert.ok(await (await client.submit("echo", LARGE)).result() === LARGE);
    await failed.retry();
    assert.ok(await client.job(failed.id).result() === LARGE);
  } finally {
    await worker.stop();
  }
});
