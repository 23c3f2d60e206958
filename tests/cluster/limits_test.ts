import assert from "node:assert/strict";
import { concurrency, rates } from "../scenarios/limits.ts";
import { clusterSuite } from "../support/suite.ts";
import { LONG, NODE_NAMES } from "../support/test_length.ts";

const SIZE = LONG ? { kills: 5, jobs: 8_000 } : { kills: 1, jobs: 500, jobMs: 400 };

clusterSuite(
  "three nodes enforce the limits of queues",
  { names: NODE_NAMES, inline: ["ledger"] },
  {
    "together they never start jobs faster than their rate": async (rig) => {
      const seen = await (LONG ? rates(rig, 60) : rates(rig, 3, 15));
      assert.deepEqual(seen.map(({ per }) => per), ["second", "minute"]);
    },
    "ten of a key run at once, never more, and ten again after a kill -9": async (rig) => {
      assert.equal((await concurrency(rig, SIZE)).length, SIZE.kills);
    },
  },
);
