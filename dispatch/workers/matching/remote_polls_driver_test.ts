import assert from "node:assert/strict";
import type { InstanceId } from "../../../runtime/ids.ts";
import { settle, VirtualClock } from "../../../runtime/testing/virtual_clock.ts";
import type { DueJobs, Offer } from "../protocol.ts";
import { RemotePolls } from "./remote_polls_driver.ts";

const JOBS: DueJobs = { queue: "default", name: "mail" };
const AT_MOST_ONCE: DueJobs = { ...JOBS, level: 0, needsNewPoll: true };

/** A pool of the node "a". Nodes are named by letters; those in `waiting` answer that a poll follows. */
function setup(
  { others = "bcdefgh", waiting = "", hanging = "", jobs = JOBS, roam = false } = {},
) {
  const clock = new VirtualClock();
  const sent: { to: InstanceId; offer: Offer; isAsked: boolean }[] = [];
  let matches = 0;
  const remote = new RemotePolls(jobs, {
    clock,
    self: "a" as InstanceId,
    peers: { all: () => [...others] as InstanceId[] },
    doWorkersRoam: () => roam,
    offers: {
      ask(to, offer) {
        sent.push({ to, offer, isAsked: true });
        return new Promise((answer) => hanging.includes(to) || answer(waiting.includes(to)));
      },
      tell: (to, offer) => void sent.push({ to, offer, isAsked: false }),
    },
    matchAgain: () => void matches++,
  });
  /** A match has left so many jobs. Resolves with the nodes that hear of them. */
  const offer = async (count = 1, { isScarce = false } = {}) => {
    const before = sent.length;
    remote.offer(() => jobs, { count, isScarce });
    await settle();
    return sent.slice(before).map(({ to }) => to).join("");
  };
  const polled = (node: string, { isRefused = false } = {}) =>
    remote.polled(node as InstanceId, { isRefused });
  return { clock, remote, sent, offer, polled, matches: () => matches };
}

Deno.test("a job is offered to one node, and to twice as many each time that it is left", async () => {
  const { remote, offer, matches } = setup();
  assert.deepEqual([await offer(), matches(), remote.mayExist], ["b", 1, true]);
  assert.deepEqual([await offer(), await offer(), await offer()], ["cd", "efgh", ""]);
  assert.equal(remote.mayExist, false);
});

Deno.test("jobs are offered to as many nodes as they need", async () => {
  const { sent, offer } = setup({ waiting: "bcde" });
  assert.deepEqual([await offer(9), await offer(9), await offer(13)], ["bcd", "", "e"]);
  assert.deepEqual(sent.map(({ offer }) => offer.polls), [4, 4, 4, 4]);
});

Deno.test("the next job goes first to the node that had a poll", async () => {
  const { clock, remote, offer, polled } = setup({ others: "bcd", waiting: "d" });
  assert.deepEqual([await offer(), await offer()], ["b", "cd"]);
  polled("d");
  remote.satisfied();
  clock.advance(2_000);
  assert.equal(await offer(), "d");
});

Deno.test("a repeated offer to all nodes needs answers only if other jobs may wait for them", async () => {
  for (const isScarce of [false, true]) {
    const { remote, sent, offer } = setup({ others: "b", waiting: "b" });
    await offer(1, { isScarce });
    remote.polled(sent[0]!.to, { isRefused: false });
    await offer(1, { isScarce });
    assert.deepEqual(sent.map(({ isAsked }) => isAsked), [true, isScarce]);
    assert.equal(remote.mayExist, isScarce);
  }
});

Deno.test("a backlog's offers are repeated slowly, and before they end (worker.OF2)", async () => {
  const { clock, sent, offer } = setup({ others: "bcdefghijklmnopqrstuvwxyz" });
  const untilMs = new Map<InstanceId, number>();
  let count = 0;
  for (let nowMs = 0; nowMs < 60_000; nowMs += 1_000) {
    assert.ok(untilMs.values().every((ms) => ms >= nowMs));
    count += (await offer(1_000)).length;
    for (const { to, offer } of sent.splice(0)) untilMs.set(to, nowMs + offer.validForMs!);
    clock.advance(1_000);
  }
  assert.equal(untilMs.size, 25);
  assert.ok(count < 5 * 60, `${count} offers in a minute`);
});

Deno.test("a take brings a new offer at once, unless it was refused (worker.OF2)", async () => {
  const { clock, offer, polled } = setup();
  await offer(1_000);
  polled("c");
  polled("d", { isRefused: true });
  assert.equal(await offer(1_000), "c");
  clock.advance(500);
  assert.equal(await offer(1_000), "d");
});

Deno.test("a poll that doesn't come holds up a job only for a moment (worker.OF3)", async () => {
  for (const fault of [{ hanging: "b" }, { waiting: "b" }]) {
    const { clock, offer, matches } = setup(fault);
    await offer();
    clock.advance(99);
    assert.deepEqual([matches(), await offer()], [0, ""]);
    clock.advance(1);
    assert.deepEqual([matches(), await offer()], [1, "cd"]);
  }
});

Deno.test("twice as many polls are ended each time that no new one comes (worker.P3)", async () => {
  const { clock, sent, offer, polled } = setup({ others: "", waiting: "a", jobs: AT_MOST_ONCE });
  for (let round = 0; round < 3; round++) {
    assert.equal(await offer(), "a");
    clock.advance(100);
  }
  polled("a");
  await offer();
  assert.deepEqual(sent.map(({ offer }) => offer.polls), [1, 2, 4, 1]);
});

Deno.test("a new poll is expected from any node only if workers roam (worker.P3)", async () => {
  for (const [roam, nodes, timers] of [[false, "a", 1], [true, "abc", 0]] as const) {
    const { clock, offer, polled } = setup({
      others: "bc",
      waiting: "a",
      jobs: AT_MOST_ONCE,
      roam,
    });
    assert.equal(await offer(), nodes);
    polled("c");
    assert.equal(clock.timers, timers);
  }
});
