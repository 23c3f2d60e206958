/** What `orrery/bullmq` doesn't share with BullMQ: the table of differences, the guide, keys, and imported jobs. */
import assert from "node:assert/strict";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { sha256 } from "../../../runtime/builtin_module_driver.ts";
import * as layer from "../../../sdk/typescript/bullmq.ts";
import { loadRedis } from "../../../sdk/typescript/bullmq/deps.ts";
import { APPROXIMATED, REFUSED } from "../../../sdk/typescript/bullmq/differences.ts";
import { isAmbiguous, queueNameOf } from "../../../sdk/typescript/bullmq/names.ts";
import { createClient } from "../../../sdk/typescript/client.ts";
import type { Worker as OrreryWorker } from "../../../sdk/typescript/worker.ts";
import { isInstalled } from "../../../tools/programs.ts";
import { runCli } from "../../support/cli.ts";
import { ManualExamples, readTopic } from "../../support/manual_examples.ts";
import { RedisProcess } from "../../support/redis_process.ts";
import { Workspace } from "../../support/workspace.ts";
import { bullmq5 } from "./deps.ts";
import { fail, fieldsOf, HOUR_MS, Scene, type Side, until } from "./scene.ts";

type Use = (scene: Scene) => unknown;

const LEAP_DAY = { pattern: "0 2 29 2 *", tz: "Asia/Tokyo" };
const add = (opts: layer.JobsOptions) => ({ queue }: Scene) => queue.add("a", {}, opts);

/** Rejects as the processor of a new job does. */
async function inProcessor(scene: Scene, use: (job: layer.Job) => Promise<unknown>) {
  await scene.queue.add("a", {});
  await new Promise((resolve, reject) => scene.worker((job) => use(job).then(resolve, reject)));
}

const APPROXIMATIONS: Record<keyof typeof APPROXIMATED, Use> = {
  "queue-name": (scene) => scene.queueWith({}, "{mail}"),
  "event-order": (scene) => scene.worker(() => 1, { autorun: false }).on("failed", () => {}),
  "bulk": async ({ queue }) => {
    const refused = { name: "a", data: 1, opts: { orrery: { timeout: "soon" } } };
    await assert.rejects(queue.addBulk([refused, { name: "a", data: 2 }]), /jobs\[0\]/);
    assert.equal(await queue.count(), 1);
  },
  "parents": async ({ queue }) => {
    const { id } = await queue.add("a", {});
    await queue.add("b", {}, { parent: { id: id!, queue: queue.qualifiedName } });
  },
  "lost-answer": checkLostAnswers,
  "missed-events": ({ name, side: { connection } }) =>
    new layer.QueueEvents(name, { connection, lastEventId: "0", autorun: false }),
  "keep-by-worker": async (scene) => {
    await scene.queue.add("a", {});
    await scene.run(1, () => 1, { removeOnComplete: { count: 0 } });
    assert.deepEqual(await scene.queue.getCompleted(), []);
  },
  "attempts": add({ attempts: 101 }),
  "deduplication": add({ deduplication: { id: "a", keepLastIfActive: true } }),
  "retry": ({ queue }) => queue.retryJobs(),
  "scheduler": ({ queue }) => queue.upsertJobScheduler("a", LEAP_DAY),
  "only-run": ({ queue }) => queue.upsertJobScheduler("a", { every: 60_000, limit: 1 }),
  "next-run": async ({ queue }) => {
    await queue.upsertJobScheduler("a", LEAP_DAY, { data: 1 });
    const job = (await queue.getDelayed())[0]!;
    const before = fieldsOf(job);
    await job.updateData(2);
    await job.changeDelay(1);
    await job.changePriority({ priority: 1 });
    await job.updateProgress(1);
    await job.log("a");
    assert.deepEqual((await queue.getDelayed()).map(fieldsOf), [before]);
  },
  "limiter": async ({ queue }) => {
    await queue.setGlobalRateLimit(1, 100);
    const { rate } = await queue.link.client.queues.get(queue.link.queue);
    assert.deepEqual(rate, { limit: 10, per: "second", burst: 1 });
  },
  "short-delay": (scene) => inProcessor(scene, (job) => job.moveToWait()),
  "stalls": (scene) => scene.worker(() => 1, { maxStalledCount: 3, autorun: false }),
  "force": async (scene) => {
    const job = await scene.queue.add("a", {});
    const began = Promise.withResolvers<void>();
    const worker = scene.worker((_job, _token, signal) =>
      new Promise((stop) => (signal!.addEventListener("abort", stop), began.resolve()))
    );
    await began.promise;
    await worker.close(true);
    await until(() => job.isWaiting());
  },
  "tuning": (scene) => scene.queueWith({ streams: { events: { maxLen: 1 } } }),
  "metrics": ({ queue }) => queue.getMetrics("failed"),
  "silent-events": (scene) =>
    scene.worker(() => 1, { autorun: false }).on("locksRenewed", () => {}),
  "drained": (scene) =>
    new Promise<void>((resolve) => scene.worker(() => 1).on("drained", resolve)),
  "waiting": async (scene) => (await scene.events()).on("waiting", () => {}),
  "progress": async (scene) => {
    const events = await scene.events();
    const told = new Promise((resolve) => events.on("progress", ({ data }) => resolve(data)));
    await inProcessor(scene, (job) => job.updateProgress({ page: 2 }).then(() => told));
    assert.deepEqual(await told, { page: 2 });
  },
  "logs": add({ keepLogs: 1 }),
  "counts": async (scene) => {
    await scene.queue.add("a", {}, { attempts: 2, backoff: HOUR_MS });
    await scene.run(1, () => fail("no"));
    await scene.queue.getDelayedCount();
  },
  "stacktrace": async (scene) => {
    await scene.queue.add("a", {}, { attempts: 3 });
    await scene.run(3, () => fail("no"));
  },
  "long-list": async ({ queue }) => {
    await queue.addBulk(Array.from({ length: 1_001 }, (_, data) => ({ name: "a", data })));
    assert.deepEqual((await queue.getWaiting(0, 1)).map(({ data }) => data), [0, 1]);
  },
  "old-keys": async (scene) => {
    const sendCommand = ({ resolve }: { resolve(reply: unknown): void }) => resolve(1);
    const connection = {
      ...scene.side.connection,
      sendCommand,
      defineCommand() {},
      duplicate() {},
    };
    const args = [scene.queueWith({ connection }).keys["wait"]];
    await new Promise((resolve) =>
      connection.sendCommand({ name: "llen", args, resolve } as never)
    );
  },
  "plain-import": async (scene) => {
    const { client, queue } = scene.queue.link;
    await client.submit("a", {}, { queue, tags: ["import:bullmq"] });
    await scene.run(1, () => 1);
  },
};

const REFUSALS: Record<keyof typeof REFUSED, Use> = {
  "redis": async ({ queue }) => (await queue.client).get("key"),
  "keys": async (scene) => {
    // It never connects.
    const Redis = await loadRedis<layer.RedisClient>();
    const connection = new Redis(new URL(scene.queue.link.address.url).host, { lazyConnect: true });
    await (await new layer.RedisConnection(connection).client).llen(scene.queue.keys["wait"]);
  },
  "database": async (scene) => {
    await add({})(scene);
    await scene.queueWith({ connection: { ...scene.side.connection, db: 1 } }).count();
  },
  "priority": async (scene) => {
    for (const priority of [9, 10]) await add({ priority })(scene);
  },
  "flows": ({ name: queueName, side }) => {
    const job = { name: "a", queueName };
    return new layer.FlowProducer(side).add({ ...job, children: Array(2_000).fill(job) });
  },
  "lifo": add({ lifo: true }),
  "outside": async (scene) => (await add({})(scene)).moveToWait(),
  "size": (scene) => inProcessor(scene, (job) => job.updateData("x".repeat(70_000))),
  "active": ({ queue }) => queue.clean(0, 0, "active"),
  "reset-attempts": async (scene) => {
    const job = await add({})(scene);
    await scene.run(1, () => 1);
    await job.retry("completed", { resetAttemptsMade: true });
  },
  "repeat": ({ queue }) => queue.upsertJobScheduler("a", { every: 999 }),
};

/** The first write of each call gets the answer of a proxy whose node has died. */
async function checkLostAnswers(scene: Scene): Promise<void> {
  let isBroken = false;
  await using proxy = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    async (request) => {
      const { method, headers } = request;
      const body = method === "GET" ? null : await request.text();
      if (isBroken && body !== null) {
        isBroken = false;
        return new Response(null, { status: 502 });
      }
      const { pathname, search } = new URL(request.url);
      return await fetch(scene.queue.link.address.url + pathname + search, {
        method,
        headers,
        body,
      });
    },
  );
  const queue = scene.queueWith({
    connection: { url: `http://127.0.0.1:${proxy.addr.port}` },
    defaultJobOptions: { removeOnComplete: true },
  });
  const broken = () => (isBroken = true, queue);
  await broken().add("plain", {});
  await broken().addBulk([{ name: "bulk", data: {} }]);
  await broken().add("removed", {}, { jobId: "a" });
  await queue.link.client.job(`${queue.link.queue}:a`).cancel();
  await broken().remove("a");
  const once = { orrery: { delivery: "at-most-once" } } as const;
  await assert.rejects(broken().add("once", {}, once), { status: 504 });
  assert.deepEqual((await queue.getJobs()).map(({ name }) => name).sort(), ["bulk", "plain"]);
}

async function checkWarnings(side: Side): Promise<void> {
  const codes: unknown[] = [];
  const { emitWarning } = process;
  process.emitWarning = (...args: unknown[]) => void codes.push(args[2]);
  try {
    for (const [code, use] of Object.entries(APPROXIMATIONS)) {
      await using scene = new Scene(side);
      await use(scene);
      assert.deepEqual(codes.splice(0), [code]);
    }
    await using scene = new Scene(side);
    await APPROXIMATIONS.attempts(scene);
    assert.deepEqual(codes, []);
  } finally {
    process.emitWarning = emitWarning;
  }
}

async function checkGuide(url: string): Promise<void> {
  const client = createClient({ url });
  const page = new ManualExamples("migrating/bullmq.md", url);
  const imports = { bullmq: import.meta.resolve("../../../sdk/typescript/bullmq.ts") };
  const invoices = { send: (id: number) => `sent ${id}` };
  const run = <Worker>(part: string, scope: Record<string, unknown>, exports = ["worker"]) =>
    page.import<{ worker: Worker; queue: layer.Queue }>(part, { imports, scope, exports });
  page.block("overrides");

  await assert.rejects(run('host: "redis"', { invoices, id: 7 }), /set ORRERY_URL/);
  Deno.env.set("ORRERY_URL", url);
  const first = await run<layer.Worker>('host: "redis"', { invoices, id: 7 }, ["worker", "queue"])
    .finally(() => Deno.env.delete("ORRERY_URL"));
  const { name, payload, result } = await client.job("invoices:invoice-7").ended();
  assert.deepEqual([name, payload, result], ["send-invoice", { id: 7 }, "sent 7"]);
  await first.worker.close();

  const done: unknown[] = [];
  const payments = { charge: () => done.push("charge") };
  const warehouse = { ship: (...args: unknown[]) => done.push(args) === 2 && fail("once") };
  const connection = { url };
  const second = await run<layer.Worker>("job.ctx.step", { payments, warehouse, connection });
  const queue = new layer.Queue("orders", { connection });
  await (await queue.add("order", { order: 7, coolingOff: "1s" }, { attempts: 2 }))
    .waitUntilFinished();
  assert.deepEqual(done, ["charge", [7, 1], [7, 1]]);
  await second.worker.close();

  await run("orrery: {", { queue, report: 1, tenant: "acme" }, []);
  const { jobs } = await client.jobs({ concurrencyKey: "acme" });
  assert.deepEqual(jobs.map(({ name, timeout }) => [name, timeout]), [["export", 600_000]]);

  const third = await run<OrreryWorker>("createWorker", { invoices, id: 8 });
  const shared = await first.queue.add("send-invoice", { id: 9 });
  assert.equal(await shared.waitUntilFinished(), "sent 9");
  await until(async () => await first.queue.getCompletedCount() === 3);
  await third.worker.stop();
  page.assertAllUsed();
}

async function checkImport(ours: Side, url: string): Promise<void> {
  await using redis = await RedisProcess.start();
  const connection = { host: "127.0.0.1", port: redis.port };
  await using before = new Scene({ library: bullmq5 as never, connection });
  await using after = new Scene(ours);
  const opts = { prefix: "shop" };
  const [old, queue] = [before.queueWith(opts), after.queueWith(opts, before.name)];
  await old.add("send mail", { n: 0 }, { attempts: 3, backoff: HOUR_MS });
  await before.run(1, () => fail("no"), opts);
  const declare = async (queue: layer.Queue) => {
    await queue.add("http", { n: 1 }, { jobId: "post 70", removeOnComplete: true, priority: 2 });
    await queue.add("a", { n: 2 }, { deduplication: { id: "key" } });
    await queue.upsertJobScheduler("every day", { every: 24 * HOUR_MS }, { name: "tick" });
    await queue.add("leap", {}, { repeat: LEAP_DAY });
  };
  await declare(old);
  await queue.pause();
  const command = ["import", redis.url, "--url", url, "--prefix", "shop", "--keep-ids"];
  for (let round = 0; round < 2; round++) {
    const { code, out, err } = await runCli(...command);
    assert.equal(code, 0, out + err);
  }
  assert.match((await runCli(...command, "--name", "a")).err, /leave out --name/);

  const dueIds = (await old.getJobs(["waiting", "prioritized"])).map(({ id }) => id!);
  for (const id of dueIds) {
    assert.deepEqual(fieldsOf(await queue.getJob(id)), fieldsOf(await old.getJob(id)));
  }
  const keysOf = async (queue: layer.Queue) =>
    (await queue.getJobSchedulers()).map(({ key }) => key);
  await declare(queue);
  // A schedule doesn't wait for an imported run, so it has its next one already.
  assert.deepEqual([await queue.count(), await keysOf(queue)], [
    await old.count() + 1,
    await keysOf(old),
  ]);
  const retried = (await queue.getJob("1"))!;
  assert.deepEqual([retried.name, retried.attemptsMade, retried.opts.attempts], [
    "send mail",
    1,
    3,
  ]);

  await queue.resume();
  const ran: string[] = [];
  after.worker((job) => ran.push(job.id!), opts, before.name);
  await until(async () => ran.length === 3 && await queue.getJob("post 70") === undefined);
  assert.deepEqual(ran.sort(), dueIds.sort());
  await queue.promoteJobs();
  await until(() => ran.length === 6);
  assert.ok(await queue.removeJobScheduler("every day"));
  assert.ok(await queue.removeRepeatable("leap", LEAP_DAY));
}

Deno.test("the manual has the table of differences", () => {
  const rows = readTopic("migrating/bullmq.md").split("\n").map((row) => row.split(/ *\| */))
    .filter(([, , kind]) => kind === "warns" || kind === "throws").map((cells) =>
      cells.slice(1, -1)
    );
  assert.deepEqual(rows, [
    ...Object.values(APPROXIMATED).map(([use, effect]) => [use, "warns", effect]),
    ...Object.values(REFUSED).map(([use, remedy]) => [use, "throws", remedy]),
  ]);
});

Deno.test("queues that don't warn of their names have different ones, in any process", () => {
  const names = ["bull", "{bull}", "", "a", "{a}", "a:b", "a.b", "a:b.c", "a.b:c"].flatMap((
    prefix,
  ) =>
    ["c", "{c}", "b.c", "a.c", "b c", "b-c"].filter((name) => !isAmbiguous(name, prefix))
      .map((name) => queueNameOf(name, prefix))
  );
  assert.deepEqual([names.length, new Set(names).size], [12, 12]);
});

Deno.test("orrery/bullmq on a node", async (test) => {
  await using workspace = await Workspace.create();
  const { url } = await workspace.start();
  const side = { library: layer, connection: { url } };

  await test.step("each approximation warns, once", () => checkWarnings(side));
  await test.step("each refusal throws, and names the alternative", async () => {
    for (const [code, use] of Object.entries(REFUSALS)) {
      await using scene = new Scene(side);
      await assert.rejects(async () => await use(scene), { name: "NotSupportedError", code });
    }
  });
  await test.step("no job goes to a handler of the node's own", async () => {
    await using scene = new Scene(side);
    const { handlers } = await scene.queue.link.client.handlers.get();
    assert.ok(handlers.length > 0);
    for (const { name } of handlers) await scene.queue.add(name, {});
    await scene.run(handlers.length, () => 1);
  });
  await test.step("waiting for a job that was removed before its start rejects", async () => {
    await using scene = new Scene(side);
    const job = await scene.queue.add("a", {}, { jobId: "a" });
    await job.remove();
    await assert.rejects(job.waitUntilFinished());
  });
  await test.step("two queues can't share a name", () => {
    new layer.Queue("{one}", side);
    assert.throws(() => new layer.Queue("one", side), /would both be "one"/);
  });
  await test.step("a job with options keeps the timestamp that `add` has shown", async () => {
    await using scene = new Scene(side);
    const { id, timestamp } = await scene.queue.add("a", {}, { delay: HOUR_MS });
    assert.equal((await scene.queue.getJob(id!))!.timestamp, timestamp);
  });
  await test.step("closing a queue waits for the jobs that are being added", async () => {
    await using scene = new Scene(side);
    const [one, other] = [scene.queueWith({}), scene.queueWith({})];
    let added = 0;
    void one.add("a", {}).then(() => added++);
    await one.close().then(() => sleep(0));
    assert.equal(added, 1);
    void other.addBulk([{ name: "a", data: {} }]).then(() => added++);
    await other.close().then(() => sleep(0));
    assert.equal(added, 2);
  });
  await test.step("a job with endless attempts is retried", async () => {
    await using scene = new Scene(side);
    const job = await scene.queue.add("a", {}, { attempts: Infinity, backoff: HOUR_MS });
    await scene.run(1, () => fail("no"));
    assert.equal(await job.getState(), "delayed");
  });
  await test.step("only a job's first start has a fence below 3 (job.J23)", async () => {
    await using scene = new Scene(side);
    const fences: number[] = [];
    const worker = scene.worker(({ ctx, data }) => {
      fences.push(ctx.fence);
      return fences.length === 1 ? fail("no") : data === 1 ? ctx.continueAsNew(2) : "done";
    });
    await worker.waitUntilReady();
    const job = await scene.queue.add("a", 1, { attempts: 2 });
    assert.equal(await job.waitUntilFinished(), "done");
    assert.deepEqual(fences.map((fence) => fence < 3), [true, false, false]);
  });
  await test.step("a processor that waits with its ctx has left its worker", async () => {
    await using scene = new Scene(side);
    const { id } = await scene.queue.add("a", {});
    const worker = scene.worker((job, _token, _signal) => job.ctx.sleep("1h"));
    await until(() => scene.queue.getDelayedCount());
    assert.equal(worker.cancelJob(id!), false);
  });
  await test.step("the guide's examples work", () => checkGuide(url));
  await test.step({
    name: "imported jobs and schedulers are found by their old ids, and run",
    ignore: !isInstalled("redis-server"),
    fn: () => checkImport(side, url),
  });
});

Deno.test("orrery/bullmq works with a team's key that lacks the scope admin", async () => {
  const scopes = ["read", "write", "work"];
  const key = "a-key-of-the-team-that-sells-things";
  const config = {
    security: { keys: [{ name: "shop", sha256: sha256(key), scopes, namespaces: ["shop"] }] },
    queues: { "shop.mail": { rate: { limit: 5, per: "second" } } },
  };
  await using workspace = await Workspace.create({ config });
  await using scene = new Scene({
    library: layer,
    connection: { url: (await workspace.start()).url, key },
  });
  const queue = scene.queueWith({ prefix: "shop" }, "mail");
  const job = await queue.add("a", {}, { jobId: "one", deduplication: { id: "key" } });
  assert.equal(await queue.getDeduplicationJobId("key"), "one");
  scene.worker(() => "done", { prefix: "shop", limiter: { max: 5, duration: 1_000 } }, "mail");
  assert.equal(await job.waitUntilFinished(), "done");
  const onlyOne = { every: HOUR_MS, startDate: "2150-01-01", endDate: "2150-01-01T00:30Z" };
  assert.ok(await queue.upsertJobScheduler("a", onlyOne));
  await assert.rejects(queue.pause(), { status: 403 });
  await assert.rejects(scene.queue.add("a", {}), { status: 403 });
  await assert.rejects(scene.worker(() => 1, { autorun: false }).run(), { status: 403 });
});
