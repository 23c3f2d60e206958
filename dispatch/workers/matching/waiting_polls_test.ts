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

Deno.test("polls that leave during a loop are left out, however many they are", () => {
  const fleet = fleetOf("red", 1);
  const polls = new WaitingPolls<{ worker: WorkerInfo; arrival: number }>();
  const all = Array.from({ length: 1_000 }, (_, arrival) => ({ worker: fleet.worker, arrival }));
  for (const poll of all) polls.add(poll, fleet);
  const served: number[] = [];
  for (const { arrival } of polls.ofFleets([fleet])) {
    served.push(arrival);
    if (arrival === 0) all.slice(1, -2).forEach((poll) => polls.delete(poll));
    if (arrival === 998) polls.delete(all[999]!);
  }
  assert.deepEqual(served, [0, 998]);
  assert.deepEqual(polls.ofWorker("red"), [all[0], all[998]]);
});
