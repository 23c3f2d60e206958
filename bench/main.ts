/**
 * `deno task bench [--only NAME,…] [--side NAME,…] [--pairs N] [--seconds N] [--store sqlite|redis]`
 *
 * Orrery, embedded and durable (or on the peers' own Redis, with `--store redis`), and its peers do the same work in
 * turn, each run in a new process on an empty store. Prints a Markdown table: medians with their ranges, and the
 * median of the pairwise ratios. `--only memory` measures what a million pending jobs cost a node,
 * `--only nodes` what it costs to be several, `--only payloads` what a job costs by its size,
 * `--only backlogs` what busy queues and retention do under full load,
 * `--only telemetry` what measuring itself costs a node, `--only traces` what it costs to be traced,
 * `--only schedules` how late the fires of a hundred thousand schedules are,
 * `--only dashboard` what a million jobs cost whoever looks at them,
 * `--only inbox` how fast failures and texts are found among them,
 * `--only teams` what they cost a team of a hundred jobs beside them,
 * `--only upgrade` and `--only backup` how late jobs start during those,
 * `--only history` what a week of history costs, `--only growth` what a job costs among a hundred times as much,
 * `--only recovery` how soon a cluster goes on after what the chaos tests do to it.
 * `--only workers` compares the workers for Node.js, Python and Go with BullMQ, Celery and asynq (`workers-go` and so on:
 * one of them), and `--only idle-workers` measures what 500 waiting workers cost.
 * @module
 */
import { installPeers, PACKAGES } from "./peers/install.ts";
import { type Contest, contestsOn } from "./contests.ts";
import { startRedis } from "./harness/redis.ts";
import { measureBacklogs } from "./orrery/backlogs.ts";
import { measureDashboard } from "./standalone/dashboard.ts";
import { measureGrowth } from "./standalone/growth.ts";
import { measureHistory } from "./standalone/history.ts";
import { measureInbox } from "./standalone/inbox.ts";
import { measureMemory } from "./standalone/memory.ts";
import { measureNodes } from "./standalone/nodes.ts";
import { measureBackup, measureUpgrade } from "./standalone/operations.ts";
import { measurePayloads } from "./payloads.ts";
import { measureRecovery } from "./standalone/recovery.ts";
import { type BenchOptions, parseOptions } from "./options.ts";
import { type ContestRuns, rowsOf, TABLE_HEAD } from "./report.ts";
import { measure, type RunOptions } from "./runs.ts";
import { measureTelemetry } from "./standalone/telemetry.ts";
import { measureSchedules } from "./standalone/schedules.ts";
import { measureTeams } from "./standalone/teams.ts";
import { measureTraces } from "./standalone/traces.ts";
import { measureWorkers } from "./workers/drains.ts";
import { measureIdleWorkers } from "./workers/idle.ts";
import type { Figures } from "./workloads.ts";

/** Measurements of Orrery alone. */
const ALONE: Readonly<Record<string, (options: BenchOptions) => Promise<string[]>>> = {
  memory: measureMemory,
  backlogs: measureBacklogs,
  nodes: measureNodes,
  payloads: measurePayloads,
  telemetry: measureTelemetry,
  traces: measureTraces,
  schedules: measureSchedules,
  dashboard: measureDashboard,
  inbox: measureInbox,
  teams: measureTeams,
  upgrade: measureUpgrade,
  backup: measureBackup,
  history: measureHistory,
  growth: measureGrowth,
  recovery: measureRecovery,
  workers: measureWorkers,
  "workers-node": (options) => measureWorkers(options, ["node"]),
  "workers-python": (options) => measureWorkers(options, ["python"]),
  "workers-go": (options) => measureWorkers(options, ["go"]),
  "idle-workers": measureIdleWorkers,
};

/** Round after round of all contests. Two that ask the same of a peer share its run, which lies between theirs. */
async function run(
  contests: readonly Contest[],
  options: BenchOptions & Pick<RunOptions, "redis">,
): Promise<string[]> {
  const all = contests.map((contest) => ({ contest, runs: {} as ContestRuns }));
  for (let pair = 1; pair <= options.pairs; pair++) {
    const round = new Map<string, Figures>();
    for (const { contest, runs } of all) {
      const { name, mode, peers } = contest;
      const work = mode.kind === "http" ? mode.connections : mode.workload(options.seconds);
      for (const side of ["orrery" as const, ...peers]) {
        if (!options.sides.includes(side)) continue;
        const key = side === "orrery" ? name : JSON.stringify([side, work]);
        const figures = round.get(key) ?? await measure(contest, { ...options, side });
        round.set(key, figures);
        (runs[side] ??= []).push(figures);
        console.error(`${name} ${pair}/${options.pairs} ${side}: ${JSON.stringify(figures)}`);
      }
    }
  }
  return all.flatMap(({ contest, runs }) => rowsOf(contest, runs));
}

async function main(options: BenchOptions): Promise<void> {
  const contests = contestsOn(options.store).filter(({ name }) => options.wants(name));
  const comparing = contests.length > 0 && options.sides.some((side) => side !== "orrery");
  if (comparing) await installPeers();
  const redis = comparing || options.store === "redis" ? await startRedis() : undefined;
  try {
    const rows = await run(contests, { ...options, redis });
    const versions = {
      Deno: Deno.version.deno,
      Redis: redis?.version ?? "–",
      ...comparing && PACKAGES,
    };
    console.log(
      `${Object.entries(versions).map((one) => one.join(" ")).join(", ")}; ` +
        `${navigator.hardwareConcurrency} cores; ${options.pairs} pairs of ${options.seconds} s; ` +
        "median (min–max)\n",
    );
    if (rows.length > 0) console.log([TABLE_HEAD, ...rows].join("\n"));
    if (!options.sides.includes("orrery")) return;
    for (const [name, measureAlone] of Object.entries(ALONE)) {
      if (options.wants(name)) console.log((await measureAlone(options)).join("\n"));
    }
  } finally {
    await redis?.stop();
  }
}

const known = contestsOn("sqlite");
const usual = known.filter(({ long }) => !long).map(({ name }) => name);
const names = [...known.map((contest) => contest.name), ...Object.keys(ALONE)];
const parsed = parseOptions(Deno.args, names, usual);
if (typeof parsed === "string") {
  console.error(parsed);
  Deno.exit(2);
}
await main(parsed);
