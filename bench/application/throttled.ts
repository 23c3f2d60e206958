/**
 * Throttled: whether many tenants that have reached their rate limit hold up others, and what they cost meanwhile.
 *
 * Each tenant may start one job an hour, and has several. So each completed job stands for one tenant.
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { BenchOptions } from "../options.ts";
import { send } from "../orrery/node_process.ts";
import { type Figures, figureTable } from "../report.ts";
import { Installation } from "./installation.ts";
import { PAYLOAD } from "./program/cases.ts";
import { FLEET, routesOf, type Shape } from "./program/fleet.ts";
import handler from "./program/handler.ts";
import { buildsOf } from "./project.ts";
import { STORES } from "./stores.ts";

const TENANTS = 12_000;
const JOBS_PER_TENANT = 4;
const NEW_TENANTS = 20;
const PER_KEY = { rate: { limit: 1, per: "hour" } };
/** Tenants count as not started after this long without any start, or after the longest wait. */
const STALLED_MS = 25_000;
const WAIT_MS_MAX = 180_000;
const COUNT_EVERY_MS = 500;
/** Processor time is read over `WATCHED_MS`, after a pause in which earlier work can end. */
const SETTLING_MS = 5_000;
const WATCHED_MS = 15_000;

type Cores = Readonly<Record<"nodes" | "store", number>>;

interface ThrottledRun {
  readonly started: number;
  /** The rest of the tenants, which the rounding of `started` could hide. */
  readonly notStarted: number;
  readonly newStarted: number;
  readonly idle: Cores;
  readonly throttled: Cores;
}

const FIGURES: Figures<ThrottledRun> = {
  "tenants started": ({ started }) => started,
  "not started": ({ notStarted }) => notStarted,
  [`started of ${NEW_TENANTS} new ones`]: ({ newStarted }) => newStarted,
  "% of a core when idle: nodes": ({ idle }) => 100 * idle.nodes,
  "idle: store": ({ idle }) => 100 * idle.store,
  "throttled: nodes": ({ throttled }) => 100 * throttled.nodes,
  "throttled: store": ({ throttled }) => 100 * throttled.store,
  "both, throttled ÷ idle": ({ idle, throttled }) =>
    (throttled.nodes + throttled.store) / (idle.nodes + idle.store),
};

/** Runs the jobs in the handlers folder, and on the usual fleet. Returns a Markdown table. */
export async function measureThrottled(options: BenchOptions): Promise<string[]> {
  const { tenants = TENANTS, jobs = JOBS_PER_TENANT * tenants } = options.shape;
  const shape = { ...FLEET, nodes: 3, ...options.shape, tenants, jobs, queues: 1 };
  const programs = (["folder", "worker"] as const).filter(options.runs).map((program) =>
    buildsOf(options).map((build) => (
      { title: program + build.suffix, program, build, runs: [] as ThrottledRun[] }
    ))
  );
  for (let pair = 1; pair <= options.pairs; pair++) {
    for (const { title, program, build, runs } of programs.flat()) {
      await using store = await STORES[options.stores[0]!]();
      await using site = await Installation.start(program, store, { build, fleet: shape });
      runs.push(await throttle(site, shape));
      console.error(`throttled, ${title}: ${JSON.stringify(runs.at(-1))}`);
    }
  }
  return [
    `Throttled tenants on ${
      options.stores[0]
    } (tenants=${tenants},jobs=${jobs},nodes=${shape.nodes}):\n`,
    ...figureTable(FIGURES, programs.flat(), programs.map(([now, old]) => [now, old])),
  ];
}

async function throttle(site: Installation, shape: Shape): Promise<ThrottledRun> {
  const node = site.nodes[0]!;
  const routes = routesOf(shape)
    .map((route) => site.workers.length > 0 ? route : { ...route, name: handler.name });
  await site.untilBalanced();
  await send(node, "PUT", "/queue/default", { perKey: PER_KEY });
  const idle = await coresOf(site);

  await site.producer.ask("submit", routes);
  const { total } = await send(node, "GET", "/jobs/counts") as { total: number };
  if (total !== routes.length) throw new Error(`${total} of ${routes.length} jobs were stored`);
  const started = await countUpTo(shape.tenants, () => site.producer.ask("completed"));

  const ids = Array.from({ length: NEW_TENANTS }, (_, at) => `new-${at}`);
  for (const id of ids) {
    await send(node, "POST", "/job", { ...routes[0], id, concurrencyKey: id, payload: PAYLOAD });
  }
  const newStarted = await countUpTo(NEW_TENANTS, async () => {
    const jobs = await Promise.all(ids.map((id) => send(node, "GET", `/job/${id}`)));
    return jobs.filter((job) => (job as { state: string }).state === "completed").length;
  });
  const throttled = await coresOf(site);
  return { started, notStarted: shape.tenants - started, newStarted, idle, throttled };
}

/** Returns the count once it has reached `wanted`, or has stalled. */
async function countUpTo(wanted: number, count: () => Promise<number>): Promise<number> {
  const beganMs = performance.now();
  let [counted, grewMs] = [0, beganMs];
  const endMs = () => Math.min(grewMs + STALLED_MS, beganMs + WAIT_MS_MAX);
  while (counted < wanted && performance.now() < endMs()) {
    await sleep(COUNT_EVERY_MS);
    const now = await count();
    if (now > counted) [counted, grewMs] = [now, performance.now()];
  }
  return counted;
}

async function coresOf(site: Installation): Promise<Cores> {
  await sleep(SETTLING_MS);
  const [before, startMs] = [site.processorMs(), performance.now()];
  await sleep(WATCHED_MS);
  const [after, tookMs] = [site.processorMs(), performance.now() - startMs];
  const cores = (part: keyof Cores) => (after[part] - before[part]) / tookMs;
  return { nodes: cores("nodes"), store: cores("store") };
}
