import assert from "node:assert/strict";
import { readLedger, reconcileJobs } from "../support/reconciliation.ts";
import { Client } from "../support/client.ts";
import { eventually, pause } from "../support/eventually.ts";
import type { NodeProcess } from "../support/node_process.ts";
import { isAlive } from "../support/processes.ts";
import { PersistentLoad } from "../support/persistent_load.ts";
import { Workspace } from "../support/workspace.ts";

/** `ORRERY_TESTS=long`: the full figures. */
const LONG = Deno.env.get("ORRERY_TESTS") === "long";
const JOBS = LONG ? 20_000 : 1_000;
const KILLS = LONG ? 10 : 3;
/** A fifth of the jobs are for later, so that scheduled ones survive kills, too. */
const LATER_MS_MAX = 10_000;
/** Run time of the longest jobs, ms. */
const LONG_JOB_MS = 1_500;
/** A job lost more than three times fails, so after this many kills running jobs may end. */
const KILLS_IN_A_ROW = 3;
const JOBS_PER_KILL = Math.ceil(JOBS / KILLS);

Deno.test(`${JOBS} jobs accepted while the node is killed ${KILLS} times: none lost, none doubled`, async () => {
  await using workspace = await Workspace.create({ handlers: ["ledger"] });
  const cluster: { node: NodeProcess } = { node: await workspace.start() };
  const client = new Client(() => cluster.node.url);
  const load = new PersistentLoad({ client, jobs: JOBS, job: jobOf });
  const submitting = load.run();
  const kills = killAlong(workspace, cluster, () => load.accepted.size);
  const [, deaths] = await Promise.all([submitting, kills]);
  assert.equal(load.accepted.size, JOBS);
  await drained(client);

  const ledger = readLedger(await workspace.ledger());
  const report = await reconcileJobs({ client, accepted: load.accepted, ledger });
  console.log(
    `${report.jobs} accepted, ${KILLS} kills, ${load.repeated} requests repeated, ` +
      `${load.replayed} found accepted; attempts ${JSON.stringify(report.outcomes)}, ` +
      `${report.repeatedStarts} handler starts repeated; back after ${deaths.join(", ")} ms`,
  );
  const { missing, unfinished, notOnce, early, unwitnessed, strangers } = report;
  assert.deepEqual(
    { missing, unfinished, notOnce, early, unwitnessed, strangers },
    { missing: [], unfinished: [], notOnce: [], early: [], unwitnessed: [], strangers: [] },
  );
  assert.ok((report.outcomes["lost"] ?? 0) >= KILLS, "no attempt was under way at some kill");
  const counts = await client.counts();
  assert.equal(counts.total, JOBS);
  assert.equal(counts.states["completed"], JOBS);
});

/** The n-th of fixed numbers that are spread evenly between 0 and 1: multiples of the golden ratio. */
function spread(n: number): number {
  return (n + 1) * (1 + Math.sqrt(5)) / 2 % 1;
}

/** Most jobs are short, and some are long. Each kill starts one, tagged with its gate, that runs until the kill. */
function jobOf(index: number) {
  if (index % JOBS_PER_KILL === 0) {
    const until = `kill-${index / JOBS_PER_KILL}`;
    return { name: "ledger", payload: { until }, tags: [until], priority: 9, delay: "1h" };
  }
  const ms = index % 50 === 0 ? LONG_JOB_MS : index % 5;
  const runAt = new Date(Date.now() + spread(index) * LATER_MS_MAX).toISOString();
  return { name: "ledger", payload: { ms }, ...(index % 5 === 0 ? { runAt } : {}) };
}

/**
 * Kills the node at moments spread over the whole submission, and starts it again; resolves
 * with the times from launch to ready.
 */
async function killAlong(
  workspace: Workspace,
  cluster: { node: NodeProcess },
  accepted: () => number,
): Promise<number[]> {
  const readyMs: number[] = [];

  for (let kill = 0; kill < KILLS; kill++) {
    const due = (kill + spread(kill)) * JOBS_PER_KILL;
    await eventually(() => accepted() >= Math.min(due, JOBS - 1) || undefined, {
      what: () => `${due} accepted jobs; there are ${accepted()}`,
    });
    // Every kill must hit running attempts.
    const client = new Client(() => cluster.node.url);
    const { id } = await eventually(async () => (await client.list(`tag=kill-${kill}`))[0], {
      what: "the job for this kill",
    });
    await eventually(
      async () => (await client.send(`/job/${id}/run`)).status !== 503 || undefined,
      { what: "a node that is available" },
    );
    await eventually(async () => {
      const ledger = readLedger(await workspace.ledger());
      return ledger.find(({ jobId }) => jobId === id);
    }, { what: "an attempt under way" });
    await pause(spread(kill) * 200 + (kill % KILLS_IN_A_ROW === 2 ? LONG_JOB_MS + 500 : 0));
    const hosts = await cluster.node.children();
    await cluster.node.end("SIGKILL");
    await eventually(
      async () => !(await Promise.all(hosts.map(isAlive))).includes(true) || undefined,
      { what: "the end of the executor-hosts with their node" },
    );

    await workspace.open(`kill-${kill}`);
    const fresh = workspace.launch();
    await fresh.ready();
    readyMs.push(Math.round(fresh.readyMs));
    cluster.node = fresh;
  }
  return readyMs;
}

function drained(client: Client): Promise<true> {
  let latest = {};
  return eventually(async () => {
    const { states } = latest = await client.counts();
    const open = ["scheduled", "pending", "running", "retrying"];
    return open.every((state) => (states[state] ?? 0) === 0) || undefined;
  }, { what: () => `the end of all jobs: ${JSON.stringify(latest)}` });
}
