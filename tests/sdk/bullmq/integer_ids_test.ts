/** `ORRERY_BULLMQ_IDS=integer`. A queue behind a proxy reserves its own ids, as one of another process does. */
import assert from "node:assert/strict";
import { sha256 } from "../../../runtime/builtin_module_driver.ts";
import * as library from "../../../sdk/typescript/bullmq.ts";
import { Workspace } from "../../support/workspace.ts";
import { behind, proxyOf } from "./proxy.ts";
import { HOUR_MS, Scene, until, withVariable } from "./scene.ts";

function withClockAt(ms: number): Disposable {
  const { now } = Date;
  Date.now = () => ms;
  return { [Symbol.dispose]: () => void (Date.now = now) };
}

function assertDistinctIntegers(jobs: readonly library.Job[]): void {
  for (const { id } of jobs) {
    assert.ok(Number.isSafeInteger(Number(id)) && `${Number(id)}` === id, id);
  }
  assert.equal(new Set(jobs.map(({ id }) => id)).size, jobs.length);
}

Deno.test("an unknown kind of ids is refused", () => {
  using _ = withVariable("ORRERY_BULLMQ_IDS", "numbers");
  const connection = { url: "http://127.0.0.1:1" };
  assert.throws(() => new library.Queue("a", { connection }), /ORRERY_BULLMQ_IDS is "numbers"/);
});

Deno.test("generated ids can be safe integers", async (test) => {
  const [key, teamKey] = [
    "a-key-for-all-queues-of-this-test",
    "a-key-of-the-team-that-sells-things",
  ];
  const scopes = ["read", "write", "work"];
  const keys = [
    { name: "all", sha256: sha256(key), scopes },
    { name: "shop", sha256: sha256(teamKey), scopes, namespaces: ["shop"] },
  ];
  await using workspace = await Workspace.create({ config: { security: { keys } } });
  const { url } = await workspace.start();
  const side = { library, connection: { url } };
  using _ids = withVariable("ORRERY_BULLMQ_IDS", "integer");
  using _key = withVariable("ORRERY_KEY", key);

  await test.step("producers, workers and events agree on them", async () => {
    await using scene = new Scene(side);
    const { queue } = scene;
    const told: string[] = [];
    (await scene.events()).on("completed", ({ jobId }) => told.push(jobId));
    const first = await queue.add("a", {});
    const parent = { id: first.id!, queue: queue.qualifiedName };
    const shared = await queue.add("a", {}, { deduplication: { id: "key" } });
    const more = await queue.addBulk([{ name: "a", data: 1, opts: { parent } }, {
      name: "a",
      data: 2,
    }]);
    const jobs = [first, shared, ...more];
    assertDistinctIntegers(jobs);
    assert.equal((await queue.add("a", {}, { deduplication: { id: "key" } })).id, shared.id);
    assert.equal((await queue.getJob(Number(first.id) as never))!.id, first.id);
    await (await queue.add("removed", {})).remove();
    scene.worker((job) =>
      job.parent || job.id !== first.id ? job.id : job.moveToWaitingChildren().then(() => job.id)
    );
    for (const job of jobs) assert.equal(await job.waitUntilFinished(), job.id);
    await until(() => told.length === jobs.length);
    assert.deepEqual(told.sort(), jobs.map(({ id }) => id).sort());
  });

  await test.step("jobs that wait for a reservation keep their order, data and jobId", async () => {
    await using scene = new Scene(side);
    const data = { n: 0 };
    const added = await Promise.all(
      [undefined, "own", undefined].map((
        jobId,
      ) => (data.n++, scene.queue.add("a", data, { jobId }))),
    );
    const ran: number[] = [];
    await scene.run(3, (job) => ran.push(job.data.n));
    assert.deepEqual([ran, added[1]!.id], [[1, 2, 3], "own"]);
  });

  await test.step("a list can need several reservations", async () => {
    await using scene = new Scene(side);
    assertDistinctIntegers(await scene.queue.addBulk(Array(1_001).fill({ name: "a", data: 1 })));
    assert.equal(await scene.queue.count(), 1_001);
  });

  await test.step("no id comes twice, whatever the clocks show (bullmq.I1)", async () => {
    await using scene = new Scene(side);
    await using proxies = new AsyncDisposableStack();
    const [nowMs, jobs] = [Date.now(), [] as library.Job[]];
    for (const clockMs of [nowMs, nowMs, nowMs, nowMs - 48 * HOUR_MS, nowMs + 48 * HOUR_MS]) {
      using _ = withClockAt(clockMs);
      const job = await scene.queueWith(behind(proxies.use(proxyOf(url, () => {})))).add("a", {});
      await job.remove();
      assert.ok(Math.abs(Number(job.id) / 1_000 - nowMs) < HOUR_MS);
      jobs.push(job);
    }
    assertDistinctIntegers(jobs);
  });

  await test.step("a taken id counts as added only if its job is the same", async () => {
    await using scene = new Scene(side);
    const { client, queue } = scene.queue.link;
    const last = Number((await scene.queue.add("a", {})).id);
    for (const n of [1, 2]) await client.submit("a", { n }, { queue, id: `${queue}:${last + n}` });
    assert.equal((await scene.queue.add("a", { n: 1 })).id, String(last + 1));
    await assert.rejects(scene.queue.add("a", { n: 9 }), /was not added/);
  });

  await test.step("a refused reservation rejects the calls that wait, and no later one", async () => {
    await using scene = new Scene(side);
    const statuses = [403, 502];
    await using proxy = proxyOf(
      url,
      () => statuses.length > 0 ? new Response(null, { status: statuses.shift()! }) : undefined,
    );
    const queue = scene.queueWith(behind(proxy));
    await Promise.all([1, 2].map((n) => assert.rejects(queue.add("a", n), { status: 403 })));
    assertDistinctIntegers([await queue.add("a", 3)]);
    assert.equal(await queue.count(), 1);
  });

  await test.step("a team's key can reserve them", async () => {
    await using scene = new Scene({ library, connection: { url, key: teamKey } });
    assertDistinctIntegers([await scene.queueWith({ prefix: "shop" }).add("a", {})]);
  });
});
