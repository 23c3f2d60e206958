/** `orrery/bullmq` in an outage, in a drain beside a worker, and with several workers that trim. */
import assert from "node:assert/strict";
import * as layer from "../../../sdk/typescript/bullmq.ts";
import { Workspace } from "../../support/workspace.ts";
import { behind, proxyOf } from "./proxy.ts";
import { HOUR_MS, Scene, until } from "./scene.ts";

const jobs = (length: number, opts = {}) =>
  Array.from({ length }, (_, data) => ({ name: "a", data, opts }));

Deno.test("orrery/bullmq in trouble", async (test) => {
  await using workspace = await Workspace.create();
  const { url } = await workspace.start();
  const side = { library: layer, connection: { url } };

  await test.step("adding outlasts the client's attempts, unless the offline queue is off", async () => {
    await using scene = new Scene(side);
    const addWith = async (options: object, add: (queue: layer.Queue) => Promise<unknown>) => {
      let refusals = 6;
      await using proxy = proxyOf(url, () => {
        if (refusals-- > 0) return new Response(null, { status: 503 });
      });
      const connection = { url: `http://127.0.0.1:${proxy.addr.port}`, ...options };
      await add(scene.queueWith({ connection }));
    };
    const { id } = await scene.queue.add("parent", {}, { delay: HOUR_MS });
    const parent = { id: id!, queue: scene.queue.qualifiedName };
    await Promise.all([
      addWith({}, (queue) => queue.add("child", {}, { parent })),
      addWith({}, (queue) => queue.add("a", {})),
      addWith({}, (queue) => queue.addBulk(jobs(2))),
      assert.rejects(addWith({ enableOfflineQueue: false }, (queue) => queue.add("a", {}))),
    ]);
    assert.equal(await scene.queue.count(), 5);
  });

  await test.step("a drain holds the workers back, and only until it ends", async () => {
    await using scene = new Scene(side);
    const isHeld = async () =>
      (await (await fetch(`${url}/pauses`)).text()).includes(`"${scene.queue.link.queue}"`);
    await using proxy = proxyOf(url, async (path) => {
      if (path === "/jobs/purge") await until(isHeld);
    });
    await scene.queue.addBulk(jobs(3));
    await scene.queueWith(behind(proxy)).drain();
    assert.deepEqual([await scene.queue.count(), await isHeld()], [0, false]);
  });

  await test.step("a drain leaves a rate limit that begins meanwhile", async () => {
    await using scene = new Scene(side);
    let limited: Promise<void> | undefined;
    await using proxy = proxyOf(url, async (path) => {
      if (path.endsWith("/cooldown")) await (limited ??= scene.queue.rateLimit(600_000));
    });
    await scene.queue.addBulk(jobs(3));
    await scene.queueWith(behind(proxy)).drain();
    assert.ok(await scene.queue.getRateLimitTtl() > 500_000);
  });

  const removals = {
    drain: (queue: layer.Queue) => queue.drain(),
    clean: (queue: layer.Queue) => queue.clean(0, 0, "wait"),
    obliterate: (queue: layer.Queue) => queue.obliterate(),
  };
  for (const [name, remove] of Object.entries(removals)) {
    await test.step(`another process adds a job whose id ${name} is about to free`, async () => {
      await using scene = new Scene(side);
      const both = (data: string) =>
        [{ jobId: "a" }, { deduplication: { id: "b" } }].map((opts) => ({ name, data, opts }));
      await scene.queue.addBulk(both("old"));
      let [requests, isAdded] = [0, false];
      let adding: Promise<unknown> | undefined;
      await using other = proxyOf(url, () => void requests++);
      await using proxy = proxyOf(url, async (path) => {
        if (path !== "/jobs/purge" && path !== "/jobs/cancel") return;
        adding ??= scene.queueWith(behind(other)).addBulk(both("new")).then(() => isAdded = true);
        await until(() => isAdded || requests > 1);
      });
      await remove(scene.queueWith(behind(proxy)));
      await adding;
      assert.deepEqual((await scene.queue.getWaiting()).map(({ data }) => data), ["new", "new"]);
    });
  }

  for (const moment of ["/revoke", "/jobs/purge"]) {
    await test.step(`another process adds a flow again, before a drain's ${moment}`, async () => {
      await using scene = new Scene(side);
      const flowOf = (data: string) => {
        const job = (jobId: string) => ({
          name: "a",
          queueName: scene.name,
          data,
          opts: { jobId },
        });
        return { ...job("parent"), children: [job("child")] };
      };
      await new layer.FlowProducer(side).add(flowOf("old"));
      let [tries, isAdded] = [0, false];
      let adding: Promise<unknown> | undefined;
      await using other = proxyOf(url, (path) => void (path === "/flow" && tries++));
      await using proxy = proxyOf(url, async (path) => {
        if (!path.endsWith(moment)) return;
        adding ??= new layer.FlowProducer(behind(other)).add(flowOf("new")).then(() =>
          isAdded = true
        );
        await until(() => isAdded || tries > 1);
      });
      await scene.queueWith(behind(proxy)).drain();
      await adding;
      assert.deepEqual((await scene.queue.getJobs()).map(({ data }) => data), ["new", "new"]);
    });
  }

  await test.step("a promotion outlasts the client's attempts", async () => {
    await using scene = new Scene(side);
    const { id } = await scene.queue.upsertJobScheduler("s", { pattern: "0 0 29 2 *" });
    let refusals = 0;
    await using proxy = proxyOf(url, (path) => {
      if (/^\/jobs?$/.test(path)) refusals = 6;
      else if (refusals-- > 0) return new Response(null, { status: 503 });
    });
    await (await scene.queueWith(behind(proxy)).getJob(id!))!.promote();
    assert.equal(await scene.queue.getJobState(id!), "waiting");
  });

  await test.step("progress of a job that is removed meanwhile has BullMQ's error", async () => {
    await using scene = new Scene(side);
    const job = await scene.queue.add("a", {});
    await using proxy = proxyOf(url, (path) => path.endsWith("/amend") ? job.remove() : undefined);
    await assert.rejects(scene.queueWith(behind(proxy)).updateJobProgress(job.id!, 1), {
      code: -1,
    });
  });

  await test.step("a count reads no job of a scheduler", async () => {
    await using scene = new Scene(side);
    const startDate = Date.now() + 9 * HOUR_MS;
    await scene.queue.upsertJobScheduler("a", { every: HOUR_MS });
    await scene.queue.upsertJobScheduler("b", { every: HOUR_MS, startDate });
    await scene.queue.upsertJobScheduler("c", { pattern: "0 * * * *", startDate });
    await until(async () => await scene.queue.getWaitingCount() === 1);
    const paths: string[] = [];
    await using proxy = proxyOf(url, (path) => void paths.push(path));
    assert.equal(await scene.queueWith(behind(proxy)).getDelayedCount(), 2);
    assert.equal(paths.length, 2, paths.join());
  });

  await test.step("prioritized jobs that come during a count hide no waiting job", async () => {
    await using scene = new Scene(side);
    await scene.queue.addBulk([...jobs(1), ...jobs(2, { priority: 1 })]);
    await using proxy = proxyOf(url, async (_path, search) => {
      if (search.includes("by=priority")) await scene.queue.add("a", {}, { priority: 1 });
    });
    assert.equal((await scene.queueWith(behind(proxy)).getWaiting()).length, 1);
  });

  await test.step("a job that waits for an earlier call has its data as it was given", async () => {
    await using scene = new Scene(side);
    const [{ queue }, batch] = [scene, [1]];
    const calls = [
      queue.drain(),
      queue.add("a", batch),
      queue.addBulk([{ name: "a", data: batch }]),
    ];
    await new Promise((resolve) => setTimeout(resolve));
    batch.length = 0;
    await Promise.all(calls);
    assert.deepEqual((await queue.getWaiting()).map(({ data }) => data), [[1], [1]]);
  });

  await test.step("a count to keep holds over all workers", async () => {
    await using scene = new Scene(side);
    for (let workers = 0; workers < 3; workers++) {
      await scene.queue.addBulk(jobs(4, { removeOnComplete: 5 }));
      await scene.run(4, () => workers);
    }
    const kept = await scene.queue.getCompleted();
    assert.deepEqual(kept.map(({ returnvalue }) => returnvalue), [2, 2, 2, 2, 1]);
  });
});
