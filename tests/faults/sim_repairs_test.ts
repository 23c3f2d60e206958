import assert from "node:assert/strict";
import { runRepairs } from "../../sim/repairs/run.ts";
import { textOfFailure } from "../../sim/verdict.ts";

const SEEDS = 40;
/** What the traces must show, so that the seeds don't pass because nothing happens. */
const DRAWN = [
  /stays done$/,
  /under key 1 is undone/,
  /refuses: .* has gone on without it/,
  /operator: retries .*"fromStep"/,
  /operator: retries .*"resumeFlow"/,
  /refuses: .*notify", which may be a compensation/,
  /refuses: .*cancel", which may be a compensation/,
  /is held/,
  /operator: completes .*: 200/,
  /operator: completes .*: 409/,
  /beside a crash/,
];

Deno.test("repairs repeat no effect and finish the work, on single nodes and clusters with faults", async () => {
  let unseen = DRAWN;
  for (let seed = 1; seed <= SEEDS; seed++) {
    const { lines, ...verdict } = await runRepairs(seed, Infinity);
    assert.ok(verdict.failure === null, textOfFailure({ ...verdict, lines: lines.slice(-40) }));
    unseen = unseen.filter((pattern) => !lines.some((line) => pattern.test(line)));
  }
  assert.deepEqual(unseen, []);
});

Deno.test("a seed repeats its run of repairs", async () => {
  for (const seed of [3, 4]) {
    assert.deepEqual(await runRepairs(seed, 40), await runRepairs(seed, 40));
  }
});
