import assert from "node:assert/strict";
import { SCENARIOS } from "../../sim/scenarios.ts";
import { textOfFailure } from "../../sim/verdict.ts";

Deno.test("each acknowledged item is in one list, in its order, on single nodes and clusters with faults", async () => {
  for (let seed = 1; seed <= 40; seed++) {
    const verdict = await SCENARIOS.collect.run(seed, 40);
    assert.ok(verdict.failure === null, textOfFailure(verdict));
  }
});
