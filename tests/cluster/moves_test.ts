import assert from "node:assert/strict";
import { hasRedis } from "../../tools/redis.ts";
import { moves } from "../scenarios/moves.ts";
import { LONG, PACE } from "../support/test_length.ts";

const SIZE = { rounds: LONG ? 5 : 1, ...PACE };

Deno.test(
  "a node joins and leaves, and all are restarted in turn, under load: few shards move, no attempt fails",
  { ignore: !await hasRedis() },
  async () => assert.equal((await moves(SIZE)).moved.length, 2 * SIZE.rounds),
);
