import assert from "node:assert/strict";
import type { Clock } from "../clock.ts";
import { Nodes } from "../cluster/nodes_driver.ts";
import { actorId, type InstanceId } from "../ids.ts";
import { recordsOf, SettingsCache } from "./settings_cache_driver.ts";

Deno.test("a read that fails is repeated soon, and then at the usual pace again", async () => {
  const id = actorId("settings");
  const cache = new SettingsCache({
    ...recordsOf(() => null, () => id),
    stored: { id },
    rereadMs: { cluster: 5_000, alone: 5_000 },
  });
  const timers: [ms: number, fire: () => unknown][] = [];
  const clock = {
    monotonicMs: () => 0,
    after: (ms: number, fire: () => void) => timers.push([ms, fire]),
  };
  cache.connect({ clock: clock as unknown as Clock, nodes: new Nodes("a" as InstanceId) });
  await cache.keepRead({
    find: () => assert.fail(),
    read: () =>
      timers.length === 1 ? Promise.reject(new Error("away")) : Promise.resolve(undefined),
  });
  for (const at of [0, 1]) await timers[at]![1]();
  assert.deepEqual(timers.map(([ms]) => ms), [5_000, 500, 5_000]);
});
