import assert from "node:assert/strict";
import { hasRedis } from "../../tools/redis.ts";
import { failover } from "../scenarios/failover.ts";
import { LONG } from "../support/test_length.ts";

const SIZE = LONG
  ? { kills: 20, backlog: 36_000, backlogJobMs: 250, doomed: 100 }
  : { kills: 1, backlog: 150, backlogJobMs: 600, doomed: 30, sparse: true };

Deno.test(
  `a node killed ${SIZE.kills} times with ${SIZE.doomed} running jobs and its share of ${SIZE.backlog} pending ones`,
  { ignore: !await hasRedis() },
  async () => {
    const { restartsMs, othersLagsMs } = await failover(SIZE);
    assert.equal(restartsMs.length, SIZE.kills);
    assert.ok(othersLagsMs.every(Number.isFinite));
  },
);
