/**
 * graphile-worker, with the batching that its manual recommends for throughput. It deletes jobs when they complete.
 *
 * @module
 */
import { completionCounter } from "./postgres_queue.ts";
import { CONCURRENCY, handle, installed, type Payload, type Side } from "./side.ts";

interface GraphileWorker {
  Logger: new (factory: () => () => void) => object;
  makeWorkerUtils(options: object): Promise<{
    migrate(): Promise<void>;
    addJob(task: string, payload: Payload, spec: object): Promise<unknown>;
    addJobs(specs: readonly object[]): Promise<unknown>;
  }>;
  run(options: object): Promise<{ stop(): Promise<void> }>;
}

const LAST_JOB = "select from graphile_worker._private_jobs order by id desc limit 1";

export const graphileWorker: Side = {
  async connect(connectionString) {
    const { makeWorkerUtils } = await installed<GraphileWorker>("graphile-worker");
    const utils = await makeWorkerUtils({ connectionString });
    await utils.migrate();
    const counter = await completionCounter(connectionString, [LAST_JOB]);
    return {
      add(payload, delayMs) {
        counter.submitted(1);
        return utils.addJob(
          "work",
          payload,
          delayMs ? { runAt: new Date(Date.now() + delayMs) } : {},
        );
      },
      addMany(jobs) {
        counter.submitted(jobs.length);
        return utils.addJobs(jobs.map(({ name = "work", payload, atMs }) => ({
          identifier: name,
          payload,
          ...atMs !== undefined && { runAt: new Date(atMs) },
        })));
      },
      addRouted: ({ name, payload }) => utils.addJob(name, payload, {}),
      completed: counter.completed,
    };
  },

  async work(connectionString) {
    const { Logger, run } = await installed<GraphileWorker>("graphile-worker");
    const runner = await run({
      connectionString,
      concurrency: CONCURRENCY,
      // Otherwise it prints a line for each job, which no other side does.
      logger: new Logger(() => () => {}),
      noHandleSignals: true,
      taskList: { work: async (payload: Payload) => void await handle(payload, () => {}) },
      preset: {
        worker: { localQueue: { size: 500 }, completeJobBatchDelay: 0, failJobBatchDelay: 0 },
      },
    });
    return () => runner.stop();
  },

  /** Without batching, with which one small worker would hold the jobs of the others. */
  async join(connectionString, { names, slots, run: task }) {
    const { Logger, run } = await installed<GraphileWorker>("graphile-worker");
    await run({
      connectionString,
      concurrency: slots,
      maxPoolSize: slots + 2,
      logger: new Logger(() => () => {}),
      noHandleSignals: true,
      taskList: Object.fromEntries(names.map((name) => [name, task])),
    });
  },
};
