import assert from "node:assert/strict";
import { runPlaces } from "../../sim/places/run.ts";
import { textOfFailure } from "../../sim/verdict.ts";

const SEEDS = 12;
/** Undos, items, the later jobs of both kinds of flows, keys and priorities must occur. */
const DRAWN = [/-u\d+ /, /[0-9a-f]-\d+ /, /\/k1 /, /^w\d+w-1 /, /job\/a\/x/, /priority 5/];

Deno.test("started work goes first, and holds back other work only within its bound", async () => {
  let unseen = DRAWN;
  for (let seed = 1; seed <= SEEDS; seed++) {
    const { lines, ...verdict } = await runPlaces(seed, Infinity);
    assert.ok(verdict.failure === null, textOfFailure({ ...verdict, lines: lines.slice(-40) }));
    unseen = unseen.filter((pattern) => !lines.some((line) => pattern.test(line)));
  }
  assert.deepEqual(unseen, []);
});

Deno.test("a seed repeats its run of places", async () => {
  assert.deepEqual(await runPlaces(3, 0), await runPlaces(3, 0));
});
