/**
 * Tenants: what limits over all queues cost other tenants, nodes, and jobs that have none.
 *
 * `--rows` chooses among the tables `backlog`, `many` and `none`. `--shape` takes `nodes`, and `tenants` for `many`.
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { lines } from "../harness/lines.ts";
import { ChildProcess } from "../harness/process.ts";
import type { BenchOptions } from "../options.ts";
import { send } from "../orrery/node_process.ts";
import { type Figures, figureTable, type Series, short } from "../report.ts";
import { median } from "../stats.ts";
import { Installation, type Run } from "./installation.ts";
import { IN_FLIGHT, inFlight } from "./program/cases.ts";
import type { Load, Requests } from "./program/tenants_main.ts";
import { type Build, buildsOf, CHECKOUT } from "./project.ts";
import { type Store, STORES } from "./stores.ts";

const LIMIT = 10;
const BACKLOG_JOBS = 100_000;
/** The other tenant's ten jobs come so often, with a pause before each time. */
const VISITS = { count: 30, pauseMs: 100 } as const;
const [FEW_TENANTS, MANY_TENANTS] = [1_000, 100_000];
/** A new node's reads of limits are counted until it has run a job of so many tenants. */
const FIRST_TENANTS = 100;
const ROUND_JOBS = 20_000;
const TENANT_IDS = /[0-9a-f]{32}(?=\/tenant@)/g;

const RATE_FIGURES: Figures<Run> = {
  "jobs/s": ({ rate }) => rate,
  "µs a job, nodes and store": ({ us }) => us.nodes + us.store,
};

/** Returns Markdown tables. Everything runs on the first store. */
export async function measureTenants(options: BenchOptions): Promise<string[]> {
  const tables = { backlog: measureBacklog, many: measureMany, none: measureNone };
  const text = [`Tenants on ${options.stores[0]} (nodes=${options.shape.nodes ?? 1}):\n`];
  for (const [name, measure] of Object.entries(tables)) {
    if (options.rows.test(name)) text.push(...await measure(options));
  }
  return text;
}

/** How long one tenant's ten jobs wait beside another's backlog, which runs at its limit. */
async function measureBacklog(options: BenchOptions): Promise<string[]> {
  const jobs = Math.min(options.jobs, BACKLOG_JOBS);
  const [alone, beside] = ["alone", `beside ${short(jobs)}`]
    .map((title) => seriesOf<{ waitMs: number; peak: number }>(`ten jobs ${title}`));
  for (let pair = 1; pair <= options.pairs; pair++) {
    await using store = await STORES[options.stores[0]!]();
    await using app = await start(store, options);
    await send(app.site.nodes[0]!, "PUT", "/tenants", { concurrency: LIMIT });
    await warmUp(app, options);
    const visit = async () => {
      await app.ask("peak");
      const waitsMs: number[] = [];
      while (waitsMs.length < VISITS.count) {
        await sleep(VISITS.pauseMs);
        waitsMs.push(await app.ask("run", { jobs: 10, tenants: 1, first: 1 }));
      }
      return { waitMs: median(waitsMs), peak: await app.ask("peak") };
    };
    record(alone!, await visit());
    await app.ask("fill", { jobs, tenants: 1 });
    record(beside!, await visit());
  }
  return figureTable(
    {
      "ms until the last begins": ({ waitMs }) => waitMs,
      [`most of the backlog at once, of ${LIMIT}`]: ({ peak }) => peak,
    },
    [alone!, beside!],
    [[beside, alone]],
  );
}

/** Each tenant has a limit of its own. The last row's jobs are of tenants that the nodes haven't seen yet. */
async function measureMany(options: BenchOptions): Promise<string[]> {
  const { tenants: many = MANY_TENANTS } = options.shape;
  const jobs = Math.min(options.jobs, ROUND_JOBS, many - FEW_TENANTS);
  await using stores = new AsyncDisposableStack();
  const sides = await Array.fromAsync([FEW_TENANTS, many], async (tenants) => {
    const store = stores.use(await STORES[options.stores[0]!]());
    await using app = await start(store, options);
    let next = 0;
    const put = () =>
      send(app.site.nodes[0]!, "PUT", `/tenant/user-${next++}`, { concurrency: LIMIT });
    const { rate } = await app.site.measure(() => inFlight(IN_FLIGHT, tenants, put));
    console.error(`tenants: ${tenants} limits were set, ${rate} a second`);
    const title = `${short(tenants)} with limits`;
    const starts = seriesOf<{ readyMs: number; ms: number; reads: number }>(title);
    return { store, starts, rates: seriesOf<Run>(`${title}, ${short(FEW_TENANTS)} with jobs`) };
  });
  const [few, all] = [sides[0]!, sides[1]!];
  const unseen = seriesOf<Run>(`${all.starts.title}, another for each job`);
  for (let pair = 1; pair <= options.pairs; pair++) {
    for (const { store, starts, rates } of sides) {
      await using reads = await watchReads(store);
      await using app = await start(store, options);
      const [{ readyMs }, { nodes: ms }] = [app.site.nodes[0]!, app.site.processorMs()];
      await app.ask("run", { jobs: FIRST_TENANTS, tenants: FIRST_TENANTS });
      record(starts, { readyMs, ms, reads: await reads.stop() });
      await warmUp(app, options);
      record(rates, await timeRound(app, { jobs, tenants: FEW_TENANTS }));
      if (store !== all.store) continue;
      record(unseen, await timeRound(app, { jobs, tenants: jobs, first: FEW_TENANTS }));
    }
  }
  const rates = [few.rates, all.rates, unseen];
  return [
    ...figureTable(RATE_FIGURES, rates, rates.slice(1).map((one) => [one, few.rates])),
    ...figureTable(
      {
        "a node's start, ms": ({ readyMs }) => readyMs,
        "ms of processor time": ({ ms }) => ms,
        [`limits read until ${FIRST_TENANTS} tenants have run`]: ({ reads }) => reads,
      },
      [few.starts, all.starts],
      [[all.starts, few.starts]],
    ),
  ];
}

/** Jobs of a cluster in which no tenant has a limit, beside the commit of `--against`. */
async function measureNone(options: BenchOptions): Promise<string[]> {
  const jobs = Math.min(options.jobs, ROUND_JOBS);
  const builds = buildsOf(options);
  const rows = [0, FEW_TENANTS].map((tenants) => ({
    tenants,
    series: builds.map(({ suffix }) =>
      seriesOf<Run>(`no limits, ${tenants === 0 ? "no" : short(tenants)} keys${suffix}`)
    ),
  }));
  for (let pair = 1; pair <= options.pairs; pair++) {
    for (const [at, build] of builds.entries()) {
      await using store = await STORES[options.stores[0]!]();
      await using app = await start(store, options, build);
      await warmUp(app, options);
      for (const { tenants, series } of rows) {
        record(series[at]!, await timeRound(app, { jobs, tenants }));
      }
    }
  }
  return figureTable(
    RATE_FIGURES,
    rows.flatMap(({ series }) => series),
    rows.map(({ series: [now, old] }) => [now, old]),
  );
}

type Application = Awaited<ReturnType<typeof start>>;

/** Starts the nodes, and the application with its workers. */
async function start(store: Store, { shape }: BenchOptions, build: Build = CHECKOUT) {
  await using parts = new AsyncDisposableStack();
  const nodes = shape.nodes ?? 1;
  const site = parts.use(await Installation.start("folder", store, { build, nodes }));
  await site.untilBalanced();
  const urls = site.nodes.map(({ url }) => url.origin).join();
  const child = new ChildProcess([`${build.project}/tenants.js`, urls], {}, "node");
  parts.defer(() => child.stop());
  const ask = <Name extends keyof Requests>(name: Name, ...args: Parameters<Requests[Name]>) =>
    child.ask([name, ...args]) as ReturnType<Requests[Name]>;
  await ask("work");
  const kept = parts.move();
  return { site, ask, [Symbol.asyncDispose]: () => kept.disposeAsync() };
}

async function warmUp(app: Application, { jobs }: BenchOptions): Promise<void> {
  for (const tenants of [0, FEW_TENANTS]) {
    await app.ask("run", { jobs: Math.min(jobs, ROUND_JOBS / 4), tenants });
  }
}

function timeRound(app: Application, load: Load): Promise<Run> {
  return app.site.measure(() => app.ask("run", load).then(() => load.jobs));
}

/** Counts the tenants whose records Redis is asked for; NaN for other stores. */
async function watchReads({ redisPorts: [port] = [] }: Store) {
  if (port === undefined) return { stop: () => NaN, async [Symbol.asyncDispose]() {} };
  const args = ["-p", `${port}`, "MONITOR"];
  const monitor = new Deno.Command("redis-cli", { args, stdin: "null", stdout: "piped" }).spawn();
  const output = lines(monitor.stdout);
  await output.next(); // OK
  const ids = new Set<string>();
  const reading = (async () => {
    for await (const line of output) line.match(TENANT_IDS)?.forEach((id) => ids.add(id));
  })();
  const stop = async () => {
    await monitor[Symbol.asyncDispose]();
    await reading;
    return ids.size;
  };
  return { stop, [Symbol.asyncDispose]: async () => void await stop() };
}

function seriesOf<Figure>(title: string): Series<Figure> {
  return { title, runs: [] };
}

function record<Figure>({ title, runs }: Series<Figure>, run: Figure): void {
  runs.push(run);
  console.error(`tenants, ${title}: ${JSON.stringify(run)}`);
}
