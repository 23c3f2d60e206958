/**
 * The application of the benchmarks of workflows: `node workflows.js orrery|dbos|restate ADDRESS`.
 *
 * DBOS runs its workflows by direct calls in this process, which is its fastest way: none goes through a queue.
 * @module
 */
import assert from "node:assert/strict";
import process from "node:process";
import { setTimeout as delay } from "node:timers/promises";
import type * as Client from "../../../gateway/client.ts";
import type * as Worker from "../../../sdk/typescript/worker.ts";
import { serveRequests } from "../../harness/process.ts";
import { restateCaller, serveRestate } from "./restate.ts";
import { CONCURRENCY, installed } from "./side.ts";
import handlers, { threeSteps, type WorkflowName } from "./workflow_handlers.ts";

type Workflow = (n: number) => Promise<unknown>;

/** So many callers each start a workflow, await its result, and go on with the next. */
export interface Calling {
  readonly name: WorkflowName;
  readonly callers: number;
}

interface Dbos {
  setConfig(config: object): void;
  launch(): Promise<void>;
  registerWorkflow(run: Workflow, options: { name: string }): Workflow;
  runStep(work: () => Promise<number>, options: { name: string }): Promise<number>;
}

/** Sleepers that are submitted before the earlier ones are asleep. */
const SLEEPERS_AT_ONCE = 5_000;

const [side, url] = process.argv.slice(2) as ["orrery" | "dbos" | "restate", string];
const { createClient } = await installed<typeof Client>("orrery/client");
const client = side === "orrery" ? createClient({ url }) : undefined!;

async function dbosWorkflow(): Promise<Workflow> {
  const { DBOS } = await installed<{ DBOS: Dbos }>("@dbos-inc/dbos-sdk");
  const workflow = DBOS.registerWorkflow(
    (n) => threeSteps((name, work) => DBOS.runStep(work, { name }), n),
    { name: "three-steps" },
  );
  DBOS.setConfig({
    name: "bench",
    systemDatabaseUrl: url,
    // With its default of 10, too few commits could share a sync to disk.
    systemDatabasePoolSize: 50,
    runAdminServer: false,
    logLevel: "error",
  });
  await DBOS.launch();
  return workflow;
}

/** DBOS has only the three steps. */
const workflow: (n: number, name: WorkflowName) => Promise<unknown> = side === "dbos"
  ? await dbosWorkflow().then((run) => (n: number) => run(n))
  : side === "restate"
  ? await restateCaller(url)
  : async (n, name) => await (await client.submit(name, n)).result();

/** Resolves with the number of workflows. */
async function callWhile(
  goesOn: (begun: number) => boolean,
  { name, callers }: Calling,
): Promise<number> {
  let begun = 0;
  await Promise.all(Array.from({ length: callers }, async () => {
    while (goesOn(begun)) {
      const n = begun++;
      assert.equal(await workflow(n, name), n + 3);
    }
  }));
  return begun;
}

async function untilAllWait(): Promise<void> {
  for (;; await delay(50)) {
    const { pending = 0, running = 0, failed = 0 } = (await client.counts()).states;
    assert.equal(failed, 0);
    if (pending + running === 0) return;
  }
}

const REQUESTS = {
  /** Starts a worker for Orrery's jobs. */
  async work(): Promise<void> {
    const { createWorker } = await installed<typeof Worker>("orrery/worker");
    await createWorker({ url, concurrency: CONCURRENCY, handlers }).start();
  },

  serveRestate,

  /** This and the next two resolve with the number of workflows or children that have run. */
  workflows(count: number, calling: Calling = { name: "three-steps", callers: CONCURRENCY }) {
    return callWhile((begun) => begun < count, calling);
  },

  workflowsFor(seconds: number, calling: Calling): Promise<number> {
    const endMs = performance.now() + seconds * 1_000;
    return callWhile(() => performance.now() < endMs, calling);
  },

  async fanOut(children: number): Promise<number> {
    assert.equal(await (await client.submit("fan-out", children)).result(), children);
    return children;
  },

  /** Resolves when so many more jobs are asleep. */
  async sleepers(count: number): Promise<void> {
    for (let left = count; left > 0; left -= SLEEPERS_AT_ONCE) {
      const length = Math.min(left, SLEEPERS_AT_ONCE);
      await Promise.all(Array.from({ length }, (_, n) => client.submit("sleeper", n)));
      await untilAllWait();
    }
  },

  /** For each of so many waiting jobs, the time from the call of `signal` until its handler goes on, in ms. */
  async signals(count: number): Promise<number[]> {
    const jobs = await Promise.all(
      Array.from({ length: count }, () => client.submit("approval", 0)),
    );
    await untilAllWait();
    const lags: number[] = [];
    for (const job of jobs) {
      await job.signal("go", Date.now());
      lags.push(await job.result() as number);
    }
    return lags;
  },
};

export type WorkflowRequests = typeof REQUESTS;

await serveRequests((request) => {
  const [name, ...args] = request as [keyof WorkflowRequests, number, Calling];
  return REQUESTS[name](...args);
});
process.exit();
