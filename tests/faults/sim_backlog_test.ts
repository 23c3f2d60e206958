import assert from "node:assert/strict";
import { SHAPE_NAMES } from "../../sim/backlog/plan.ts";
import { runBacklog } from "../../sim/backlog/run.ts";
import { textOfFailure } from "../../sim/verdict.ts";

Deno.test("a backlog of more keys than the nodes hold keeps free slots busy, at the same cost for each job", async () => {
  for (let seed = 1; seed <= 8 * SHAPE_NAMES.length; seed++) {
    const verdict = await runBacklog(seed, 20);
    assert.ok(verdict.failure === null, textOfFailure(verdict));
  }
});
