/** Pauses of handlers, tenants and workers, against one node on a virtual clock. */
import assert from "node:assert/strict";
import { WINDOW_RECENT_MS } from "../../runtime/limits.ts";
import type { Pauses } from "../../sdk/typescript/client/api_types.ts";
import { GONE_AFTER_MS, LOOK_EVERY_MS } from "../../services/pauses/gone_workers_driver.ts";
import type { JobView } from "../support/client.ts";
import { only, protocolNode, type Workers } from "../support/protocol_node.ts";
import { virtualNode } from "../support/virtual_node.ts";

const NOW = "2030-01-01T00:00:00.000Z";
const LIBRARY = { sdk: "orrery-test", concurrency: 10 };
const idsOf = (attempts: readonly { jobId: string }[]) => attempts.map(({ jobId }) => jobId);

for (const [kind, name] of [["handler", "work"], ["tenant", "eu/acme"]]) {
  const held = { name: "work", concurrencyKey: "eu/acme" };

  Deno.test(`a paused ${kind} starts no job, wherever it comes from, and uses up no limit`, async () => {
    const queues = { default: { concurrency: 1, rate: { limit: 1, per: "hour" } } };
    const { ask, runs, pass, failing } = virtualNode(NOW, { queues });
    const ran = () => runs.splice(0).map(({ id }) => id);
    failing.add("work");
    const retry = { attempts: 2, base: "2s", jitter: 0 };
    await ask("POST /job", { ...held, id: "retry", queue: "more", retry });
    await pass("100ms");
    assert.deepEqual(ran(), ["retry"]);
    failing.clear();
    await ask("POST /queues/pause");
    await ask("POST /job", { ...held, id: "before", priority: 9 });
    await ask(`POST /${kind}s/pause`, { name });
    await ask("POST /queues/resume");
    await ask("POST /job", { ...held, id: "after" });
    await ask("POST /job", { ...held, id: "expires", expires: "2s" });
    await ask("POST /flow", { jobs: [{ job: held }] });
    await ask("PUT /schedule/once", { every: "1s", count: 1, job: held });
    await ask("POST /job", { id: "free", name: "other" });
    const debounced = { ...held, debounce: { key: "k", wait: "1s" } };
    const { id: first } = await ask("POST /job", debounced);
    await pass("1100ms");
    assert.equal((await ask("POST /job", debounced)).id, first);
    await pass("5s");
    assert.deepEqual(ran(), ["free"]);
    const jobs = (await ask<{ jobs: JobView[] }>("GET /jobs")).jobs.filter((job) =>
      !job.finishedAt
    );
    const waiting = { reason: `${kind}-paused`, detail: `${kind} "${name}" is paused` };
    assert.deepEqual(jobs.map((job) => job.waiting), Array(6).fill(waiting));

    await ask("PUT /queue/default", { rate: null });
    assert.deepEqual(await ask(`POST /${kind}s/resume`, { name }), { pauses: [] });
    await pass("2s");
    assert.deepEqual(ran().sort(), jobs.map(({ id }) => id).sort());
  });

  Deno.test(`the jobs of a paused ${kind} are not written, and keep their order (dispatch.D2)`, async () => {
    const { ask, runs, pass } = virtualNode(NOW, { queues: { default: { concurrency: 1 } } });
    await ask(`POST /${kind}s/pause`, { name });
    const ids = Array.from({ length: 20 }, (_, at) => `job-${at}`);
    await ask("POST /jobs", ids.map((id) => ({ ...held, id })));
    await pass("5s");
    const { jobs } = await ask<{ jobs: JobView[] }>("GET /jobs");
    assert.deepEqual(jobs.map(({ version }) => version), ids.map(() => 1));
    await ask(`POST /${kind}s/resume`, { name });
    await pass("1s");
    assert.deepEqual(runs.map(({ id }) => id), ids);
  });

  Deno.test(`a worker finishes the job of a ${kind} that is paused in a namespace, and gets only others`, async () => {
    const { ask, submit, job, workerOf } = await protocolNode();
    const worker = workerOf("w", { handlers: [{ name: "work" }, { name: "greet" }] });
    await submit({ ...held, id: "running", queue: "shop" });
    const running = only(await worker.poll());
    await submit({ ...held, id: "held", queue: "shop.mail", delivery: "at-most-once" });
    await ask(`POST /${kind}s/pause`, { name, namespace: "shop" });
    await submit({ ...held, id: "elsewhere", queue: "shopping" });
    await submit({ id: "other", queue: "shop.mail" });
    assert.equal(only(await worker.report(running, { kind: "completed" })).state, "completed");
    assert.deepEqual(idsOf(await worker.poll(10)).sort(), ["elsewhere", "other"]);
    assert.deepEqual((await job("held")).waiting, {
      reason: `${kind}-paused`,
      detail: `${kind} "${name}" is paused in namespace "shop"`,
    });
    await ask(`POST /${kind}s/resume`, { name, namespace: "shop" });
    assert.deepEqual(idsOf(await worker.poll(10)), ["held"]);
  });
}

Deno.test("a resumed handler's jobs of many tenants are all found at once (wakeups.L9)", async () => {
  const { ask, pass, workerOf } = await protocolNode();
  const worker = workerOf("w");
  await ask("POST /handlers/pause", { name: "greet" });
  await ask(
    "POST /jobs",
    Array.from({ length: 300 }, (_, at) => ({ name: "greet", concurrencyKey: `k${at}` })),
  );
  await pass(WINDOW_RECENT_MS + 1_000);
  await ask("POST /handlers/resume", { name: "greet" });
  await pass(100);
  assert.equal((await worker.poll(200)).length + (await worker.poll(200)).length, 300);
});

Deno.test("pauses that are made at once are all listed, with those of queues", async () => {
  const { ask, send, until, submit } = await protocolNode();
  await submit();
  const answers = await until(Promise.all([
    send("POST /tenants/pause", { name: "__proto__" }),
    send("POST /handlers/pause", { name: "greet" }),
    send("POST /queues/pause"),
    send("PUT /queue/mail", { paused: true }),
  ]));
  assert.deepEqual(answers.flatMap(({ body }) => "warnings" in body ? body.warnings : []), [
    'no job has the concurrency key "__proto__" yet: check the spelling',
  ]);
  const list = await ask<Pauses>("GET /pauses");
  assert.deepEqual(
    list.pauses.map(({ kind, name }) => `${kind} ${name}`),
    ["queues null", "queue mail", "handler greet", "tenant __proto__"],
  );
  assert.deepEqual(await ask("POST /handlers/pause", { name: "greet" }), list);
});

Deno.test("a paused worker stays connected, finishes its job, and leaves its share to the others", async () => {
  const { ask, send, until, pass, submit, job, workerOf } = await protocolNode();
  const [sick, well] = [workerOf("sick", LIBRARY), workerOf("well", LIBRARY)];
  await submit();
  const running = only(await sick.poll());
  const polling = send("POST /work", { worker: sick.worker, poll: sick.nextPoll(9, 20_000) });
  await ask("POST /workers/pause", { id: "sick" });
  await ask("POST /jobs", Array(10).fill({ name: "greet" }));
  await submit({ id: "last" });
  assert.equal((await job("last")).waiting?.reason, "worker-paused");
  assert.equal(only(await sick.report(running, { kind: "completed" })).state, "completed");
  assert.equal((await well.poll(10, 0)).length, 10);
  await pass(1_100);
  assert.deepEqual((await job("last")).waiting, {
    reason: "no-free-slot",
    detail: "every worker that has its handler is busy or paused",
  });
  const { workers } = await ask<Workers>("GET /workers");
  assert.deepEqual(workers.map(({ id, paused }) => [id, paused]), [["sick", true], [
    "well",
    false,
  ]]);
  await ask("POST /workers/resume", { id: "sick" });
  assert.deepEqual(idsOf((await until(polling)).body.attempts), ["last"]);
});

Deno.test("a worker that returns is still paused, and the pause of one that is gone ends", async () => {
  const { ask, pass, submit, workerOf, world: { clock } } = await protocolNode();
  const [back, gone] = [workerOf("back"), workerOf("gone")];
  for (const { poll, worker: { id } } of [back, gone]) {
    await poll(1, 0);
    await ask("POST /workers/pause", { id });
  }
  const pausedAfter = async (ms: number) => {
    await pass(LOOK_EVERY_MS + 1_000);
    clock.skipTo(clock.wallMs() + ms);
    await pass(LOOK_EVERY_MS + 1_000);
    return (await ask<Pauses>("GET /pauses")).pauses.map(({ name }) => name);
  };
  assert.deepEqual(await pausedAfter(0.6 * GONE_AFTER_MS), ["back", "gone"]);
  await submit();
  assert.deepEqual(await back.poll(), []);
  assert.deepEqual(await pausedAfter(0.6 * GONE_AFTER_MS), ["back"]);
  assert.deepEqual(await ask("POST /workers/resume", { id: "back" }), { pauses: [] });
});
