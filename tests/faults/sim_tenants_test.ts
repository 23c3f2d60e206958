import assert from "node:assert/strict";
import { runTenants } from "../../sim/tenants/run.ts";
import { textOfFailure } from "../../sim/verdict.ts";

const SEEDS = 20;
/** What the traces must show, so that the seeds don't pass because nothing happens. */
const DRAWN = [
  /has reached its concurrency of 1 /,
  /has reached its concurrency of 3 in 3 queue/,
  /has reached its rate/,
  /has the limits {"concurrency":null,"rate":null}/,
  /~call.* works in .*, remote/,
  /crash for/,
];

Deno.test("tenants reach their limits over all queues and never exceed them, on single nodes and clusters with faults", async () => {
  let unseen = DRAWN;
  for (let seed = 1; seed <= SEEDS; seed++) {
    const { lines, ...verdict } = await runTenants(seed, Infinity);
    assert.ok(verdict.failure === null, textOfFailure({ ...verdict, lines: lines.slice(-40) }));
    unseen = unseen.filter((pattern) => !lines.some((line) => pattern.test(line)));
  }
  assert.deepEqual(unseen, []);
});
