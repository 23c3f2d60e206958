import assert from "node:assert/strict";
import type { MessageOutcome } from "../actor/envelope.ts";
import type { MessagePriority } from "../actor/mailbox.ts";
import { actorId, shardOf } from "../ids.ts";
import { ACTORS_ACTIVE_MAX, MAILBOX_USER_MAX, QUARANTINE_MS } from "../limits.ts";
import { ShardOwnership } from "../shards/shard_ownership_driver.ts";
import { DeadLetters } from "../supervision/dead_letters.ts";
import {
  counter,
  counterDraft,
  type CounterMessage,
  type CounterState,
} from "../testing/counter.ts";
import { settle, VirtualClock } from "../testing/virtual_clock.ts";
import { claimantOf, ControlledStore, shardsOf } from "../testing/controlled_store.ts";
import { Directory } from "./directory.ts";
import { groupCommitOn, PLAIN_OWNERSHIP } from "../testing/wiring.ts";

const SHARDS = 4;

async function setup() {
  const clock = new VirtualClock();
  const wire = new ControlledStore(clock, { shards: SHARDS });
  const effects: string[] = [];
  const contexts: string[] = [];
  const deadLetters = new DeadLetters(() => {});
  const ownership = new ShardOwnership({
    ...PLAIN_OWNERSHIP,
    clock,
    store: wire.store,
    claimant: claimantOf("a1"),
    shards: shardsOf(SHARDS),
    gained: () => {},
    lost: (shards) => directory.drop(shards),
    health: () => {},
  });
  const directory: Directory = new Directory({
    clock,
    store: wire.store,
    commits: groupCommitOn(wire.store),
    claimant: claimantOf("a1"),
    ownership,
    deadLetters,
    unreadable: { setAside: () => Promise.resolve(false), assertReadable: () => {} },
    chance: () => 0.25,
    isAlive: () => false,
    nextInLane: () => [],
    gaveWay: () => {},
    propose: () => () => {},
    decided: (members, writes) => directory.rounds.commit(members, writes),
    moved: () => {},
    crashed: () => {},
  });
  const spying: typeof counter = {
    ...counter,
    receive: (state, message, context) => {
      contexts.push(`${context.node} ${context.boot} ${context.unique} ${context.chance}`);
      return counter.receive(state, message, context);
    },
  };
  directory.register(spying, (effect, { id }) => void effects.push(`${id} ${effect}`));
  const create = (id: string, state: Partial<CounterState> = {}) => {
    const draft = counterDraft(id, state);
    const shard = shardOf(draft.id, SHARDS);
    return wire.truth.apply([{ kind: "insert", draft: { ...draft, shard } }]);
  };
  const ends: string[] = [];
  const send = (
    id: string,
    message: CounterMessage,
    lane: MessagePriority = "user",
    kind = "counter",
  ) =>
    directory.deliver({ kind, id: actorId(id), shard: shardOf(actorId(id), SHARDS) }, {
      lane,
      message,
      crashes: 0,
      settle: (end: MessageOutcome<unknown>) => void ends.push(`${id} ${end.kind}`),
    });
  ownership.start();
  await settle();
  return { clock, wire, directory, ownership, deadLetters, effects, contexts, create, ends, send };
}

const GET: CounterMessage = { kind: "get" };
const ADD: CounterMessage = { kind: "add", by: 1 };

Deno.test("deliver() activates an actor once, however many messages it gets (system.Y1)", async () => {
  const { directory, create, send, ends, wire } = await setup();
  await create("c");
  send("c", ADD);
  send("c", ADD);
  assert.equal(directory.size, 1);
  assert.ok(directory.has(actorId("c")));
  await settle();
  assert.deepEqual(ends, ["c handled", "c handled"]);
  assert.equal(wire.calls.filter((op) => op === "load").length, 1);
  assert.equal(directory.size, 0);
});

Deno.test("the messages of one turn share a commit, in which a crash or a conflict harms no other (system.R1, system.R2)", async () => {
  const { create, send, ends, effects, wire, directory } = await setup();
  const ids = ["a", "crashes", "b", "deleted", "c"];
  for (const id of ids) await create(id, { resident: true });
  for (const id of ids) send(id, GET);
  await settle();
  const [deleted] = await wire.truth.load([actorId("deleted")]);
  const { id, shard, head, index } = deleted!;
  const write = { kind: "transition", id, shard, head, epoch: 1, expectedVersion: 1 } as const;
  await wire.truth.apply([{ ...write, index: { ...index, expireAtMs: 0 } }]);
  assert.equal(await wire.truth.sweep({ nowMs: 0, limit: 1 }), 1);
  ends.length = wire.calls.length = 0;
  directory.register({ ...counter, kind: "other" }, () => {}, () => ends.push(`after ${effects}`));
  for (const id of ids) {
    send(id, id === "crashes" ? { kind: "crash" } : { kind: "add", by: 1, effects: ["rang"] });
  }
  await settle();
  assert.equal(wire.calls.filter((op) => op === "apply").length, 1);
  assert.deepEqual(ends, [
    ...["after a rang,b rang,c rang", "a handled", "b handled", "c handled"],
    "deleted missing",
  ]);
});

Deno.test("a node that is leaving doesn't take an actor whose write has an unknown outcome for missing (system.C3)", async () => {
  for (const lane of ["user", "system"] as const) {
    const { create, send, ends, wire, ownership, clock } = await setup();
    await create("c");
    wire.next("apply", { fault: "timeout-after", replyDelayMs: 10 });
    send("c", ADD, lane);
    await clock.pass(1);
    // A renewal that is under way keeps the shards with this node for the moment.
    wire.always(({ op }) => op === "apply" ? {} : { delayMs: 100 });
    ownership.renewSoon();
    await clock.pass(1);
    const stopped = ownership.stop();
    await clock.pass(1_000);
    await stopped;
    assert.deepEqual(ends, ["c unknown"]);
  }
});

Deno.test("a batch is answered although what follows its effects throws (system.C1)", async () => {
  const { create, send, ends, directory } = await setup();
  directory.register({ ...counter, kind: "other" }, () => {}, () => assert.fail("broken"));
  await Promise.all([create("a"), create("b")]);
  for (const id of ["a", "b"]) send(id, ADD);
  await settle();
  assert.deepEqual([ends, directory.size], [["a handled", "b handled"], 0]);
});

Deno.test("a shard that is lost or retires before the round leaves no message without an outcome (system.C1, system.Y2)", async () => {
  for (const leave of ["drop", "retire"] as const) {
    const { create, send, ends, effects, directory } = await setup();
    await create("a", { resident: true });
    send("a", GET);
    await settle();
    send("a", { kind: "add", by: 1, effects: ["rang"] });
    await directory[leave](shardsOf(SHARDS));
    await settle();
    assert.deepEqual([ends, effects, directory.size], [["a handled", "a busy"], [], 0]);
  }
});

Deno.test("deliver() gives every message a unique text and the node that handles it (actor.B3)", async () => {
  const { create, send, contexts } = await setup();
  await create("c");
  send("c", GET);
  send("c", GET);
  await settle();
  assert.deepEqual(contexts, ["a a1 a1.1 0.25", "a a1 a1.2 0.25"]);
});

Deno.test("deliver() is busy for an unregistered kind and a shard of another node (system.Y2)", async () => {
  const { send, ends, ownership, directory } = await setup();
  send("c", GET, "user", "stranger");
  await ownership.close();
  send("c", GET);
  assert.deepEqual(ends, ["c busy", "c busy"]);
  assert.equal(directory.size, 0);
});

Deno.test("deliver() gives no actor a message for one of another kind", async () => {
  const { directory, create, send, ends } = await setup();
  directory.register({ ...counter, kind: "another" }, () => {});
  await create("c");
  send("c", ADD);
  send("c", ADD, "user", "another");
  await settle();
  send("c", ADD, "user", "another");
  await settle();
  assert.deepEqual(ends, ["c busy", "c handled", "c missing"]);
  assert.equal(directory.size, 0);
});

Deno.test("deliver() is busy beyond a mailbox's bound, for users only (actor.M3)", async () => {
  const { create, send, ends } = await setup();
  await create("c");
  for (let at = 0; at < MAILBOX_USER_MAX + 1; at++) send("c", GET);
  assert.deepEqual(ends, ["c busy"]);
  send("c", GET, "system");
  assert.equal(ends.length, 1);
  await settle();
  assert.equal(ends.filter((end) => end === "c handled").length, MAILBOX_USER_MAX + 1);
});

Deno.test("deliver() accepts system messages and refuses users' when too many actors are in memory (system.Y3)", async () => {
  const { directory, send, ends } = await setup();
  for (let at = 0; at < ACTORS_ACTIVE_MAX; at++) send(`j${at}`, GET);
  assert.equal(directory.size, ACTORS_ACTIVE_MAX);
  send("stranger", GET);
  assert.deepEqual(ends, ["stranger busy"]);
  send("own", GET, "system");
  assert.equal(directory.size, ACTORS_ACTIVE_MAX + 1);
  await settle();
});

Deno.test("drop() drops the shards' actors and no others; nothing is written (system.Y2)", async () => {
  const { directory, create, send, ends, wire } = await setup();
  await create("x@1", { resident: true });
  await create("y@1", { resident: true });
  send("x@1", GET);
  send("y@1", GET);
  await settle();
  assert.equal(directory.size, 2);
  assert.notEqual(shardOf(actorId("x@1"), SHARDS), shardOf(actorId("y@1"), SHARDS));
  wire.calls.length = 0;
  directory.drop([shardOf(actorId("x@1"), SHARDS)]);
  assert.equal(directory.has(actorId("x@1")), false);
  assert.equal(directory.has(actorId("y@1")), true);
  await settle();
  assert.deepEqual(wire.calls, []);
  assert.equal(ends.length, 2);
});

Deno.test("retire() waits until its actors have finished, and lets nothing begin until the shard is lost (system.Y5)", async () => {
  const { directory, create, send, ends, wire, clock } = await setup();
  for (const id of ["x@1", "x@2", "y@1"]) await create(id, { resident: true });
  for (const id of ["x@2", "y@1"]) send(id, GET);
  await settle();
  wire.next("apply", { replyDelayMs: 20 });
  send("x@1", ADD);
  await clock.pass(1);
  const shard = shardOf(actorId("x@1"), SHARDS);
  let rests = false;
  const done = directory.retire([shard]).then(() => rests = true);
  ends.length = 0;
  for (const id of ["x@1", "x@2", "x@3", "y@1"]) send(id, GET);
  await clock.pass(10);
  assert.deepEqual([rests, directory.has(actorId("x@1"))], [false, true]);
  assert.deepEqual(ends, ["x@1 busy", "x@2 busy", "x@3 busy", "y@1 handled"]);
  await clock.pass(10);
  await done;
  assert.equal(ends.at(-1), "x@1 handled");
  assert.equal(directory.size, 1);
  directory.drop([shard]);
  send("x@1", GET);
  await settle();
  assert.equal(ends.at(-1), "x@1 handled", "the shard may come back");
});

Deno.test("retire() of idle shards resolves at once; a loss in between ends the wait (system.Y2, system.Y5)", async () => {
  const { directory, create, send, wire, clock } = await setup();
  await directory.retire([shardOf(actorId("z@1"), SHARDS)]);
  await create("x@1");
  wire.next("apply", { replyDelayMs: 1_000 });
  send("x@1", ADD);
  await clock.pass(1);
  const done = directory.retire([shardOf(actorId("x@1"), SHARDS)]);
  directory.drop([shardOf(actorId("x@1"), SHARDS)]);
  await done;
});

Deno.test("time-outs of many actors of one shard lead to one re-acquisition (system.C3)", async () => {
  const { create, send, ends, wire, clock } = await setup();
  for (const id of ["s@1", "s@2", "s@3"]) await create(id, { resident: true });
  for (const id of ["s@1", "s@2", "s@3"]) send(id, GET);
  await settle();
  wire.calls.length = 0;
  wire.next("apply", { fault: "timeout-after" });
  wire.next("acquire", { delayMs: 5 });
  for (const id of ["s@1", "s@2", "s@3"]) send(id, ADD);
  await clock.pass(10);
  assert.equal(wire.calls.filter((op) => op === "acquire").length, 1);
  assert.equal(ends.filter((end) => end.endsWith("handled")).length, 6);
});

Deno.test("the repair after a time-out goes on until the store answers (system.C3)", async () => {
  const { create, send, ends, wire, clock } = await setup();
  await create("c");
  wire.next("apply", { fault: "timeout-after" });
  wire.next("acquire", { fault: "unavailable" }, {}, {});
  wire.next("load", {}, { fault: "unavailable" });
  send("c", ADD);
  await clock.pass(200);
  assert.deepEqual(ends, ["c handled"]);
});

Deno.test("a stopped actor is not activated again until its quarantine is over (system.Y4)", async () => {
  const { directory, create, send, ends, clock, deadLetters } = await setup();
  await create("c");
  for (let at = 0; at < 9; at++) send("c", { kind: "crash" });
  await clock.pass(5_000);
  assert.equal(ends.length, 9);
  assert.ok(deadLetters.total >= 2);
  assert.equal(deadLetters.latest()[0]!.message, "crash");
  ends.length = 0;
  send("c", GET, "system");
  assert.deepEqual(ends, ["c crashed"]);
  assert.equal(directory.size, 0);
  await clock.pass(QUARANTINE_MS);
  send("c", GET);
  await settle();
  assert.deepEqual(ends, ["c crashed", "c handled"]);
});

Deno.test("an actor of a cached kind is read once, and again after its shard was lost", async () => {
  const { directory, create, send, ends, wire } = await setup();
  let decoded = 0;
  const decode: typeof counter.decode = (snapshot) => (decoded++, counter.decode(snapshot));
  directory.register({ ...counter, decode, cached: true }, () => {});
  await create("c");
  for (const reads of [1, 2]) {
    for (const message of [ADD, GET, ADD]) {
      send("c", message);
      await settle();
    }
    const loads = wire.calls.filter((call) => call === "load").length;
    assert.deepEqual([loads, decoded, directory.size], [reads, reads, 0]);
    directory.drop(shardsOf(SHARDS));
  }
  assert.deepEqual(ends, Array(6).fill("c handled"));
  assert.equal(counter.decode((await wire.truth.load([actorId("c")]))[0]!).count, 4);
});
