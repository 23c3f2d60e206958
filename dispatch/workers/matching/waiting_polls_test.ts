import assert from "node:assert/strict";
import type { WorkerInfo } from "../protocol.ts";
import type { Fleet } from "../worker_pools.ts";
import { WaitingPolls } from "./waiting_polls.ts";

function fleetOf(id: string, number: number): Fleet {
  return { id, number, signature: id, worker: { id } as WorkerInfo, slots: 1 };
}

Deno.test("the polls of several fleets are served in the order in which they began to wait", () => {
  const [red, blue, other] = [fleetOf("red", 1), fleetOf("blue", 2), fleetOf("other", 3)];
  const polls = new WaitingPolls<{ worker: WorkerInfo; arrival: number }>();
  for (const [arrival, fleet] of [blue, red, other, red, blue].entries()) {
    polls.add({ worker: fleet.worker, arrival }, fleet);
  }
  for (const fleets of [[red, blue], [blue, red]]) {
    assert.deepEqual(Array.from(polls.ofFleets(fleets), ({ arrival }) => arrival), [0, 1, 3, 4]);
  }
});
