import assert from "node:assert/strict";
import { KeyNode, PoolNode, QueueNode } from "./turn_order.ts";

Deno.test("the actors of a blocked key don't count as ready until it is free again", () => {
  const pool = new PoolNode("mail");
  const queue = new QueueNode("job/a", pool, 1);
  const key = new KeyNode("job/a/k", queue, 1);
  key.size = 3;
  const readiness = [false, true, false].map((isBlocked) => {
    key.isBlocked = isBlocked;
    key.settle();
    return [queue.isReady, pool.size];
  });
  assert.deepEqual(readiness, [[true, 3], [false, 0], [true, 3]]);
});
