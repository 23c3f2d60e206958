/**
 * Pool: runs many seeds on all cores.
 *
 * Invariants: each seed is run once; its verdict does not depend on the thread, since runs share nothing. A run that
 * hangs (because endless promises let no timer fire) is ended from outside, and counts as a failure like others.
 * @module
 */
import { fleetPlanOf } from "./fleet/plan.ts";
import { planOf } from "./plan.ts";
import { SCENARIOS } from "./scenarios.ts";
import type { ScenarioName, Verdict } from "./verdict.ts";
import type { RunRequest } from "./worker.ts";

/** A run normally takes tens of ms; after this much real time it counts as hanging. */
const HANG_MS = 300_000;

/** Runs `count` seeds from `from` on, on `threads` threads; `told` is called with each verdict. */
export async function runSeeds(
  seeds: { readonly from: number; readonly count: number },
  options: {
    readonly threads: number;
    readonly ticksMax: number;
    readonly cluster: boolean;
    readonly fleet: boolean;
    readonly scenario?: ScenarioName | undefined;
    readonly told: (verdict: Verdict) => void;
  },
): Promise<void> {
  const { ticksMax, cluster, fleet, scenario } = options;
  let next = seeds.from;
  const end = seeds.from + seeds.count;
  const serve = async () => {
    let worker = newWorker();
    while (next < end) {
      const request: RunRequest = { seed: next++, ticksMax, cluster, fleet, scenario };
      const verdict = await ask(worker, request);
      if (verdict.failure?.checker === NO_HANG) {
        worker.terminate();
        worker = newWorker();
      }
      options.told(verdict);
    }
    worker.terminate();
  };
  await Promise.all(Array.from({ length: options.threads }, serve));
}

const NO_HANG = "no-hang";

function newWorker(): Worker {
  return new Worker(new URL("./worker.ts", import.meta.url), { type: "module" });
}

/** The verdict on one seed; a hang is one, too. */
function ask(worker: Worker, request: RunRequest): Promise<Verdict> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => resolve(hung(request)), HANG_MS);
    worker.onmessage = ({ data }: MessageEvent<Verdict>) => {
      clearTimeout(timer);
      resolve(data);
    };
    worker.onerror = (event) => reject(new Error(event.message));
    worker.postMessage(request);
  });
}

function hung({ seed, cluster, fleet, scenario }: RunRequest): Verdict {
  const message = `no end after ${HANG_MS / 1_000} s of the machine's time`;
  return {
    seed,
    character: scenario
      ? SCENARIOS[scenario].characterOf(seed)
      : fleet
      ? fleetPlanOf(seed).shape
      : planOf(seed).character,
    cluster,
    fleet,
    scenario,
    failure: { checker: NO_HANG, job: null, message },
    hash: "unknown",
    stats: { virtualMs: 0, commits: 0 },
    lines: [],
  };
}
