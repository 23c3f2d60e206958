/** Jobs that 0.6.0 has stored or rerun are rerun by this version. */
import assert from "node:assert/strict";
import { createWorker, defineJob } from "../../sdk/typescript/worker.ts";
import { hasRedis } from "../../tools/redis.ts";
import { DIALECTS } from "../sdk/reference/dialects.ts";
import { reportOf, runRerunTrial } from "../sdk/reference/rerun/trial.ts";
import { untilAvailable } from "../support/client.ts";
import { ClusterRig } from "../support/cluster_rig.ts";
import { eventually } from "../support/eventually.ts";
import { startsRelease } from "../support/live_releases.ts";
import { folderOfRelease } from "../support/previous_release.ts";

const release = "0.6.0";
const ignore = !await startsRelease(release);

Deno.test(
  "random workflows that 0.6.0 has run and rerun end as fresh runs would",
  { ignore },
  async () => {
    const repairs = await runRerunTrial({
      dialect: DIALECTS.node!,
      seed: 1,
      programs: 60,
      release,
      upgradeAfter: 2,
    });
    assert.ok(repairs.some(({ rounds }) => rounds.length > 2));
    assert.ok(repairs.every(({ violations }) => violations.length === 0), reportOf(repairs));
  },
);

Deno.test(
  "reruns repeat no job beside a node of 0.6.0, and create the new ones after its upgrade",
  {
    ignore: ignore || !await hasRedis(),
  },
  async () => {
    const [source, old] = [await folderOfRelease(release), new Set(["b"])];
    await using rig = await ClusterRig.start(["a", "b"], {
      sourceOf: (name) => old.has(name) ? source : undefined,
    });
    await rig.untilBalanced();
    const [{ client, process: { url } }, other] = [rig.nodes[0]!, rig.nodes[1]!];
    let recipients = ["b", "c"];
    const order = defineJob({
      name: "order",
      strict: true,
      async run(ctx) {
        for (const to of await ctx.step("find", () => recipients)) await ctx.submit("mail", to);
      },
    });
    const worker = createWorker({ url, handlers: [order], onWarning() {} });
    await using _ = { [Symbol.asyncDispose]: () => worker.stop({ timeout: 0 }) };
    await worker.start();
    const jobs = Array.from({ length: 12 }, (_, n) => ({ id: `order-${n}`, name: "order" }));
    const retry = (json: object) =>
      untilAvailable(() =>
        client.send<{ refused: number; warnings?: string[] }>("/jobs/retry", {
          json: { name: "order", fromStep: "find", ...json },
        })
      );
    const rerunAll = async (rerunId: string) => {
      await eventually(async () => (await retry({ rerunId })).body.refused === 0 || undefined, {
        what: "the reruns",
      });
      await client.complete(jobs);
      return (await client.list("name=mail")).map(({ payload }) => payload).sort().join("");
    };
    const warnings = async () => `${(await retry({ rerunId: "new", dryRun: true })).body.warnings}`;
    await client.submitAll(jobs);
    await client.complete(jobs);
    assert.match(await warnings(), /until all nodes have version 0.7.0/);
    assert.equal((await retry({ submitChanged: true })).status, 409);
    assert.match(await rerunAll("mixed"), /^b{12}c{12}$/);

    await other.process.end();
    old.clear();
    await rig.restart(other);
    await rig.untilBalanced();
    await eventually(async () => !(await warnings()).includes("until all nodes") || undefined, {
      what: "the upgrade",
    });
    const gone = (await client.list("name=mail")).find(({ payload }) => payload === "b")!;
    await client.send("/jobs/cancel", { json: { ids: [gone.id] } });
    await client.send("/jobs/purge", { json: { ids: [gone.id] } });
    assert.match(await warnings(), /are gone, so they are known only by the order/);
    recipients = ["b", "a", "c"];
    assert.match(await rerunAll("upgraded"), /^a{12}b{11}c{12}$/);
  },
);
