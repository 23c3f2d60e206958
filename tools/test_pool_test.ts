import assert from "node:assert/strict";
import { eventLoopTurn } from "../sim/world/virtual_time.ts";
import { runInPool } from "./test_pool.ts";

Deno.test("runInPool() begins each task in its turn, when its share of the cores is free", async () => {
  const ends: (() => void)[] = [];
  const tasks = [1, 1 / 3, 1 / 3, 1 / 3, 2 / 3, 1 / 3].map((cores) => ({ cores }));
  const all = runInPool(tasks, 2, () => new Promise((end) => ends.push(end)));
  const begun = [ends.length];
  for (const at of [1, 2, 0, 3, 4, 5]) {
    ends[at]!();
    await eventLoopTurn();
    begun.push(ends.length);
  }
  await all;
  assert.deepEqual(begun, [4, 4, 5, 6, 6, 6, 6]);
});

Deno.test("runInPool() runs nothing beside a task that needs the whole machine", async () => {
  const tasks = [1, Infinity, 1, Infinity].map((cores, id) => ({ cores, id }));
  const events: string[] = [];
  await runInPool(tasks, 2, async ({ id }) => {
    events.push(`+${id}`);
    await eventLoopTurn();
    events.push(`-${id}`);
  });
  assert.equal(events.join(" "), "+1 -1 +3 -3 +0 +2 -0 -2");
});
