/** Four worker processes at real nodes: first one of them is broken, and then one tenant's jobs are. */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { hasRedis } from "../../tools/redis.ts";
import { runCli } from "../support/cli.ts";
import type { Client } from "../support/client.ts";
import { ClusterRig } from "../support/cluster_rig.ts";
import { eventually } from "../support/eventually.ts";
import { folderOfRelease, type Release } from "../support/previous_release.ts";
import type { Json, Workers } from "../support/protocol_node.ts";
import { LONG, NODE_NAMES } from "../support/test_length.ts";

const WORKER = fileURLToPath(new URL("./probation_worker.ts", import.meta.url));
const RELEASE = Deno.env.get("ORRERY_TESTS_RELEASE") as Release | undefined;
const JOBS = LONG ? 150 : 60;
const JOB_MS = LONG ? 2_000 : 1_000;

function startWorker(url: string, name: string): Deno.ChildProcess {
  const args = ["run", "--allow-all", WORKER, url, name];
  return new Deno.Command(Deno.execPath(), { args, stdin: "null", stderr: "null" }).spawn();
}

function jobsOf(queue: string, { count, tenant }: { count: number; tenant?: string }) {
  return Array.from({ length: count }, (_, at) => ({
    id: `${queue}-${tenant ?? "job"}-${at}`,
    name: "charge",
    queue,
    concurrencyKey: tenant,
    payload: { ms: JOB_MS, tenant },
  }));
}

/** Runs the jobs of one queue. Returns how many have failed, and when the last of the others completed. */
async function drain(client: Client, jobs: readonly (Json & { id: string; queue: string })[]) {
  const [beganMs, queue] = [Date.now(), jobs[0]!.queue];
  await client.submitAll(jobs);
  const failed = await eventually(async () => {
    const { completed = 0, failed = 0 } = (await client.counts()).queues[queue] ?? {};
    return completed + failed === jobs.length ? failed : undefined;
  }, { what: `the end of the jobs in ${queue}` });
  const completed = await client.list(`queue=${queue}&state=completed`);
  const tookMs = Math.max(...completed.map(({ finishedAt }) => Date.parse(finishedAt!))) - beganMs;
  if (LONG) console.log(`${queue}: ${failed} of ${jobs.length} failed; the rest took ${tookMs} ms`);
  return { failed, tookMs };
}

for (const names of LONG ? [["a"], NODE_NAMES] : [NODE_NAMES]) {
  Deno.test(`a broken worker or tenant doesn't fail the backlog on nodes ${names}`, {
    ignore: !await hasRedis(),
  }, async () => {
    const source = RELEASE && await folderOfRelease(RELEASE);
    await using rig = await ClusterRig.start(names, { sourceOf: () => source });
    await rig.untilBalanced();
    const { client } = rig.nodes[0]!;
    const urlOf = (at: number) => rig.nodes[at % names.length]!.process.url;
    const connected = (count: number) =>
      eventually(async () => {
        const { workers } = (await client.get<Workers>("/workers")).body;
        return workers.length === count ? workers : undefined;
      }, { what: `${count} workers` });
    await using processes = new AsyncDisposableStack();
    for (const at of [0, 1, 3]) processes.use(startWorker(urlOf(at), "sound"));
    processes.use(startWorker(urlOf(2), "broken"));
    const { id } = (await connected(4)).find(({ name }) => name === "broken")!;

    const { failed } = await drain(client, jobsOf("backlog", { count: JOBS }));
    assert.ok(failed <= 3, `${failed} jobs have failed`);
    const { out } = await runCli("workers", "--url", urlOf(1));
    assert.match(out, RegExp(`ON PROBATION.*\n${id} .* charge\n\n`));
    if (!LONG) return;

    await runCli("worker", "pause", id, "--url", urlOf(0));
    processes.use(startWorker(urlOf(2), "sound"));
    await connected(5);
    const alone = await drain(client, jobsOf("alone", { count: 80, tenant: "zeta" }));
    const beside = await drain(client, [
      ...jobsOf("beside", { count: JOBS, tenant: "acme" }),
      ...jobsOf("beside", { count: 80, tenant: "zeta" }),
    ]);
    assert.deepEqual([alone.failed, beside.failed], [0, JOBS]);
    assert.ok(beside.tookMs < 1.15 * alone.tookMs);
  });
}
