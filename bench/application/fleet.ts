/**
 * Fleet: how fast many small workers get their jobs, and what a job costs, beside a peer.
 * @module
 */
import type { BenchOptions } from "../options.ts";
import { type Figures, figureTable, type Series } from "../report.ts";
import { quantile } from "../stats.ts";
import { type Fleet, type FleetRun, runFleet, UnfinishedError } from "./fleet_run.ts";
import { totalUs } from "./installation.ts";
import { FLEET, type Shape } from "./program/fleet.ts";
import { buildsOf, CHECKOUT } from "./project.ts";

/** The shape of the case `steady`. */
export const STEADY = { jobs: 1_500, rate: 200 } as const;

/** A cluster whose work grows with it: workers and jobs are for each node. */
const SCALED = { nodes: 6, workers: 30, jobs: 3_000, ingress: 1 } as const;

type Contestant = Fleet & Series<FleetRun>;

/** Measures the usual fleet with these changes. Returns a Markdown table. */
export async function measureFleet(
  options: BenchOptions,
  changes: Partial<Shape> = {},
): Promise<string[]> {
  const shape = shapeOf(options, changes);
  const ours = options.runs("worker") ? orreries("Orrery", { shape, options }) : [];
  const peers = peersOf(shape, options);
  const all = [...ours, ...peers];
  const unfinished = await takeTurns(all, options);
  return [
    heading(shape, options),
    ...figureTable(figuresOf(shape, options), all, [[ours[0], peers[0]], [ours[1], peers[0]], [
      ours[0],
      ours[1],
    ]]),
    ...unfinished,
  ];
}

/** Compares a backlog through `orrery/bullmq` with one through the client and the worker. Returns a Markdown table. */
export async function measureBullMqClasses(options: BenchOptions): Promise<string[]> {
  const shape = shapeOf(options, {});
  if (shape.queues > 1 || shape.tenants > 0 || shape.nodes > 1 || shape.primaries > 1) {
    throw new Error("backlog-bullmq has one queue, one node and one primary, and no tenants");
  }
  const common = { build: CHECKOUT, shape };
  const all: Contestant[] = [
    { ...common, title: "orrery/bullmq", program: "orrery-bullmq", runs: [] },
    { ...common, title: "worker", program: "worker", runs: [] },
  ];
  const unfinished = await takeTurns(all, options);
  const table = figureTable(figuresOf(shape, options), all, [[all[0], all[1]]]);
  return [heading(shape, options), ...table, ...unfinished];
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
    lines.push(title, ...await compareShapes(what, [{ ...shape, [what]: 1 }, shape], options));
  }
  return lines;
}

/** Compares a cluster with one of `from` nodes, each of which has as many workers and jobs. Returns a Markdown table. */
export async function measureScaling(
  options: BenchOptions,
  { from, ...changes }: Partial<Shape> & { readonly from: number },
): Promise<string[]> {
  const each = shapeOf(options, { ...SCALED, ...changes });
  const scaled = (nodes: number): Shape => {
    const { workers, jobs, rate } = each;
    return { ...each, nodes, workers: workers * nodes, jobs: jobs * nodes, rate: rate * nodes };
  };
  const large = scaled(each.nodes);
  return [heading(large, options), ...await compareShapes("nodes", [scaled(from), large], options)];
}

async function compareShapes(
  what: keyof Shape,
  [small, large]: readonly [Shape, Shape],
  options: BenchOptions,
): Promise<string[]> {
  const few = orreries(`${what}=${small[what]}`, { shape: small, options });
  const many = orreries(`${what}=${large[what]}`, { shape: large, options });
  const all = [...few, ...many];
  const unfinished = await takeTurns(all, options);
  return [
    ...figureTable(figuresOf(large, options), all, [
      [many[0], few[0]],
      [many[1], few[1]],
      [few[0], few[1]],
      [many[0], many[1]],
    ]),
    ...unfinished,
  ];
}

/** The store's peer, if it can do this work: its workers serve one queue, and its jobs have no tenants. */
function peersOf(shape: Shape, { stores, runs }: BenchOptions): Contestant[] {
  const peer = stores[0] === "postgres"
    ? { title: "graphile-worker", program: "graphile-worker" } as const
    : { title: "BullMQ", program: "bullmq" } as const;
  const isAble = shape.queues === 1 && shape.tenants === 0 &&
    (shape.limit === 0 || peer.program === "bullmq");
  return isAble && runs(peer.program) ? [{ ...peer, build: CHECKOUT, shape, runs: [] }] : [];
}

function shapeOf(options: BenchOptions, changes: Partial<Shape>): Shape {
  const shape = { ...FLEET, ...changes, ...options.shape };
  const jobs = Math.min(shape.jobs, options.jobs);
  if (jobs < Math.max(shape.handlers, shape.queues, shape.tenants)) {
    throw new Error(`${jobs} jobs are too few to give each handler, queue and tenant one`);
  }
  if (shape.limit > 0 && shape.queues > 1) throw new Error("a limit needs queues=1");
  // The servers of a Redis Cluster tell their own ports, which would bypass the distance.
  if (shape.primaries > 1 && (options.stores[0] !== "redis" || shape.far > 0)) {
    throw new Error("several primaries need --store redis and far=0");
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

function figuresOf({ rate, primaries, nodes }: Shape, { stores }: BenchOptions): Figures<FleetRun> {
  const speed: Figures<FleetRun> = rate === 0
    ? {
      "jobs a second": (run) => run.rate,
      "slots busy, %": (run) => 100 * run.busy,
    }
    : {
      "ms to the start: median": ({ waitsMs }) => quantile(waitsMs, 0.5),
      "p99": ({ waitsMs }) => quantile(waitsMs, 0.99),
    };
  return {
    ...speed,
    "µs a job: nodes": ({ us }) => us.nodes,
    "their main threads": ({ mainUs }) => mainUs.nodes.reduce((sum, us) => sum + us, 0),
    "store": ({ us }) => us.store,
    "workers": ({ us }) => us.workers,
    "producer": ({ us }) => us.producer,
    "all": totalUs,
    ...nodes === 1 && {
      "the node's KB a job: allocated": ({ garbage }) => garbage.allocatedKB,
      "promoted": ({ garbage }) => garbage.promotedKB,
      "its pauses, ms: median": ({ garbage }) => garbage.pauseMs,
      "longest": ({ garbage }) => garbage.longestPauseMs,
    },
    ...primaries > 1 && { "busiest primary": ({ mainUs }) => Math.max(...mainUs.store) },
    ...stores[0] === "redis" && {
      "scripts a job": (run) => run.scripts,
      "commands": (run) => run.commands,
    },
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
        console.error(
          `${which}: ${JSON.stringify({ ...run, waitsMs: quantile(run.waitsMs, 0.5) })}`,
        );
      } catch (error) {
        if (!(error instanceof UnfinishedError)) throw error;
        contestant.runs.length = 0;
        unfinished.set(contestant, `${which}: ${error.message}\n`);
      }
    }
  }
  return [...unfinished.values()];
}
