/** Orders that a release began are rerun and erased after a rolling upgrade, while a node freezes and Redis dies. */
import assert from "node:assert/strict";
import { createWorker, defineJob } from "../../sdk/typescript/worker.ts";
import { hasRedis } from "../../tools/redis.ts";
import { runCli } from "../support/cli.ts";
import { ClusterRig } from "../support/cluster_rig.ts";
import { eventually } from "../support/eventually.ts";
import { startsRelease } from "../support/live_releases.ts";
import { folderOfRelease, type Release, RELEASES } from "../support/previous_release.ts";
import { LONG } from "../support/test_length.ts";

const ORDERS = LONG ? 600 : 60;
const LAST_WITHOUT_RERUNS = "0.5.0";

for (const version of [RELEASES[0]!, LAST_WITHOUT_RERUNS] as const) {
  Deno.test(
    `reruns, statuses and purges outlast an upgrade from ${version}, a frozen node and a dead Redis`,
    {
      ignore: !await startsRelease(version) || !await hasRedis(),
    },
    () => rerunAfterUpgrade(version),
  );
}

async function rerunAfterUpgrade(version: Release): Promise<void> {
  const [release, old] = [await folderOfRelease(version), new Set(["b"])];
  await using rig = await ClusterRig.start(["a", "b"], {
    sourceOf: (name) => old.has(name) ? release : undefined,
  });
  await rig.untilBalanced();
  const [{ client, process: { url } }, other] = [rig.nodes[0]!, rig.nodes[1]!];
  const keys = { charge: new Set<string>(), tax: new Set<string>() };
  const firstRerun = Promise.withResolvers<void>();
  let [rate, refunds] = [16, 0];
  const order = defineJob({
    name: "order",
    strict: true,
    async run(ctx) {
      const call = (seen: Set<string>) => (seen.add(ctx.currentStep().idempotencyKey), rate);
      ctx.status("charging");
      await ctx.step("charge", () => call(keys.charge), { undo: "refund" });
      const tax = await ctx.step("tax", () => call(keys.tax));
      if (tax === 19) firstRerun.resolve();
      const invoice = await ctx.call("echo", tax);
      const approval = await ctx.waitFor("approval");
      ctx.status({ invoice });
      return approval;
    },
  });
  const refund = defineJob({ name: "refund", run: () => ++refunds });
  const worker = createWorker({ url, handlers: [order, refund], onWarning() {} });
  await using _ = { [Symbol.asyncDispose]: () => worker.stop({ timeout: 0 }) };
  await worker.start();

  const command = (...args: string[]) => runCli(...args, "--name", "order", "--url", url);
  const repeated = (...args: string[]) =>
    eventually(async () => (await command(...args)).code === 0 || undefined, {
      what: `the end of ${args[0]}`,
      everyMs: 500,
    });
  const until = (completed: number, scheduled: number) =>
    eventually(async () => {
      const { states } = await client.counts();
      return (states["completed"] ?? 0) === completed &&
          (states["scheduled"] ?? 0) === scheduled || undefined;
    }, { what: `${completed} completed and ${scheduled} waiting jobs`, everyMs: 250 });
  const approve = (id: string) =>
    eventually(async () => {
      const request = { json: id, headers: { "idempotency-key": id } };
      return (await client.send(`/job/${id}/signal/approval`, request)).status < 300 || undefined;
    }, { what: `the approval of ${id}` });
  const breakCluster = async () => {
    other.process.signal("SIGSTOP");
    await rig.redis.kill();
    await rig.redis.restart();
    await rig.untilAgreed(rig.nodes.slice(0, 1));
    other.process.signal("SIGCONT");
  };

  const ids = Array.from({ length: ORDERS }, (_, n) => `order-${n}`);
  await client.submitAll(ids.map((id) => ({ id, name: "order" })));
  await Promise.all(ids.slice(0, ORDERS / 2).map(approve));
  await until(1.5 * ORDERS, ORDERS / 2);
  if (version === LAST_WITHOUT_RERUNS) {
    const early = await command("retry-all", "--from-step", "tax");
    assert.match(early.out + early.err, /upgrade these nodes/);
  }

  await other.process.end();
  old.clear();
  await rig.restart(other);
  await rig.untilBalanced();
  rate = 19;
  await Promise.all([
    repeated("retry-all", "--from-step", "tax"),
    firstRerun.promise.then(breakCluster),
  ]);
  await Promise.all(ids.slice(ORDERS / 2).map(approve));
  await until(3 * ORDERS, 0);
  for (const id of ids) {
    const { result, status } = (await client.get<Record<string, unknown>>(`/job/${id}`)).body;
    assert.deepEqual({ result, status }, { result: id, status: { invoice: 19 } });
  }
  assert.deepEqual([keys.charge.size, keys.tax.size, refunds], [ORDERS, 2 * ORDERS, 0]);

  await rig.untilBalanced();
  const firstPurge = eventually(
    async () => ((await client.counts()).states["completed"] ?? 0) < 3 * ORDERS || undefined,
    { what: "the first purged job" },
  );
  await Promise.all([repeated("purge-all", "--descendants"), firstPurge.then(breakCluster)]);
  assert.deepEqual(await client.list(), []);
}
