import assert from "node:assert/strict";
import type { InstanceId } from "../../runtime/ids.ts";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { Polls } from "./polls_driver.ts";
import type { HandedAttempt, Offer, WorkerInfo } from "./protocol.ts";

const worker = {
  id: "w1",
  key: { name: "app", namespaces: null },
  handlers: [{ name: "mail" }],
} as unknown as WorkerInfo;
const fleet = { id: "f", number: 1, signature: "", worker, slots: 1 };

/** Tells whether a poll waits after a take that brought nothing. */
async function waitsAfter(duringTake: (polls: Polls) => void): Promise<boolean> {
  const answer = Promise.withResolvers<HandedAttempt[]>();
  const polls = new Polls({
    clock: new VirtualClock(),
    self: "a" as InstanceId,
    take: () => answer.promise,
    abandon: () => {},
    lost: () => {},
    reservations: { holderOf: () => undefined, withholds: () => false },
    isPeer: () => true,
    fleetOf: () => fleet,
    match: () => false,
  });
  polls.open({ worker, number: 5, free: 1, waits: true });
  assert.ok(polls.offered({ queue: "default", name: "mail" } as Offer, "b" as InstanceId));
  duringTake(polls);
  answer.resolve([]);
  await answer.promise;
  return [...polls.waitingIn([fleet])].length > 0;
}

Deno.test("a poll that is ended during a take doesn't wait again", async () => {
  assert.equal(await waitsAfter((polls) => polls.finished("w1", 5)), false);
  assert.equal(await waitsAfter((polls) => polls.endAll()), false);
  assert.equal(await waitsAfter((polls) => polls.finished("w1", 4)), true);
  assert.equal(await waitsAfter((polls) => polls.finished("w2", 5)), true);
});
