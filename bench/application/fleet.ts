/**
 * Fleet: how fast many small workers get their jobs, and what a job costs, beside BullMQ.
 *
 * Each run has new processes and an empty store. A first round of the same size warms them up.
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { PROFILED_ENV, recordProfile } from "../harness/profile.ts";
import type { BenchOptions } from "../options.ts";
import { type Figures, figureTable, type Series } from "../report.ts";
import { quantile } from "../stats.ts";
import { Installation, type Run, totalUs } from "./installation.ts";
import { FLEET, type Shape } from "./program/fleet.ts";
import { type Build, buildsOf, CHECKOUT } from "./project.ts";
import { STORES } from "./stores.ts";

/** The shape of the case `steady`. */
export const STEADY = { jobs: 1_500, rate: 200 } as const;

const COUNT_EVERY_MS = 20;
/** From the last submission of a round. */
const ROUND_MS_MAX = 180_000;

interface FleetRun extends Run {
  /** From the submission of each job to its start. */
  readonly waitsMs: readonly number[];
}

interface Contestant extends Series<FleetRun> {
  readonly program: "worker" | "bullmq";
  readonly build: Build;
  readonly shape: Shape;
}

class UnfinishedError extends Error {}

/** Measures the usual fleet with these changes. Returns a Markdown table. */
export async function measureFleet(
  options: BenchOptions,
  changes: Partial<Shape> = {},
): Promise<string[]> {
  const shape = shapeOf(options, changes);
  const ours = options.runs("worker") ? orreries("Orrery", { shape, options }) : [];
  // A worker of BullMQ serves one queue, and its jobs have no tenants.
  const peers: Contestant[] = options.runs("bullmq") && shape.queues === 1 && shape.tenants === 0
    ? [{ title: "BullMQ", program: "bullmq", build: CHECKOUT, shape, runs: [] }]
    : [];
  const all = [...ours, ...peers];
  const unfinished = await takeTurns(all, options);
  return [
    heading(shape, options),
    ...figureTable(figuresOf(shape), all, [[ours[0], peers[0]], [ours[0], ours[1]]]),
    ...unfinished,
  ];
}

/** Compares each of these fleets with the same that has only one of `what`. Returns a Markdown table for each. */
export async function measureGrowth(
  options: BenchOptions,
  { what, fleets }: { readonly what: keyof Shape; readonly fleets: readonly Partial<Shape>[] },
): Promise<string[]> {
  const shapes = fleets.map((changes) => shapeOf(options, changes));
  const lines: string[] = [];
  // `--shape` may have made some of them equal.
  for (const [title, shape] of new Map(shapes.map((one) => [heading(one, options), one]))) {
    const one = orreries(`${what}=1`, { shape: { ...shape, [what]: 1 }, options });
    const many = orreries(`${what}=${shape[what]}`, { shape, options });
    const all = [...one, ...many];
    const unfinished = await takeTurns(all, options);
    lines.push(
      title,
      ...figureTable(figuresOf(shape), all, [
        [many[0], one[0]],
        [many[1], one[1]],
        [one[0], one[1]],
        [many[0], many[1]],
      ]),
      ...unfinished,
    );
  }
  return lines;
}

function shapeOf(options: BenchOptions, changes: Partial<Shape>): Shape {
  const shape = { ...FLEET, ...changes, ...options.shape };
  const jobs = Math.min(shape.jobs, options.jobs);
  if (jobs < Math.max(shape.handlers, shape.queues, shape.tenants)) {
    throw new Error(`${jobs} jobs are too few to give each handler, queue and tenant one`);
  }
  return { ...shape, jobs };
}

function heading(shape: Shape, { stores }: BenchOptions): string {
  const fields = Object.entries(shape).map((field) => field.join("="));
  return `${shape.rate === 0 ? "A backlog" : "Steady work"} on ${stores[0]} (${fields.join()}):\n`;
}

/** This checkout, and then the commit of `--against`. */
function orreries(
  title: string,
  { shape, options }: { readonly shape: Shape; readonly options: BenchOptions },
): Contestant[] {
  return buildsOf(options).map((build) => (
    { title: title + build.suffix, program: "worker", build, shape, runs: [] }
  ));
}

function figuresOf({ rate, ms, workers, slots }: Shape): Figures<FleetRun> {
  const speed: Figures<FleetRun> = rate === 0
    ? {
      "jobs a second": (run) => run.rate,
      "slots busy, %": (run) => 100 * run.rate * ms / 1_000 / (workers * slots),
    }
    : {
      "ms to the start: median": ({ waitsMs }) => quantile(waitsMs, 0.5),
      "p99": ({ waitsMs }) => quantile(waitsMs, 0.99),
    };
  return {
    ...speed,
    "µs a job: nodes": ({ us }) => us.nodes,
    "store": ({ us }) => us.store,
    "workers": ({ us }) => us.workers,
    "producer": ({ us }) => us.producer,
    "all": totalUs,
  };
}

/** Adds their runs. One that fails to finish a round drops out and has no figures; returns a line for each of these. */
async function takeTurns(all: readonly Contestant[], options: BenchOptions): Promise<string[]> {
  const unfinished = new Map<Contestant, string>();
  for (let pair = 1; pair <= options.pairs; pair++) {
    for (const contestant of all.filter((one) => !unfinished.has(one))) {
      const which = `${contestant.title}, run ${pair} of ${options.pairs}`;
      try {
        const run = await runFleet(contestant, options);
        contestant.runs.push(run);
        console.error(`${which}: ${JSON.stringify({ rate: run.rate, us: run.us })}`);
      } catch (error) {
        if (!(error instanceof UnfinishedError)) throw error;
        contestant.runs.length = 0;
        unfinished.set(contestant, `${which}: ${error.message}\n`);
      }
    }
  }
  return [...unfinished.values()];
}

async function runFleet(
  { program, build, shape }: Contestant,
  { stores, profile }: BenchOptions,
): Promise<FleetRun> {
  const isProfiled = profile !== undefined && program === "worker" && build === CHECKOUT;
  const env = isProfiled ? PROFILED_ENV : {};
  await using store = await STORES[program === "bullmq" ? "redis" : stores[0]!]();
  await using site = await Installation.start(program, store, { build, fleet: shape, env });
  await site.untilBalanced();
  await site.producer.ask("prepareRound", shape);
  await round(site, shape);
  await using _recording = isProfiled ? recordProfile(site.nodes[0]!.pid, profile) : undefined;
  return await round(site, shape);
}

/** Times the jobs from the first submission until the last handler has returned. */
async function round(site: Installation, { jobs, ms, workers, slots }: Shape): Promise<FleetRun> {
  let waitsMs: number[] = [];
  const run = await site.measure(async () => {
    await site.producer.ask("run");
    const endMs = performance.now() + ROUND_MS_MAX;
    while (performance.now() < endMs) {
      waitsMs = waitsMs.concat(...await Promise.all(site.workers.map((one) => one.ask("waits"))));
      if (waitsMs.length >= jobs) return jobs;
      // Answering costs the workers time, so they aren't asked again before they can be done.
      const leftMsMin = ((jobs - waitsMs.length) / (workers * slots) - 1) * ms;
      await sleep(Math.max(COUNT_EVERY_MS, leftMsMin));
    }
    throw new UnfinishedError(
      `only ${waitsMs.length} of ${jobs} jobs had ended after ${ROUND_MS_MAX / 1_000} s`,
    );
  });
  return { ...run, waitsMs };
}
