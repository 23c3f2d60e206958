import assert from "node:assert/strict";
import { fleetPlanOf, SHAPE_NAMES } from "../../sim/fleet/plan.ts";
import { runFleet } from "../../sim/fleet/run.ts";
import { weightedPlanOf } from "../../sim/fleet/weighted_plan.ts";
import { textOfFailure } from "../../sim/verdict.ts";

for (const [cluster, rounds] of [[false, 4], [true, 3]] as const) {
  Deno.test(`fleets get their jobs fairly, and are kept busy: ${cluster ? "three nodes" : "one node"}`, async () => {
    for (let seed = 1; seed <= rounds * SHAPE_NAMES.length; seed++) {
      const verdict = await runFleet(seed, { cluster, lines: 20 });
      assert.ok(verdict.failure === null, textOfFailure(verdict));
    }
  });

  Deno.test(`queues get starts by their weights: ${cluster ? "three nodes" : "one node"}`, async () => {
    for (let seed = 1; seed <= 10; seed++) {
      const verdict = await runFleet(seed, { cluster, lines: 20, plan: weightedPlanOf(seed) });
      assert.ok(verdict.failure === null, textOfFailure(verdict));
    }
  });
}

Deno.test("nodes don't pass a queue's and a key's last permits round without using them (limiter.PB6)", async () => {
  const isTight = (seed: number) => {
    const { limits: [limits], jobs } = fleetPlanOf(seed);
    return limits?.concurrency === 2 && limits.perKey.concurrency === 1 &&
      new Set(jobs.map(({ key }) => key)).size === 2;
  };
  for (let seed = 987, left = 8; left > 0; seed += SHAPE_NAMES.length) {
    if (!isTight(seed)) continue;
    left--;
    const verdict = await runFleet(seed, { cluster: true, lines: 20 });
    assert.ok(verdict.failure === null, textOfFailure(verdict));
  }
});
