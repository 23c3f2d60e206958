import assert from "node:assert/strict";
import { runSignals } from "../../sim/signals/run.ts";
import { textOfFailure } from "../../sim/verdict.ts";

const SEEDS = 30;
/** What the traces must show, so that the seeds don't pass because nothing happens. */
const DRAWN = [
  ...["completed", "failed", "cancelled"].map((state) =>
    new RegExp(`is ${state}, and leaves \\[k`)
  ),
  /is answered with \[200/,
  /is answered with \[\]/,
  /is answered with \[.*50[34]/,
  /receives .*by id/,
  /retry.* is done/,
];

Deno.test("each acknowledged signal for a key is received once and in order, on single nodes and clusters with faults", async () => {
  let unseen = DRAWN;
  for (let seed = 1; seed <= SEEDS; seed++) {
    const { lines, ...verdict } = await runSignals(seed, Infinity);
    assert.ok(verdict.failure === null, textOfFailure({ ...verdict, lines: lines.slice(-40) }));
    unseen = unseen.filter((pattern) => !lines.some((line) => pattern.test(line)));
  }
  assert.deepEqual(unseen, []);
});

Deno.test("a seed repeats its run of signals", async () => {
  assert.deepEqual(await runSignals(4, 40), await runSignals(4, 40));
});
