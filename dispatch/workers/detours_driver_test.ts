import assert from "node:assert/strict";
import { Detours } from "./detours_driver.ts";
import type { ConnectedWorker } from "./registry_driver.ts";

/** The times of those requests of a worker that a node refuses. */
function refusedAmong(timesMs: number[], { isSlow = true, elsewhereUntilMs = 0 } = {}): number[] {
  let nowMs = 0;
  const detours = new Detours({
    clock: { monotonicMs: () => nowMs },
    participation: { isSlow, whyExcluded: "it is slow" },
    registry: {
      get: () => ({ state: "working" }) as ConnectedWorker,
      onChange() {},
      usesOtherNode: () => nowMs < elsewhereUntilMs,
    },
  });
  return timesMs.filter((ms) => (nowMs = ms, detours.whyElsewhere("w")));
}

const STEADY = Array.from({ length: 100 }, (_, at) => at * 50);

Deno.test("a worker that comes back to a slow node is served, and is sent away ever less often", () => {
  assert.deepEqual(refusedAmong(STEADY), [0, 300, 850, 1_900, 3_950]);
  assert.deepEqual(refusedAmong(STEADY, { isSlow: false }), []);
});

Deno.test("a worker is served however long it pauses after a refusal (worker.DT1)", () => {
  assert.deepEqual(refusedAmong([0, 60_000, 120_000, 180_000]), [0, 120_000]);
});

Deno.test("a slow node sends a worker away for as long as another node sees it", () => {
  assert.deepEqual(refusedAmong(STEADY.slice(0, 8), { elsewhereUntilMs: 150 }), [0, 50, 100, 150]);
});
