/**
 * Recovery: how soon a cluster recovers from the faults of the chaos tests, and how late small jobs are meanwhile.
 *
 * The scenarios are those of the tests, which check correctness; here they last longer, and report times.
 * @module
 */
import type { NodeName } from "../../runtime/ids.ts";
import { placement } from "../../runtime/ring/placement.ts";
import { concurrency, rates } from "../../tests/scenarios/limits.ts";
import { failover, type FailoverTimes } from "../../tests/scenarios/failover.ts";
import { hostile } from "../../tests/scenarios/hostile.ts";
import { moves } from "../../tests/scenarios/moves.ts";
import { outage } from "../../tests/scenarios/outage.ts";
import { keyedCluster, revoked } from "../../tests/scenarios/revoked.ts";
import { changedSettings } from "../../tests/scenarios/settings.ts";
import { startTimes } from "../../tests/scenarios/start.ts";
import { ClusterRig } from "../../tests/support/cluster_rig.ts";
import { NODE_NAMES } from "../../tests/support/test_length.ts";
import { lagText, percentile } from "../../tests/support/start_lag_probe.ts";
import { buildsOf, CHECKOUT, useInScenarios } from "../application/project.ts";
import { run } from "../harness/command.ts";
import type { BenchOptions } from "../options.ts";
import { type Figures, figureTable, table } from "../report.ts";

/** In a comparison of builds. Two kills fall on different moments between the renewals of a session. */
const KILLS_PER_TURN = 2;

/** A turn counts with the mean of its kills: the first one, among new processes, is the slower. */
const FAILOVER_FIGURES: Figures<FailoverTimes> = {
  "ms until a killed node's jobs run again": ({ restartsMs }) =>
    restartsMs.reduce((sum, ms) => sum + ms) / KILLS_PER_TURN,
  "lag of other nodes' jobs at p99": ({ othersLagsMs }) => percentile(othersLagsMs, 0.99),
};

interface Row {
  readonly what: string;
  readonly result: string;
  readonly target: string;
}

/** Runs all scenarios, with `pairs` faults each; with `--against`, as many turns of the failover. Returns a Markdown table. */
export async function measureRecovery(options: BenchOptions): Promise<string[]> {
  if (options.against !== undefined) return await compareFailover(options);
  const rows = await runScenarios(options.pairs);
  return table(["what", "result", "target"], rows.map((row) => [row.what, row.result, row.target]));
}

async function compareFailover(options: BenchOptions): Promise<string[]> {
  const sides = buildsOf(options).map((build) => ({
    title: `Orrery${build.suffix}`,
    build,
    runs: [] as FailoverTimes[],
  }));
  for (let pair = 1; pair <= options.pairs; pair++) {
    for (const { build, runs } of sides) {
      await useInScenarios(build);
      runs.push(await killNodes(KILLS_PER_TURN));
      console.error(`failover ${pair}/${options.pairs}${build.suffix}: ${runs.at(-1)!.restartsMs}`);
    }
  }
  await useInScenarios(CHECKOUT);
  return figureTable(FAILOVER_FIGURES, sides, [[sides[0], sides[1]]]);
}

function killNodes(kills: number): Promise<FailoverTimes> {
  return failover({ kills, backlog: 1_800 * kills, backlogJobMs: 250, doomed: 100 });
}

async function runScenarios(pairs: number): Promise<Row[]> {
  const rows: Row[] = [];
  const row = (what: string, result: string, target: string) => {
    rows.push({ what, result, target });
    console.error(`${what}: ${result}`);
  };
  const ready = await startTimes(pairs);
  row("a node is ready, packages cached", times(ready), "≤ 2 s");
  const death = await killNodes(pairs);
  row(
    "a node of three killed: its 100 running jobs run again",
    times(death.restartsMs),
    "median ≤ 3 s, all ≤ 5 s",
  );
  row("jobs of other nodes meanwhile", lagText(death.othersLagsMs), "≤ 1 s");
  const { moved, lagsMs } = await moves({ rounds: pairs, paceMs: 80 });
  row("a fourth node joins, drains; all restart", lagText(lagsMs), "p99 ≤ 500 ms");
  row("shards that each join or drain moves", `at most ${Math.max(...moved)} of 256`, "≤ 70");
  row("Redis killed for 5 s: jobs accepted again", times(await outageTimes(pairs)), "≤ 5 s");
  {
    await using limited = await ledgerCluster();
    row(
      "a node killed: as many of a key run as may",
      times(await concurrency(limited, { kills: pairs, jobs: 1_600 * pairs })),
      "≤ 5 s",
    );
    for (const { per, error } of await rates(limited, 12 * pairs)) {
      row(
        `a rate of 50 a second, counted by the ${per}`,
        `${(100 * error).toFixed(1)} % off`,
        "≤ 2 %",
      );
    }
  }
  row("4,096 shards are placed on 50 nodes", `${placementMs().toFixed(0)} ms`, "≤ 100 ms");
  row(
    "a key revoked under load: refused by all of three nodes",
    times(await revocationTimes(pairs)),
    "≤ 1 s",
  );
  const { ticks } = await hostile(pairs);
  row("small jobs beside handlers that loop and leak", lagText(ticks), "p99 ≤ 50 ms");
  return rows;
}

/** How soon three nodes act by a changed setting. Returns the lines of a Markdown table. */
export async function measureSettings({ pairs }: { readonly pairs: number }): Promise<string[]> {
  const runs: Record<string, number>[] = [];
  while (runs.length < pairs) runs.push(await changedSettings());
  return [
    "| a changed | is in effect on all of three nodes after |",
    "| --- | --- |",
    ...Object.keys(runs[0]!).map((what) => `| ${what} | ${times(runs.map((run) => run[what]!))} |`),
  ];
}

/** Returns what the tests of a paused node and of a partition report. */
export async function measureStalls(): Promise<string[]> {
  const tests = ["tests/cluster/pause_test.ts", "tests/cluster/cut_test.ts"];
  return [
    await run(["env", "ORRERY_TESTS=long", "deno", "test", "--allow-all", "--no-check", ...tests]),
  ];
}

function times(ms: readonly number[]): string {
  const [median, most] = [percentile(ms, 0.5), Math.max(...ms)];
  return `median ${Math.round(median)} ms, at most ${Math.round(most)} ms of ${ms.length}`;
}

/** How long one node needs to find the owners of many shards, ms: the median of some runs. */
function placementMs(): number {
  const nodes = Array.from({ length: 50 }, (_, at) => ({ name: `n${at}` as NodeName, weight: 1 }));
  const runs = Array.from({ length: 9 }, () => {
    const startMs = performance.now();
    placement({ shards: 4_096, nodes, ownerOf: () => null });
    return performance.now() - startMs;
  });
  return runs.sort((one, other) => one - other)[4]!;
}

async function ledgerCluster(): Promise<ClusterRig> {
  const rig = await ClusterRig.start(NODE_NAMES, { handlers: ["ledger"] });
  await rig.untilAgreed();
  return rig;
}

async function outageTimes(kills: number): Promise<readonly number[]> {
  await using rig = await ledgerCluster();
  return await outage(rig, { kills, awayMs: 5_000 });
}

async function revocationTimes(keys: number): Promise<readonly number[]> {
  await using rig = await keyedCluster();
  return await revoked(rig, keys);
}
