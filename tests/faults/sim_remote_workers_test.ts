import assert from "node:assert/strict";
import { LONG } from "../support/test_length.ts";
import { runRemoteWorkers } from "../../sim/remote_workers.ts";

const SEEDS = LONG ? 200 : 4;

Deno.test("a worker's job under concurrency 1 starts once while every node is restarted, killed and paused", async () => {
  for (let seed = 1; seed <= SEEDS; seed++) {
    assert.deepEqual(await runRemoteWorkers(seed), [], `seed ${seed}`);
  }
});
