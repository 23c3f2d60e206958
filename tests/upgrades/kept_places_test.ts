/** Workflows in kept places beside a node of 0.9.0, which then finishes them alone. */
import assert from "node:assert/strict";
import { LABEL_KEPT_PLACE } from "../../actors/job/kept_place.ts";
import { Redis } from "../../runtime/deps.ts";
import { createWorker } from "../../sdk/typescript/worker.ts";
import { hasRedis } from "../../tools/redis.ts";
import { ClusterRig } from "../support/cluster_rig.ts";
import { eventually } from "../support/eventually.ts";
import { startsRelease } from "../support/live_releases.ts";
import { folderOfRelease } from "../support/previous_release.ts";

const PARTS = 3;

Deno.test("a node of 0.9.0 finishes the workflows that have kept their places", {
  ignore: !await startsRelease("0.9.0") || !await hasRedis(),
}, async () => {
  const source = await folderOfRelease("0.9.0");
  await using rig = await ClusterRig.start(["new", "old"], {
    sourceOf: (name) => name === "old" ? source : undefined,
    config: { jobs: { finishStartedFirst: true } },
  });
  await rig.untilBalanced();
  const [upgraded, old] = [rig.nodes[0]!, rig.nodes[1]!];
  const ran: string[] = [];
  const worker = createWorker({
    url: old.process.url,
    concurrency: 1,
    handlers: [
      {
        name: "upload",
        strict: true,
        async run(ctx) {
          for (let key = 0; key < PARTS; key++) {
            await ctx.call("part", `${ctx.jobId} ${key}`, { queue: "parts", key });
          }
        },
      },
      { name: "part", run: (_, part) => void ran.push(String(part)) },
    ],
  });
  await using _ = { [Symbol.asyncDispose]: () => worker.stop() };
  await worker.start();
  await old.client.queue("parts", { paused: true });
  await eventually(
    async () =>
      (await upgraded.client.get<{ paused: boolean }>("/queue/parts")).body.paused || undefined,
    { what: "the pause" },
  );
  const ids = [
    ...await rig.idsOf(upgraded, { prefix: "new", count: 10 }),
    ...await rig.idsOf(old, { prefix: "old", count: 10 }),
  ];
  await old.client.submitAll(ids.map((id) => ({ id, name: "upload" })));
  await eventually(
    async () => (await old.client.list("queue=parts")).length === ids.length || undefined,
    { what: "the first parts" },
  );
  const redis = new Redis({ port: rig.redis.port });
  using _redis = { [Symbol.dispose]: () => redis.disconnect() };
  const labels = () => redis.keys(`*${LABEL_KEPT_PLACE}*`);
  assert.notDeepEqual(await labels(), [], "no place was kept");

  assert.equal((await upgraded.process.end()).code, 0);
  await old.client.queue("parts", { paused: false });
  for (const id of ids) assert.equal((await old.client.finish(id)).state, "completed");
  const parts = ids.flatMap((id) => Array.from({ length: PARTS }, (_, key) => `${id} ${key}`));
  assert.deepEqual(ran.sort(), parts.sort());
  assert.deepEqual(await labels(), [], "a label has stayed behind");
});
