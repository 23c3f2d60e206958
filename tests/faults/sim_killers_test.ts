import assert from "node:assert/strict";
import { UNLIMITED } from "../../actors/limiter/limits.ts";
import { type KillersPlan, runKillers } from "../../sim/workers/killers.ts";
import { LONG } from "../support/test_length.ts";

/** With 15, a node takes an attempt over while its earlier end of it is under way. */
const SEEDS = LONG ? Array.from({ length: 40 }, (_, at) => at + 1) : [15];
const USUAL: KillersPlan = {
  nodes: 1,
  loss: 0,
  limits: [],
  workers: 1,
  concurrency: 64,
  leaseMs: 2_000,
  killers: [[0, 0]],
  longestMs: 6_000,
};

/**
 * With the most deaths and time that each may take. A killer needs four deaths to run alone, and two alone. It needs one
 * more if its last neighbours have passed their trials before it, which lowers its level once (worker.TR2).
 */
const PLANS: Record<string, [Partial<KillersPlan>, number, number]> = {
  "one worker": [{}, 7, 90_000],
  "one worker of a cluster": [{ nodes: 3 }, 6, 90_000],
  "several killers and workers, and lost messages": [
    { nodes: 3, workers: 3, loss: 0.01, killers: [[0, 0], [500, 500], [0, 5_000]] },
    30,
    180_000,
  ],
  "nodes that fail, too": [
    { nodes: 3, workers: 2, hasNodeFaults: true, leaseMs: 15_000 },
    20,
    400_000,
  ],
  "a queue with a limit": [
    { workers: 2, limits: [{ queue: "default", concurrency: 12, rate: null, perKey: UNLIMITED }] },
    8,
    120_000,
  ],
  "neighbours that run for minutes": [{ longestMs: 100_000, concurrency: 300 }, 12, 600_000],
};

for (const [title, [plan, deathsMax, msMax]] of Object.entries(PLANS)) {
  Deno.test(`only the jobs that end their worker's process fail: ${title}`, async () => {
    for (const seed of SEEDS) {
      const { failures, deaths, tookMs } = await runKillers(seed, { ...USUAL, ...plan });
      assert.deepEqual(failures, [], `seed ${seed}`);
      assert.ok(deaths <= deathsMax && tookMs <= msMax, `seed ${seed}: ${deaths} in ${tookMs} ms`);
    }
  });
}
