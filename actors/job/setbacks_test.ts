import assert from "node:assert/strict";
import type { Setback } from "./attempt/attempt.ts";
import { afterRecovery, withSetback } from "./setbacks.ts";
import type { JobState } from "./state.ts";
import { decodeSetbacks, encodeSetbacks } from "./stored/setbacks.ts";
import { jobIn } from "./testing/samples.ts";

const idsOf = (round: number, length: number) =>
  Array.from({ length }, (_, at) => `step:1:send [key ${round}-${at}]`);

function after(rounds: number, steps: number, kind: Setback["kind"]): JobState {
  let job = jobIn("pending");
  for (let round = 0; round < rounds; round++) {
    job = { ...job, ...withSetback(job, kind, idsOf(round, steps)) };
  }
  return job;
}

Deno.test("any number of setbacks in any number of steps take little room, and all recover", () => {
  for (const [rounds, steps] of [[1_000, 1], [300, 100], [3, 2_000]] as const) {
    const job = { ...after(rounds, steps, "postponement"), postponements: rounds };
    const stored = JSON.stringify(encodeSetbacks(job.setbacks!));
    assert.ok(stored.length < 32 * 1024, `${stored.length} characters`);
    assert.deepEqual(decodeSetbacks(JSON.parse(stored)), job.setbacks);
    assert.equal(afterRecovery(job, ["step:1:other"]).postponements, rounds);
    const all = Array.from({ length: rounds }, (_, round) => idsOf(round, steps)).flat();
    const recovered = afterRecovery(job, all);
    assert.deepEqual([recovered.postponements, recovered.setbacks], [0, undefined]);
  }
});
