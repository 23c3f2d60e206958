/** Handlers that wait for results on several nodes: in workers, in sandboxes, and with `orrery/bullmq`. */
import assert from "node:assert/strict";
import { defineJob } from "../../mod.ts";
import { Queue, Worker } from "../../sdk/typescript/bullmq.ts";
import { type Client, createClient } from "../../sdk/typescript/client.ts";
import { createWorker } from "../../sdk/typescript/worker.ts";
import { hasRedis } from "../../tools/redis.ts";
import { ClusterRig } from "../support/cluster_rig.ts";

const SDK = new URL("../../sdk/typescript/", import.meta.url);

/** All of these jobs end, at least one by a refused wait, and the others with 1. */
async function assertRefused(jobs: Promise<{ result(): Promise<unknown> }>[], why: RegExp) {
  const results = await Promise.all(jobs.map(async (job) => await (await job).result()));
  const refusals = results.filter((result) => result !== 1).map(String);
  assert.ok(refusals.length > 0);
  for (const refusal of refusals) {
    assert.match(refusal, why);
    assert.match(refusal, /ctx\.call/);
  }
}

/** Its job waits for one of `part` in its own queue, once `gate` is open. */
function workerOn(client: Client, url: string, gate: () => Promise<void>) {
  const sync = defineJob({
    name: "sync",
    async run({ queue }) {
      await gate();
      return await (await client.submit("part", null, { queue })).result().catch(String);
    },
  });
  const handlers = [sync, defineJob({ name: "part", run: () => 1 })];
  return createWorker({ url, handlers, concurrency: 1 });
}

Deno.test("waits for results never stall a cluster", { ignore: !await hasRedis() }, async (t) => {
  await using rig = await ClusterRig.start([], { config: { executors: { dedicatedWorkers: 1 } } });
  await rig.workspace.writeHandler(
    "nested",
    `import { createClient } from "${SDK}client.ts";
    export default {
      name: "nested",
      delivery: "at-most-once",
      permissions: { net: ["127.0.0.1"] },
      async run(ctx, url) {
        if (url === null) return 1;
        // With this id, it has the same owner.
        const options = { id: ctx.jobId + "/inner", queue: ctx.queue };
        const job = await createClient({ url }).submit("nested", null, options);
        return await job.result().catch(String);
      },
    };`,
  );
  const urls = (await Promise.all([rig.add("a"), rig.add("b")])).map(({ process }) => process.url);
  const url = urls[0]!;
  await rig.untilBalanced();
  const client = createClient({ url });

  await t.step("workers that use different nodes", async () => {
    const both = Promise.withResolvers<void>();
    let running = 0;
    const gate = () => (++running === 2 && both.resolve(), both.promise);
    const workers = urls.map((url) => workerOn(createClient({ url }), url, gate));
    await Promise.all(workers.map((worker) => worker.start()));
    await assertRefused(workers.map(() => client.submit("sync", null)), /slots of its worker/)
      .finally(() => Promise.all(workers.map((worker) => worker.stop())));
  });

  await t.step("the handlers folder", async () => {
    await client.queues.put("one", { concurrency: 1 });
    await assertRefused([client.submit("nested", url, { queue: "one" })], /its queue allows/);
  });

  await t.step("orrery/bullmq, also with a processor file", async () => {
    const [connection, file] = [{ url }, rig.workspace.path("processor.mjs")];
    await Deno.writeTextFile(
      file,
      `import { Queue } from "${SDK}bullmq.ts";
      export default async (job) => {
        if (job.name === "part") return 1;
        const queue = new Queue(job.queueName, { connection: { url: job.data } });
        const part = await queue.add("part", null);
        return await part.waitUntilFinished().catch(String).finally(() => queue.close());
      };`,
    );
    const { default: inline } = await import(`file://${file}`);
    for (const [name, processor] of [["inline", inline], ["file", file]]) {
      const queue = new Queue(name, { connection });
      const worker = new Worker(name, processor, { connection, useWorkerThreads: true });
      const job = queue.add("sync", url).then((job) => ({ result: () => job.waitUntilFinished() }));
      await assertRefused([job], /slots of its worker/)
        .finally(() => Promise.all([worker.close(), queue.close()]));
    }
  });

  await t.step("the dedicated sandboxes of the job's owner", async () => {
    await assertRefused([client.submit("nested", url)], /dedicated sandboxes/);
  });
});
