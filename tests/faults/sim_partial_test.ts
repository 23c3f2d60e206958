import assert from "node:assert/strict";
import { FAULTS } from "../../sim/partial/plan.ts";
import { runPartial } from "../../sim/partial/run.ts";
import { textOfFailure } from "../../sim/verdict.ts";

FAULTS.forEach((fault, first) => {
  Deno.test(`the work goes on while a partial fault lasts: ${fault}`, async () => {
    for (let round = 0; round < 3; round++) {
      const verdict = await runPartial(first + round * FAULTS.length, 20);
      assert.ok(verdict.failure === null, textOfFailure(verdict));
    }
  });
});

Deno.test("an idle worker's attempt that a broken link swallows is given back (dispatch.SB3)", async () => {
  for (const seed of [82, 122]) {
    const verdict = await runPartial(seed, 20);
    assert.ok(verdict.failure === null, textOfFailure(verdict));
  }
});
