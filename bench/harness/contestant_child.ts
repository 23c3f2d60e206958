/**
 * ContestantChild: the loop of a contestant's process: runs the workloads that it receives.
 *
 * @module
 */
import process from "node:process";
import type { Contestant } from "../contestant.ts";
import { runWorkload, type Workload, type WorkloadClock } from "../workloads.ts";
import { serveRequests } from "./process.ts";
import { processorMs } from "./processor_time.ts";

/** The Redis that works for this contestant, if any. */
const redisPid = process.env["BENCH_REDIS_PID"];

const clock: WorkloadClock = {
  wallMs: () => Date.now(),
  monotonicMs: () => performance.now(),
  processorMs: () => processorMs(process.pid) + (redisPid ? processorMs(Number(redisPid)) : 0),
  sleep: (ms) => new Promise((resolve) => setTimeout(resolve, ms)),
};

/**
 * Serves workloads on `contestant`, and reports the processor time of each, preparation included, until standard input
 * ends; then closes it and exits.
 */
export async function serveContestant(contestant: Contestant): Promise<void> {
  await serveRequests(async (request) => {
    const before = process.cpuUsage();
    const figures = await runWorkload(request as Workload, { contestant, clock });
    const { user, system } = process.cpuUsage(before);
    return { ...figures, cpuSeconds: (user + system) / 1e6 };
  });
  await contestant.close();
  process.exit(0);
}
