import assert from "node:assert/strict";
import { actorId } from "../runtime/ids.ts";
import type { DueEntry } from "../runtime/snapshot.ts";
import { settle } from "../runtime/testing/virtual_clock.ts";
import { ENTRY, HERE, ID, KEY, orderOf, PEER, setup } from "./testing/dispatch_fixture.ts";

const due = (id: string): DueEntry => ({ ...ENTRY, id: actorId(id) });
const PLACE = { node: PEER.name, boot: PEER.boot };

Deno.test("a reservation ends once with its wake-up, which pumps (dispatch.D1, dispatch.Q2)", () => {
  const { dispatcher, match, events, slots } = setup();
  assert.equal(match([ENTRY]), 1);
  dispatcher.wakeEnded(ENTRY);
  dispatcher.wakeEnded(ENTRY);
  assert.deepEqual([events, slots.taken], [["pump"], 0]);
});

Deno.test("a start turns the reservation into a run; the wake-up's end frees nothing then (dispatch.D1)", () => {
  const { slots, events, run } = setup();
  run();
  assert.deepEqual([slots.running, slots.taken, events], [1, 1, ["run t1"]]);
});

Deno.test("a start without a reservation is given back as never begun (dispatch.D1)", () => {
  const { perform, events, sent } = setup();
  perform({ kind: "run", boot: HERE, order: orderOf(), repeated: false });
  const message = sent[0]?.message;
  assert.ok(message?.kind === "ended" && message.outcome.kind === "interrupted");
  assert.deepEqual([message.outcome.begun, events], [false, []]);
});

Deno.test("an abort reaches the executor, and the changes of a batch are published together", () => {
  const { dispatcher, events, perform, job, run } = setup();
  run();
  perform({ kind: "changed", before: job, after: job });
  perform({ kind: "abort", boot: HERE, key: KEY, reason: "cancelled" });
  perform({ kind: "changed", before: job, after: { ...job, state: "failed" } });
  dispatcher.publish();
  dispatcher.publish();
  assert.deepEqual(events, ["run t1", "abort t1 cancelled", "running,failed"]);
});

Deno.test("effects on an attempt that runs on another node are sent there", () => {
  const { events, perform } = setup({ isInCluster: true });
  perform({ kind: "abort", boot: PEER.boot, key: KEY, reason: "cancelled" });
  perform({ kind: "confirm", boot: PEER.boot, key: KEY });
  assert.deepEqual(events, ["attempt/abort at b1", "attempt/confirm at b1"]);
});

Deno.test("a job gets a slot of another node only when this one is full", () => {
  const { dispatcher, match, peers } = setup({ isInCluster: true });
  peers.push(PEER);
  const [one, two, three, four] = [due("1"), due("2"), due("3"), due("4")];
  assert.equal(match([one, two, three, four]), 3, "then no node has room");
  assert.deepEqual(dispatcher.startOf(two.id), { kind: "start", lane: ENTRY.lane });
  assert.deepEqual(dispatcher.startOf(three.id)?.executor, PLACE);
  dispatcher.wakeEnded(three);
  assert.equal(dispatcher.startOf(three.id), undefined);
});

Deno.test("a handler that no free node has doesn't say that there is no slot for any job", () => {
  const { dispatcher, match, peers } = setup({ isInCluster: true });
  peers.push(PEER);
  match([due("1"), due("2")]);
  assert.equal(match([{ ...due("3"), lane: "job/default%40noop" }, ENTRY]), 1);
  assert.deepEqual(dispatcher.startOf(ID)?.executor, PLACE);
});

Deno.test("no job of a queue with a limit of its own goes to another node without an offer", () => {
  const { match, peers, slots } = setup({ isInCluster: true });
  peers.push(PEER);
  slots.limit(ENTRY.lane, { paused: false, concurrency: 9 });
  match([due("1"), due("2")]);
  assert.equal(match([ENTRY]), 0);
});

Deno.test("a full node passes on no job of a paused queue (dispatch.Q3)", () => {
  const { match, peers, slots } = setup({ isInCluster: true });
  match([due("1"), due("2")]);
  peers.push(PEER);
  slots.limit(ENTRY.lane, { paused: true, concurrency: null });
  assert.equal(match([ENTRY]), 0);
});

Deno.test("at-most-once jobs that wait for a sandbox say so, and hold up no others of their handler", () => {
  const { dispatcher, match } = setup();
  dispatcher.here.sandboxes.join({
    claim: () => true,
    expect: () => {},
    recall: () => {},
    release: () => {},
    shortageOf: ({ exclusive }) => exclusive ? "all are in use" : null,
  });
  const once = { ...due("once"), lane: "job/default%40noop%2Bonce" };
  assert.equal(match([once, { ...ENTRY, lane: "job/default%40noop" }]), 1);
  assert.equal(dispatcher.startOf(once.id), undefined);
  assert.deepEqual(dispatcher.causeOf(once.lane), { kind: "shortage", shortage: "all are in use" });
});

Deno.test("after another node has refused its attempt, a job may start again at once (dispatch.X6)", async () => {
  const { match, perform, events, slots, peers, sent } = setup({ isInCluster: true });
  peers.push(PEER);
  match([due("1"), due("2")]);
  match([ENTRY]);
  perform({ kind: "run", boot: PEER.boot, order: orderOf(), repeated: false });
  assert.deepEqual([events, slots.running], [["attempt/run at b1"], 0]);
  await settle();
  const message = sent[0]?.message;
  assert.ok(message?.kind === "ended" && message.outcome.kind === "interrupted");
  assert.equal(message.outcome.begun, false);
});

Deno.test("another node's attempt runs once, and is refused without room (dispatch.X6)", () => {
  const { fromPeer, events, slots } = setup({ isInCluster: true });
  const accepts = (token: string) =>
    fromPeer("attempt/run", { order: orderOf(token), lane: "job/x", repeated: false });
  assert.deepEqual(["t1", "t1", "t2", "t3"].map(accepts), [true, true, true, false]);
  assert.deepEqual([events, slots.running], [["run t1", "run t2"], 2]);
});

Deno.test("an attempt that was given back doesn't run when its order comes late (dispatch.X4)", () => {
  for (const newOwner of ["another node", "this node"]) {
    const { fromPeer, perform, events, sent } = setup({ isInCluster: true });
    if (newOwner === "this node") perform({ kind: "confirm", boot: HERE, key: KEY });
    else fromPeer("attempt/confirm", KEY);
    fromPeer("attempt/run", { order: orderOf(KEY.token), lane: "job/x", repeated: false });
    assert.deepEqual([events, sent.map(({ message }) => message.kind)], [[], ["ended"]], newOwner);
  }
});

Deno.test("nor does it run when this node's own commit is answered late, and its slot is freed (dispatch.X4)", () => {
  const { perform, run, events, sent, slots } = setup();
  perform({ kind: "confirm", boot: HERE, key: KEY });
  run();
  assert.deepEqual([events, sent.map(({ message }) => message.kind)], [["pump"], ["ended"]]);
  assert.equal(slots.taken, 0);
});

Deno.test("an at-most-once attempt whose acknowledged end was not kept is lost, not unbegun (dispatch.X4)", () => {
  const { fromPeer, attempts, answer } = setup({ isInCluster: true });
  const order = { ...orderOf(), exclusive: true };
  fromPeer("attempt/run", { order, lane: "job/x", repeated: false });
  attempts.ended(KEY, { kind: "ok", result: "1" });
  answer({ kind: "handled" });
  fromPeer("attempt/confirm", KEY);
  const message = answer({ kind: "handled" });
  assert.equal(message.kind === "ended" && message.outcome.kind, "lost");
});

Deno.test("an offered job takes the slot that was reserved for it, or gives it back (dispatch.HL1)", async () => {
  for (const starts of [true, false]) {
    const { dispatcher, match, fromPeer, slots } = setup({ isInCluster: true });
    const guest = { ...ENTRY, lane: "job/default%40noop" };
    const answer = fromPeer("attempt/offer", guest);
    assert.equal(match([guest, { ...guest, id: actorId("own") }]), 2);
    const decided = dispatcher.beforeWake(guest);
    assert.equal(await answer, "reserved");
    const dispatch = { order: orderOf(), lane: ENTRY.lane, repeated: false };
    if (starts) assert.equal(fromPeer("attempt/run", dispatch), true);
    fromPeer("attempt/release", ID);
    assert.equal(await decided, "drop");
    dispatcher.wakeEnded(guest);
    assert.deepEqual([slots.running, slots.taken], starts ? [1, 2] : [0, 1]);
  }
});

Deno.test("a queue that is at its limit here still offers jobs whose handler only another node has (dispatch.HL1)", () => {
  const { dispatcher, match, fromPeer, peers, slots } = setup({ isInCluster: true });
  dispatcher.here.join({ run() {}, abort() {}, knows: (name) => name !== "added" });
  peers.push(PEER);
  fromPeer("handlers/names", { version: 1, value: { added: true } });
  slots.limit(ENTRY.lane, { paused: false, concurrency: 1 });
  const added = { ...due("added"), lane: "job/default%40added" };
  assert.equal(match([due("a"), due("b"), added]), 2);
  assert.deepEqual(dispatcher.startOf(added.id)?.executor, PLACE);
});
