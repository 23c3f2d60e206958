/** BullMQ's flows with keys that may do little, and how long their failed children stay. */
import assert from "node:assert/strict";
import { sha256 } from "../../../runtime/builtin_module_driver.ts";
import * as layer from "../../../sdk/typescript/bullmq.ts";
import { Workspace } from "../../support/workspace.ts";
import { fail, HOUR_MS, Scene, until } from "./scene.ts";

const keyOf = (name: string) => `a-key-that-is-long-enough-for-${name}`;
const keys = [
  { name: "all", scopes: ["read", "write", "work", "admin"] },
  { name: "writer", scopes: ["write"] },
  { name: "limited", scopes: ["read", "write"], handlers: ["child"] },
].map((key) => ({ ...key, sha256: sha256(keyOf(key.name)) }));

Deno.test("flows of orrery/bullmq on a node with keys", async (test) => {
  await using workspace = await Workspace.create({ config: { security: { keys } } });
  const { url } = await workspace.start();
  const as = (name: string) => ({ library: layer, connection: { url, key: keyOf(name) } });
  const treeOf = (
    { name: queueName }: Scene,
    top: layer.JobsOptions,
    opts: layer.JobsOptions = {},
  ) => ({
    ...{ name: "top", queueName, opts: top },
    children: [{ name: "child", queueName, opts }],
  });

  await test.step("a producer needs only the scope write", async () => {
    await using scene = new Scene(as("all"));
    const flows = new layer.FlowProducer(as("writer"));
    for (const top of [{}, { jobId: "own" }]) await flows.add(treeOf(scene, top));
    const ran: string[] = [];
    await scene.run(4, ({ name }) => ran.push(name));
    assert.deepEqual(ran.sort(), ["child", "child", "top", "top"]);
  });
  await test.step("a key can't take a job of a forbidden handler into its flow", async () => {
    await using scene = new Scene(as("all"));
    const tree = treeOf(scene, { jobId: "own" }, { continueParentOnFailure: true });
    await new layer.FlowProducer(as("all")).add(tree);
    const adding = new layer.FlowProducer(as("limited")).add({ ...tree, name: "child" });
    await assert.rejects(adding, /to a further flow/);
    assert.equal((await scene.queue.link.find("own"))!.upfront!.flows.length, 1);
  });
  await test.step("a failed child stays until a later failure removes it", async () => {
    await using scene = new Scene(as("all"));
    const add = (removeOnFail: layer.KeepJobs) =>
      new layer.FlowProducer(as("all")).add(treeOf(scene, {}, { removeOnFail }));
    const trees = [await add({ count: 100 }), await add({ age: 3_600 })];
    for (const { children } of trees) {
      const { retention } = (await scene.queue.link.find(children![0]!.job.id))!;
      assert.ok(retention!.failed > 365 * 24 * HOUR_MS);
    }
    scene.worker(({ name }) => name === "child" && fail("no"));
    await until(async () => await scene.queue.getFailedCount() === 2);
    assert.equal(await scene.queue.getWaitingChildrenCount(), 2);
    await add({ age: 0.001 });
    for (const { job } of trees) await until(() => job.isCompleted());
  });
});
