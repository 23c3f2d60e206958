import assert from "node:assert/strict";
import { SHAPE_NAMES } from "../../sim/fleet/plan.ts";
import { runFleet } from "../../sim/fleet/run.ts";
import { textOfFailure } from "../../sim/verdict.ts";

for (const [cluster, rounds] of [[false, 4], [true, 3]] as const) {
  Deno.test(`fleets get their jobs fairly, and are kept busy: ${cluster ? "three nodes" : "one node"}`, async () => {
    for (let seed = 1; seed <= rounds * SHAPE_NAMES.length; seed++) {
      const verdict = await runFleet(seed, { cluster, lines: 20 });
      assert.ok(verdict.failure === null, textOfFailure(verdict));
    }
  });
}
