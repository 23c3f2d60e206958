import assert from "node:assert/strict";
import { runStreams } from "../../sim/streams/run.ts";
import { textOfFailure } from "../../sim/verdict.ts";

const SEEDS = 15;
/** What the traces must show, so that the seeds don't pass because nothing happens. */
const DRAWN = [
  /chunk .*\w\.\w+ \[key \d+\]/,
  /discard \{"step":"/,
  /discard \{"step":null/,
  /retry \{\} is done/,
  /retry \{"fromStep".* is done/,
  /retry \{"fromStart".* is done/,
  /asks after \d.*: 200/,
  ...["completed", "failed", "cancelled"].map((state) => new RegExp(`end \\{"state":"${state}"`)),
];

Deno.test("readers end with the chunks of the stored tries, on single nodes and clusters with faults", async () => {
  let unseen = DRAWN;
  for (let seed = 1; seed <= SEEDS; seed++) {
    const { lines, ...verdict } = await runStreams(seed, Infinity);
    assert.ok(verdict.failure === null, textOfFailure({ ...verdict, lines: lines.slice(-40) }));
    unseen = unseen.filter((pattern) => !lines.some((line) => pattern.test(line)));
  }
  assert.deepEqual(unseen, []);
});

Deno.test("a seed repeats its run of streams", async () => {
  assert.deepEqual(await runStreams(4, 40), await runStreams(4, 40));
});
