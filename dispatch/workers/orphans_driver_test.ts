import assert from "node:assert/strict";
import { label } from "../../actors/job/codec.ts";
import type { InstanceId } from "../../runtime/ids.ts";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { Orphans } from "./orphans_driver.ts";

Deno.test("an attempt that isn't taken over holds up other jobs for a minute in which the node could work (worker.O3)", async () => {
  const clock = new VirtualClock();
  let freed = 0;
  const system = {
    mayWork: false,
    labelCounts: () => Promise.resolve(new Map([[label.supervisor("ended" as InstanceId), 1]])),
    capacityFreed: () => void freed++,
  };
  const orphans = new Orphans({ clock, self: "own" as InstanceId, system });
  await orphans.recover(() => []);
  await clock.pass(10_000);
  system.mayWork = true;
  await clock.pass(59_000);
  assert.deepEqual([orphans.holdsBack, freed], [true, 0]);
  await clock.pass(2_000);
  assert.deepEqual([orphans.holdsBack, freed], [false, 1]);
});
