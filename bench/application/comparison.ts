/**
 * Comparison: Orrery and its peers run the same cases in turn, each run in new processes on an empty store.
 *
 * @module
 */
import { type Chart, drawChart } from "../chart.ts";
import type { BenchOptions } from "../options.ts";
import { describeRatio, short, table } from "../report.ts";
import { median } from "../stats.ts";
import { Installation, type ProgramName, type Run } from "./installation.ts";
import type { CaseName } from "./program/cases.ts";
import { type Build, buildsOf, CHECKOUT, PEERS } from "./project.ts";
import { type StoreName, STORES } from "./stores.ts";

const WARM_UP_JOBS = 5_000;

/** The cases, and the number of jobs in each. A run of under a few seconds would mostly time the compiler. */
export const CASE_JOBS: Readonly<Record<CaseName, number>> = {
  submit: 60_000,
  serial: 12_000,
  single: 50_000,
  bulk: 50_000,
  logged: 30_000,
  limited: 30_000,
  due: 15_000,
  drain: 50_000,
  result: 3_000,
};

interface Contestant {
  readonly program: ProgramName;
  readonly title: string;
  readonly store: StoreName;
  readonly build?: Build;
  /** Cases that it has no feature for. */
  readonly lacks?: readonly CaseName[];
  /** The part of each case's jobs that it gets, if all of them would take minutes. */
  readonly share?: number;
}

const BULLMQ: Contestant = { program: "bullmq", title: `BullMQ ${PEERS.bullmq}`, store: "redis" };
const GRAPHILE_WORKER: Contestant = {
  program: "graphile-worker",
  title: `graphile-worker ${PEERS["graphile-worker"]}`,
  store: "postgres",
  lacks: ["logged", "limited", "result"],
};
const PG_BOSS: Contestant = {
  program: "pg-boss",
  title: `pg-boss ${PEERS["pg-boss"]}`,
  store: "postgres",
  lacks: ["logged", "limited", "result"],
};
const BEE_QUEUE: Contestant = {
  program: "bee-queue",
  title: `bee-queue ${PEERS["bee-queue"]}`,
  store: "redis",
  lacks: ["logged", "limited"],
};
const AGENDA: Contestant = {
  program: "agenda",
  title: `Agenda ${PEERS.agenda}`,
  store: "mongodb",
  lacks: ["logged", "limited", "due", "result"],
  share: 0.1,
};

/** Whom Orrery is compared with on each store. The table's ratios are to the first. */
const PEERS_ON: Readonly<Record<StoreName, readonly Contestant[]>> = {
  redis: [BULLMQ, BEE_QUEUE],
  postgres: [GRAPHILE_WORKER, PG_BOSS],
  sqlite: [BULLMQ, BEE_QUEUE],
  mongodb: [AGENDA],
};

/** Returns a Markdown table for each store. Stores with the same peers share their runs. */
export async function compare(
  cases: readonly CaseName[],
  options: BenchOptions,
): Promise<string[]> {
  const chosen = (all: readonly Contestant[]) => all.filter(({ program }) => options.runs(program));
  const tables = options.stores.map((store) => {
    const programs = chosen([
      { program: "folder", title: "handlers folder", store },
      { program: "worker", title: "worker", store },
    ]).map((one) =>
      buildsOf(options).map((build) => ({ ...one, build, title: one.title + build.suffix }))
    );
    const peers = chosen(PEERS_ON[store]);
    const divisions = programs.flatMap(([now, old]) => [
      ...peers[0] ? [{ one: now!, by: peers[0], name: peers[0].title.split(" ")[0] }] : [],
      ...old ? [{ one: now!, by: old, name: options.against }] : [],
    ]);
    return { store, ours: programs.flat(), peers, divisions, rows: [] as string[][] };
  });
  const contestants = new Set(tables.flatMap(({ ours, peers }) => [...ours, ...peers]));
  const { ours: drawnOurs, peers: drawnPeers } = tables[0]!;
  const bars: Chart["cases"][number][] = [];
  for (const name of cases) {
    const runs = new Map([...contestants].map((contestant) => [contestant, [] as Run[]]));
    for (let pair = 1; pair <= options.pairs; pair++) {
      for (const [contestant, its] of runs) {
        if (contestant.lacks?.includes(name)) continue;
        its.push(await runCase(name, contestant, options));
        const which =
          `${name} ${pair}/${options.pairs}, ${contestant.title} on ${contestant.store}`;
        console.error(`${which}: ${JSON.stringify(its.at(-1))}`);
      }
    }
    const ratesOf = (one: Contestant) => runs.get(one)!.map(({ rate }) => rate);
    const rates = [...drawnOurs, ...drawnPeers].map(ratesOf);
    bars.push({ name, rates: rates.map((all) => all.length === 0 ? undefined : median(all)) });
    for (const { ours, peers, divisions, rows } of tables) {
      rows.push([
        name,
        ...[...ours, ...peers].map((one) => rateOf(runs.get(one)!)),
        ...divisions.map(({ one, by }) => describeRatio(ratesOf(one), ratesOf(by))),
      ]);
    }
  }
  if (options.chart !== undefined) {
    const title = `Empty jobs a second, with Orrery on ${options.stores[0]} (more is better)`;
    const programs = drawnOurs.map((one) => `Orrery, ${one.title}`).concat(
      drawnPeers.map((one) => one.title),
    );
    await Deno.writeTextFile(options.chart, drawChart({ title, programs, cases: bars }));
  }
  return tables.flatMap(({ store, ours, peers, divisions, rows }) => [
    `Jobs a second, with Orrery on ${store}:\n`,
    ...table([
      "case",
      ...[...ours, ...peers].map(({ title }) => title),
      ...divisions.map(({ one, name }) => `${one.program} ÷ ${name}`),
    ], rows),
  ]);
}

async function runCase(
  name: CaseName,
  contestant: Contestant,
  options: BenchOptions,
): Promise<Run> {
  const { program, build = CHECKOUT, share = 1 } = contestant;
  await using store = await STORES[contestant.store]();
  await using site = await Installation.start(program, store, { build });
  await site.producer.ask("prepare", "single", Math.ceil(WARM_UP_JOBS * share));
  await site.producer.ask("run");
  if (name === "drain") await site.hold();
  const jobs = Math.ceil(Math.min(options.jobs, CASE_JOBS[name]) * share);
  await site.producer.ask("prepare", name, jobs);
  return await site.measure(async () => {
    if (name === "drain") await site.release();
    return await site.producer.ask("run");
  });
}

function rateOf(runs: readonly Run[]): string {
  return runs.length === 0 ? "–" : short(median(runs.map(({ rate }) => rate)));
}
