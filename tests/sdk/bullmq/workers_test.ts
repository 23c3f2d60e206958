/** The workers and schedulers of `orrery/bullmq` beside those of the real BullMQ. */
import assert from "node:assert/strict";
import { sha256 } from "../../../runtime/builtin_module_driver.ts";
import * as layer from "../../../sdk/typescript/bullmq.ts";
import { isInstalled } from "../../../tools/programs.ts";
import { Workspace } from "../../support/workspace.ts";
import { HOUR_MS, Scene, until } from "./scene.ts";
import { compareWorkers } from "./worker_comparison.ts";
import { WORKER_SCENARIOS } from "./worker_scenarios.ts";

Deno.test({
  name: "the workers of orrery/bullmq do what BullMQ's do",
  ignore: !isInstalled("redis-server"),
  fn: (test) => compareWorkers(test, WORKER_SCENARIOS),
});

Deno.test("the workers of orrery/bullmq, with a key that lacks the scope admin", async (test) => {
  const key = "a-key-of-the-team-that-sends-mails";
  const keys = [{ name: "mail", sha256: sha256(key), scopes: ["read", "write", "work"] }];
  await using workspace = await Workspace.create({ config: { security: { keys } } });
  const side = { library: layer, connection: { url: (await workspace.start()).url, key } };

  await test.step("a RateLimitError holds back the whole queue", async () => {
    await using scene = new Scene(side);
    const { client, queue } = scene.queue.link;
    const { id } = await scene.queue.add("a", {});
    scene.worker(async () => {
      await scene.queue.rateLimit(HOUR_MS);
      throw new layer.RateLimitError();
    });
    await until(async () => (await client.queues.get(queue)).cooldownUntil);
    assert.equal((await scene.queue.getJob(id!))!.attemptsMade, 0);
  });
  await test.step("a repeatable job is removed by its id, as before BullMQ 5", async () => {
    await using scene = new Scene(side);
    const repeat = { cron: "0 2 29 2 *" } as layer.RepeatOptions;
    await scene.queue.add("a", {}, { jobId: "own", repeat });
    const [listed] = await scene.queue.getRepeatableJobs();
    assert.ok(await scene.queue.removeRepeatable("a", repeat, listed!.id!));
  });
  await test.step("numbers may be text, and the constructor throws for what can't work", async () => {
    await using scene = new Scene(side);
    const create = (opts: object) => scene.worker(() => 1, { ...opts, autorun: false });
    assert.deepEqual(["5", null].map((concurrency) => create({ concurrency }).concurrency), [5, 1]);
    assert.throws(() => create({ concurrency: "many" }), /concurrency must be/);
    assert.throws(() => create({ limiter: { max: 1, duration: "1m" } }), /must be a number/);
    assert.throws(() => create({ limiter: { max: 1, duration: 48 * HOUR_MS } }), /one job a day/);
  });
});
