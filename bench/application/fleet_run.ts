/**
 * FleetRun: one run of a fleet, with new processes and an empty store. A first round of the same size warms them up.
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { type Garbage, GARBAGE_ENV, garbageOf } from "../harness/garbage.ts";
import { mainThreadMs } from "../harness/processor_time.ts";
import { PROFILED_ENV, recordProfile } from "../harness/profile.ts";
import type { BenchOptions } from "../options.ts";
import { type Calls, takeCalls } from "../redis/calls.ts";
import { Installation, type Run } from "./installation.ts";
import type { Shape } from "./program/fleet.ts";
import { type Build, CHECKOUT } from "./project.ts";
import { startRedisCluster, type Store, STORES } from "./stores.ts";

const COUNT_EVERY_MS = 20;
/** From the last submission of a round. */
const ROUND_MS_MAX = 180_000;

export interface Fleet {
  readonly program: "worker" | "orrery-bullmq" | "bullmq" | "graphile-worker";
  readonly build: Build;
  readonly shape: Shape;
}

interface Round extends Run {
  /** The share of the slots that had a job. */
  readonly busy: number;
  /** From the submission of each job to its start. */
  readonly waitsMs: readonly number[];
}

/** The timed round. Redis's calls and the times are for one job. */
export interface FleetRun extends Round, Calls {
  /** Of the first node, for each job of the round. */
  readonly garbage: Garbage;
  /** Of the main thread of each node, and of each server of the store. */
  readonly mainUs: Readonly<Record<"nodes" | "store", readonly number[]>>;
}

export class UnfinishedError extends Error {}

export async function runFleet(
  { program, build, shape }: Fleet,
  { stores, profile }: BenchOptions,
): Promise<FleetRun> {
  const isProfiled = profile !== undefined && program === "worker" && build === CHECKOUT;
  const env = isProfiled ? PROFILED_ENV : GARBAGE_ENV;
  await using store: Store = program === "worker" && shape.primaries > 1
    ? await startRedisCluster(shape.primaries)
    : await STORES[program === "bullmq" ? "redis" : stores[0]!]();
  await using site = await Installation.start(program, store, { build, fleet: shape, env });
  await site.untilBalanced();
  await site.producer.ask("prepareRound", shape);
  await round(site, shape);
  await using _recording = isProfiled ? recordProfile(site.nodes[0]!.pid, profile) : undefined;
  await takeCalls(store.redisPorts ?? []);
  const nodesUs = timeMainThreads(site.nodes.map(({ pid }) => pid), shape);
  const storeUs = timeMainThreads(store.pids, shape);
  const collections = site.nodes[0]?.collections ?? [];
  const earlier = collections.length;
  const timed = await round(site, shape);
  const garbage = garbageOf(collections.slice(earlier), timed.rate);
  const mainUs = { nodes: nodesUs(), store: storeUs() };
  const { scripts, commands } = await takeCalls(store.redisPorts ?? []);
  return {
    ...timed,
    garbage,
    mainUs,
    scripts: scripts / shape.jobs,
    commands: commands / shape.jobs,
  };
}

/** How many jobs can run at once. */
function slotsOf({ workers, slots, limit }: Shape): number {
  return Math.min(workers * slots, limit || Infinity);
}

/** The returned function tells the µs that each has spent since, for one job. */
function timeMainThreads(pids: readonly number[], { jobs }: Shape): () => number[] {
  const before = pids.map(mainThreadMs);
  return () => pids.map((pid, at) => Math.round((mainThreadMs(pid) - before[at]!) / jobs * 1_000));
}

/** Times the jobs from the first submission until the last handler has returned. */
async function round(site: Installation, shape: Shape): Promise<Round> {
  const { jobs, ms } = shape;
  let waitsMs: number[] = [];
  const run = await site.measure(async () => {
    await site.producer.ask("run");
    const endMs = performance.now() + ROUND_MS_MAX;
    while (performance.now() < endMs) {
      waitsMs = waitsMs.concat(...await Promise.all(site.workers.map((one) => one.ask("waits"))));
      if (waitsMs.length >= jobs) return jobs;
      // Answering costs the workers time, so they aren't asked again before they can be done.
      const leftMsMin = ((jobs - waitsMs.length) / slotsOf(shape) - 1) * ms;
      await sleep(Math.max(COUNT_EVERY_MS, leftMsMin));
    }
    throw new UnfinishedError(
      `only ${waitsMs.length} of ${jobs} jobs had ended after ${ROUND_MS_MAX / 1_000} s`,
    );
  });
  return { ...run, waitsMs, busy: run.rate * ms / 1_000 / slotsOf(shape) };
}
