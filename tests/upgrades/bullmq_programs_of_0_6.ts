/**
 * Programs for `orrery/bullmq` whose results the manual of 0.6.0 stated, and 0.7.0 has changed.
 * @module
 */
import type { Job } from "../../sdk/typescript/bullmq.ts";
import { behind, proxyOf } from "../sdk/bullmq/proxy.ts";
import { fail, HOUR_MS, outcomeOf, type Scene, until } from "../sdk/bullmq/scene.ts";
import { pause } from "../support/eventually.ts";

interface Program {
  readonly of06: unknown;
  readonly of07: unknown;
  readonly run: (scene: Scene) => Promise<unknown>;
}

const RARELY = { pattern: "0 0 29 2 *" };
const hourly = (max: number) => ({ limiter: { max, duration: HOUR_MS } });
const settingsOf = ({ queue: { link } }: Scene) => link.client.queues.get(link.queue);

export const PROGRAMS: Record<string, Program> = {
  "promoteJobs beside a scheduler": {
    of06: 0,
    of07: 1,
    async run({ queue }) {
      await queue.upsertJobScheduler("s", RARELY);
      await queue.promoteJobs();
      return await queue.getWaitingCount();
    },
  },
  "removing each delayed job beside a scheduler": {
    of06: [[null], 0, false],
    of07: [[null, "rejected"], 1, true],
    async run({ queue }) {
      const { id } = await queue.upsertJobScheduler("s", RARELY);
      await queue.add("a", {}, { delay: HOUR_MS });
      const removals = (await queue.getDelayed()).map((job) => outcomeOf(job.remove()));
      return [
        (await Promise.all(removals)).sort(),
        await queue.getDelayedCount(),
        !!await queue.getJob(id!),
      ];
    },
  },
  "a scheduler's rule for a run that outlasts its period": {
    of06: "queue-one",
    of07: "skip-unstarted",
    async run({ queue }) {
      await queue.upsertJobScheduler("s", { every: HOUR_MS });
      await until(() => queue.getWaitingCount());
      return (await queue.link.schedules())[0]!.overlap;
    },
  },
  "replace and keepLastIfActive without a delay": {
    of06: ["v2", "v2"],
    of07: ["v1", "v1"],
    async run({ queue }) {
      for (const id of ["replace", "keepLastIfActive"]) {
        for (const data of ["v1", "v2"]) {
          await queue.add("a", data, { deduplication: { id, [id]: true } });
        }
      }
      return (await queue.getWaiting()).map(({ data }) => data);
    },
  },
  "removing a debounced job by its first id": {
    of06: 0,
    of07: 1,
    async run({ queue }) {
      const deduplication = { id: "d", ttl: HOUR_MS, extend: true, replace: true };
      const { id } = await queue.add("a", 1, { delay: HOUR_MS, deduplication });
      await queue.add("a", 2, { delay: HOUR_MS, deduplication });
      await queue.remove(id!);
      return await queue.getDelayedCount();
    },
  },
  "adding within the ttl, after a failure or a debounced job's end": {
    of06: 2,
    of07: 0,
    async run(scene) {
      const jobs = [{ id: "fails" }, { id: "ends", extend: true, replace: true }].map((rule) => (
        { name: rule.id, data: {}, opts: { deduplication: { ...rule, ttl: HOUR_MS } } }
      ));
      await scene.queue.addBulk(jobs);
      await scene.run(2, ({ name }) => name === "fails" && fail("no"));
      await scene.queue.addBulk(jobs);
      return await scene.queue.getWaitingCount();
    },
  },
  "two forced closes during one job": {
    of06: ["completed", 0],
    of07: ["failed", 2],
    async run(scene) {
      const { id } = await scene.queue.add("a", {});
      for (let closes = 0; closes < 2; closes++) {
        let isActive = false;
        const worker = scene.worker(({ ctx: { signal } }: Job) => {
          isActive = true;
          return new Promise((_, reject) =>
            signal.addEventListener("abort", () => reject(signal.reason))
          );
        });
        await until(() => isActive);
        await worker.close(true);
      }
      await scene.run(1, () => 1, { maxStartedAttempts: 1 });
      const job = (await scene.queue.getJob(id!))!;
      return [await job.getState(), job.stalledCounter];
    },
  },
  "adding in an outage": {
    of06: "rejected",
    of07: "added",
    async run(scene) {
      let refusals = 6;
      await using proxy = proxyOf(scene.queue.link.address.url, () => {
        if (refusals-- > 0) return new Response(null, { status: 503 });
      });
      return await outcomeOf(scene.queueWith(behind(proxy)).add("a", {}).then(() => "added"));
    },
  },
  "a global limit, a limiter, and a removal while its worker runs": {
    of06: [2, null],
    of07: [5, 2],
    async run(scene) {
      await scene.queue.setGlobalRateLimit(5, HOUR_MS);
      await scene.worker(() => 1, hourly(2)).waitUntilReady();
      const limit = await scene.queue.getGlobalRateLimit();
      await scene.queue.removeGlobalRateLimit();
      return [limit?.max, (await settingsOf(scene)).rate?.limit ?? null];
    },
  },
  "whether rateLimit holds back the queue": {
    of06: false,
    of07: true,
    async run(scene) {
      const job = await scene.queue.add("a", {});
      scene.worker(async () => {
        await scene.queue.rateLimit(HOUR_MS);
        throw new scene.side.library.RateLimitError();
      }, hourly(100));
      await until(() => job.isDelayed());
      return (await settingsOf(scene)).cooldownUntil !== undefined;
    },
  },
  "whether run() resolves after pause(true)": {
    of06: false,
    of07: true,
    async run(scene) {
      const worker = scene.worker(() => 1, { autorun: false });
      const ended = worker.run().then(() => true);
      await worker.waitUntilReady();
      await worker.pause(true);
      await until(() => !worker.isRunning());
      return await Promise.race([ended, pause(500).then(() => false)]);
    },
  },
  "a count to keep, over two workers": {
    of06: 4,
    of07: 3,
    async run(scene) {
      const job = { name: "a", data: {}, opts: { removeOnComplete: 3 } };
      for (let workers = 0; workers < 2; workers++) {
        await scene.queue.addBulk([job, job]);
        await scene.run(2, () => 1);
      }
      return (await scene.queue.getCompleted()).length;
    },
  },
  "the event paused": {
    of06: 0,
    of07: 1,
    async run(scene) {
      let heard = 0;
      (await scene.events()).on("paused", () => heard++);
      await scene.queue.pause();
      // The event comes from an earlier timer of this process.
      await pause(10);
      return heard;
    },
  },
};
