import assert from "node:assert/strict";
import { draftOfState, laneOf, newJob } from "../../actors/job/codec.ts";
import { FRONT_MAX } from "../../actors/job/oldest_due_driver.ts";
import { specOf } from "../../actors/job/testing/samples.ts";
import { actorId, type ShardId } from "../../runtime/ids.ts";
import type { JobView } from "../support/client.ts";
import { virtualNode } from "../support/virtual_node.ts";

const NOW = "2030-01-01T00:00:00.000Z";

Deno.test("a job without a handler waits, says why, holds up nobody, and can expire", async () => {
  const { ask, runs, pass } = virtualNode(NOW, {
    queues: { q: { concurrency: 1, rate: { limit: 1, per: "hour" } } },
  });
  await ask("POST /job", { id: "stays", name: "gone", queue: "q", priority: 9 });
  await ask("POST /job", { id: "expires", name: "gone", queue: "q", expires: "10s" });
  await ask("POST /job", { id: "runs", name: "work", queue: "q" });
  await pass("15s");
  assert.deepEqual(runs.map(({ id }) => id), ["runs"]);
  const { state, waiting, runAt, attempts } = await ask<JobView>("GET /job/stays");
  assert.deepEqual([state, waiting?.reason, runAt, attempts], [
    "pending",
    "handler-unknown",
    NOW,
    [],
  ]);
  assert.equal((await ask<JobView>("GET /job/expires")).error?.name, "JobExpired");
});

Deno.test("jobs that 0.2.0 took out of the due index for lack of a handler run, or wait in its lane", async () => {
  const { runs, world: { store }, pass } = virtualNode(NOW);
  const runAtMs = Date.parse(NOW) - 60_000;
  await store.apply(["work", "gone"].map((name) => {
    const job = { ...newJob(specOf({ name, runAtMs }), runAtMs), waiting: "handler" as const };
    const draft = draftOfState(job, actorId(name));
    const labels = draft.index.labels.filter((label) => !label.startsWith("#"));
    const index = { ...draft.index, wakeAtMs: null, lane: laneOf("default"), labels };
    return { kind: "insert", draft: { ...draft, index, shard: 0 as ShardId } };
  }));
  await pass("1s");
  assert.deepEqual(runs.map(({ id }) => id), ["work"]);
  const [gone] = await store.load([actorId("gone")]);
  assert.deepEqual([gone?.index.wakeAtMs, gone?.index.lane], [runAtMs, "job/default%40gone"]);
});

Deno.test("the age alert fires for each stuck queue behind a long backlog, and resolves", async () => {
  const { ask, failing, pass, world } = virtualNode(NOW, {
    webhooks: { allowPrivate: true },
    queues: {
      rate: { rate: { limit: 1, per: "hour" } },
      key: { perKey: { rate: { limit: 1, per: "hour" } } },
    },
  });
  await using receiver = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    () => new Response(),
  );
  await ask("PUT /alerts/channels/chat", {
    type: "slack",
    url: `http://127.0.0.1:${receiver.addr.port}/`,
  });
  await ask("PUT /alerts/rules/age", {
    on: ["queue.backlog"],
    threshold: { age: "20s" },
    channels: ["chat"],
  });
  world.startMonitors();
  const firing = async () => {
    const { alerts } = await ask<{ alerts: { subjects: string[] }[] }>("GET /alerts?status=firing");
    return alerts.flatMap(({ subjects }) => subjects).sort();
  };
  const submit = (queue: string, ...jobs: object[]) =>
    ask("POST /jobs", jobs.map((job) => ({ name: "work", queue, ...job })));
  const pause = (queue: string, paused = true) => ask(`PUT /queue/${queue}`, { paused });
  for (const queue of ["long", "paused", "planned", "priority"]) await pause(queue);
  const backlog = Array.from(
    { length: FRONT_MAX + 1 },
    (_, at) => [{}, { concurrencyKey: `k${at}` }],
  );
  await submit("long", ...backlog.flat());
  await pass("1s");
  await submit("handler", { id: "gone", name: "gone" });
  await submit("paused", {});
  await submit("planned", { delay: "2s", concurrencyKey: "k" });
  await submit("priority", {});
  await submit("rate", {}, {});
  await submit("key", { concurrencyKey: "k" }, { concurrencyKey: "k" });
  failing.add("other");
  await submit("retry", { name: "other", retry: { attempts: 2, base: "2s" } });
  await pass("500ms");
  await pause("retry");
  await pass("15s");
  assert.deepEqual(await firing(), []);
  await submit("priority", { priority: 9 });
  await pass("15s");
  const stuck = ["handler", "key", "long", "paused", "planned", "priority", "rate", "retry"];
  assert.deepEqual(await firing(), stuck);
  await ask("DELETE /job/gone");
  for (const queue of ["paused", "planned", "priority", "retry"]) await pause(queue, false);
  await ask("PUT /queue/rate", { rate: null });
  await ask("PUT /queue/key", { perKey: { rate: null } });
  await pass("10s");
  assert.deepEqual(await firing(), ["long"]);

  // Backfilled jobs are due days ago, but have only just begun to wait.
  await pause("backfill");
  const job = { name: "work", queue: "backfill" };
  await ask("PUT /schedule/job", { cron: "0 2 * * *", job });
  await ask("PUT /schedule/flow", { cron: "0 2 * * *", flow: { jobs: [{ key: "first", job }] } });
  for (const id of ["job", "flow"]) {
    await ask(`POST /schedule/${id}/backfill`, {
      from: "2029-12-01T00:00:00Z",
      to: "2029-12-03T00:00:00Z",
    });
  }
  await pass("15s");
  assert.deepEqual(await firing(), ["long"]);
  await pass("15s");
  assert.deepEqual(await firing(), ["backfill", "long"]);
});

Deno.test("the jobs of one request run in its order, whatever their ids", async () => {
  const { ask, runs, pass } = virtualNode(NOW, { queues: { q: { concurrency: 1 } } });
  const kinds = [{}, { concurrencyKey: "k" }, { delay: "2m" }, { expires: "1h" }];
  for (const [kind, options] of kinds.entries()) {
    for (const paused of [false, true]) {
      const ids = Array.from({ length: 20 }, (_, at) => `r${kind}-${paused}-${at}`);
      await ask("PUT /queue/q", { paused });
      await ask("POST /jobs", ids.map((id) => ({ id, name: "work", queue: "q", ...options })));
      await ask("PUT /queue/q", { paused: false });
      await pass("3m");
      assert.deepEqual(runs.splice(0).map(({ id }) => id), ids);
    }
  }
});
