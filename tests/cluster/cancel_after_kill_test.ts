/** Workflows that pass their `sla.cancelAfter` together in a paused queue, while one of three real nodes is killed. */
import assert from "node:assert/strict";
import type { Job } from "../../sdk/typescript/client/api_types.ts";
import { hasRedis } from "../../tools/redis.ts";
import { ClusterRig, type RigNode } from "../support/cluster_rig.ts";
import { eventually } from "../support/eventually.ts";
import { LONG } from "../support/test_length.ts";

const COUNT = LONG ? 10_000 : 200;
/** How long the workflows have for their start, ms. One that misses it is cancelled all the same, without an undo. */
const SPAN_MS = LONG ? 120_000 : 8_000;

const HANDLERS = {
  order: `export default { name: "order", isolation: "inline", async run(ctx) {
    await ctx.step("charge", () => ctx.jobId, { undo: { name: "echo", queue: "undos" } });
    await ctx.call("echo", ctx.jobId, { queue: "children" });
  } };`,
};

Deno.test(
  "each late workflow is cancelled once, and none early, when one of three nodes is killed",
  {
    ignore: !await hasRedis(),
  },
  async () => {
    await using rig = await ClusterRig.start([]);
    await rig.workspace.writeHandler("order", HANDLERS.order);
    const [{ client }, victim] = await Array.fromAsync(
      ["a", "b", "c"],
      (name) => rig.add(name),
    ) as [
      RigNode,
      RigNode,
    ];
    await rig.untilBalanced();
    await client.queue("children", { paused: true });
    const fromMs = Date.now();
    const job = { name: "order", queue: "orders", runAt: new Date(fromMs).toISOString() };
    const sla = { cancelAfter: SPAN_MS };
    await client.submitAll(
      Array.from({ length: COUNT }, (_, at) => ({ id: `o${at}`, ...job, sla })),
    );
    await eventually(() => Date.now() > fromMs + SPAN_MS - 1_000 || undefined, {
      what: "the last second",
    });
    await client.queue("orders", { paused: true, concurrency: 1 });
    await eventually(() => Date.now() > fromMs + SPAN_MS || undefined, { what: "the deadline" });
    await victim.process.end("SIGKILL");

    const list = async (queue: string) => await client.list(`queue=${queue}`) as unknown as Job[];
    const ended = (queue: string, count = 0) =>
      eventually(async () => {
        const jobs = await list(queue).catch(() => undefined);
        return jobs?.every(({ finishedAt }) => finishedAt) && jobs.length >= count
          ? jobs
          : undefined;
      }, { what: `the end of the ${queue}` });
    for (const { id, error, finishedAt } of await ended("orders", COUNT)) {
      assert.equal(error?.name, "JobDeadlineExceeded", id);
      assert.ok(Date.parse(finishedAt!) > fromMs + SPAN_MS, `${id} was cancelled early`);
    }
    const children = await ended("children");
    assert.deepEqual(new Set(children.map(({ state }) => state)), new Set(["cancelled"]));
    const undone = await eventually(async () => {
      const ids = (await ended("undos")).map(({ payload }) => payload);
      const known = new Set(ids);
      return children.every(({ payload }) => known.has(payload)) ? ids : undefined;
    }, { what: "an undo for each workflow that had come to its child" });
    assert.equal(new Set(undone).size, undone.length);
  },
);
