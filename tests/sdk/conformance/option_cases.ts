/**
 * OptionCases: the options that handlers declare, unique keys, and a worker that changes while it runs.
 * @module
 */
import assert from "node:assert/strict";
import { until } from "./program.ts";
import { type Action, FAIL, KEYS, outcomes, say, type Scene, UNTIL_STOPPED } from "./scene.ts";

const HOUR_MS = 3_600_000;

/** Other cases' workers are listed too, and some of them serve every queue. */
interface Listed {
  readonly queues: readonly string[] | null;
  readonly concurrency: number;
}

/** Waits until the worker of the scene's queue is listed with this concurrency. */
function declares(scene: Scene, concurrency: number) {
  return until(async () => {
    const { workers } = await scene.api<{ workers: Listed[] }>(
      "GET",
      "/workers",
    );
    return workers.some((one) =>
      one.queues?.[0] === scene.queue && one.concurrency === concurrency
    );
  }, () => `a worker with the concurrency ${concurrency}`);
}

export const OPTION_CASES: Record<string, (scene: Scene) => Promise<void>> = {
  async "options: those of a handler and of its schedule apply, and the context shows them"(scene) {
    const early = await scene.submit("options", { do: [FAIL] });
    await scene.worker({ options: true });
    assert.deepEqual(outcomes(await scene.ends(early, "failed")), ["error"]);

    const { job: ofSchedule } = await until(
      () =>
        scene.api<{ job: Record<string, unknown> }>("GET", `/schedule/${scene.name("options")}`)
          .catch(() => undefined),
      () => "the declared schedule",
    );
    const { name: _, payload: _payload, retry: _retry, retention, ...options } = ofSchedule;
    assert.equal((retention as { failed: number }).failed, 120 * HOUR_MS);
    assert.deepEqual(options, {
      queue: scene.queue,
      priority: 8,
      expires: HOUR_MS,
      sla: { finishWithin: 2 * HOUR_MS, cancelAfter: 3 * HOUR_MS },
      delivery: "at-most-once",
      tags: ["declared"],
      concurrencyKey: "acme",
      metadata: { origin: "schedule" },
    });

    const own = { delay: "50ms", metadata: { request: "r-1" } };
    const job = await scene.ends(await scene.submit("options", { do: [{ op: "job" }] }, own));
    assert.deepEqual(job.result, [{
      queue: scene.queue,
      tags: ["declared"],
      metadata: { origin: "handler", request: "r-1" },
      createdAtMs: Date.parse(job.createdAt),
    }]);
  },

  async "options: a job with an id is found and cancelled by its unique key"(scene) {
    const client = scene.client();
    const [id, uniqueKey] = [scene.name("post"), `${scene.queue} post/7?`];
    const ask = async (call: string) => (await client.call({ call, uniqueKey })).ok;
    assert.equal(await ask("findUnique"), null);
    const job = { name: "echo", payload: null, id, uniqueKey, delayMs: HOUR_MS };
    assert.deepEqual(await client.call({ call: "submit", ...job }), { ok: id });
    assert.deepEqual([await ask("findUnique"), await ask("cancelUnique")], [id, id]);
    await scene.ends(id, "cancelled");
    assert.equal(await ask("cancelUnique"), null);
  },

  async "options: a tenant's limits are set, read and removed"(scene) {
    const client = scene.client({ key: KEYS.admin });
    const tenant = `${scene.queue}/../a+b@c`;
    const ask = async (call: string, more = {}) => {
      const { ok } = await client.call({ call, tenant, ...more });
      const { key, concurrency, rate } = ok as Record<string, unknown>;
      assert.equal(key, tenant);
      return { concurrency: concurrency || null, rate };
    };
    const none = { concurrency: null, rate: null };
    const limits = { concurrency: 3, rate: { limit: 5, per: 90_000, burst: 2 } };
    for (const within of [{ namespace: scene.queue }, {}]) {
      assert.deepEqual(await ask("putTenant", { limits, ...within }), limits);
      assert.deepEqual(await ask("getTenant", within), limits);
      assert.deepEqual(await ask("getTenant", { namespace: "other" }), none);
      assert.deepEqual(await ask("deleteTenant", within), none);
    }
    const refused = { call: "putTenant", tenant, limits: { ...limits, concurrency: 100_001 } };
    assert.deepEqual(await client.call(refused), { error: "refused", status: 400 });
  },

  async "options: a lower concurrency holds at once, and a higher one is used"(scene) {
    const worker = await scene.worker({ concurrency: 5 });
    const set = (concurrency: number): Action => ({ op: "setConcurrency", concurrency });
    await scene.ends(await scene.script([set(2)]));
    // A running job raises it: between nodes, even a job with a priority may not get the next free slot.
    const script = [say("start"), { op: "try", do: [UNTIL_STOPPED] }, set(6)];
    const ids: string[] = [];
    for (let n = 0; n < 4; n++) ids.push(await scene.script(script));
    const started = (count: number) =>
      until(() => {
        const starts = worker.allSaid().filter(({ text }) => text === "start");
        return starts.length >= count && starts.map(({ jobId }) => jobId);
      }, () => `${count} starts`);
    const running = await started(2);
    await declares(scene, 2);
    for (const id of ids.filter((id) => !running.includes(id))) {
      await scene.reach(id, ({ state }) => state === "pending");
    }
    assert.equal((await started(2)).length, 2);
    await scene.api("DELETE", `/job/${running[0]}`);
    assert.deepEqual((await started(4)).toSorted(), ids.toSorted());
    await declares(scene, 6);
  },

  async "options: a paused worker starts nothing until it resumes"(scene) {
    const worker = await scene.worker();
    const wait: Action = { op: "try", do: [UNTIL_STOPPED] };
    const pausing = await scene.script([{ op: "pause" }, say("paused"), wait, { op: "resume" }]);
    await worker.says(pausing, "paused");
    const id = await scene.script([say("start")]);
    await scene.reach(id, ({ state }) => state === "pending");
    await declares(scene, 50);
    assert.deepEqual(worker.said(id), []);
    await scene.api("DELETE", `/job/${pausing}`);
    await scene.ends(id);
    const texts = worker.allSaid().map(({ text }) => text);
    assert.deepEqual(texts, ["paused", "stopped", "start"]);
  },
};

/** This has a short lease, so `deadlines_test.ts` runs it. */
export const OPTION_LEASE_CASES: Record<string, (scene: Scene) => Promise<void>> = {
  async "options: an idle worker that is paused stays connected"(scene) {
    const { url, seen } = await scene.balancer();
    await scene.worker({ url, leaseMs: 2_000 });
    await scene.ends(await scene.script([{ op: "pause" }]));
    const since = seen.length;
    const isIdleBeat = ({ body }: { body: string }) =>
      JSON.parse(body).heartbeat?.held.length === 0;
    await until(() => seen.slice(since).filter(isIdleBeat).length >= 4, () => "four heartbeats");
  },
};
