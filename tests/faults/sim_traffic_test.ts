import assert from "node:assert/strict";
import { runTraffic } from "../../sim/fleet/traffic.ts";
import { LONG } from "../support/test_length.ts";

for (const isSpread of LONG ? [false, true] : [false]) {
  for (const [workers, load] of [["busy", 1], ["half idle", 0.5]] as const) {
    const name = `${workers} workers${isSpread ? " behind a balancer" : ""}`;
    Deno.test(`one of 50 nodes gets at most twice the messages of one of 5: ${name}`, async () => {
      const few = await runTraffic({ nodes: 5, load, isSpread });
      const many = await runTraffic({ nodes: 50, load, isSpread });
      assert.deepEqual([...few.failures, ...many.failures], []);
      assert.ok(many.jobs >= 0.95 * few.jobs, `${many.jobs} jobs against ${few.jobs}`);
      assert.ok(many.messages <= 2 * few.messages, `${many.messages} against ${few.messages}`);
    });
  }
}
