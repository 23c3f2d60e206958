/**
 * Size: backlogs with more keys than a node holds in memory, beside one of 100 tenants.
 *
 * The jobs pile up while their worker is away. Then a single node is restarted; of several, a further one is killed. A
 * worker of another queue comes first, and then that of the backlog, with 50 slots at each node.
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { type ClusterView, SHARDS } from "../../tests/support/cluster_rig.ts";
import { run } from "../harness/command.ts";
import { ChildProcess } from "../harness/process.ts";
import type { BenchOptions } from "../options.ts";
import { type NodeProcess, pause, peakMiB, send } from "../orrery/node_process.ts";
import { describeRatio, type Figures, figureTable, short, table } from "../report.ts";
import { Installation, type Run, totalUs } from "./installation.ts";
import type { Backlog, Requests } from "./program/size_main.ts";
import { PROJECT } from "./project.ts";
import { type Store, STORES } from "./stores.ts";

const FEW_TENANTS = { tenants: 100, jobsMax: 100_000 } as const;
const HANDLERS = 20;
const SLOWEST_SECONDS = 10;
const AFTER_RESTART_MS = 60_000;

interface SizeRun extends Run {
  readonly slowest: number;
  readonly urgentMs: number;
  readonly peakMiB: number;
}

const FIGURES: Figures<SizeRun> = {
  "jobs/s": ({ rate }) => rate,
  [`in the slowest ${SLOWEST_SECONDS} s`]: ({ slowest }) => slowest,
  "µs a job": totalUs,
  "the other queue, ms": ({ urgentMs }) => urgentMs,
  "node, peak MiB": ({ peakMiB }) => peakMiB,
};

/** With `perKey`, each tenant has ten jobs. `--minutes` bounds each run. Returns Markdown tables for each store. */
export async function measureSize(
  options: BenchOptions,
  perKey?: Backlog["perKey"],
): Promise<string[]> {
  const { jobs, shape: { nodes = 1, tenants } } = options;
  const few = { jobs: Math.min(jobs, FEW_TENANTS.jobsMax), tenants: FEW_TENANTS.tenants };
  const backlogs: Backlog[] = perKey
    ? [few, { jobs, tenants: tenants ?? Math.ceil(jobs / 10) }].map((one) => ({
      ...one,
      handlers: 1,
      perKey,
    }))
    : [
      { ...few, handlers: HANDLERS },
      { jobs, tenants: jobs, handlers: 1 },
      { jobs, tenants: tenants ?? Math.ceil(jobs / HANDLERS), handlers: HANDLERS },
    ];
  const lines: string[] = [];
  for (const name of options.stores) {
    const series = backlogs.map((backlog) => ({
      title: titleOf(backlog),
      backlog,
      runs: [] as SizeRun[],
    }));
    for (let pair = 1; pair <= options.pairs; pair++) {
      for (const { title, backlog, runs } of series) {
        await using store = await STORES[name]();
        runs.push(await workOff(backlog, store, { nodes, seconds: 60 * options.minutes }));
        console.error(`${title}, on ${name}: ${JSON.stringify(runs.at(-1))}`);
      }
    }
    const rates = series[0]!.runs.map(({ rate }) => rate);
    lines.push(
      `On ${name} (nodes=${nodes}${perKey ? `, perKey ${JSON.stringify(perKey)}` : ""}):\n`,
      ...figureTable(FIGURES, series, []),
      ...table(
        ["", `slowest ${SLOWEST_SECONDS} s ÷ the rate of the first`],
        series.slice(1).map((
          { title, runs },
        ) => [title, describeRatio(runs.map(({ slowest }) => slowest), rates)]),
      ),
    );
  }
  return lines;
}

/** What Redis reads in the minute after a restart, with a backlog and with a tenth of it. */
export async function measureRestart({ jobs }: BenchOptions): Promise<string[]> {
  const rows: string[][] = [];
  for (const hasKeys of [false, true]) {
    const reads: number[] = [];
    for (const count of [Math.ceil(jobs / 10), jobs]) {
      await using store = await STORES.redis();
      {
        await using site = await Installation.start("folder", store);
        await using application = applicationAt(site.nodes);
        await application.ask("fill", { jobs: count, tenants: hasKeys ? count : 0, handlers: 1 });
      }
      const before = await keysRead(store);
      await using _site = await Installation.start("folder", store);
      await sleep(AFTER_RESTART_MS);
      reads.push(await keysRead(store) - before);
    }
    rows.push([hasKeys ? "a key each" : "plain", ...[...reads, reads[1]! / reads[0]!].map(short)]);
  }
  return table([
    "keys that Redis reads",
    `${short(jobs / 10)} jobs`,
    `${short(jobs)} jobs`,
    "ratio",
  ], rows);
}

async function workOff(
  backlog: Backlog,
  store: Store,
  { nodes, seconds }: { readonly nodes: number; readonly seconds: number },
): Promise<SizeRun> {
  let site = await Installation.start("folder", store, { nodes: nodes === 1 ? 1 : nodes + 1 });
  try {
    await site.untilBalanced();
    await using producer = applicationAt(site.nodes);
    await producer.ask("fill", backlog);
    const peaks = site.nodes.map(({ pid }) => peakMiB(pid));
    if (nodes > 1) await killLast(site.nodes);
    else {
      await site[Symbol.asyncDispose]();
      site = await Installation.start("folder", store);
    }
    const [readyMs, living] = [Date.now(), site.nodes.slice(0, nodes)];
    await using worker = applicationAt(living);
    const urgentMs = await worker.ask("runUrgent") - readyMs;
    let counts: number[] = [];
    const timed = await site.measure(async () =>
      (counts = await worker.ask("drain", backlog, seconds)).at(-1)!
    );
    peaks.push(...living.map(({ pid }) => peakMiB(pid)));
    // The last second is not full.
    const full = counts.slice(0, -1);
    const spans = full.slice(SLOWEST_SECONDS).map((count, at) =>
      (count - full[at]!) / SLOWEST_SECONDS
    );
    console.error(
      `  jobs/s: ${spans.filter((_, at) => at % SLOWEST_SECONDS === 0).map(Math.round).join(" ")}`,
    );
    const rate = Math.round(full.at(-1)! / (full.length - 1));
    return {
      ...timed,
      rate,
      slowest: Math.min(rate, ...spans),
      urgentMs,
      peakMiB: Math.max(...peaks),
    };
  } finally {
    await site[Symbol.asyncDispose]();
  }
}

/** Resolves when the others have its shards. */
async function killLast(nodes: readonly NodeProcess[]): Promise<void> {
  await nodes.at(-1)!.stop("SIGKILL");
  for (;; await pause()) {
    const view = await send(nodes[0]!, "GET", "/cluster") as ClusterView;
    const others = view.nodes.filter(({ id }) => id !== `node-${nodes.length - 1}`);
    if (others.reduce((sum, { shards }) => sum + shards, 0) === SHARDS) return;
  }
}

function applicationAt(nodes: readonly NodeProcess[]) {
  const child = new ChildProcess(
    [`${PROJECT}/size.js`, nodes.map(({ url }) => url.origin).join()],
    {},
    "node",
  );
  return {
    ask: <Name extends keyof Requests>(name: Name, ...args: Parameters<Requests[Name]>) =>
      child.ask([name, ...args]) as ReturnType<Requests[Name]>,
    [Symbol.asyncDispose]: () => child.stop(),
  };
}

async function keysRead({ redisPorts = [] }: Store): Promise<number> {
  const stats = await run(["redis-cli", "-p", `${redisPorts[0]}`, "INFO", "stats"]);
  return Number(/keyspace_hits:(\d+)/.exec(stats)?.[1]);
}

function titleOf({ jobs, tenants, handlers }: Backlog): string {
  return `${short(jobs)} jobs, ${short(tenants)} keys${
    handlers > 1 ? `, ${handlers} handlers` : ""
  }`;
}
