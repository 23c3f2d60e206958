import assert from "node:assert/strict";
import { hasRedis } from "../../tools/redis.ts";
import type { JobView } from "../support/client.ts";
import { ClusterRig, type RigNode } from "../support/cluster_rig.ts";
import { eventually } from "../support/eventually.ts";
import { readLedger } from "../support/reconciliation.ts";

const ignore = !await hasRedis();

Deno.test("a job runs if any live node has its handler", { ignore }, async (t) => {
  await using rig = await ClusterRig.start([], {
    inline: ["ledger"],
    config: { queues: { one: { concurrency: 1 } } },
  });
  await Deno.mkdir(rig.workspace.path("other"));
  const without = await rig.add("without", { args: ["--handlers", "other"] });
  const submit = async (through: RigNode, jobs: readonly object[]) => {
    const { body } = await through.client.bulk(jobs.map((job) => ({ name: "ledger", ...job })));
    assert.equal(body.accepted, jobs.length);
    return body.jobs;
  };
  const nodesOf = (jobs: readonly JobView[]) =>
    new Set(jobs.flatMap(({ attempts }) => attempts.map(({ node }) => node)));
  const ledgerOf = async (prefix: string) =>
    readLedger(await rig.workspace.ledger()).filter(({ jobId }) => jobId.startsWith(prefix));
  const waitsForHandler = ({ id }: { id: string }) =>
    without.client.until(id, ({ waiting }) => waiting?.reason === "handler-unknown", {
      what: "waits for its handler",
    });
  const early = await submit(without, Array.from({ length: 40 }, () => ({})));
  const waiting = await Array.fromAsync(early, waitsForHandler);
  const has = await rig.add("has");

  await t.step("jobs that waited run on a node that joins, with their due times", async () => {
    const ended = await has.client.complete(early);
    assert.deepEqual(nodesOf(ended), new Set(["has"]));
    assert.deepEqual(ended.map(({ runAt }) => runAt), waiting.map(({ runAt }) => runAt));
    // One commit for the start and one for the end: the new node has rewritten none.
    assert.deepEqual(
      ended.map(({ version }) => version - 2),
      waiting.map(({ version }) => version),
    );
  });

  await t.step("another node's jobs keep to their queue's limit, priority and order", async () => {
    await rig.untilBalanced();
    const [first, urgent, ...rest] = await rig.idsOf(without, { prefix: "order", count: 12 });
    const jobs = await submit(without, [
      { id: first, queue: "one", priority: 9, payload: { until: "first" } },
      ...rest.map((id) => ({ id, queue: "one" })),
      { id: urgent, queue: "one", priority: 5 },
    ]);
    await has.client.reach(first!, "running");
    const { waiting } = await without.client.until(rest[0]!, (job) => job.waiting !== null, {
      what: "waits",
    });
    assert.equal(waiting?.reason, "concurrency-limit");
    await rig.workspace.open("first");
    await has.client.complete(jobs);
    assert.deepEqual(
      (await ledgerOf("order")).map(({ what, jobId }) => `${what} ${jobId}`),
      [first, urgent, ...rest].flatMap((id) => [`start ${id}`, `end ${id}`]),
    );
  });

  await t.step("the limit holds when the owner of a running job is killed", async () => {
    const [first, ...rest] = await rig.idsOf(without, { prefix: "kill", count: 4 });
    const jobs = await submit(without, [
      { id: first, queue: "one", priority: 9, payload: { until: "kill" } },
      ...rest.map((id) => ({ id, queue: "one" })),
    ]);
    await eventually(async () => (await ledgerOf("kill"))[0], { what: "the first start" });
    await without.process.end("SIGKILL");
    await rig.untilAgreed([has]);
    await rig.restart(without);
    await rig.workspace.open("kill");
    await has.client.complete(jobs);
    const lines = await ledgerOf("kill");
    assert.deepEqual(lines.map(({ what }) => what), jobs.flatMap(() => ["start", "end"]));
  });

  await t.step(
    "after the last such node has drained, jobs wait until a reload brings it",
    async () => {
      await rig.untilAgreed();
      await has.process.end("SIGTERM");
      const jobs = await submit(without, [{}, { queue: "one" }, { concurrencyKey: "k" }]);
      await Array.fromAsync(jobs, waitsForHandler);
      await without.client.complete([await without.client.submit({ name: "noop", queue: "one" })]);
      for (const file of ["ledger.ts", "_gates.ts"]) {
        await Deno.copyFile(
          rig.workspace.path(`handlers/${file}`),
          rig.workspace.path(`other/${file}`),
        );
      }
      assert.equal((await without.client.send("/handlers/reload")).status, 200);
      assert.deepEqual(nodesOf(await without.client.complete(jobs)), new Set(["without"]));
    },
  );
});
