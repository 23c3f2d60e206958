/** A slow store slows limited queues in proportion, and neither stops them nor lets them exceed a limit. */
import assert from "node:assert/strict";
import { type RunLimits, UNLIMITED } from "../../actors/limiter/limits.ts";
import { type SeenStart, startsOnSlowStore } from "../support/slow_store_run.ts";

/** The length of a run, in delays of the store. */
const DELAYS = 150;
const QUEUE = { concurrency: 2, rate: { limit: 5, perMs: 1_000 } };
const KEY = { concurrency: 1, rate: { limit: 2, perMs: 1_000 } };

/** With the starts that a run must reach at any delay. */
const CASES = [
  ["a concurrency", { ...QUEUE, rate: null }, undefined, 50],
  ["a rate", { ...QUEUE, concurrency: null }, undefined, 30],
  ["a concurrency for each key", UNLIMITED, { ...KEY, rate: null }, 50],
  ["a rate for each key", UNLIMITED, { ...KEY, concurrency: null }, 30],
  ["all four limits", QUEUE, KEY, 4],
] as const;
const CLUSTERS = [[1, 1_500], [3, 100], [7, 600]] as const;

function assertRate(starts: readonly SeenStart[], { rate }: RunLimits): void {
  if (rate === null) return;
  starts.slice(rate.limit).forEach(({ atMs }, at) =>
    assert.ok(atMs - starts[at]!.atMs >= rate.perMs, `a start too many at ${atMs} ms`)
  );
}

for (const [title, queue, perKey, startsMin] of CASES) {
  for (const runner of ["folder", "workers"] as const) {
    Deno.test(`a queue with ${title} goes on with a slow store: ${runner}`, async () => {
      for (const [nodes, delayMs] of CLUSTERS) {
        const [limits, forMs] = [{ ...queue, ...perKey && { perKey } }, DELAYS * delayMs];
        const starts = await startsOnSlowStore({
          nodes,
          runner,
          limits,
          delayMs,
          forMs,
          jobs: 250,
        });
        const seen = `${starts.length} starts on ${nodes} nodes, ${delayMs} ms late`;
        assert.ok(starts.length >= startsMin && starts.at(-1)!.atMs > forMs / 2, seen);
        for (const { running, runningOfKey } of starts) {
          assert.ok(running <= (queue.concurrency ?? Infinity), seen);
          assert.ok(runningOfKey <= (perKey?.concurrency ?? Infinity), seen);
        }
        assertRate(starts, queue);
        for (const ofKey of Map.groupBy(starts, ({ key }) => key).values()) {
          assertRate(ofKey, perKey ?? UNLIMITED);
        }
      }
    });
  }
}
