/**
 * The times of the calls of `orrery/bullmq` that could grow with a queue. Half of the jobs have a priority.
 *
 *     deno run --allow-all bench/bullmq_calls.ts [RELEASE]
 * @module
 */
import { pathToFileURL } from "node:url";
import * as layer from "../sdk/typescript/bullmq.ts";
import { folderOfRelease, type Release } from "../tests/support/previous_release.ts";
import { RedisProcess } from "../tests/support/redis_process.ts";
import { Workspace } from "../tests/support/workspace.ts";

async function medianMs(call: () => Promise<unknown>, rounds: number): Promise<string> {
  const times = [];
  while (times.length < rounds) {
    const beganMs = performance.now();
    await call();
    times.push(performance.now() - beganMs);
  }
  return `${times.sort((one, other) => one - other)[rounds >> 1]!.toFixed(1)} ms`;
}

const source = Deno.args[0] && await folderOfRelease(Deno.args[0] as Release);
const { Queue }: typeof layer = source
  ? await import(pathToFileURL(`${source}sdk/typescript/bullmq.ts`).href)
  : layer;
await using redis = await RedisProcess.start();
await using workspace = await Workspace.create();
const { url } = await workspace.start({ store: redis.url, source, args: ["--peer", "none"] });
for (const length of [200, 20_000]) {
  const queue = new Queue(`q${length}`, { connection: { url } });
  await queue.addBulk(
    Array.from({ length }, (_, data) => ({ name: "a", data, opts: { priority: data % 2 } })),
  );
  // The node first moves the jobs to the lane of their missing worker.
  await new Promise((resume) => setTimeout(resume, 5_000));
  console.log(`${length} jobs on Redis`, {
    getJobCounts: await medianMs(() => queue.getJobCounts(), 21),
    "getWaiting(0, 9)": await medianMs(() => queue.getWaiting(0, 9), 21),
    drain: await medianMs(() => queue.drain(), 1),
  });
}
