import assert from "node:assert/strict";
import { runRepeats } from "../../sim/repeats/run.ts";
import { textOfFailure } from "../../sim/verdict.ts";

const SEEDS = 12;
/** What the traces must show, so that the seeds don't pass because nothing happens. */
const DRAWN = [
  /generated id, try [2-9].*: 409/,
  /own id, try [2-9].*: 504/,
  /reject, try [2-9].*: 200/,
  /try [2-9] after [1-9].*: 202/,
  /asked for: bulk purge/,
];

Deno.test("no repetition creates a second job, on single nodes and clusters with faults", async () => {
  let unseen = DRAWN;
  for (let seed = 1; seed <= SEEDS; seed++) {
    const { lines, ...verdict } = await runRepeats(seed, Infinity);
    assert.ok(verdict.failure === null, textOfFailure({ ...verdict, lines: lines.slice(-40) }));
    unseen = unseen.filter((pattern) => !lines.some((line) => pattern.test(line)));
  }
  assert.deepEqual(unseen, []);
});

Deno.test("a seed repeats its run of repeated submissions", async () => {
  assert.deepEqual(await runRepeats(4, 40), await runRepeats(4, 40));
});
