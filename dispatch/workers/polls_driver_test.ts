import assert from "node:assert/strict";
import type { InstanceId } from "../../runtime/ids.ts";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { POLLS_MAX } from "./limits.ts";
import { Polls } from "./polls_driver.ts";
import type { HandedAttempt, Offer, WorkerInfo } from "./protocol.ts";

const worker = {
  id: "w1",
  key: { name: "app", namespaces: null },
  handlers: [{ name: "mail" }],
} as unknown as WorkerInfo;
const fleet = { id: "f", number: 1, signature: "", worker, slots: 1 };

const offer: Offer = { queue: "default", name: "mail" };

/** A poll waits at the node `a`. */
function setup() {
  const lost: string[] = [];
  const answer = Promise.withResolvers<HandedAttempt[]>();
  const polls = new Polls({
    clock: new VirtualClock(),
    self: "a" as InstanceId,
    take: () => answer.promise,
    abandon: () => {},
    lost: ({ from }) => void lost.push(from),
    reservations: { holderOf: () => undefined, withholds: () => false },
    isPeer: () => true,
    fleetOf: () => fleet,
    match: () => false,
  });
  return { polls, answer, lost, open: polls.open({ worker, number: 5, free: 1, waits: true }) };
}

/** Tells whether a poll waits after a take that brought nothing. */
async function waitsAfter(duringTake: (polls: Polls) => void): Promise<boolean> {
  const { polls, answer } = setup();
  assert.ok(polls.offered(offer, "b" as InstanceId));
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

Deno.test("a contested offer is answered when it is known whether a taking poll stays free", async () => {
  for (const attempts of [[], [{} as HandedAttempt]]) {
    const { polls, answer } = setup();
    polls.offered(offer, "b" as InstanceId);
    assert.equal(polls.offered(offer, "c" as InstanceId), false);
    const follows = polls.offered({ ...offer, isContested: true }, "c" as InstanceId);
    answer.resolve(attempts);
    assert.equal(await follows, attempts.length === 0);
  }
});

Deno.test("an abandoned take from this node is noted for the next supervisor (dispatch.SB3)", () => {
  const { polls, answer, lost, open } = setup();
  const poll = [...polls.waitingIn([fleet])][0]!;
  polls.takes(
    poll,
    { from: "a" as InstanceId, request: polls.requestOf(poll) },
    answer.promise,
  );
  open.abandon();
  assert.deepEqual(lost, ["a"]);
});

Deno.test("a contested offer doesn't wait for a slow take once another poll is free", async () => {
  const { polls, answer } = setup();
  const slow = [...polls.waitingIn([fleet])][0]!;
  const take = { from: "d" as InstanceId, request: polls.requestOf(slow) };
  polls.takes(slow, take, new Promise(() => {}));
  polls.open({ worker: { ...worker, id: "w2" }, number: 1, free: 1, waits: true });
  polls.offered(offer, "b" as InstanceId);
  const follows = polls.offered({ ...offer, isContested: true }, "c" as InstanceId);
  answer.resolve([]);
  assert.equal(await follows, true);
});

Deno.test("a poll that is answered and then abandoned makes room for only one other", () => {
  const { polls, open } = setup();
  const another = () => polls.open({ worker, number: 6, free: 1, waits: true });
  for (let count = 1; count < POLLS_MAX; count++) another();
  assert.equal(polls.hasRoom(worker), false);
  open.stopWaiting();
  open.abandon();
  assert.equal(polls.hasRoom(worker), true);
  another();
  assert.equal(polls.hasRoom(worker), false);
});
