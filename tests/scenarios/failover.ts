/**
 * Failover: of three nodes, some are killed with running and waiting jobs: nothing is lost, at-most-once jobs don't run
 * twice, and everything else runs again on other nodes. Measures how soon.
 * @module
 */
import assert from "node:assert/strict";
import { SESSION_RENEW_MS } from "../../runtime/limits.ts";
import { type LedgerLine, readLedger } from "../support/reconciliation.ts";
import { ClusterRig, type RigNode } from "../support/cluster_rig.ts";
import { eventually, HANGS_AFTER_MS, pause } from "../support/eventually.ts";
import { assertAtMostOnce, assertDelivered } from "../support/delivery.ts";
import { NODE_NAMES } from "../support/test_length.ts";
import { PersistentLoad } from "../support/persistent_load.ts";
import { StartLagProbe } from "../support/start_lag_probe.ts";

/** The amount of work. */
export interface FailoverSize {
  readonly kills: number;
  /** Waiting jobs in the cluster, a third of them on the killed node. */
  readonly backlog: number;
  readonly backlogJobMs: number;
  /** Running jobs on the killed node. */
  readonly doomed: number;
  /** Only as many probes as it takes to check the promises, which are too few to measure. */
  readonly sparse?: boolean;
  /** See `LaunchOptions`. */
  readonly source?: string | undefined;
}

/** The measured times, ms. */
export interface FailoverTimes {
  /** For each kill, when the last of its jobs was running again. */
  readonly restartsMs: readonly number[];
  /** The lag of jobs in other nodes' shards… */
  readonly othersLagsMs: readonly number[];
  /** …and of those in the dead node's shards. */
  readonly ownLagsMs: readonly number[];
}

/** Simultaneous jobs of the backlog on each node: it lasts as long as the test and leaves slots for others. */
const BACKLOG_AT_ONCE = 2;
/** Run time of at-most-once jobs. */
const ONCE_JOB_MS = 1_500;
/** How long jobs with a due time are measured, from the kill on, ms. */
const WATCHED_MS = 4_000;

/** The effects of one kill. */
interface Death {
  readonly victim: string;
  readonly killedMs: number;
  /** When each of its jobs was running again. */
  readonly againMs: readonly number[];
  readonly owners: ReadonlyMap<number, string | null>;
}

/** Runs it on a cluster of its own; rejects when a promise is broken. */
export async function failover(size: FailoverSize): Promise<FailoverTimes> {
  const queues = { default: { concurrency: BACKLOG_AT_ONCE } };
  await using rig = await ClusterRig.start(NODE_NAMES, {
    handlers: ["ledger"],
    config: { node: { slots: 3 * size.doomed }, queues },
    sourceOf: () => size.source,
  });
  await rig.untilBalanced();
  const backlog = new PersistentLoad({
    client: rig.anyone,
    jobs: size.backlog,
    job: (index) => ({ name: "ledger", payload: { ms: size.backlogJobMs + index % 50 } }),
  });
  await backlog.run();
  const timely = new StartLagProbe();
  const once = new StartLagProbe({ delivery: "at-most-once", ms: ONCE_JOB_MS });
  const deaths: Death[] = [];
  for (let kill = 0; kill < size.kills; kill++) {
    deaths.push(await killed(rig, { ...size, kill, timely, once }));
  }
  await drain(rig);
  await assertDelivered(rig, backlog);
  await assertDelivered(rig, timely);
  await assertAtMostOnce(rig, once);
  return timesOf(deaths, { timely, ledger: readLedger(await rig.workspace.ledger()) });
}

/** Kills a node with `doomed` running jobs, waits until they run elsewhere, and starts it again. */
async function killed(
  rig: ClusterRig,
  { kill, kills, doomed, sparse, timely, once }: FailoverSize & {
    readonly kill: number;
    readonly timely: StartLagProbe;
    readonly once: StartLagProbe;
  },
): Promise<Death> {
  const victim = rig.nodes[1 + kill % 2] as RigNode;
  const witness = rig.nodes[0] as RigNode;
  const ids = await rig.idsOf(victim, { prefix: `doomed-${kill}`, count: doomed });
  const sleepers = ids.map((id) => ({
    id,
    name: "sleep",
    payload: { ms: 10 * HANGS_AFTER_MS },
    queue: "long",
  }));
  assert.equal((await witness.client.bulk(sleepers)).body.accepted, doomed);
  await eventually(
    async () => (await runningOn(witness, victim.name)).length === doomed || undefined,
    {
      what: () => `${doomed} jobs running on ${victim.name}`,
      everyMs: 200,
    },
  );
  const { shards } = await rig.view(witness);
  const span = {
    fromMs: Date.now() + 500,
    forMs: WATCHED_MS + SESSION_RENEW_MS,
    everyMs: sparse ? 80 : 20,
  };
  await timely.submit(witness.client, { prefix: `timely-${kill}`, ...span });
  const already = { ...span, prefix: `once-${kill}`, fromMs: span.fromMs - ONCE_JOB_MS };
  if (sparse) await once.submitTo(rig, victim, { ...already, everyMs: 500 });
  else await once.submit(witness.client, { ...already, everyMs: 100 });
  // The kills are spread over the time between two renewals of a session.
  await pause(kill / kills * SESSION_RENEW_MS);
  await victim.process.end("SIGKILL");
  const killedMs = Date.now();
  await eventually(async () => {
    const jobs = await running(witness);
    return jobs.filter(({ node }) => node !== victim.name).length === doomed || undefined;
  }, { what: () => `${doomed} jobs running again`, everyMs: 500 });
  const againMs = (await running(witness)).map(({ startedAt }) => Date.parse(startedAt) - killedMs);
  await eventually(() => Date.now() > killedMs + WATCHED_MS || undefined, {
    what: "the time that is watched",
    everyMs: 100,
  });
  await rig.restart(victim);
  await rig.untilBalanced();
  await Promise.all(ids.map((id) => witness.client.cancel(id)));
  let left: readonly Running[] = [];
  await eventually(async () => (left = await running(witness)).length === 0 || undefined, {
    what: () => `the end of the cancelled jobs; left: ${JSON.stringify(left.slice(0, 3))}`,
    everyMs: 200,
  });
  const owners = new Map(shards.map(({ shard, owner }) => [shard, owner]));
  return { victim: victim.name, killedMs, againMs, owners };
}

interface Running {
  readonly id: string;
  readonly node: string;
  readonly startedAt: string;
}

async function running({ client }: RigNode): Promise<readonly Running[]> {
  const query = "state=running&queue=long&limit=500";
  return (await client.get<{ jobs: readonly Running[] }>(`/jobs?${query}`)).body.jobs;
}

async function runningOn(witness: RigNode, name: string): Promise<readonly Running[]> {
  return (await running(witness)).filter(({ node }) => node === name);
}

/** Lets the rest of the backlog run as fast as it can. */
async function drain(rig: ClusterRig): Promise<void> {
  await (rig.nodes[0] as RigNode).client.queue("default", { concurrency: null });
}

function timesOf(
  deaths: readonly Death[],
  { timely, ledger }: { readonly timely: StartLagProbe; readonly ledger: readonly LedgerLine[] },
): FailoverTimes {
  const othersLagsMs: number[] = [];
  const ownLagsMs: number[] = [];
  for (const { victim, killedMs, owners } of deaths) {
    for (const { shard, lagMs } of timely.lags(ledger, [killedMs, killedMs + WATCHED_MS])) {
      (owners.get(shard) === victim ? ownLagsMs : othersLagsMs).push(lagMs);
    }
  }
  return { restartsMs: deaths.map(({ againMs }) => Math.max(...againMs)), othersLagsMs, ownLagsMs };
}
